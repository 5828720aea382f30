# Lists pods, and reads their rows.
#
# Sets these shared variables: containers, deadline, inits, inject, is_ready, its_image,
# its_made_with, its_revision, owner, pod, sidecar, sidecar_runs, sidecar_waits, target_value,
# ticdc_runs, uid, volumes.

# list_pods OPTION...: prints rows for each_pod. Pods that are meant to end are left out, because
# they are not TiCDC servers.
list_pods() {
  lines=$(list "$(fields .metadata.name .metadata.uid "$target_field" \
    '.metadata.ownerReferences[0].name' .metadata.deletionTimestamp "$READY" \
    "$NATIVE.ready}{$PLAIN.ready" \
    "$NATIVE.state.running.startedAt}{$PLAIN.state.running.startedAt" \
    "$NATIVE.state.waiting.reason}{$PLAIN.state.waiting.reason" \
    ".status.containerStatuses[?(@.name==\"$container\")].state.running.startedAt" \
    ".spec.initContainers$SIDECAR.image}{.spec.containers$SIDECAR.image" \
    "$MADE_WITH" .metadata.labels.controller-revision-hash \
    '<names>.spec.initContainers[*].name' '<names>.spec.containers[*].name' \
    '<names>.spec.volumes[*].name' "$INJECT" .spec.restartPolicy)" pods "$@") || exit 1
  say "$lines" | sed '/|Never$/d; /|OnFailure$/d'
}
# Reads the next row of list_pods from standard input. False at the end. Among its variables:
#   target_value   the value of the pod's field $target_field, to compare with $target_name
#   deadline       the pod's deletion deadline, if it is terminating
#   sidecar        true if the sidecar is ready, false if not, empty if the pod has none
#   sidecar_runs   when the sidecar started; empty if it is not running
#   ticdc_runs     the same for TiCDC
#   sidecar_waits  why the sidecar is waiting
#   its_made_with  the release and version that the sidecar came from
each_pod() {
  IFS='|' read -r pod uid target_value owner deadline is_ready sidecar sidecar_runs \
    sidecar_waits ticdc_runs its_image its_made_with its_revision inits containers \
    volumes inject _
  # These two reasons only mean that the sidecar is about to start.
  case $sidecar_waits in ContainerCreating | PodInitializing) sidecar_waits='' ;; esac
  [ "$pod" ]
}
has_sidecar() { has_word ticdc-drain "$inits $containers"; }
opts_out() { [ "$inject" = false ]; }

# first_pod OPTION...: reads the first matching pod, as each_pod does. False if there is none.
first_pod() {
  lines=$(list_pods "$@") || exit 1
  each_pod <<END
$lines
END
}
pod_named() { first_pod --field-selector "metadata.name=$1"; }

# Reads a selected pod that does not opt out, as the model of a new pod. False if there is none.
first_pod_to_inject() {
  lines=$(list_pods -l "$selector") || exit 1
  while each_pod; do
    opts_out || return 0
  done <<END
$lines
END
  return 1
}
