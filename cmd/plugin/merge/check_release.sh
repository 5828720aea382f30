# Checks the release: its objects, its permissions, its token, and its overlap with other releases.
#
# Sets these shared variables: account, as_option, group_options, labels.

check_release() {
  crd_cure="install the system chart: $system_cure"
  [ -z "$is_before_1_30" ] ||
    crd_cure="run this in the unpacked chart or a checkout: $kubectl apply -f manifests/crd.yaml"
  if failure=$(kube get drainrequests.drain.ticdc.dev 2>&1); then
    ok "DrainRequests can be read"
  elif ! is_refusal "$failure"; then
    report_wrong "DrainRequests cannot be read. The error: $failure"
  else
    report_wrong "DrainRequests cannot be read. To see why: $kubectl get drains\
${BREAK}If their CRD is missing, $crd_cure"
  fi
  if [ "$policies" ]; then
    ok "the API server can add the sidecar to new pods"
  elif [ "$could_inject" ] && [ -z "$is_before_1_30" ]; then
    note "the system chart (ticdc-drain-system) is missing or not in use here, so the sidecar \
can only be added by editing your StatefulSet. To avoid that, have an \
administrator install the chart first: $system_cure"
  fi
  check_template_exists
  if [ -z "$template_text$merge" ] && [ "$made_with" ]; then
    report_wrong "the Helm release $release is incomplete: its SidecarTemplate exists, \
but its ConfigMap was not found. Choose one:\
${BREAK}To restore the release (if it was uninstalled, add its former values with -f FILE): \
$(helm_install "$helm_release")\
${BREAK}To remove the sidecars, which drains and replaces the pods: $plugin rollout --remove"
  fi
}

# A `helm upgrade` without the former values deletes a SidecarTemplate that Helm has created.
check_template_exists() {
  [ "$policies" ] && ! read_template || return 0
  if [ "$template_source" ]; then
    wrong "the SidecarTemplate was deleted, so new pods get no sidecar" "$(how_to_reapply)"
  elif [ "$(pods_where "$(rows pod)" pod_has_injected_sidecar)" ]; then
    lookup="Look for sidecarTemplate.rollout in: helm get values $helm_release$helm_options"
    cure="an upgrade without --reset-then-reuse-values may have dropped it. \
To undo that whole upgrade: helm rollback $helm_release$helm_options"
    if [ "$release_owner" ]; then
      lookup="Look for sidecarTemplate.rollout in the values of $release_owner."
      cure="restore it (AllPods also replaces outdated pods)."
    fi
    report_wrong "the SidecarTemplate is gone: pods have sidecars, but new pods get none.\
$BREAK$lookup${BREAK}If your value is missing there, \
$cure${BREAK}Otherwise create the SidecarTemplate again, which also drains and replaces \
outdated pods: $plugin rollout"
  fi
}

# The account replaces the user's --as. The groups of --as-group would add their rights to its own.
list_rights_of_account() (
  as_option=system:serviceaccount:$namespace:$account
  group_options=''
  document auth can-i --list --no-headers
)

check_rights() {
  account=${account:-$release}
  if failure=$(kube get serviceaccount "$account" 2>&1); then
    ok "the ServiceAccount $account exists"
  elif contains "$failure" '(NotFound)'; then
    wrong "there is no ServiceAccount $account, which the sidecars need" "$(how_to_reapply)"
  else
    report_wrong "the ServiceAccount $account cannot be read. The error: $failure"
  fi
  if ! rights=$(list_rights_of_account 2>&1); then
    cause='the request has failed. Check again'
    if is_refusal "$rights"; then
      cause='you may not impersonate it'
    fi
    note "the permissions of the ServiceAccount $account were not checked: $cause"
    return
  fi
  lacks=''
  while read -r what verbs; do
    # A line of $rights has the resource, two lists of names, and the verbs.
    for verb in $verbs; do
      printf '%s\n' "$rights" | grep -Eq "^($what|\*\.\*|\*) .*[[ ]($verb|\*)[] ][^[]*\$" ||
        lacks="$lacks $verb $what,"
    done
  done <<END
pods get list watch
drainrequests.drain.ticdc.dev get list watch create patch delete
drainrequests.drain.ticdc.dev/status patch
events create patch
leases.coordination.k8s.io create get patch
END
  expect "the ServiceAccount $account has all permissions that the sidecars need" \
    "the ServiceAccount $account lacks these permissions:${lacks%,}" \
    "$(how_to_reapply)" [ -z "$lacks" ]
}

# A controller that does rollouts tries the token itself, so the Secret is read only without one.
check_token() {
  [ "$policies" ] && [ "$template_text" ] || return 0
  if [ "$managed" ]; then
    refusal=$(rows condition "$release|SidecarsAuthorized|False" | cut -d '|' -f 6)
    [ -z "$refusal" ] ||
      report_wrong "$(with_options "$refusal")${BREAK}To apply the release again: $(how_to_reapply)"
    return
  fi
  token=$(of_text "$(fields "$TOKEN_SECRET")") || exit 1
  # The query shows only whether there is a token, never the token itself.
  case $(query 'go-template=<text>{{if .data.token}}has a token{{end}}<end>' \
    get secret "$token" 2>&1) in
    *'has a token'*) ok "the sidecars have a token" ;;
    *Forbidden*) note "the sidecars' token was not checked: \
you lack the permission to read the Secret $token" ;;
    *) wrong "the Secret $token lacks the sidecars' token" \
      "$(how_to_set serviceAccount.tokenSecret=true)" ;;
  esac
}

# If two releases select a pod, it is not predictable whose sidecar the pod gets.
check_other_releases() {
  lines=$(list "$(fields .metadata.name '<text>.spec.podLabels')" sidecartemplates 2>/dev/null)
  while IFS='|' read -r other labels _ && [ "$other" ]; do
    [ "$other" != "$release" ] || continue
    both=$(pod_names "$selector,$(as_selector "$labels")") || exit 1
    [ -z "$both" ] || report_wrong "the release $other selects the same pods as this release, \
such as ${both%% *}. $(how_to_select_pods)"
  done <<END
$lines
END
}
