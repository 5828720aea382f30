#!/bin/sh
# Measures lost and late rows while you restart TiCDC. `make trial` calls it.
#
#     trial.sh UPSTREAM DOWNSTREAM [DURATION [WAIT [TABLES [DATABASE [YES]]]]]
#
# UPSTREAM and DOWNSTREAM are option files of the mysql client, so no command line has a password.
# The trial creates DATABASE upstream, and only reads downstream. For DURATION seconds, it writes
# about a row a second to each table. Then it waits up to WAIT seconds for late rows. Ctrl-C ends
# either time early. The exit code is 1 if a row is lost, and 2 if the trial cannot tell.
#
# Every changefeed with the default filter gets the trial's tables, not only the changefeed to
# DOWNSTREAM. The trial cannot see TiCDC, so it asks before it begins, unless YES is 1.
#
# Each write also changes row 0 of its table, and TiCDC keeps the order of transactions that change
# the same row. So a missing row is lost if a later row of its table has arrived, and else late.
#
# This script is tested with MySQL's own replication. It has not met TiDB.
set -u

upstream=${1:-}
downstream=${2:-}
duration_s=${3:-300}
wait_s=${4:-300}
table_count=${5:-12}
database=${6:-ticdc_drain_trial_$(date +%s)}
yes=${7:-0}

QUERY_LIMIT_S=20
FIRST_ROW_LIMIT_S=15
FORM='the lines [client], host=HOST, port=PORT, user=USER and password="PASSWORD"'
export LC_ALL=C

die() {
  printf 'trial: %s\n' "$*" >&2
  exit 2
}

# ---- The input ----

# MariaDB's client reads these groups of an option file, too.
case $(mysql --version 2>/dev/null) in
  *MariaDB*) more_groups='client-server client-mariadb mariadb-client' ;;
  *) more_groups= ;;
esac

# client_options NAME FILE: prints the file's options as the lines of an option file. It leaves out
# verbose, which no option overrules.
client_options() {
  # shellcheck disable=SC2086 # more_groups is a list
  options=$(sh "$(dirname "$0")/print_options.sh" "$1" "$2" $more_groups) || return
  printf '%s\n' '[client]' "$options" | sed '/^verbose/d; s/[\\"]/\\&/g; s/=\(.*\)/="\1"/'
}

# require_option_file NAME FILE: without a host, mysql would choose a local server.
require_option_file() {
  options=$(client_options "$1" "$2" 2>&1) || die "$options"
  case $(ls -lL -- "$2") in
    ????????w*) die "$1: all users may write to \"$2\", which is unsafe. Run chmod 600 on it." ;;
  esac
  printf '%s\n' "$options" | grep -Eq '^(host|socket)=.*[[:alnum:]]' ||
    die "$1: \"$2\" names no host. It needs $FORM."
}

# require_number NAME VALUE MAXIMUM
require_number() {
  case $2 in
    0* | *[!0-9]* | ??????*) ;;
    *) [ "$2" -gt "$3" ] || return 0 ;;
  esac
  die "$1: \"$2\" is not valid. Use a whole number from 1 to $3."
}

print_usage() {
  cat <<'END'
usage: make trial UPSTREAM=up.cnf DOWNSTREAM=down.cnf [NAME=VALUE ...]

  UPSTREAM    An option file of the mysql client for the database that TiCDC reads.
  DOWNSTREAM  An option file for the database that a changefeed writes.
  DURATION    Writes for this many seconds, or until you press Ctrl-C. The default is 300.
  WAIT        Then waits at most this many seconds for late rows. The default is 300.
  TABLES      Each table gets about a row a second. The default is 12.
  DATABASE    This database must not exist yet. The default is ticdc_drain_trial_TIME.
  YES         With 1, the trial does not ask whether all changefeeds may get its tables.

END
}

check_input() {
  if [ -z "$upstream" ] || [ -z "$downstream" ]; then
    print_usage >&2
  fi
  command -v mysql >/dev/null || die "the program mysql is missing. Install MySQL's client."
  require_option_file UPSTREAM "$upstream"
  require_option_file DOWNSTREAM "$downstream"
  require_number DURATION "$duration_s" 86400
  require_number WAIT "$wait_s" 86400
  require_number TABLES "$table_count" 200
  if [ "$(printf %s "$database" | tr -cd a-z0-9_- | cut -c 1-64)" != "$database" ]; then
    die "DATABASE: \"$database\" is not valid. Use up to 64 of the characters a-z, 0-9, _ and -."
  fi
  case $yes in
    0 | 1) ;;
    *) die "YES: \"$yes\" is not valid. Use 1 to begin without a question." ;;
  esac
}

require_consent() {
  [ "$yes" != 1 ] || return 0
  cat >&2 <<END
Every changefeed with the default filter gets the tables of $database, whatever its sink is.
That can fail a changefeed, such as one to Kafka with a wildcard rule that names a column.
END
  [ -t 0 ] || die "the input is no terminal, so the trial cannot ask. Exclude its database from" \
    "the changefeeds that must not get it, and add YES=1."
  printf 'May they all get these tables? [y/N] ' >&2
  read -r answer || answer=
  case $answer in
    [Yy] | [Yy][Ee][Ss]) ;;
    *) die "nothing was created. Choose a name with DATABASE, and exclude it from their filters." ;;
  esac
}

# ---- The databases ----

# These options overrule what an option file says about the output. safe-updates would cut a result
# at 1000 rows. With the prefix loose, a client that is too old for an option only warns.
PLAIN_OUTPUT='--skip-table --skip-vertical --skip-auto-vertical-output --skip-html --skip-xml
  --skip-column-names --skip-column-type-info --skip-show-warnings --skip-safe-updates
  --loose-skip-binary-as-hex'

# sql OPTION_FILE STATEMENTS: prints the result. After a failure, last_error says why.
sql() (
  options=$(client_options "option file" "$1" 2>"$work/error") || exit
  # The login file, ~/.mylogin.cnf, would override the option file's host.
  # shellcheck disable=SC2086 # PLAIN_OUTPUT is a list
  MYSQL_TEST_LOGIN_FILE=$work/none mysql --defaults-file=/dev/stdin --batch $PLAIN_OUTPUT \
    --skip-force --sigint-ignore --connect-timeout=10 --init-command='SET autocommit = 1' \
    --delimiter=';' --unbuffered --execute="$2" 2>"$work/error" <<END &
$options
END
  client=$!
  kill_when_overdue "$client" >/dev/null 2>&1 &
  wait "$client" 2>/dev/null
)

# kill_when_overdue PID: mysql has no time limit for a query, and macOS has no program timeout.
kill_when_overdue() {
  age_s=0
  while [ "$age_s" -lt "$QUERY_LIMIT_S" ]; do
    sleep 1
    kill -0 "$1" || return 0
    age_s=$((age_s + 1))
  done
  echo "no response within $QUERY_LIMIT_S s" >"$work/error"
  kill -KILL "$1"
}

# mysql quotes an option that it refuses, which may be a misspelled password line.
last_error() {
  sed "/^ERROR [0-9]/!s/'.*/in the option file/" "$work/error" | tail -n 1
}

# True if the last error denies access to a database, a table or a column.
lacks_right() {
  last_error | grep -Eq '^ERROR (1044|1142|1143) '
}

die_of_upstream_error() {
  if lacks_right; then
    die "UPSTREAM: the user lacks a right. It needs CREATE, DROP, INSERT and UPDATE on" \
      "$database.*. $(last_error)"
  fi
  die "UPSTREAM: $(last_error)"
}

# for_each_table TEXT: prints TEXT for each table, with TABLE_NAME and TABLE_NUMBER filled in.
for_each_table() {
  awk -v text="$1" -v count="$table_count" -v database="$database" 'BEGIN {
    gsub(/TABLE_NAME/, "`" database "`.tTABLE_NUMBER", text)
    for (number = 1; number <= count; number++) {
      line = text
      gsub(/TABLE_NUMBER/, number, line)
      print line
    }
  }'
}

check_servers() {
  search="SELECT 1 FROM information_schema.schemata WHERE schema_name = '$database'"
  found=$(sql "$upstream" "$search") || die "UPSTREAM: $(last_error). Check \"$upstream\"."
  found=$found$(sql "$downstream" "$search") ||
    die "DOWNSTREAM: $(last_error). Check \"$downstream\"."
  [ -z "$found" ] || die "DATABASE: \"$database\" exists already. Choose a new name."
}

# A single server would pass every trial. It refuses a lock that the upstream's client still holds.
require_two_servers() {
  lock="SELECT GET_LOCK('ticdc-drain-trial-$$', 0)"
  sql "$upstream" "$lock; DO SLEEP(15)" >"$work/lock" 2>/dev/null &
  holder=$!
  while [ ! -s "$work/lock" ] && kill -0 "$holder" 2>/dev/null; do
    sleep 1
  done
  grant=$(sql "$downstream" "$lock")
  [ "$grant" != 0 ] ||
    die "DOWNSTREAM: \"$downstream\" leads to the upstream. Name the changefeed's sink."
  if [ "$(cat "$work/lock")/$grant" != 1/1 ] || ! kill -0 "$holder" 2>/dev/null; then
    echo "GET_LOCK did not show whether UPSTREAM and DOWNSTREAM differ. Check that yourself."
  fi
}

# The first row is written like the later rows, so that a missing right shows before any restart.
create_database() {
  echo "Creating the database $database with $table_count tables. Restart no pod yet."
  sql "$upstream" "CREATE DATABASE \`$database\`" || die_of_upstream_error
  trap drop_database EXIT
  for table in $(for_each_table TABLE_NAME); do
    is_interrupted && die "interrupted before the trial began."
    sql "$upstream" "CREATE TABLE $table (id INT PRIMARY KEY, newest INT NOT NULL);
      INSERT INTO $table VALUES (0, 0) ON DUPLICATE KEY UPDATE newest = 0" || die_of_upstream_error
  done
  for table in $(for_each_table TABLE_NAME); do
    await_first_row "$table"
  done
  trap - EXIT # from now on a pod may be draining, and a DDL can then stall its changefeed
}

await_first_row() {
  deadline=$(($(date +%s) + FIRST_ROW_LIMIT_S))
  until [ "$(sql "$downstream" "SELECT id FROM $1")" = 0 ]; do
    is_interrupted && die "interrupted before the trial began."
    if lacks_right; then
      die "DOWNSTREAM: the user lacks a right. It needs SELECT on $database.*. $(last_error)"
    elif [ "$(date +%s)" -ge "$deadline" ]; then
      die "no changefeed has replicated $1 within $FIRST_ROW_LIMIT_S s. Check that a changefeed" \
        "is running and has caught up, and that its filter includes $database.*, or set DATABASE" \
        "to a new name that it includes. $(last_error)"
    fi
    sleep 1
  done
}

drop_database() {
  sql "$upstream" "DROP DATABASE \`$database\`" ||
    printf '%s\n' "trial: the database $database stays, so drop it yourself: $(last_error)" >&2
}

# ---- The measurement ----
#
# The file `missing` has a line TABLE ID TIME STATE for each row that was written and has not
# arrived, the oldest first. STATE is late or lost.

# Writes the next row of each table. A write that has failed may still have taken effect, so it is
# repeated with the same number.
write_rows() {
  next=$((newest + 1))
  insert="INSERT INTO TABLE_NAME VALUES ($next, $next), (0, $next)"
  inserts=$(for_each_table "$insert ON DUPLICATE KEY UPDATE newest = $next;")
  if ! sql "$upstream" "BEGIN; $inserts COMMIT"; then
    printf '%s\n' "A write has failed: $(last_error)" >&2
    return 1
  fi
  newest=$next
}

# A query for each table would add its round trip to the measured delay. Unlike a join, a union is
# not limited to 61 tables.
read_rows() {
  read -r _ oldest _ <"$work/missing" || return 0
  selects=$(for_each_table "SELECT 'tTABLE_NUMBER', id FROM TABLE_NAME WHERE id >= $oldest")
  query=$(echo "$selects" | sed '1!s/^/UNION ALL /')
  if ! sql "$downstream" "$query" >"$work/arrived"; then
    printf '%s\n' "A read has failed: $(last_error)" >&2
    failed_reads=$((failed_reads + 1))
    return
  fi
  # A row that is still late counts with its delay so far.
  worst_s=$(cd "$work" && : >remaining && awk -v now="$(date +%s)" -v worst="$worst_s" '
    FILENAME == "arrived" {
      arrived[$1, $2]
      if ($2 > newest[$1])
        newest[$1] = $2
      next
    }
    {
      state = (($1, $2) in arrived) ? "arrived" : newest[$1] > $2 ? "lost" : "late"
      if (state != "arrived")
        print $1, $2, $3, state >"remaining"
      if (state != "lost" && now - $3 > worst)
        worst = now - $3
    }
    END { print worst }' arrived missing && mv remaining missing) || die "cannot write to $work."
}

# True once for each Ctrl-C.
is_interrupted() {
  rm "$work/interrupt" 2>/dev/null || [ -e "$work/terminate" ]
}

has_time() {
  ! is_interrupted && [ "$(date +%s)" -lt "$deadline" ]
}

measure() {
  newest=0 written=0 worst_s=0 failed_writes=0 failed_reads=0
  : >"$work/missing"
  echo "Restart your TiCDC pods now. The trial writes for $duration_s s, or until you press Ctrl-C."
  deadline=$(($(date +%s) + duration_s))
  while true; do
    if write_rows; then
      for_each_table "tTABLE_NUMBER $newest $(date +%s) late" >>"$work/missing" ||
        die "cannot write to $work."
      written=$((written + table_count))
    else
      failed_writes=$((failed_writes + 1))
    fi
    sleep 1
    read_rows
    has_time || break
  done
}

await_missing_rows() {
  [ -s "$work/missing" ] || return 0
  echo "Waiting up to $wait_s s for the missing rows, or until you press Ctrl-C."
  deadline=$(($(date +%s) + wait_s))
  while [ -s "$work/missing" ] && has_time; do
    write_rows # these rows do not count, but show whether the last ones that count are lost
    sleep 1
    read_rows
  done
}

report() {
  lost=$(grep -c lost "$work/missing")
  late=$(grep -c late "$work/missing")
  echo "rows written: $written"
  echo "rows lost: $lost"
  awk '$4 == "lost" { ids[$1] = ids[$1] " " $2 }
    END { for (table in ids) print "  table " table ", id" ids[table] }' <"$work/missing" | sort
  echo "rows still late: $late"
  echo "worst delay: $worst_s s"
  if [ "$((failed_reads + failed_writes))" != 0 ]; then
    echo "That delay is unreliable: $failed_reads reads and $failed_writes writes have failed."
  fi
  echo "When all restarts are over, run this upstream: DROP DATABASE \`$database\`;"

  if [ "$lost" != 0 ]; then
    echo "FAILED rows are lost. Check your own tables: docs/operations.md#find-and-repair-lost-rows"
    exit 1
  elif [ "$late" != 0 ]; then
    echo "UNDECIDED the late rows may still arrive. Check the changefeed, or raise WAIT"
    exit 2
  elif [ "$failed_writes" != 0 ]; then
    echo "UNDECIDED nothing was measured while the writes failed. Repeat the trial"
    exit 2
  fi
  echo "PASSED all rows have arrived"
}

check_input
require_consent
work=$(mktemp -d) || exit 2
trap 'rm -rf "$work"' EXIT

# The trial runs in a process that ignores signals, so that they cannot cut a step in half.
trap ': >"$work/interrupt"' INT
trap ': >"$work/terminate"' TERM HUP
(
  trap '' INT TERM HUP PIPE
  check_servers
  require_two_servers
  create_database
  measure
  await_missing_rows
  report
) &
trial=$!
while true; do
  wait "$trial"
  exit_code=$?
  kill -0 "$trial" 2>/dev/null || exit "$exit_code"
done
