# Merges the sidecar into a StatefulSet or takes it out, and checks what a merge would do.
#
# Sets these shared variables: containers, inits, its_grace, manager, own_strategy, probes,
# revision, volumes.

# The annotation that keeps a StatefulSet's own update strategy while its pods are replaced.
OWN_STRATEGY=drain.ticdc.dev/update-strategy

# of_set JSONPATH...: prints fields of the StatefulSet $set.
of_set() { get "$(fields "$@")" statefulset "$set"; }
pod_template_of_set() { document get statefulset "$set" -o 'jsonpath={.spec.template}'; }
its_hook() { of_set "<text>$TEMPLATE.containers[?(@.name==\"$container\")].lifecycle.preStop"; }

# Reads the StatefulSet $set. $manager says which tool manages it, and is empty if none does.
read_set() {
  columns=$(of_set '.metadata.ownerReferences[0].kind' \
    '.metadata.labels.kustomize\.toolkit\.fluxcd\.io/name' \
    '.metadata.annotations.argocd\.argoproj\.io/tracking-id' "$HELM_RELEASE" \
    '<text>.metadata.annotations.drain\.ticdc\.dev/update-strategy' \
    $TEMPLATE.serviceAccountName "<number>$TEMPLATE.terminationGracePeriodSeconds" \
    "<names>$TEMPLATE.initContainers[*].name" "<names>$TEMPLATE.containers[*].name" \
    "<names>$TEMPLATE.volumes[*].name") || exit 1
  IFS='|' read -r maker flux argo helm own_strategy its_account its_grace \
    inits containers volumes _ <<END
$columns
END
  manager=${maker:+its $maker}
  manager=${manager:-${flux:+Flux ($flux)}}
  manager=${manager:-${argo:+Argo CD}}
  manager=${manager:-${helm:+the Helm release $helm}}
  origin=${maker:+the $maker}
  origin=${origin:-"the StatefulSet's source (such as Git or a chart)"}
  manager_cure="${BREAK}1. In $origin, set the update strategy of the TiCDC pods to OnDelete, \
so that no pod restarts undrained.\
${BREAK}2. Print the sidecar's YAML: \
$kubectl get configmap $release -o jsonpath='{.data.pod\\.yaml}'\
${BREAK}3. Merge it into TiCDC's pod spec in $origin.\
${BREAK}4. Drain and replace the pods: $plugin rollout $set"
  [ -z "$remove$unmerge" ] ||
    manager_cure="${BREAK}1. Remove the sidecar's YAML from $origin, \
and set the update strategy OnDelete there.${BREAK}2. Drain and replace the pods: \
$plugin rollout $set${remove:+ --remove}${unmerge:+ --unmerge}"
}

die_of_manager() {
  die "The StatefulSet $set was not changed, because $manager manages it. Instead:$manager_cure"
}

set_strategy() {
  kube patch statefulset "$set" --type=json \
    -p "[{\"op\":\"replace\",\"path\":\"/spec/updateStrategy\",\"value\":$1}]" || exit 1
}

# Switches $set to OnDelete, and saves its own strategy. From here on it replaces no pod by itself,
# and recreates each deleted pod from its new template.
pause_set_updates() {
  own_strategy=${own_strategy:-$(of_set '<text>.spec.updateStrategy')}
  kube annotate statefulset "$set" --overwrite "$OWN_STRATEGY=${own_strategy:?}" || exit 1
  trap 'say "This command ended early, and left the StatefulSet $set with updateStrategy" \
    "OnDelete, so its pods are not updated. To finish, run the same command again." >&2' EXIT
  set_strategy '{"type":"OnDelete"}'
}

# Undoes pause_set_updates: $set gets its own update strategy back.
restore_strategy() {
  set_strategy "$own_strategy"
  kube annotate statefulset "$set" "$OWN_STRATEGY-" || exit 1
  trap - EXIT
}

# Prints the part of a patch that gives the pods the default account, if they had the release's.
old_account() {
  kind=$(get "$(fields .kind '.metadata.labels.app\.kubernetes\.io/name')" \
    serviceaccount "${its_account:-default}" --ignore-not-found) || exit 1
  # The account is the release's own, or is already gone.
  case $kind in
    '' | *'|ticdc-drain') say ', serviceAccountName: default, serviceAccount: default' ;;
  esac
}

# A failed probe kills its container with the pod's grace period, which the merge raises for the
# drain alone. So each probe without a period of its own first gets the period that it has now.
keep_grace_period_of_probes() {
  [ "${its_grace:-30}" -lt "${grace:-0}" ] || return 0
  probes=$(query 'go-template={{range $list, $containers := .spec.template.spec}}
    {{if eq $list "containers" "initContainers"}}
    {{range $container := $containers}}{{range $kind, $probe := $container}}
      {{if and (eq $kind "livenessProbe" "startupProbe") (ne $container.name "ticdc-drain")}}
      {{if not $probe.terminationGracePeriodSeconds}}
        <name>{{$list}}<name>{{$container.name}}<name>{{$kind}}<end>
      {{end}}{{end}}
    {{end}}{{end}}{{end}}{{end}}' get statefulset "$set") || exit 1
  period=${its_grace:-30}
  # A probe's grace period must be at least one second.
  [ "$period" != 0 ] || period=1
  for probe in $probes; do
    read_row "$probe" list its_container kind
    kube patch statefulset "$set" \
      -p "spec: {template: {spec: {$list: [{name: '$its_container', \
$kind: {terminationGracePeriodSeconds: $period}}]}}}" || exit 1
  done
}

# Merges the sidecar into the StatefulSet $set, or takes it out, and replaces the pods.
roll_merged() {
  read_set
  template=$merge
  [ -z "$remove$unmerge" ] ||
    template="spec: {template: {spec: {$(without_sidecar)$(old_account)}}}"
  # A dry run comes first, so that a refusal leaves everything unchanged.
  new_template=$(document patch statefulset "$set" --dry-run=server -p "$template" \
    -o jsonpath='{.spec.template}') || exit 1
  if [ "$manager" ]; then
    # With the text and OnDelete in the owner's files, only the pods are left to do.
    [ "$new_template/$(of_set .spec.updateStrategy.type)" = "$(pod_template_of_set)/OnDelete" ] ||
      die_of_manager
  else
    pause_set_updates
    [ "$remove$unmerge" ] || keep_grace_period_of_probes
    kube patch statefulset "$set" -p "$template" || exit 1
  fi
  replace_old_of_set
  [ "$manager" ] || restore_strategy
  [ -z "$remove" ] || say "The StatefulSet $set keeps its grace period of $its_grace s, \
because its former value is not known. You can lower terminationGracePeriodSeconds yourself."
}
replace_old_of_set() {
  within 60 is_observed || die "Timed out: Kubernetes has not processed the new pod template of \
the StatefulSet $set yet. This command has not touched its pods. \
Wait, and run the same command again."
  revision=$(of_set .status.updateRevision) && [ "$revision" ] ||
    die "Cannot tell which pods are outdated: the StatefulSet $set has no status.updateRevision \
yet. Wait, and run the same command again."
  replace_old
  revision=''
}
# True once the StatefulSet controller has seen the latest change to $set.
is_observed() {
  versions=$(of_set .metadata.generation .status.observedGeneration) &&
    [ "${versions%|*}" = "${versions#*|}" ]
}

# Checks what merging the release's text would do to the StatefulSet $set. This matters only where
# the API server does not add the sidecar itself.
check_set() {
  read_set
  if has_sidecar; then
    [ "$merge" ] || return 0
    if ! merged_template=$(document patch statefulset "$set" --dry-run=server -p "$merge" \
      -o jsonpath='{.spec.template}' 2>/dev/null); then
      cure='Check again'
      if is_refusal "$(kube patch statefulset "$set" --dry-run=server -p "$merge" 2>&1)"; then
        cure='Check that you have the permission to patch StatefulSets'
      fi
      note "cannot tell whether the pod template of the StatefulSet $set matches the Helm release: \
the test (a dry run) has failed. $cure"
    elif [ "$merged_template" = "$(pod_template_of_set)" ]; then
      ok "the pod template of $set matches the release"
    else
      difference=''
      [ "$its_grace" = "$grace" ] || difference=": its grace period is $its_grace s, not $grace s"
      report_wrong "the pod template of the StatefulSet $set does not match the Helm \
release$difference. To update it, which drains and replaces its pods: $plugin rollout $set"
    fi
    [ -z "$policies" ] || note "no action is needed: the sidecar is written into the StatefulSet \
$set, and that setup works. Optional: take the sidecar out of the StatefulSet, and let the system \
chart add it. This drains and replaces the pods: $plugin rollout $set --unmerge"
    [ -z "$own_strategy" ] ||
      wrong "a rollout was interrupted, and has left $set with updateStrategy OnDelete" \
        "$plugin rollout $set"
    return
  fi
  [ -z "$manager" ] ||
    report_wrong "the sidecar cannot be added to the StatefulSet $set directly, \
because $manager manages that StatefulSet. Instead:$manager_cure"
  case $(its_hook) in
    '' | *localhost:*/stop*) ok "the container $container has no preStop hook of its own" ;;
    *) report_wrong "a rollout would replace the preStop hook of the container $container: \
$(its_hook)${BREAK}1. Optional: to keep your command, put it and ticdc-drain's curl command into \
the Helm value ticdc.hook. The curl command is in ticdc-drain's manifests/statefulset.yaml.\
${BREAK}2. Required: remove your hook from the StatefulSet \
(with RollingUpdate, that restarts the pods undrained): $kubectl edit statefulset $set" ;;
  esac
  expect "the TiCDC pods will run as the ServiceAccount $account" \
    "a rollout would switch the pods from the ServiceAccount $its_account to $account, \
so they would lose the permissions of $its_account" \
    "$(how_to_set "serviceAccount.create=false,serviceAccount.name=$its_account")" \
    has_word "${its_account:-default}" "default $account"
  expect "the grace period will be $grace s" \
    "a rollout would shorten the TiCDC pods' grace period from $its_grace s to $grace s" \
    "$(how_to_set "terminationGracePeriodSeconds=$its_grace")" [ "$its_grace" -le "$grace" ]
  [ "$(of_set "$TEMPLATE.securityContext.runAsUser")" != 0 ] || [ "$run_as" ] ||
    [ "$not_as_root" != true ] ||
    report_wrong "the pods run as root, but the sidecar is not allowed to (runAsNonRoot). \
To run only the sidecar as another user: $(how_to_set securityContext.runAsUser=65532)"
}
