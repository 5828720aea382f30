# Says why a namespace shows no release, and what to do. It may run the sidecar alone.
#
# Sets no shared variable.

pod_has_injected_sidecar() {
  pod_has_sidecar && [ -n "$pod_made_with" ]
}

# True if the pod's own template has the sidecar. The controller's only container has the same name.
pod_has_own_sidecar() {
  pod_has_sidecar && [ -z "$pod_made_with" ] && [ "$pod_containers" != ticdc-drain ]
}

pods_of_sidecar_alone() {
  pods_where "$(rows pod)" pod_has_own_sidecar
}

describe_missing_release() (
  orphans=$(pods_where "$(rows pod)" pod_has_injected_sidecar)
  if contains "$load_errors" 'Forbidden): configmaps'; then
    say "The release's ConfigMap cannot be read: $load_errors"
  elif read_release "$(rows owner | head -n 1)"; then
    say "The Helm release's ConfigMap $release is gone, so the sidecars have lost their settings." \
      "To restore it: $(how_to_reapply)"
  elif [ -n "$orphans" ] && contains "$load_errors" 'Forbidden): sidecartemplates'; then
    say "The Helm release's ConfigMap is gone. Whether the release is still installed is not" \
      "known: $load_errors"
  elif [ -n "$orphans" ]; then
    describe_uninstalled_release "$orphans"
  elif [ -n "$(pods_of_sidecar_alone)" ]; then
    page=docs/sidecar-alone.md
    ! has_word "$command" 'off on' || page="$page#switch-the-drains-off"
    say "\"$command\" needs a Helm release, and these pods run the sidecar alone" \
      "($page): $(names_of "$(pods_of_sidecar_alone)")${BREAK}To see their" \
      "state: $plugin status"
  else
    say "There is no release of ticdc-drain in this namespace. For another namespace, add" \
      "-n NAMESPACE. To install a release: $(helm_install ticdc-drain Look)"
  fi
)

# describe_uninstalled_release PODS: those pods still have an injected sidecar.
describe_uninstalled_release() (
  read_pod "$(say "$1" | head -n 1)"
  former=${pod_made_with%%/*}
  switch=''
  if [ -n "$(rows switch "$former")" ]; then
    switch="${BREAK}Their drains are switched off, also after another installation. To switch"
    switch="$switch them on: $plugin on"
  fi
  # `helm uninstall` keeps the account, and Helm takes it over only under the release's old name.
  owner=$(query 'jsonpath=<name>{.metadata.annotations.meta\.helm\.sh/release-name}<end>' \
    get serviceaccount "$former" 2>/dev/null)
  say "The Helm release $former was uninstalled, so new pods get no sidecar. These pods still" \
    "have theirs: $(names_of "$1")$switch${BREAK}Install the release again with ONE of these" \
    "commands. If it had Helm values of your own, append -f FILE with them, or they are" \
    "lost.${BREAK}To keep the sidecars: $(helm_install "${owner:-$former}" NewPods)${BREAK}To" \
    "remove the sidecars, which drains and replaces the pods:" \
    "$(helm_install "${owner:-$former}" Remove)"
)
