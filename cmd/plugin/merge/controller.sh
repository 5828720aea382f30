# Tells whether the controller runs, and whether anything can drain a pod without a sidecar.
#
# Sets no shared variable.

# The controller has the sidecars' image and options, so a mistake in them shows in its pod first,
# where it does no harm.
check_preflight() {
  lines=$(list_pods \
    -l "app.kubernetes.io/component=preflight,app.kubernetes.io/instance=$helm_release") || exit 1
  while each_pod; do
    [ "$deadline" ] || [ -z "$sidecar_waits" ] ||
      report_wrong "the controller does not run ($sidecar_waits). The sidecars have the same image \
and options, so they would fail, too. To see why: $kubectl describe pod $pod"
  done <<END
$lines
END
}

# of_preflight JSONPATH...: prints fields of the controller's Deployment.
of_preflight() { get "$(fields "$@")" deployment "$release-preflight" --ignore-not-found; }
has_preflight() { [ "$(of_preflight .metadata.name)" ]; }
# True if a ready sidecar or the controller can drain a pod that has no sidecar yet.
can_drain() {
  printf '%s\n' "$all_pods" | grep -q '|True|true|' ||
    [ "$(of_preflight .status.readyReplicas)" ]
}
# True once the controller's new pod is ready or has failed, or if there is no controller. Right
# after `helm upgrade` its pod is still the old one, which says nothing about the new image.
preflight_has_begun() {
  columns=$(of_preflight .metadata.generation .status.observedGeneration .spec.replicas \
    .status.replicas .status.updatedReplicas .status.readyReplicas) || exit 1
  read_row "$columns" generation observed replicas existing updated_count ready
  # While two pods exist, the one that is Ready may be the old one.
  [ "${existing:-$updated_count}" = "$updated_count" ] || ready=''
  [ -z "$columns" ] || {
    [ "$generation" = "$observed" ] && [ "${replicas:+$updated_count}" = "$replicas" ] &&
      { [ "$ready" ] || (check_preflight >/dev/null && [ "$failed" = 1 ]); }
  }
}
