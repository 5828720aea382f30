# Reports the changefeeds that a terminating pod has paused.
#
# A pause is open until its report says Ended. All reports of the namespace count, because a pause
# can outlast its pod, its release, and the selector that would tell whose it is.
#
# Sets these shared variables: JUMP_RUNBOOK, SAFE_ORDER.

PAUSE_RUNBOOK=docs/operations.md#ticdcchangefeedleftpaused
SAFE_ORDER=docs/operations.md#the-safe-order
JUMP_RUNBOOK=docs/operations.md#a-checkpoint-has-jumped

# The alert TicdcChangefeedLeftPaused has the same limit.
RESUME_OVERDUE_SECONDS=300

# Of each report, so many open pauses are shown. It can have 1,000.
SHOWN_PAUSES=20

report_pauses() {
  report_held_pauses
  report_skipped_pauses
}

# report_held_pauses [OVERDUE_PREFIX NOTE_PREFIX]: prints nothing only if neither ticdc-drain nor
# its command pause is known to hold a changefeed paused, and all records were readable.
report_held_pauses() {
  report_open_pauses "${1:-}" "${2:-}"
  report_noted_pauses | prefix_messages "${2:-}"
}

# Prints each report that has left lagging changefeeds running.
report_skipped_pauses() (
  rows unpaused | while IFS='|' read -r report created message; do
    say "lagging changefeeds were NOT paused in the stop at $created (report $report):" \
      "$(with_options "$message")"
  done
)

# Prints the messages of the ended pauses that leave the user something to do.
report_ended_pauses() (
  rows ended | while IFS='|' read -r reason report created changefeed message; do
    [ "$reason" != TakenOver ] || continue
    say "changefeed $changefeed in the stop at $created ($reason, report $report):" \
      "$(with_options "$message")"
  done
)

# report_open_pauses [OVERDUE_PREFIX NOTE_PREFIX]: prints nothing only if no pause is open.
report_open_pauses() (
  if contains "$load_errors" 'Forbidden): drainrequests'; then
    say "${2:-}cannot tell whether a pause is open, because you may not list DrainRequests"
  fi
  rows pause | awk -F '|' -v shown="$SHOWN_PAUSES" '++count[$1] <= shown' |
    describe_open_pauses "${1:-}" "${2:-}"
  rows pause | cut -d '|' -f 1 | uniq -c | while read -r count report; do
    [ "$count" -gt "$SHOWN_PAUSES" ] || continue
    say "${2:-}the report $report has $((count - SHOWN_PAUSES)) more open pauses. To see each:" \
      "$plugin changefeeds"
  done
)

# describe_open_pauses OVERDUE_PREFIX NOTE_PREFIX: reads rows of the kind pause.
describe_open_pauses() (
  while IFS='|' read -r report changefeed state reason since due message; do
    line="changefeed $changefeed has had an open pause since $since"
    line="$line ($state${reason:+, $reason}, report $report)."
    if [ -z "$due" ]; then
      line="$2$line A sidecar or the controller resumes it after the restart."
    elif has_passed "$due" "$RESUME_OVERDUE_SECONDS"; then
      line="$1$line Its resume is OVERDUE: it was due at $due ($PAUSE_RUNBOOK)."
    else
      line="$2$line Its resume has been due since $due."
    fi
    say "$line${message:+${BREAK}The report says: $(with_options "$message")}"
  done
)

# Prints what precedes the advice to stop a pod whose hook will pause nothing.
advise_pause() (
  selection=--lagging
  # With --lagging, the command would take the automatic pauses over, which then never end.
  [ -z "$(report_open_pauses)" ] || selection=NAME
  say "If a running changefeed lags, pause it before a pod stops or its sink is repaired, or" \
    "TiCDC's new architecture can lose rows ($SAFE_ORDER): $plugin pause $selection"
)

# Like report_open_pauses, but reads the reports again. With pods in its list, load accepts a
# cluster that lacks the CRD.
report_current_pauses() (
  if load pods,drainrequests; then
    report_open_pauses
  else
    say "cannot tell whether a pause is open: $load_errors"
  fi
)

# Ends a removal while a pause may be open. With --force, it only warns.
require_no_open_pause() {
  open_pauses=$(report_current_pauses)
  [ -n "$open_pauses" ] || return 0
  say "$open_pauses" >&2
  say "Nothing resumes a changefeed once the sidecars and the controller are gone, so do not" \
    "uninstall the release while a pause is open ($PAUSE_RUNBOOK)." >&2
  [ -n "$force" ] || die "This command has stopped. Run it again when no pause is open."
}
