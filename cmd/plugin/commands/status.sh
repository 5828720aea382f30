# The command status shows the rollout's state, and each pod's sidecar and last drain.
#
# Sets these shared variables: sidecar.

run_status() {
  load_namespace
  report_rows_at_risk
  report_pauses
  # The oldest releases have their selector only in the text that is merged.
  if ! choose_release || [ -z "$selector" ]; then
    hand_over
  fi
  show_status
}

show_status() {
  if read_template; then
    show_rollout_state
  elif template_is_gone; then
    say "There is no SidecarTemplate, so new pods get no sidecar. For the fix: $plugin check"
  fi
  if drains_are_off; then
    say "The drains are $DRAINS_OFF To switch them on: $plugin on"
  fi
  find_targeted_pods
  if [ -z "$ticdc_pods" ]; then
    say "No pod has the labels $selector (podSelector). For the fix: $plugin check"
    return
  fi
  print_status_line POD READY SIDECAR 'LAST DRAIN'
  for_each_pod "$ticdc_pods" print_pod_status
  report_drained_pods "$ticdc_pods"
  name_pods 'With the exit timer' pod_has_exit_timer
  name_pods 'Without the exit timer (docs/drains.md#the-exit-timer)' pod_lacks_exit_timer
}

show_rollout_state() {
  reasons=$(doubts)
  if [ "${template_reason:-NoStatus}" = NoStatus ]; then
    say "$reasons" | prefix_messages 'No current status: '
    return
  fi
  if [ -z "$reasons" ] && is_missing deployment "$release-preflight"; then
    reasons="this Helm release runs without a controller, so the status is not updated."
    reasons="$reasons To check the pods now: $plugin check"
  fi
  state="Rollout mode $template_mode, state $template_reason:"
  state="$state $template_updated of $template_pods pods are up to date."
  if [ -n "$reasons" ]; then
    say "$reasons" | prefix_messages 'No current status: '
    say "OLD STATUS (may no longer be true): $state" \
      "The controller's last message: $(with_options "$template_message")"
  else
    say "$state The controller reports: $(with_options "$template_message")"
  fi
}

# True if the release has no SidecarTemplate, although it brings one or its pods have had one.
template_is_gone() {
  [ -z "$template_name" ] && uses_sidecartemplates || return 1
  [ -n "$template_source" ] || [ -n "$(pods_where "$(rows pod)" pod_has_injected_sidecar)" ]
}

print_status_line() {
  printf '%-20s %-11s %-9s %s\n' "$@"
}

print_pod_status() {
  ready=$pod_ready
  if pod_is_terminating; then
    ready=Terminating
  fi

  if pod_has_sidecar; then
    sidecar=${sidecar_state:-false}
  elif pod_opts_out; then
    sidecar=opted-out
  else
    sidecar=none
  fi

  last_drain=-
  if read_last_drain "$pod_name" "$pod_uid" || read_last_drain "$pod_name"; then
    last_drain="$drain_summary, $drain_created$(last_drain_remark)"
  fi
  print_status_line "$pod_name" "$ready" "$sidecar" "$last_drain"
}

# The last drain says Drained both for a pod that is kept empty and for a working replacement pod.
last_drain_remark() {
  read_ticdc_start
  if pod_stays && pod_is_kept; then
    say ' (kept empty until it restarts)'
  elif [ "${drain_pod_uid:-$pod_uid}" != "$pod_uid" ]; then
    say ' (an earlier pod of this name)'
  fi
}
