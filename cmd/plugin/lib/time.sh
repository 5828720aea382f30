# Compares the API server's timestamps with each other, and with this machine's clock.
# Converts a time that the user has typed.
#
# Sets these shared variables: UNIX_TIME.

UNIX_TIME=$(cat awk/unix_time.awk)
TIME_TO_TSO=$UNIX_TIME$(cat awk/time_to_tso.awk)

# tso_of VALUE: prints the TSO for a TSO or a time. False, with the problem, for any other value.
tso_of() {
  LC_ALL=C value=$1 awk "$TIME_TO_TSO"
}

# has_passed TIME SECONDS: true if it is now at least SECONDS later than TIME, a UTC timestamp.
has_passed() {
  say "$1" | now=$(date +%s) seconds=$2 awk "$UNIX_TIME"'
    { exit !(unix_time($0) != "" && ENVIRON["now"] - unix_time($0) >= ENVIRON["seconds"] + 0) }'
}

# is_later TIME OTHER: the API server writes all times in UTC, so their texts have their order.
is_later() {
  say "$1|$2" | awk -F '|' '{ exit !($1 > $2) }'
}
