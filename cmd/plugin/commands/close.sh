# The command close records in reports that a person has dealt with their rows at risk.
#
# Sets these shared variables: note_option, warnings.

# The CRD has the same limit.
NOTE_LIMIT=2000

# Prints STATE|TIME|UID, where TIME is when the report was closed, and UID is that of its pod.
CLOSE_QUERY='go-template=
{{$has_open_pause := false}}
{{range .status.pause.changefeeds}}
  {{if ne (print .state) "Ended"}}{{$has_open_pause = true}}{{end}}
{{end}}
{{range .status.pause.furtherChangefeeds}}
  {{if ne (print .state) "Ended"}}{{$has_open_pause = true}}{{end}}
{{end}}
<name>
  {{if not .spec.podUID}}request
  {{else if not .status.completionTime}}unfinished
  {{else if $has_open_pause}}paused
  {{else if or .status.laggingChangefeeds .status.repair.closeTime}}finished
  {{else}}empty
  {{end}}
<name>{{.status.repair.closeTime}}
<name>{{.spec.podUID}}
<end>'

run_close() {
  refuse_rollout_options
  [ -n "$report_names" ] ||
    die "Nothing was closed: name the reports. For each incident's command: $plugin explain"
  contains "$note_option" "$NOTE_PLACEHOLDER" && note_option=''
  say "$note_option" | grep -q '[^[:space:]]' ||
    die "Nothing was closed: say what you have found or done, with --note TEXT."
  [ "$(printf %s "$note_option" | LC_ALL=C tr -d '\200-\277' | wc -c)" -le "$NOTE_LIMIT" ] ||
    die "Nothing was closed: a note has at most $NOTE_LIMIT characters."
  for report in $report_names; do
    require_closable
  done
  # kubectl does the quoting, so the note stays text.
  fields=$(document create configmap note --dry-run=client -o 'jsonpath={.data}' \
    "--from-literal=note=$note_option" \
    "--from-literal=closeTime=$(date -u +%Y-%m-%dT%H:%M:%SZ)") || die "Nothing was closed."
  for report in $report_names; do
    close_report
  done
}

# A report can gain a risk until its pod has stopped, and until its pauses have ended.
require_closable() {
  report_row=$(query "$CLOSE_QUERY" get drainrequest "$report") || die "Nothing was closed."
  case ${report_row%%|*} in
    request) die "Nothing was closed: $report is no report of a pod's stop." ;;
    unfinished) die "Nothing was closed: the stop of $report has not finished yet." ;;
    paused) die "Nothing was closed: $report has an open pause. To see it: $plugin status" ;;
    empty) require_warning "${report_row##*|}" ;;
  esac
}

# require_warning UID: a report without checkpoints has an incident only if a Warning says so.
require_warning() {
  warnings=$(query "$RISK_EVENT_QUERY" get events --field-selector reason=RowsAtRisk) ||
    die "Nothing was closed."
  contains "$warnings" "|$1|" ||
    die "Nothing was closed: $report has no incident. To see the incidents: $plugin explain"
}

close_report() {
  read_row "$(query "$CLOSE_QUERY" get drainrequest "$report")" _ close_time _
  if [ -n "$close_time" ]; then
    say "$report was already closed at $close_time, and keeps that note."
    return
  fi
  report_row=$(query "$CLOSE_QUERY" patch drainrequest "$report" --subresource=status \
    --type=merge -p "{\"status\":{\"repair\":$fields}}") ||
    die "$report was NOT closed. This command needs kubectl 1.24, and can be repeated."
  read_row "$report_row" _ close_time _
  [ -n "$close_time" ] ||
    die "$report was NOT closed, because the CRD lacks status.repair. Upgrade the system chart:" \
      "$(helm_install_system)"
  say "$report is closed."
}
