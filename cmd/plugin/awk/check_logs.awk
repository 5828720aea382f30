# Finds each table whose replication began later than its creation, from three messages of TiCDC:
#
#   handle a ddl job         Each capture logs each DDL (logservice/schemastore/schema_store.go).
#   add new table            A maintainer logs each new table or partition, unless it skips the DDL
#                            (maintainer/barrier_event.go).
#   new dispatcher created   A capture starts a table, also after a move
#                            (downstreamadapter/dispatchermanager/dispatcher_manager.go).
#
# The input has the logs, between lines that begin with $boundary: "file NAME" precedes a log,
# "unreadable" follows one that could not be read to its end, and "end" follows all of them.
# $since is a TSO or empty, $max_bytes is where lines were cut, and $spool is a temporary file.
# Each line of the output begins with a digit by which to sort it. The exit code is 0 for a pass,
# 3 for readable logs without a new table, and otherwise 1. This program needs unix_time.awk.

BEGIN {
  BOUNDARY = ENVIRON["boundary"]
  SINCE = ENVIRON["since"] ""
  MAX_BYTES = ENVIRON["max_bytes"] + 0
  SPOOL = ENVIRON["spool"]

  TSOS_PER_SECOND = 1000 * 262144
  UNKNOWN = "?" # in the place of a database
  MAX_NAMED_LINES = 5
  MAX_NAMED_CHANGEFEEDS = 5
  DOCKER_PIECE_BYTES = 16384
  # A running capture logs a job within about this time.
  JOB_DELAY_SECONDS = 10

  # The types of jobs that add tables, in lower case and without spaces.
  ADDS_NEW_IDS = "^(createtables?|truncatetable|(add|truncate)(table)?partition)$" \
    "|reorganizepartition|partitionby|partitioning"
  ADDS_OLD_IDS = "^(recover(table|schema)|flashbackschema|exchange(table)?partition)$"
  printf "" >SPOOL
}

# A TSO stays text, because it has more digits than a number in awk.
function is_older(tso, other) {
  return length(tso) == length(other) ? (tso "") < (other "") : length(tso) < length(other)
}

function keep_oldest(list, key, tso) {
  if (!(key in list) || is_older(tso, list[key]))
    list[key] = tso
}

function not_checked(text) {
  unchecked++
  print "2NOT CHECKED: " text
}

function refuse_line(problem) {
  if (++refused_lines <= MAX_NAMED_LINES)
    not_checked("line " (NR - file_start) " of " file " " problem ".")
}

# ---- The messages ----

function field(record, name,    start) {
  start = index(record, "] [" name "=")
  record = start ? substr(record, start + length(name) + 4) : ""
  return substr(record, 1, index(record, "]") - 1)
}

function are_numbers(a, b) {
  return a ~ /^[0-9]+$/ && b ~ /^[0-9]+$/
}

# Returns the least number of tables and partitions that the statements create. Sets table_names.
function count_tables(sql, schema,    statements, count, i, text, name, partitions, total) {
  table_names = ""
  count = split(sql, statements, /;/)
  for (i = 1; i <= count; i++) {
    text = tolower(statements[i])
    if (!match(text, /create +table *(if +not +exists *)?/))
      continue
    name = substr(statements[i], RSTART + RLENGTH)
    gsub(/`|[ (].*/, "", name)
    table_names = table_names (total ? ", " : "") (index(name, ".") ? "" : schema ".") name
    partitions = gsub(/partition +[^ ]+ +values/, "", text)
    if (!partitions && match(text, /[ )]partitions +[0-9]+/))
      partitions = substr(text, RSTART + length(" partitions")) + 0
    total += partitions ? partitions : 1
  }
  return total
}

# A table can change its database, so that of its creation counts before that of another job.
# The ID 0 is no table: each changefeed starts it, for its DDLs.
function note_database(table, database, is_creation) {
  if (are_numbers(table, database) && table != "0" && (is_creation || !(table in database_of)))
    database_of[table] = database
}

# Each read_ function returns false if its record is incomplete.
function read_job(record,    type, kind, table, tso, pieces, count, schema) {
  type = field(record, "type")
  kind = tolower(type)
  gsub(/ /, "", kind)
  if (kind !~ /^[a-z]/ || kind == "none")
    return 0
  table = field(record, "tableID")
  note_database(table, field(record, "schemaID"), kind == "createtable")
  if (kind !~ ADDS_NEW_IDS && kind !~ ADDS_OLD_IDS)
    return 1

  # The SQL can have any text, so the last field of this name counts.
  count = split(record, pieces, /\] \[jobFinishTs=/)
  tso = substr(pieces[count], 1, index(pieces[count], "]") - 1)
  if (!are_numbers(table, tso))
    return 0

  schema = field(record, "schemaName")
  job_type[tso] = type
  job_name[tso] = schema "." field(record, "tableName")
  if (kind == "createtable") {
    keep_oldest(created, table, tso)
    own_name[table] = job_name[tso]
  } else if (kind == "createtables") {
    expected[tso] = count_tables(substr(record, index(record, "] [DDL=")), schema)
    job_name[tso] = table_names
    return expected[tso] > 0
  } else if (kind ~ ADDS_OLD_IDS) {
    reuses_ids[tso] = 1
  } else {
    expected[tso] = 1
  }
  return 1
}

function read_addition(record,    table, tso, changefeed) {
  table = field(record, "table")
  tso = field(record, "commitTs")
  changefeed = field(record, "changefeed")
  if (!are_numbers(table, tso) || changefeed == "")
    return 0
  keep_oldest(created, table, tso)
  if (!(table in is_added))
    additions[tso]++
  is_added[table] = 1
  note_database(table, field(record, "schema"), 1)
  awaits_start[changefeed " " table] = 1
  return 1
}

# An addition can name its changefeed without the keyspace, which a start has.
function without_keyspace(changefeed) {
  return substr(changefeed, index(changefeed, "/") + 1)
}

# Up to v8.5.8, a start names its table in a span. Later versions have a field for the table.
function started_table(record,    span) {
  span = field(record, "tableSpan")
  if (!sub(/^tableID: /, "", span))
    return field(record, "tableID")
  return substr(span, 1, index(span, ",") - 1)
}

# The starts wait in a file, because most are of old tables, of which there can be millions.
function read_start(record,    table, tso, changefeed) {
  table = started_table(record)
  tso = field(record, "startTs")
  changefeed = field(record, "changefeedID")
  if (!are_numbers(table, tso) || changefeed !~ /^[^ ]+$/)
    return 0
  print changefeed, table, tso >SPOOL
  return 1
}

# Lowers logs_begin, a Unix time, to the time at the end of the text: 2027/01/02 03:04:05.678 +08:00
function note_time(text,    part, zone, time) {
  if (!match(text, /[0-9]+\/[0-9]+\/[0-9]+ [0-9]+:[0-9]+:[0-9.]+ [-+][0-9]+:[0-9]+$/)) {
    lacks_times = 1
    return
  }
  text = substr(text, RSTART)
  split(text, part, " ")
  gsub(/\//, "-", part[1])
  split(part[3], zone, ":")
  time = unix_time(part[1] "T" part[2] "Z")
  time -= zone[1] * 3600 + (zone[1] ~ /^-/ ? -60 : 60) * zone[2]
  if (logs_begin == "" || time < logs_begin) {
    logs_begin = time
    logs_begin_text = text
  }
}

# ---- The lines and the files ----

function names_a_message(text) {
  return index(text, "new dispatcher created") || index(text, "handle a ddl job") ||
    index(text, "add new table")
}

# Without its quotes and escapes, a record is the same in any depth of JSON. An escaped letter of a
# name becomes a question mark, like all output that is not ASCII.
function unquoted(line) {
  if (index(line, "\\")) {
    gsub(/\\u003[dD]/, "=", line)
    gsub(/\\u002[bB]/, "+", line)
    gsub(/\\u00(22|60)/, "", line)
    gsub(/\\u[0-9A-Fa-f][0-9A-Fa-f][0-9A-Fa-f][0-9A-Fa-f]/, "?", line)
    gsub(/\\[nrt]/, " ", line)
    gsub(/\\/, "", line)
  }
  gsub(/"/, "", line)
  return line
}

# A record is [TIME] [LEVEL] [FILE:LINE] [MESSAGE] [NAME=VALUE]... A line can have several.
function read_line(line,    records, count, i, message, is_complete) {
  count = split(unquoted(line), records, /\] \[[A-Z]+\] \[[^ ]+\] \[/)
  if (count == 1 && names_a_message(line))
    refuse_line("has a message about a table in an unknown format")
  for (i = 2; i <= count; i++) {
    message = substr(records[i], 1, index(records[i], "]") - 1)
    # An export can have its newest line first, so the time of each job counts too.
    if (!has_info || message == "handle a ddl job")
      note_time(records[i - 1])
    if (message == "new dispatcher created")
      is_complete = read_start(records[i])
    else if (message == "handle a ddl job")
      is_complete = read_job(records[i])
    else if (message == "add new table")
      is_complete = read_addition(records[i])
    else
      is_complete = message != ""
    if (!is_complete)
      refuse_line("is cut off, or has unknown fields")
  }
  if (count > 1 && index(line, "] [INFO] ["))
    has_info = 1
}

function end_file() {
  if (unfinished != "")
    read_line(unfinished)
  if (refused_lines > MAX_NAMED_LINES)
    not_checked(file " has " (refused_lines - MAX_NAMED_LINES) " more such lines.")
  if ($2 == "unreadable")
    not_checked(file " could not be read to its end.")
  else if (file != "" && !has_info)
    not_checked(file " has no line of TiCDC at the level info. Replace or remove this file.")
  unfinished = ""
  refused_lines = has_info = 0
}

index($0, BOUNDARY) == 1 {
  end_file()
  file = $2 == "file" ? substr($0, length(BOUNDARY " file ") + 1) : ""
  has_files = has_files || file != ""
  file_start = NR
  has_ended = $2 == "end"
  next
}

length($0) + length(unfinished) >= MAX_BYTES {
  refuse_line("is too long. Export the log with a line for each entry")
  unfinished = ""
  next
}

# A container runtime splits a long line. CRI marks each piece but the last with P. In the JSON of
# Docker, only the last piece ends with a line break.
index($0, " P ") && match($0, /^[^ ]+ std(out|err) P /) {
  unfinished = unfinished substr($0, RLENGTH + 1)
  next
}

length($0) > DOCKER_PIECE_BYTES && /^[{]"log": ?"/ && !/\\n", ?"stream":/ {
  sub(/^[{]"log": ?"/, "")
  sub(/", ?"stream":.*/, "")
  unfinished = unfinished $0
  next
}

unfinished != "" {
  sub(/^([^ ]+ std(out|err) F |[{]"log": ?")/, "")
  $0 = unfinished $0
  unfinished = ""
}

names_a_message($0) || (!has_info && index($0, "] [INFO] [")) {
  read_line($0)
  next
}

# Other text between the records, such as the stack of a panic, says nothing about tables.
!index($0, ".go:") && /[\001-\006]|\[(jobFinishTs|skipDMLAsStartTs)=/ {
  refuse_line("is binary, or lacks its beginning")
}

# ---- The verdict ----

# A new capture also logs the jobs of older tables, whose first start is in no log.
function is_in_period(tso) {
  if (SINCE != "")
    return !is_older(tso, SINCE)
  return lacks_times || tso in additions || tso / TSOS_PER_SECOND >= logs_begin - JOB_DELAY_SECONDS
}

function describe(table,    tso, name) {
  tso = created[table]
  if (table in own_name)
    name = " (" own_name[table] ")"
  else if (tso in job_type)
    name = " (" (tso in expected ? job_type[tso] : "a partition of") " " job_name[tso] ")"
  return "table " table name " was created at " tso
}

function describe_job(tso) {
  return "the job \"" job_type[tso] "\" (" job_name[tso] ") at " tso
}

function is_new(table) {
  return table in created && is_in_period(created[table]) && !(created[table] in reuses_ids)
}

# Notes that the changefeed has started a table. Only a DDL tells the database of a table, and table
# 0 belongs to none.
function note_reader(changefeed, table,    database) {
  if (!(changefeed in is_listed)) {
    is_listed[changefeed] = 1
    changefeeds[++changefeed_count] = changefeed
  }
  if (table == 0 || (changefeed, table) in has_table)
    return
  has_table[changefeed, table] = has_tables[changefeed] = 1
  if (is_new(table) && !(table in database_of))
    return
  database = table in database_of ? database_of[table] : UNKNOWN
  table_at[database, changefeed, ++table_count[database, changefeed]] = table
  if (is_new(table))
    readers[table] = readers[table] " " changefeed
}

function check_starts(    status, key, part) {
  if (close(SPOOL))
    not_checked("a temporary file could not be written.")
  while ((status = (getline <SPOOL)) > 0) {
    note_reader($1, $2)
    if (is_new($2))
      keep_oldest(started, $1 " " $2, $3)
  }
  if (status < 0)
    not_checked("a temporary file could not be read.")
  for (key in started) {
    split(key, part, " ")
    checked++
    has_started[part[2]] = 1
    delete awaits_start[key]
    delete awaits_start[without_keyspace(key)]
    if (is_older(created[part[2]], started[key])) {
      late++
      print "1" part[1] ": " describe(part[2]) ", but replicated from " started[key]
    }
  }
}

function check_missing_starts(    key, part, table) {
  for (key in awaits_start) {
    split(key, part, " ")
    if (is_new(part[2]))
      not_checked(describe(part[2]) ", but no log shows its start in " part[1] ".")
  }
  # A partitioned table never starts under its own ID. Its job adds the partitions instead.
  for (table in own_name)
    if (is_new(table) && !(table in has_started) && !(created[table] in additions))
      not_checked(describe(table) ", but no log shows its start.")
}

# True if both changefeeds replicate some table of the database.
function overlap(database, changefeed, other,    key, i) {
  if (!((database, changefeed) in table_count))
    return 0
  key = database SUBSEP changefeed SUBSEP other
  if (!(key in overlaps)) {
    overlaps[key] = 0
    for (i = table_count[database, changefeed]; i > 0 && !overlaps[key]; i--)
      overlaps[key] = (other, table_at[database, changefeed, i]) in has_table
  }
  return overlaps[key]
}

function overlaps_a_reader(changefeed, table,    names, i) {
  for (i = split(readers[table], names, " "); i > 0; i--)
    if (overlap(database_of[table], changefeed, names[i]) || overlap(UNKNOWN, changefeed, names[i]))
      return 1
  return 0
}

function may_read(changefeed, database) {
  if (!(changefeed in has_tables))
    return 1
  return (database, changefeed) in table_count || (UNKNOWN, changefeed) in table_count
}

# A changefeed that skips a DDL logs nothing, and the logs show no filters. So a skip is likely only
# if the changefeed shares a table, which may be of that database, with a reader of the new table.
function check_skip(changefeed, table,    key) {
  key = changefeed " " table
  if (key in started || key in awaits_start || without_keyspace(key) in awaits_start)
    return
  if (overlaps_a_reader(changefeed, table))
    not_checked(describe(table) ", but no log shows its start in " changefeed ", which shares" \
      " tables with a changefeed that took it. Unless it was paused, did not exist then, or" \
      " filters the table out, it may lack rows.")
  else if (may_read(changefeed, database_of[table]))
    is_in_doubt[changefeed] = 1
}

function check_skips(    table, i) {
  for (table in database_of)
    if (is_new(table) && (table in has_started || table in is_added))
      for (i = 1; i <= changefeed_count; i++)
        check_skip(changefeeds[i], table)
}

function note_doubts(    i, count, names) {
  for (i = 1; i <= changefeed_count; i++)
    if (changefeeds[i] in is_in_doubt && ++count <= MAX_NAMED_CHANGEFEEDS)
      names = names " " changefeeds[i]
  if (count > MAX_NAMED_CHANGEFEEDS)
    names = names " and " (count - MAX_NAMED_CHANGEFEEDS) " more"
  if (count)
    print "3These changefeeds did not take every new table, and the logs do not show their" \
      " filters. If they should have taken such a table, compare its rows:" names
}

# A job does not log the IDs that it creates, so only the additions at its TSO tell them.
function check_jobs(    tso, added) {
  for (tso in job_type) {
    added = tso in additions ? additions[tso] : 0
    if (!is_in_period(tso))
      older_jobs++
    else if (tso in reuses_ids)
      not_checked(describe_job(tso) " reuses table IDs, so their first start is unknown.")
    else if (tso in expected && added < expected[tso])
      not_checked(describe_job(tso) " may have been skipped: the logs show " added \
        " of its " expected[tso] " or more new tables.")
  }
}

END {
  if (!has_ended)
    not_checked("the folder could not be read to its end.")
  check_starts()
  check_missing_starts()
  check_skips()
  check_jobs()
  if (checked)
    note_doubts()
  if (older_jobs && SINCE == "")
    print "3The logs begin at " logs_begin_text ". Earlier DDLs are left out: " older_jobs "."
  if (!checked)
    print "4NOTHING WAS CHECKED: these logs show the start of no new table."
  else
    print "4" (late + 0) " of " checked " new tables began late" \
      (unchecked ? ", but the check is INCOMPLETE." : ".")
  if (has_files && !checked && !unchecked)
    exit 3
  exit late || unchecked || !checked
}
