# Finds the noted replay that covers a checkpoint whose report records none, as after a replay by
# 0.16.0. It is a part of incidents.awk, and needs note_field.awk. It reads these rows:
#
#   lease|LEASE                  a Lease of ticdc-drain
#   replay|LEASE|JSON            the note of the last replay of a changefeed
#   release|LEASE|SELECTOR       the Lease and the pods of a release, as far as they are known
#
# To show a risk as replayed by mistake is worse than to keep showing it, so a doubt is a no.

BEGIN {
  # A note from further in the future would cover stops that came after its replay.
  MAX_CLOCK_SKEW_SECONDS = 300
}

function note_lease(lease) {
  if (lease != "" && !(lease in is_known_lease))
    lease_count++
  is_known_lease[lease] = 1
}

function note_selector(selector) {
  if (selector != "" && !(selector in is_known_selector))
    selector_count++
  is_known_selector[selector] = 1
}

# True if the row notes a proven replay. A start after the checkpoint has given a repair up.
function is_proven_replay() {
  if (field("begun") != "true" || !is_tso(field("from")))
    return 0
  if (is_tso(field("checkpoint")) && is_older(field("checkpoint"), field("from")))
    return 0
  return field("unixMs") / 1000 <= ENVIRON["now"] + MAX_CLOCK_SKEW_SECONDS
}

$1 == "lease" { note_lease($2) }

$1 == "report" { note_selector($3) }

$1 == "release" {
  release_count++
  note_lease($2)
  note_selector($3)
  is_shared = ($2 in selector_of_lease) && selector_of_lease[$2] != $3
  selector_of_lease[$2] = is_shared ? "" : $3
}

# A name can have several notes: in other Leases, or of an earlier changefeed.
$1 == "replay" && is_proven_replay() {
  replays_of[field("changefeed")] = replays_of[field("changefeed")] " " NR
  replay_lease[NR] = $2
  replay_start[NR] = field("from")
  replay_seconds[NR] = field("unixMs") / 1000
}

# True if the Lease is that of the TiCDC cluster with this selector. A report does not name its
# Lease, so among several clusters only the settings of a release connect the two.
function is_lease_of(lease, selector) {
  if (lease_count <= 1 && selector_count <= 1 && release_count <= 1)
    return 1
  return selector != "" && (lease in selector_of_lease) && selector_of_lease[lease] == selector
}

# Returns the number of a replay that began after the time, from the TSO or an earlier one, or 0.
function find_replay(selector, name, tso, time,    numbers, i, number) {
  if (!(name in replays_of) || unix_time(time) == "")
    return 0
  for (i = split(replays_of[name], numbers, " "); i > 0; i--) {
    number = numbers[i]
    if (!is_lease_of(replay_lease[number], selector))
      continue
    if (replay_seconds[number] > unix_time(time) && !is_older(tso, replay_start[number]))
      return number
  }
  return 0
}
