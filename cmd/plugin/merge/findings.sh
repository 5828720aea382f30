# Prints the findings of checks, and remembers whether a check has failed.
#
# Sets these shared variables: failed.

failed=0
ok() { [ "$command" != check ] || printf 'ok     %s\n' "$*"; }
note() { printf 'NOTE   %s\n' "$*"; }
# report_wrong MESSAGE...: reports a problem, and makes the check fail.
report_wrong() {
  printf 'WRONG  %s\n' "$*"
  failed=1
}
# wrong WHAT CURE: the same, for a problem with a single cure.
wrong() { report_wrong "$1. To fix it: $2"; }
# expect GOOD WRONG CURE COMMAND...: reports GOOD if COMMAND succeeds, otherwise WRONG and CURE.
expect() {
  good=$1 not_good=$2 cure=$3
  shift 3
  if "$@" >/dev/null 2>&1; then ok "$good"; else wrong "$not_good" "$cure"; fi
}
