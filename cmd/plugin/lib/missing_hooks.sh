# Reports each preStop hook that has not held its pod, and would fail again.
#
# Sets no shared variable.

# Prints the reason that HookMissing would have for the pod: see td_hook_checksum() in the sidecar.
pod_hook_checksum() {
  document get pod "$pod_name" -o "go-template=$(printf %s \
    "{{range .spec.containers}}{{if eq .name \"$container\"}}{{or .image \"\"}} " \
    '{{range .lifecycle.preStop.exec.command}}' \
    '{{if ne (printf "%.5s" .) "Pod: "}}{{.}} {{end}}' \
    '{{end}}{{end}}{{end}}')" 2>/dev/null | cksum | awk '{ print "Checksum" $1 }'
}

# Prints the row of each pod name's last finished report, if that says HookMissing.
reports_of_missing_hooks() {
  rows drain | sort -t '|' -k 3 | awk -F '|' '
    $5 == "report" && $12 != "" { last[$1] = $14 == "" ? "" : $0 }
    END { for (pod in last) if (last[pod] != "") print last[pod] }' | sort
}

# True if the hook of the report was missing for a reason that still holds: the replacement pod has
# the same image and hook. A replacement with another name can be any pod of the release.
hook_is_unchanged() (
  replacements=$(rows pod "$drain_pod")
  [ -n "$replacements" ] || replacements=$(rows pod)
  replacements=$(pods_where "$(pods_where "$replacements" pod_is_selected)" pod_is_targeted)
  for_each_pod "$replacements" pod_hook_checksum | grep -qxF "$drain_missing_hook"
)

# Without a checksum, no change of the hook can be seen, so the report counts until the next stop.
report_has_checksum() {
  case $drain_missing_hook in
    Checksum[0-9]*) return 0 ;;
    *) return 1 ;;
  esac
}

# missing_hooks [POD]: prints a message for each pod name whose hook would fail again.
missing_hooks() (
  reports_of_missing_hooks | while read -r report_row; do
    read_drain "$report_row"
    [ "${1:-$drain_pod}" = "$drain_pod" ] || continue
    failure="TiCDC's preStop hook failed when $drain_pod last stopped"
    fixed="If you have fixed that"
    if report_has_checksum; then
      hook_is_unchanged </dev/null || continue
      failure="$failure, and neither the image nor the hook has changed since"
      fixed="$fixed in another way"
    fi
    say "$failure. The report: $(with_options "$drain_message")${BREAK}$fixed:" \
      "$kubectl delete drain $drain_name"
  done
)
