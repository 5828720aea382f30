# Carries out the command check where the controller does not do the checks.
#
# Sets these shared variables: failed, findings, set, text_image.

# Checks disruption budgets, Services, drained pods that still run, and TiDB Operator's events.
check_surroundings() {
  # Find the budgets that allow no eviction even when all pods are healthy.
  lines=$(query 'go-template={{range .items}}
    {{if and .status.expectedPods (ge .status.desiredHealthy .status.expectedPods)}}
    <name>{{.metadata.name}}
    <text>{{range $k, $v := .spec.selector.matchLabels}}{{$k}}={{$v}},{{end}}
      {{range .spec.selector.matchExpressions}}{{if eq .operator "DoesNotExist"}}!{{end}}{{.key}}
        {{if .values}}{{if eq .operator "In"}} in {{else}} notin {{end}}
          ({{range $i, $v := .values}}{{if $i}},{{end}}{{$v}}{{end}}){{end}},
      {{end}}
    <end>{{end}}{{end}}' get poddisruptionbudgets)
  while IFS='|' read -r budget of_labels && [ "$budget" ]; do
    ! has_word "$example" "$(pod_names "${of_labels%,}")" ||
      wrong "the PodDisruptionBudget $budget never allows an eviction: kubectl drain hangs" \
        "$kubectl patch poddisruptionbudget $budget --type=merge \
-p '{\"spec\":{\"minAvailable\":null,\"maxUnavailable\":1}}'"
  done <<END
$lines
END
  for set in $sets; do
    service=$(of_set .spec.serviceName)
    case $(get "$(fields .kind .spec.publishNotReadyAddresses)" \
      service "${service:-$set}" --ignore-not-found) in
      'Service|true') ok "the Service $service has publishNotReadyAddresses: true" ;;
      Service*) wrong "the Service $service hides each new TiCDC pod from the other TiCDC pods \
until it is Ready" \
        "$kubectl patch service $service -p '{\"spec\":{\"publishNotReadyAddresses\":true}}'" ;;
    esac
  done
  findings=$(report_drained_pods "$(targeted_pods)" 'WRONG  ' 'NOTE   ')
  [ -z "$findings" ] || say "$findings"
  ! has_wrong "$findings" || failed=1
  read_row "$(events reason=FailedValidation | tail -n 1)" time cluster _ why
  [ -z "$cluster" ] ||
    wrong "TiDB Operator does not update the TidbCluster $cluster. \
Its event of $time: $(with_options "$why")" \
      "correct the field that the event names: $kubectl edit tidbcluster $cluster"
}

old_check() {
  read_state
  check_release
  check_selection
  check_other_releases
  check_rights
  check_token
  for set in $sets; do [ "$policies" ] && ! has_word "$set" "$merged" || check_set; done
  check_new_pod
  check_in_force
  check_preflight
  check_pods
  check_surroundings
  text_image=$new_image
  check_image
  check_pod_management
  settings_findings=$(check_settings)
  [ -z "$settings_findings" ] || say "$settings_findings"
  if has_wrong "$settings_findings" || has_wrong "$pause_findings"; then
    failed=1
  fi
  if [ "$failed" != 0 ]; then
    say "NEXT   fix what is WRONG, and check again: $plugin check${target:+ $target}"
  elif [ "$old_count/$managed" = 0/yes ]; then
    say "NEXT   there is no SidecarTemplate, so new pods get no sidecar. To create it, which also \
drains and replaces any TiCDC pod without an up-to-date sidecar: $plugin rollout"
  elif [ "$old_count" = 0 ]; then
    say "NEXT   $(idle_step)"
  elif [ "$old_images" = "$old_count" ]; then
    say "NEXT   in $old_count pods, the sidecar's image differs from the Helm release's. \
To update them without a restart of TiCDC: $plugin upgrade${target:+ $target}"
  elif can_drain; then
    say "NEXT   $bare_count pods have no sidecar, and $((old_count - bare_count)) \
have an outdated sidecar. To drain and replace them: $plugin rollout${target:+ $target}"
    [ -z "$managed" ] ||
      say "       If you want a preview first, which changes no TiCDC pod: \
$(how_to_set sidecarTemplate.rollout=Look)"
  elif has_preflight; then
    say "NEXT   wait for the controller, which is needed to drain pods without a sidecar: \
$kubectl rollout status deployment $release-preflight"
  else
    say "NEXT   a rollout needs the controller, because no TiCDC pod has a ready sidecar yet. \
To enable the controller: \
$(how_to_set preflight.enabled=true)"
  fi
  return "$failed"
}
