# Tries new pods in dry runs, and makes the API server start or stop adding the sidecar.
#
# Sets these shared variables: answer, live_text.

# Prints a patch of a pod spec that removes all that the sidecar brought. The grace period stays,
# because its former value is not known.
without_sidecar() {
  lists="containers: [{name: $container, lifecycle: {preStop: null}}" old=''
  ! has_word ticdc-drain "$containers" || lists="$lists, {name: ticdc-drain, \$patch: delete}"
  ! has_word ticdc-drain "$inits" ||
    lists="initContainers: [{name: ticdc-drain, \$patch: delete}], $lists"
  # In a pod without a sidecar, volumes of such names belong to something else.
  ! has_sidecar || for volume in $volumes; do
    case $volume in ticdc-drain-*) old="$old{name: $volume, \$patch: delete}," ;; esac
  done
  say "$lists]${old:+, volumes: [$old]}"
}

# Prints what the release adds to a pod, as a patch. The output is unchecked: never display it.
addition() {
  if [ "$template_text" ]; then
    say "$template_text" | patch_document '{}' \
      -o 'jsonpath={"{"}"spec":{"{"}"containers":[{.spec.sidecar}],"volumes":{.spec.volumes}{"}}"}'
  else
    merge_as_object | patch_document '{}' -o 'jsonpath={.spec.template}'
  fi
}

# dry_run_new_pod [PATCH]: true if the API server would accept a new pod in place of $pod. The dry
# run uses a copy of $pod with another name, without its sidecar, and with PATCH applied. Sets
# $answer to the new pod, or to the reason for the refusal.
dry_run_new_pod() {
  new_pod=$(document get pod "$pod" -o json) && new_pod=$(patched "$new_pod" "
metadata: {name: $pod-new, uid: null, resourceVersion: null, ownerReferences: null, \
managedFields: null${its_made_with:+, annotations: {drain.ticdc.dev/made-with: null\}}}
spec: {nodeName: null, ephemeralContainers: null, $(without_sidecar)}") &&
    new_pod=$(patched "$new_pod" "${1:-{\}}") || exit 1
  try_pod && return
  # A quota counts the old pod, too. So only the resources that the sidecar adds matter, and never
  # the number of pods.
  case $answer in *'exceeded quota'*) ;; *) return 1 ;; esac
  has_sidecar && return
  zero='{cpu: 0, memory: 0, ephemeral-storage: 0}'
  nothing="resources: {requests: $zero, limits: $zero}" zeroed=''
  for container_name in $containers; do zeroed="$zeroed{name: $container_name, $nothing},"; done
  new_pod=$(patched "$new_pod" "spec: {containers: [$zeroed]}") || exit 1
  try_pod && return
  case $answer in
    *'exceeded quota'*'requested: pods='[0-9]*', used'* | \
      *'exceeded quota'*'requested: count/pods='[0-9]*', used'*) ;;
    *) false ;;
  esac
}
# Dry-runs the creation of the pod $new_pod, and sets $answer.
try_pod() {
  answer=$(say "$new_pod" |
    document create --raw "$api_root/api/v1/namespaces/$namespace/pods?dryRun=All" -f - 2>&1) &&
    return
  # Only a refusal is ever displayed, so only a refusal is checked as text.
  answer=$(with_options "$(checked text "$answer")")
  return 1
}
# patched OBJECT PATCH: prints OBJECT with PATCH applied, without asking the cluster.
patched() { printf '%s\n' "$1" | run_kubectl patch --local -f - -o json -p "$2"; }

# True if the API server adds to a new pod what it should: this release's sidecar, or nothing after
# --remove. Also true if it refuses the pod; $refused then has the reason.
is_in_force() {
  refused=''
  dry_run_new_pod || refused=$answer
  case ${refused:+refused}$answer in
    refused*) ;;
    *'"drain.ticdc.dev/made-with":'*"\"$made_with\""*) [ -z "$remove" ] ;;
    *'"drain.ticdc.dev/made-with":'*) false ;;
    # A quota on the number of pods hides the result. The first new pod will show it.
    *'exceeded quota'*) sleep 5 ;;
    *) [ "$remove" ] ;;
  esac
}

# Makes the API server start or stop adding the sidecar to new pods. The change takes a moment, so
# this function waits until a dry run shows it.
set_policy() {
  applied='' before=''
  live=$(list "$(fields .spec.madeWith '.metadata.labels.drain\.ticdc\.dev/from' \
    .spec.rollout .metadata.name)" \
    sidecartemplates --field-selector "metadata.name=$release") || exit 1
  IFS='|' read -r live_text by_release live_mode _ <<END
$live
END
  [ "$live$remove" ] || [ "$text_source" != release ] ||
    die "The SidecarTemplate of the release was deleted. To create it again: $(how_to_reapply)"
  case $by_release/$live_mode in release/Look | release/Remove)
    [ "$remove" ] ||
      die "The rollout has not started: the Helm value sidecarTemplate.rollout is $live_mode, \
so no new pod gets a sidecar. Change it with this command, then start the rollout again: \
$(how_to_set sidecarTemplate.rollout=NewPods)"
    ;;
  esac
  if [ "$remove" ]; then
    case $by_release/$live_mode in
      /*) kube delete sidecartemplate "$release" --ignore-not-found || exit 1 ;;
      */Remove) ;;
      *) die "The removal has not started: the Helm values still add the sidecar to new pods. \
Turn that off with this command, then start the removal again: \
$(how_to_set sidecarTemplate.enabled=false)" ;;
    esac
  # The last condition keeps an unchanged SidecarTemplate with the rollout AllPods in force.
  elif [ "$template_text" ] && [ -z "$by_release" ] &&
    [ "$live_text/$live_mode" != "$made_with/AllPods" ]; then
    before=$(document get sidecartemplate "$release" --ignore-not-found \
      -o 'jsonpath={.metadata.annotations.kubectl\.kubernetes\.io/last-applied-configuration}') ||
      exit 1
    apply_template "$template_text" '"rollout": null, "rolloutOnly": null' || exit 1
    applied=1
  fi
  first_pod_to_inject || return 0
  # A newly installed system chart takes up to a minute to come into force.
  for pause in 1 1 2 4 8 16 30; do
    ! is_in_force || {
      [ "$refused" ] && break
      return 0
    }
    sleep "$pause"
  done
  [ -z "$remove" ] ||
    die "The removal has not started, because new pods would still get a sidecar. \
Wait a minute, and run the same command again. If it fails again: $plugin check"
  # Take back only what this run has applied.
  case $applied/$live_text/$before in
    1//*) kube delete sidecartemplate "$release" ;;
    1/*/?*) apply_template "$before" ;;
  esac
  [ -z "$refused" ] || die "No pod is replaced, since a new one would be refused. \
Fix this error, then run the same command again: $refused"
  die "No pod is replaced, since the API server adds no sidecar to new ones. \
Install or upgrade the system chart: $system_cure"
}
