# Generated from cmd/plugin by make assemble. DO NOT EDIT.
# This file serves older installations, and gets fixes only.
#
# kubectl-ticdc_drain sources it where no controller does the rollout: for releases before 0.3, for
# preflight.enabled=false, and where the sidecar is merged into StatefulSets. Then this machine
# drains and replaces the pods. It also answers `check` before there is a SidecarTemplate.
#
# It reads the cluster only through the functions of lib/kubectl.sh in kubectl-ticdc_drain.
#
# Sets no shared variable.
#
# kubectl-ticdc_drain sets or uses many of the variables of this file.
# shellcheck shell=sh disable=SC2034,SC2154

# ---- merge/queries.sh ----
#
# Reads fields of objects by their JSONPath, and polls for a condition.
#
# Sets these shared variables: HELM_RELEASE, INJECT, INSTANCE, MADE_WITH, NATIVE, PLAIN, READY,
# SIDECAR, TEMPLATE, TEXT, TOKEN_SECRET.

# within TRIES COMMAND...: runs COMMAND once a second until it succeeds, at most TRIES times.
within() {
  tries=$1
  shift
  until "$@"; do
    tries=$((tries - 1))
    [ "$tries" -gt 0 ] || return 1
    sleep 1
  done
}

# fields [<TYPE>]JSONPATH...: prints the columns of a query. The default type is <name>.
fields() (
  for path; do
    case $path in
      '<'*) printf '%s>{%s}' "${path%%>*}" "${path#*>}" ;;
      *) printf '<name>{%s}' "$path" ;;
    esac
  done
)

# get FIELDS KIND NAME [OPTION]...: prints the row of a single object.
get() (
  row=$1
  shift
  query "jsonpath=$row<end>" get "$@"
)

# list FIELDS KIND [OPTION]...: prints a row of FIELDS for each object. An error or an empty
# response is fatal, so that neither is mistaken for an empty list.
list() {
  row=$1
  shift
  lines=$(query "jsonpath={range .items[*]}$row<end>{end}<name>{.kind}<end>" get "$@") || exit 1
  case $lines in
    *List) printf %s "${lines%List}" ;;
    *) die "Cannot list the $1: kubectl has returned no answer." \
      "Check your connection to the cluster, and run the same command again." ;;
  esac
}

# The path of the pod spec in a StatefulSet.
TEMPLATE=.spec.template.spec
# The columns that read_texts needs of a SidecarTemplate.
TEXT=$(fields '<text>.spec.podLabels' .spec.madeWith .spec.containerName \
  '<number>.spec.terminationGracePeriodSeconds')
INJECT='.metadata.annotations.drain\.ticdc\.dev/inject'
MADE_WITH='.metadata.annotations.drain\.ticdc\.dev/made-with'
INSTANCE='.metadata.labels.app\.kubernetes\.io/instance'
HELM_RELEASE='.metadata.annotations.meta\.helm\.sh/release-name'
TOKEN_SECRET='.spec.volumes[?(@.name=="ticdc-drain-token")].secret.secretName'
READY='.status.conditions[?(@.type=="Ready")].status'
# The sidecar's status in a pod. A sidecar is either native (an init container) or plain.
NATIVE='.status.initContainerStatuses[?(@.name=="ticdc-drain")]'
PLAIN='.status.containerStatuses[?(@.name=="ticdc-drain")]'

# A filter for the sidecar in a list of containers.
SIDECAR='[?(@.name=="ticdc-drain")]'

# ---- merge/pods.sh ----
#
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

# ---- merge/release.sh ----
#
# Reads the settings of a release, also of an older or a half-removed one.
#
# Sets these shared variables: account, chart_name, container, grace, helm_release, its_grace,
# labels, made_with, merge, namespace, new_image, not_as_root, options, port, problem, release,
# release_owner, run_as, selector, target_field, target_name, their_containers, tls, values_prefix.

# A release before 0.3 does not record whether it is part of another chart. It counts as a part if
# its chart has another name, or if its Helm release contains other objects.
read_older_release() {
  chart_name=${chart_name:-ticdc-drain}
  helm=$(get "$(fields "$HELM_RELEASE")" configmap "$release") || exit 1
  helm_release=${helm:-$helm_release}
  [ "$chart_name" = ticdc-drain ] || mark_as_subchart
  lines=$(query "jsonpath={range .items[*]}$(fields "$HELM_RELEASE" .metadata.name)<end>{end}" \
    get configmaps,deployments,statefulsets 2>/dev/null)
  for line in $lines; do
    case $line in
      "$helm_release|$release"*) ;;
      "$helm_release|"*) mark_as_subchart ;;
    esac
  done
}
# Records that the release is part of another chart.
mark_as_subchart() {
  values_prefix=$chart_name. \
    release_owner=${release_owner:-"your parent chart (Helm release $helm_release)"}
}

# Reads the settings from the release's two texts: the SidecarTemplate ($template_text), and the
# patch that is merged into StatefulSets ($merge). An older release has only the patch. The remains
# of a half-removed release count, too. Without a release, the settings come from the StatefulSet.
read_texts() {
  merge=''
  if [ "$release" ]; then
    merge=$(document get configmap "$release" -o jsonpath='{.data.pod\.yaml}') || exit 1
  else
    IFS='|' read -r release helm_release namespace _ <<END
$(list "$(fields .metadata.name "$INSTANCE" .metadata.namespace)" sidecartemplates 2>/dev/null)
END
    [ "$release" ] || merge=$(document get statefulset "${target_name:-ticdc}" -o yaml 2>/dev/null)
  fi
  columns='' options='' selector='' port='' tls=''
  [ -z "$merge" ] || columns=$(of_merge "$(fields '<text>..args[*]' \
    ..serviceAccountName ..serviceAccount \
    "..containers[0].name}{..additionalContainers[0].name" \
    '<number>..terminationGracePeriodSeconds' '<names>..runAsUser' '<names>..runAsNonRoot' \
    .metadata.namespace \
    "..initContainers$SIDECAR.image}{..containers$SIDECAR.image}\
{..additionalContainers$SIDECAR.image")") || exit 1
  IFS='|' read -r options account older_account container grace run_as not_as_root \
    namespace_of_set new_image _ <<END
$columns
END
  account=${account:-$older_account}
  for option in $options; do
    case $option in
      --pod-selector=*) selector=${option#*=} ;;
      --ticdc-address=*) port=$(checked number "${option##*:}") ;;
      --ticdc-ca=*) tls=1 ;;
    esac
  done
  made_with='' labels=''
  if [ "$template_text" ]; then
    columns=$(of_text "$TEXT") || exit 1
  elif [ "$merge" ] && [ "$release" ]; then
    columns="|$(live_text 2>/dev/null)|"
  elif [ "$release" ]; then
    columns=$(get "$TEXT" sidecartemplate "$release") || exit 1
  else
    columns='' container=ticdc
  fi
  IFS='|' read -r labels made_with their_containers its_grace _ <<END
$columns
END
  selector=$(as_selector "${labels:-$selector}") container=${their_containers:-$container} \
  grace=${its_grace:-$grace}
  [ "$selector" ] || die_without_release
  if [ -z "$release" ]; then
    release=ticdc-drain helm_release=ticdc-drain target_field='.metadata.ownerReferences[0].name' \
      target_name=${target_name:-ticdc} namespace=$namespace_of_set merge=''
  fi
  target_name=${target_name:-$namespace} chart_name=${chart_name:-ticdc-drain}
}

pod_has_any_injected_sidecar() { pod_has_sidecar && [ "$pod_made_with" ]; }

# Reports that there is no release, names any pods that still have its sidecar, and exits.
die_without_release() {
  orphans=$(pods_where "$(rows pod)" pod_has_any_injected_sidecar)
  if ! read_pod "$(say "$orphans" | head -n 1)"; then
    die "There is no release of ticdc-drain in this namespace. For another namespace, \
add -n NAMESPACE. To install a release:" \
      "$(helm_install ticdc-drain) --set sidecarTemplate.rollout=Look"
  fi

  # `helm uninstall` keeps the account, and Helm takes it over only under the release's old name.
  release=${pod_made_with%%/*}
  helm_release=$(get "$(fields "$HELM_RELEASE")" serviceaccount "$release" 2>/dev/null)
  install="$(helm_install "${helm_release:-$release}") --set sidecarTemplate.rollout"
  problem="Helm release $release was uninstalled, so new pods get no sidecar. \
These pods still have theirs: $(names_of "$orphans")\
${BREAK}Install the release again with ONE of these commands. \
If it had Helm values of your own, append -f FILE with them, or they are lost.\
${BREAK}To keep the sidecars: $install=NewPods\
${BREAK}To remove the sidecars, which drains and replaces the pods: $install=Remove"
  [ "$command" = check ] || die "The $problem"
  report_wrong "the $problem"
  exit 1
}

# as_selector LABELS: prints labels that are given as JSON as a label selector.
as_selector() { checked names "$(say "$1" | sed 's/[{}"]//g; s/:/=/g; s/ /_/g')"; }
# Prints madeWith of the SidecarTemplate in the cluster, even if a newer release made it.
live_text() { get "$(fields .spec.madeWith)" sidecartemplate "$release" --ignore-not-found; }

# of_text FIELDS, of_merge FIELDS: print fields of the release's texts. kubectl parses the YAML.
of_text() { query_document "jsonpath=$1<end>" "$template_text"; }
of_merge() { query_document "jsonpath=$1<end>" "$(merge_as_object)"; }
# Prints $merge as an object that kubectl accepts: a bare patch has no apiVersion and no kind.
merge_as_object() {
  case $merge in apiVersion:*) kind='' ;; *) kind='apiVersion: v1
kind: Text
' ;; esac
  printf '%s%s\n' "$kind" "$merge"
}

# ---- merge/state.sh ----
#
# Finds the owners of the TiCDC pods, and whether the API server can add the sidecar.
#
# Sets these shared variables: all_pods, containers, could_inject, inject, is_before_1_30, labels,
# merged, message, paused, policies, response, sets, system_cure, target_field, target_value,
# wanted.

# Finds the StatefulSets of the targeted pods ($sets), those of them with a sidecar in their
# template ($merged), and how many TiCDC pods there should be in all ($wanted).
find_sets() {
  lines=$(list "$(fields .metadata.name "$target_field" '<number>.spec.replicas' \
    "<names>$TEMPLATE.initContainers[*].name} {$TEMPLATE.containers[*].name" \
    '<text>.spec.template.metadata.labels' ".spec.template$INJECT")" statefulsets) || exit 1
  sets='' merged='' wanted=0 groups='' paused=''
  while IFS='|' read -r object_name target_value replicas containers labels inject &&
    [ "$object_name" ]; do
    ! has_labels || wanted=$((wanted + replicas))
    [ "$object_name" = "$target_name" ] ||
      { [ "$target_value" = "$target_name" ] && has_labels; } || continue
    ! opts_out || has_word ticdc-drain "$containers" || continue
    sets="$sets $object_name"
    ! has_word ticdc-drain "$containers" || merged="$merged $object_name"
  done <<END
$lines
END
  [ "$wanted" != 0 ] || find_groups
}
# TiDB Operator v2 has no StatefulSets: its TiCDCGroups say how many pods there should be. Lacking
# the right to read them is not an error.
find_groups() {
  lines=$(list "$(fields .metadata.name .spec.cluster.name '<number>.spec.replicas')" \
    ticdcgroups.core.pingcap.com 2>/dev/null)
  while IFS='|' read -r object_name cluster replicas _ && [ "$object_name" ]; do
    labels="\"pingcap.com/component\":\"ticdc\",\"pingcap.com/cluster\":\"$cluster\",\
\"pingcap.com/group\":\"$object_name\""
    has_labels || [ "$(pod_names "$selector,pingcap.com/group=$object_name")" ] || continue
    groups="$groups $object_name" wanted=$((wanted + replicas))
    [ "$(get "$(fields .spec.paused)" clusters.core.pingcap.com "$cluster" \
      2>/dev/null)" != true ] || paused=$cluster
  done <<END
$lines
END
}
# Prints the command that scales TiCDC to two pods. It changes the operator's object if there is
# one, because the operator would undo a change to the StatefulSet.
how_to_scale_up() {
  cluster=$(list "$(fields "$INSTANCE")" pods \
    -l "$selector,app.kubernetes.io/managed-by=tidb-operator" | head -n 1)
  if [ "$groups" ]; then
    say "$kubectl patch ticdcgroup$groups --type=merge -p '{\"spec\":{\"replicas\":2}}'"
  elif [ "$cluster" ]; then
    say "$kubectl patch tidbcluster $cluster --type=merge \
-p '{\"spec\":{\"ticdc\":{\"replicas\":2}}}'"
  else
    say "$kubectl scale statefulset${sets:- NAME} --replicas=2"
  fi
}
# pod_names SELECTOR: prints the names of the matching pods.
pod_names() { get "$(fields '<names>.items[*].metadata.name')" pods -l "$1"; }
# True if $labels, which is JSON, contains every label of $selector.
has_labels() {
  for label in $(say "$selector" | tr , ' '); do
    case $labels in *"\"${label%%=*}\":\"${label#*=}\""*) ;; *) return 1 ;; esac
  done
}

# Reads the release, its StatefulSets and its pods, for check, rollout and upgrade.
read_state() {
  find_api_root
  # A pod is targeted if its field $target_field has the value $target_name.
  case $target in
    '') target_field=.metadata.namespace ;;
    tidbcluster/?*) target_field=$INSTANCE ;;
    ticdcgroup/?*) target_field='.metadata.labels.pingcap\.com/group' ;;
    *) target_field='.metadata.ownerReferences[0].name' ;;
  esac
  read_texts
  # TiDB Operator's objects may be of the same Helm release: then that is another chart's.
  ! rows pod | grep -q -e pingcap.com/ -e managed-by=tidb-operator ||
    [ "$release_label$values_prefix" ] ||
    for kind in tidbclusters.pingcap.com ticdcgroups.core.pingcap.com; do
      ! has_word "$helm_release" \
        "$(get "$(fields "<names>.items[*]$HELM_RELEASE")" "$kind" 2>/dev/null)" ||
        mark_as_subchart
    done
  find_sets
  all_pods=$(list_pods -l "$selector") || exit 1
  [ -z "$target" ] || [ "$sets" ] || find_targeted_pods
  policies='' could_inject=''
  ! has_policies || policies=1
}

# True if sidecars can be added to new pods. From Kubernetes 1.36 on the API server adds them
# itself; before that it calls a webhook. Only a dry run of a pod shows whether either is installed.
# Before 1.36, a merged sidecar stays merged until --unmerge. Sets $system_cure, the advice where
# the system chart is missing.
has_policies() {
  response=$(document get --raw "$api_root/apis/admissionregistration.k8s.io/v1") || exit 1
  stays_merged='' system_cure=$(helm_install_system) is_before_1_30=''
  case $response in *'"mutatingadmissionpolicies"'*) ;; *)
    stays_merged=$merged
    # TiDB Operator v2 has no StatefulSet, so only its pods show a merged sidecar.
    while each_pod; do
      ! has_sidecar || [ "$its_made_with" ] || stays_merged=1
    done <<END
$all_pods
END
    system_cure=$system_cure$(webhook_pods)
    if ! contains "$response" '"validatingadmissionpolicies"'; then
      is_before_1_30=1
      system_cure='first upgrade this cluster to Kubernetes 1.30, which the system chart needs'
    fi
    ;;
  esac
  could_inject=$made_with
  [ "$could_inject" ] || return
  if response=$(list "$(fields .metadata.name)" sidecartemplates 2>&1); then
    [ -z "$stays_merged" ] || [ "$unmerge" ] || has_word "$release" "$(say $response)"
    return
  fi
  case $response in
    *"doesn't have a resource type"* | *Forbidden*) false ;;
    *) die "$response" ;;
  esac
}

# Prints the Helm option that makes the webhook see these pods, unless its default label fits.
webhook_pods() {
  case ,$selector, in *,app.kubernetes.io/component=ticdc,*) return ;; esac
  printf ' --set %s' "$(quoted "pods[0].$(printf %s "${selector%%,*}" | sed 's/\./\\./g')")"
}

# Prints why one of $sets (or, without any, another object) last failed to create a pod.
last_create_failure() {
  events reason=FailedCreate | while IFS='|' read -r _ object _ message; do
    if [ -z "$sets" ] || has_word "$object" "$sets"; then
      with_options "$message"
    fi
  done | tail -n 1
}

# its_drains [POD]: prints the current rows of the DrainRequests.
its_drains() (load drainrequests && rows drain "$@")

# ---- merge/findings.sh ----
#
# Prints the findings of checks, and remembers whether a check has failed.
#
# Sets these shared variables: failed.

failed=0
ok() { [ "$command" != check ] || printf 'ok     %s\n' "$*"; }
note() { printf 'NOTE   %s\n' "$*"; }
# report_wrong MESSAGE...: reports a problem, and makes the check fail.
report_wrong() {
  printf 'WRONG  %s\n' "$*"
  failed=1
}
# wrong WHAT CURE: the same, for a problem with a single cure.
wrong() { report_wrong "$1. To fix it: $2"; }
# expect GOOD WRONG CURE COMMAND...: reports GOOD if COMMAND succeeds, otherwise WRONG and CURE.
expect() {
  good=$1 not_good=$2 cure=$3
  shift 3
  if "$@" >/dev/null 2>&1; then ok "$good"; else wrong "$not_good" "$cure"; fi
}

# ---- merge/controller.sh ----
#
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

# ---- merge/admission.sh ----
#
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

# ---- merge/drain.sh ----
#
# Drains a pod with a DrainRequest, and waits for the outcome.
#
# Sets these shared variables: message, reason, response.

# Drains $pod before it is told to stop, so that neither its old grace period nor a broken sidecar
# can leave work behind. A pod without a sidecar is drained by the sidecar of another pod. If the
# pod is not proven empty, only --force goes on.
drain() {
  if [ -z "$ticdc_runs" ]; then
    say "$pod: TiCDC does not run in it, there is nothing to drain"
    return
  fi
  say "$pod is being drained"
  kube delete drainrequest "rollout-$pod" --ignore-not-found
  kube create --validate=false -f - <<END || exit 1
apiVersion: drain.ticdc.dev/v1alpha1
kind: DrainRequest
metadata: {name: rollout-$pod}
spec:
  podName: $pod
  reason: kubectl ticdc-drain rollout
  timeoutSeconds: $grace
  ttlSecondsAfterFinished: 604800
END
  if within 30 is_taken_up; then
    await_end "rollout-$pod"
    # The message of a Duplicate is "NAME already drains it": wait for the request NAME instead.
    case $response in
      *', Duplicate: '*)
        response=${response#*: }
        await_end "$(checked name "${response%% *}")"
        ;;
    esac
  elif [ "$sidecar_runs" ] && [ "$is_ready" = True ]; then
    kube delete drainrequest "rollout-$pod"
    say "$pod: its sidecar has not answered the DrainRequest. Deleting the pod anyway, because \
its preStop hook also starts a drain, and that needs no DrainRequest. \
To see whether it worked: $plugin explain $pod${BREAK}The sidecar's log, until the pod is gone: \
$kubectl logs $pod -c ticdc-drain"
    return
  elif has_preflight; then
    response="the controller did not pick up the DrainRequest. The controller's image may be \
too old (see $plugin check). If the Helm value image.tag pins an old image, reset that value: \
$(how_to_follow_chart)"
  else
    response="no sidecar picked up the DrainRequest. The controller could drain this pod, but is \
not installed. To install the controller before you retry: \
$(how_to_set preflight.enabled=true)"
  fi
  case $response in
    Drained*) say "$pod is empty of TiCDC work: the drain is complete" && return ;;
  esac
  # Withdraw the request, or the pod could be drained at an unexpected time.
  kube delete drainrequest "rollout-$pod"
  # The sidecar's advice is for a user who has written the request.
  response=${response%"$PHRASE_TRY_AGAIN"}
  response=$(replace_all "$response" "$PHRASE_LONGER_TIMEOUT" \
    'To give it more time, raise the Helm value terminationGracePeriodSeconds')
  case $response in
    *": $pod $PHRASE_NOT_DRAINED"*) say "${response#*: }" ;;
    *) say "$pod was NOT drained: $response" ;;
  esac
  [ "$force" ] || die "The rollout has stopped, and $pod was not replaced. \
To retry the drain, repeat your kubectl ticdc-drain command. $SAFE_ORDER \
Only if the pod must go undrained, which stalls its replication, add --force to that command"
}

# await_end DRAINREQUEST: waits for the request to end, and leaves its outcome in $response.
await_end() {
  tries=$((grace + 60))
  until has_ended "$1"; do
    tries=$((tries - 1))
    [ "$tries" -gt 0 ] || break
    [ "$((tries % 8))" != 0 ] || say "$pod: ${response%%:*}${moved:+, $moved tables}"
    sleep 1
  done
}
has_ended() {
  response=$(get "$(fields '.status.conditions[?(@.type=="Progressing")].status' \
    .status.tables .status.phase .status.reason '<text>.status.message')" drainrequest "$1")
  read_row "$response" progressing moved phase reason message
  response="$phase, $reason: $(with_options "$message")"
  [ "$progressing" = False ]
}
# True once the DrainRequest for $pod has a phase.
is_taken_up() { [ "$(get "$(fields .status.phase)" drainrequest "rollout-$pod")" ]; }

# ---- merge/replace.sh ----
#
# Replaces the outdated pods, one at a time.
#
# Sets these shared variables: command, image, old_count, pod, pod_count, release_option, renewed,
# response, revision, target, target_name, wanted.

revision='' image='' changed=0 renewed=''

# True if the pod that was last read differs from what a new pod would be.
is_old() {
  if [ "$revision" ]; then
    [ "$owner" = "$set" ] && [ "$its_revision" != "$revision" ]
  elif opts_out; then
    false
  elif [ "$image" ]; then
    [ "$target_value" = "$target_name" ] && has_sidecar && ! has_word "$uid" "$renewed" &&
      { [ "$its_image" != "$image" ] || lacks_mark; }
  elif [ "$target_value" != "$target_name" ] || has_word "$owner" "$merged"; then
    false
  elif [ "$remove" ]; then
    has_sidecar
  else
    [ "$its_made_with" != "$made_with" ] || ! has_sidecar
  fi
}

# Reads all pods once. Sets $next to the old pod to replace next, and $waits_for to what must be
# waited for first.
survey_pods() {
  next='' waits_for='' pod_count=0 target_count=0 old_count=0 highest=-1
  find_sets
  lines=$(list_pods -l "$selector") || exit 1
  while each_pod; do
    pod_count=$((pod_count + 1))
    [ "$target_value" != "$target_name" ] || target_count=$((target_count + 1))
    ordinal=${pod##*-}
    case $ordinal in '' | *[!0-9]* | 0?* | ??????????*) ordinal=0 ;; esac
    if [ "$deadline" ]; then
      # Wait for a terminating pod, so that two pods are never down at once.
      waits_for=$pod
    elif is_old; then
      old_count=$((old_count + 1))
      # Unready pods go first, the lowest first: a StatefulSet creates no pod after an unready one.
      [ "$is_ready" = True ] || ordinal=$((2000000000 - ordinal))
      [ "$ordinal" -lt "$highest" ] || next=$pod highest=$ordinal
    elif [ "$is_ready" != True ]; then
      waits_for=$pod
    fi
  done <<END
$lines
END
  # Where no StatefulSet says how many there should be, there are as many as before.
  [ "$wanted" != 0 ] || wanted=${initial_count:=$pod_count}
  [ "$pod_count" -ge "$wanted" ] || waits_for=${waits_for:-missing}
}

# Replaces the old pods one at a time. Each round reads all pods again, because other clients may
# create or replace pods, too. So repeating an interrupted command continues the rollout.
replace_old() {
  initial_count='' replaced_pod='' waited=0 renewed=''
  survey_pods
  remaining=$old_count last_failure=$(last_create_failure)
  while [ "$waits_for$next" ]; do
    if [ "$waits_for" ]; then
      wait_for_pod
    else
      [ -z "$replaced_pod" ] || say "$replaced_pod $outcome"
      [ "$remaining" -gt 0 ] ||
        die "The rollout has stopped: the new pods still do not match the Helm release. Possibly \
another release or an admission policy modifies them. To find out: $plugin check"
      pod=$next remaining=$((remaining - 1)) waited=0 changed=$((changed + 1))
      replace
      replaced_pod=$pod outcome='was replaced, and the new pod is Ready'
      [ -z "$image" ] || outcome='has its new sidecar, and is Ready'
    fi
    survey_pods
  done
  [ -z "$replaced_pod" ] || say "$replaced_pod $outcome"
  [ "$changed$revision" != 0 ] || say "All $target_count pods are up to date."
}

# Pauses between two rounds of replace_old, explains the wait, and gives up if it is too long.
wait_for_pod() {
  # Both are seconds. The real wait is longer, because each round also makes three API calls.
  longest=$((600 + grace)) waited=$((waited + 3))
  if [ "$waited" -ge "$longest" ]; then
    awaited="the pod $waits_for to terminate or become Ready" details="$plugin explain $waits_for"
    [ "$waits_for" != missing ] ||
      awaited='Kubernetes to create a missing TiCDC pod' details="$kubectl get events"
    die "Timed out waiting for $awaited. To see why: $details${BREAK}To continue the rollout," \
      "run the same command again (the one that timed out)."
  fi
  why=$(last_create_failure)
  [ "$why" = "$last_failure" ] ||
    say "A new pod cannot be created. Kubernetes retries, and the rollout waits. \
Fix this error: $why"
  last_failure=$why
  if [ "$((waited % 9))" != 0 ]; then
    :
  elif [ "$waits_for" = missing ]; then
    say "There are $pod_count of $wanted pods. Waiting for Kubernetes to create the missing pod. \
If this lasts, see why: $kubectl get events"
  else
    (command=explain target=$waits_for target_name=$waits_for release_option=$release &&
      run_explain)
  fi
  sleep 3
}

# Deletes $pod once it is empty and the API server would accept a new one. In an upgrade, changes
# only the image of its sidecar.
replace() {
  pod_named "$pod" || return 0
  if [ "$image" ]; then
    update_sidecar
    return
  fi
  # Without a controller, this pod's sidecar may be the last that can resume a changefeed.
  [ -z "$remove" ] || require_no_open_pause
  [ "$owner" ] || [ "$force" ] ||
    die "$pod is not replaced, since it has no owner that would create a new pod. \
To delete it anyway, add --force"
  [ -z "$paused" ] ||
    die "$pod is not replaced, since the Cluster $paused is paused, \
and TiDB Operator would create no new pod. If the pause is no longer needed, end it with this \
command, then run the rollout again: $(how_to_unpause)"
  dry_run_new_pod "$added_patch" || [ "$force" ] ||
    die "$pod is not replaced, since a new pod would be refused. The rollout has stopped. \
Fix this error, then run the same command again: $answer"
  drain
  # Delete by UID: the pod may have been replaced meanwhile, and its successor is not drained.
  path=$api_root/api/v1/namespaces/$namespace/pods/$pod
  body=$(printf '{"kind":"DeleteOptions","apiVersion":"v1","preconditions":{"uid":"%s"}}' "$uid")
  response=$(say "$body" | kube delete --raw "$path" -f - 2>&1) || case $response in
    *NotFound* | *Conflict*) ;;
    *) die "$pod could not be deleted. If it was drained, it gets no work until it restarts. \
Fix this error, then run the same command again: $response" ;;
  esac
  # A sidecar reports the drain itself. For a pod without one, the request is the only record.
  ! has_sidecar || kube delete drainrequest "rollout-$pod" --ignore-not-found
}

# ---- merge/statefulset.sh ----
#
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

# ---- merge/check_release.sh ----
#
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

# ---- merge/check_pods.sh ----
#
# Checks the selected pods, and the pods that would replace them.
#
# Sets these shared variables: bare_count, example, failed, findings, labels, old_count, old_images,
# pod_count, response, their_containers.

# Prints the selector of the first StatefulSet with a container $container. Commas are escaped,
# because Helm takes a bare comma as the start of the next value.
likely_selector() {
  list "$(fields "<names>$TEMPLATE.containers[*].name" '<text>.spec.selector.matchLabels')" \
    statefulsets | while IFS='|' read -r names labels; do
    if has_word "$container" "$names" && [ "$labels" ]; then
      as_selector "$labels" | sed 's/,/\\,/g'
    fi
  done | head -n 1
}

pod_looks_like_ticdc() {
  ! pod_is_meant_to_end && { has_word "$container" "$pod_containers" || pod_has_injected_sidecar; }
}

# True if the release has arrived before TiCDC, so that a selector without pods is no mistake.
ticdc_is_absent() {
  containers_to_come=$(rows statefulset | awk -F '|' '$2 != "0" { printf "%s ", $4 }')
  ! has_word "$container" "$containers_to_come" &&
    [ -z "$(pods_where "$(rows pod)" pod_looks_like_ticdc)" ]
}

# Counts the selected pods, and checks what must hold before one of them is replaced.
check_selection() {
  pod_count=0 bare_count=0 old_count=0 old_images=0 foreign_pods='' example=''
  while each_pod; do
    pod_count=$((pod_count + 1))
    if ! has_word "$container" "$containers"; then
      foreign_pods="$foreign_pods $pod" their_containers=$containers
    elif [ "$target_value" = "$target_name" ] && [ -z "$deadline" ] && ! opts_out; then
      example=$pod
      has_sidecar || bare_count=$((bare_count + 1))
      if is_old; then
        old_count=$((old_count + 1))
        [ "$owner" ] ||
          wrong "$pod has no owner, such as a StatefulSet, so a rollout cannot replace it" \
            "drain the pod with a DrainRequest, then delete it and create it again"
        if has_sidecar && { [ "$its_image" != "$new_image" ] || has_current_text; }; then
          old_images=$((old_images + 1))
        fi
      fi
    fi
  done <<END
$all_pods
END
  if [ "$pod_count/$wanted" = 0/0 ] && { [ "$policies" ] || [ "$command" = check ]; } &&
    ticdc_is_absent; then
    none="no pod has the labels $selector, and none has a container named $container"
    note "there are no TiCDC pods yet: $none. If TiCDC runs already, this is the wrong namespace"
  elif [ "$pod_count/$wanted" = 0/0 ]; then
    likely=$(likely_selector)
    cure=${likely:+"This namespace has a TiCDC StatefulSet whose pods have other labels. \
To select them: $(how_to_set "podSelector=$likely")"}
    report_wrong "no pod has the labels $selector. ${cure:-$(how_to_select_pods)}"
  elif [ "$foreign_pods" ] && [ -z "$example" ]; then
    wrong "no pod has a container named $container. Their containers are: $their_containers" \
      "$(how_to_set "ticdc.containerName=${their_containers%% *}")"
  elif [ "$foreign_pods" ]; then
    wrong "podSelector also selects pods without a container $container:$foreign_pods" \
      "$(how_to_set "podSelector=$(likely_selector)")"
  elif [ "$wanted" = 1 ] || [ "$pod_count/$wanted" = 1/0 ]; then
    wrong "there is only one TiCDC pod, and its work has nowhere to go" "$(how_to_scale_up)"
  else
    ok "there are $pod_count TiCDC pods"
  fi
}

# Dry-runs the next pod, so that quotas, limits and policies object before anything is drained.
check_new_pod() {
  [ "$example" ] && pod_named "$example" || return 0
  if ! has_sidecar; then
    hook=$(get "$(fields \
      "<text>.spec.containers[?(@.name==\"$container\")].lifecycle.preStop")" \
      pod "$pod")
    [ -z "$hook" ] ||
      note "the container $container has a preStop hook of its own: $hook. \
The sidecar's hook will replace it. To keep yours, put both commands into the Helm value ticdc.hook"
  fi
  if dry_run_new_pod "$(addition)"; then
    ok "a new pod would be accepted"
  else
    case $answer in
      *'cannot create resource'*) note "cannot tell whether a new pod would be accepted: \
the dry run needs the permission to create pods" ;;
      *'(Timeout)'* | *'deadline exceeded'*)
        note "cannot tell whether a new pod would be accepted: $answer"
        ;;
      *)
        limit_range='.*minimum \([a-z]*\) usage per Container is \([^, ]*\).*'
        values='resources.requests.\1=\2,resources.limits.\1=\2'
        minimum=$(say "$answer" | sed -n "s/$limit_range/$values/p")
        [ -z "$minimum" ] || minimum=$(how_to_set "$minimum")
        wrong "a new pod would be refused: $answer" \
          "${minimum:-change the quota or policy that this error names, or make the pods meet it}"
        ;;
    esac
  fi
}

# Checks each targeted pod: its sidecar is ready or, without a sidecar, TiCDC answers.
check_pods() {
  while each_pod; do
    [ "$target_value" = "$target_name" ] && has_word "$container" "$containers" &&
      [ -z "$deadline" ] && ! opts_out || continue
    if ! has_sidecar; then
      # The request goes through the API server, which has no certificate that TiCDC would accept.
      [ "$tls" ] || [ -z "$options" ] || {
        find_ports
        cure=" Its container declares port $its_port. If TiCDC listens there: \
$(how_to_set "ticdc.port=$its_port")"
        [ "$its_port" != "$asked_port" ] ||
          cure=" First see whether it runs, and how: \
$kubectl logs $pod -c $container${BREAK}If TiCDC uses another port: $(how_to_set ticdc.port=PORT)\
${BREAK}If TiCDC requires TLS: $(how_to_set ticdc.tls.secretName=SECRET)"
        path=$api_root/api/v1/namespaces/$namespace/pods/$pod:$asked_port/proxy/status
        if response=$(kube get --raw "$path" 2>&1); then
          ok "$pod: TiCDC answers at port $asked_port"
        elif contains "$response" '"pods/proxy"'; then
          wrong "$pod: cannot check whether TiCDC answers: you lack a permission" \
            "run this command as a user who may get pods/proxy"
        else
          report_wrong "$pod: no TiCDC answers at port $asked_port.$cure"
        fi
      }
    elif [ "$sidecar" = true ]; then
      ok "$pod: its sidecar is ready"
    elif [ "$sidecar_runs" ] && [ "$options" ] && find_ports &&
      [ "$asked_port" != "$its_port" ]; then
      wrong "$pod: its sidecar is not ready. It uses port $asked_port, \
but TiCDC's container declares port $its_port" "$(how_to_set "ticdc.port=$its_port")"
    elif [ "$sidecar_runs" ] && sidecar_token_is_refused "$pod"; then
      token=$(get "$(fields "$TOKEN_SECRET")" pod "$pod")
      report_wrong "$pod: the Kubernetes API refuses the token of its sidecar. \
To renew the token:$(how_to_renew_token "${token:-$release-token}")"
    else
      state=${sidecar_waits:+does not run ($sidecar_waits; image $its_image)}
      state=$state${sidecar_runs:+is not ready}
      report_wrong "$pod: its sidecar ${state:-has not started}. To see why: $plugin explain $pod"
    fi
  done <<END
$all_pods
END
  [ -z "$paused" ] ||
    report_wrong "the Cluster $paused is paused: TiDB Operator creates no pods. \
If the pause is no longer needed, end it: $(how_to_unpause)"
  if [ "$pod_count" -lt "$wanted" ] && [ -z "$paused" ]; then
    why=$(last_create_failure)
    cure=${why:+"Kubernetes cannot create the missing pod, and retries by itself once you have \
removed the cause. The error: $why"}
    report_wrong "there are only $pod_count of $wanted TiCDC pods." \
      "${cure:-"To see why a pod is missing: $kubectl get events"}"
  fi

  findings=$(
    for_each_pod "$(targeted_pods)" check_special_pod
    missing_hooks | prefix_messages 'WRONG  '
  )
  [ -z "$findings" ] || say "$findings"
  ! has_wrong "$findings" || failed=1
}
# Prints the command that resumes the paused Cluster.
how_to_unpause() {
  say "$kubectl patch cluster.core.pingcap.com $paused --type=merge \
-p '{\"spec\":{\"paused\":false}}'"
}
# Sets $its_port, which TiCDC's container declares, and $asked_port, which a sidecar uses. Without
# the value ticdc.port, a sidecar that the API server adds finds the port named ticdc.
find_ports() {
  ports=".spec.containers[?(@.name==\"$container\")].ports"
  read_row "$(get "$(fields "<number>${ports}[?(@.name==\"ticdc\")].containerPort" \
    "<number>${ports}[0].containerPort")" pod "$pod")" named_port first_port
  its_port=${named_port:-${first_port:-8300}}
  asked_port=${port:-8300}
  if [ "$policies" ] && [ "$template_text" ]; then
    case $template_text in
      *--ticdc-address=*) ;;
      *) asked_port=${named_port:-8300} ;;
    esac
  fi
}

# Checks that a new pod gets a sidecar. While a webhook is down it gets none, without any error.
check_in_force() {
  [ "$policies" ] && [ "$(live_text)" ] && [ "$example" ] && pod_named "$example" &&
    dry_run_new_pod || return 0
  case $answer in
    *"$PHRASE_WEBHOOK_ADDS"*) ok "a new pod gets its sidecar from the webhook" ;;
    *'"drain.ticdc.dev/made-with":'*) ok "a new pod gets its sidecar from the API server itself, \
no webhook is needed" ;;
    # A quota on the number of pods hides what a new pod would get.
    *'exceeded quota'*) ;;
    *) wrong "a new pod would get no sidecar: the chart ticdc-drain-system, which adds it, \
is missing or does not work" "$system_cure" ;;
  esac
}

# ---- merge/check.sh ----
#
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

# ---- merge/status.sh ----
#
# Carries out the command status where the release's ConfigMap is missing, or has no
# SidecarTemplate.
#
# Sets no shared variable.

old_status() { read_texts && show_status; }

# ---- merge/rollout.sh ----
#
# Carries out the command rollout from this machine. The command upgrade shares its first steps.
#
# Sets these shared variables: added_patch, set.

# The first steps of each command that changes pods.
begin_change() {
  read_state
  trap 'say "Interrupted: the $command is not complete. A drain that has begun goes on, and its" \
    "pod then gets no work until it restarts." \
    "To continue, run the same command again." >&2; exit 130' INT TERM
  [ "$remove" ] || [ "$template_text$merge" ] ||
    die "The ConfigMap of the release $release is gone. To install the release again: \
$(helm_install "$helm_release")"
  for_each_pod "$(pods_where "$(targeted_pods)" pod_is_left_alone)" report_opt_out
}
# True if the pod's opt-out annotation applies. It does not apply to a merged sidecar.
pod_is_left_alone() { pod_opts_out && { ! pod_has_sidecar || [ "$pod_made_with" ]; }; }
# Exits if a check has failed, unless --force is given.
require_no_failure() {
  [ "$failed" = 0 ] || [ "$force" ] || die "Fix what is WRONG, or add --force to continue anyway"
}

old_rollout() {
  begin_change
  added_patch=''
  if [ -z "$remove" ]; then
    check_selection
    check_other_releases
    check_rights
    check_token
    [ "$policies" ] || for set in $sets; do has_word "$set" "$merged" || check_set; done
    check_new_pod
    check_preflight
    require_no_failure
    if ! can_drain && [ -z "$force" ] && [ "$example" ]; then
      has_preflight ||
        die "Nothing can drain the pods: no sidecar is ready, and the release has no controller. \
To enable the controller: \
$(how_to_set preflight.enabled=true)"
      say "Waiting for the controller, which drains the pods that have no sidecar"
      within 60 can_drain ||
        die "The controller is not Ready. To see its log: \
$kubectl logs deployment/$release-preflight"
    fi
  fi
  sets_to_merge=$merged
  [ -z "$remove" ] || [ -z "$policies" ] || require_whole_removal
  if [ "$policies" ]; then
    set_policy
  elif [ "$unmerge" ]; then
    [ -z "$is_before_1_30" ] ||
      die "--unmerge is not possible, because this cluster is older than Kubernetes 1.30. \
Keep the sidecar in the StatefulSet, or upgrade Kubernetes first."
    die "--unmerge needs the system chart, which adds the sidecar to new pods. \
To install it: $system_cure"
  elif [ -z "$remove" ]; then
    sets_to_merge=$sets
  fi
  [ "$remove$policies" ] || [ "$(say $merged)" = "$(say $sets_to_merge)" ] ||
    say "The system chart is not in use, or you lack permission to read SidecarTemplates. So this \
command adds the sidecar by editing the StatefulSet$sets_to_merge. It then drains and replaces the \
pods, one at a time."
  for set in $sets_to_merge; do
    [ "$remove$unmerge" ] || added_patch=$(addition)
    roll_merged
  done
  added_patch=''
  [ -z "$policies" ] || replace_old
  [ -z "$remove" ] || verify_removal
}

# Refuses to remove only some sidecars: the API server adds them to all pods of a release, or none.
require_whole_removal() {
  while each_pod; do
    ! has_sidecar || [ "$target_value" = "$target_name" ] || has_word "$owner" "$merged" ||
      die "Nothing was changed: --remove cannot be limited to $target_name, and $pod would lose \
the sidecar, too. To remove it from all pods of the release $release, leave out the name: \
$plugin rollout --remove"
  done <<END
$all_pods
END
}

# Verifies that no targeted pod has a sidecar any more, and reports the result.
verify_removal() {
  lines=$(list_pods -l "$selector") || exit 1
  others=''
  while each_pod; do
    ! has_sidecar || [ "$target_value" != "$target_name" ] || opts_out ||
      die "$pod still has its sidecar, and this command cannot tell where that sidecar comes from. \
To find out: $plugin check"
    ! has_sidecar || others="$others $pod"
  done <<END
$lines
END
  require_no_open_pause
  [ -z "$others" ] || {
    say "No pod of $target_name has a sidecar now. These other pods keep theirs:$others"
    return
  }
  say_removed
}

# ---- merge/upgrade.sh ----
#
# Carries out the command upgrade from this machine.
#
# Sets these shared variables: image, live_text, renewed, set.

# Puts the release's image into the running pods: a container whose image changes restarts alone.
# Other changes wait for a rollout. The SidecarTemplate is updated last, because until then it shows
# which pods differ from a new one by their image alone.
old_upgrade() {
  begin_change
  within 60 preflight_has_begun ||
    die "The controller has not started with the new image. To see why: \
$kubectl describe deployment $release-preflight"
  check_preflight
  require_no_failure
  image=$new_image
  live_text='' other_changes=''
  if [ "$policies" ]; then
    live_text=$(live_text) || exit 1
    live_fields=$(query "$BUT_FOR_IMAGE" get sidecartemplate "$release" --ignore-not-found)
    new_fields=$(query_document "$BUT_FOR_IMAGE" "$template_text")
    other_changes=$(
      lines_not_in "$live_fields" "$new_fields" | sed 's/^/new: /'
      lines_not_in "$new_fields" "$live_fields" | sed 's/^/old: /'
    )
    [ -z "$other_changes" ] ||
      printf '%s\n' "The changes below need new pods. \
To drain and replace the TiCDC pods: $plugin rollout" "$other_changes"
  fi
  for set in $merged; do upgrade_set; done
  replace_old
  [ -z "$live_text" ] || set_policy
}
# A query that prints a line for each field of a SidecarTemplate that a running pod cannot get.
BUT_FOR_IMAGE='go-template=
{{range $key, $value := .spec}}
  {{if and (ne $key "madeWith") (ne $key "sidecar")}}<text>{{$key}}: {{$value}}<end>{{end}}
{{end}}
{{range $key, $value := .spec.sidecar}}
  {{if ne $key "image"}}<text>sidecar.{{$key}}: {{$value}}<end>{{end}}
{{end}}'

# lines_not_in KNOWN LINES: prints those of LINES that KNOWN lacks. No <text> is a lone |.
lines_not_in() {
  printf '%s\n' "$1" '|' "$2" |
    awk '$0 == "|" { past = 1; next } !past { known[$0] } past && $0 != "" && !($0 in known)'
}

# Sets the image in the template of $set, which has a merged sidecar. Its pods are then labelled
# with the new revision, so that the StatefulSet replaces none of them.
upgrade_set() {
  read_set
  [ -z "$manager" ] || die_of_manager
  [ "$own_strategy" ] ||
    [ "$(of_set .status.currentRevision)" = "$(of_set .status.updateRevision)" ] ||
    die "A rolling update of $set is in progress. When it is done, run the same command again."
  pause_set_updates
  kube patch statefulset "$set" -p "spec: {template: {spec: {$(with_image)}}}" || exit 1
  replace_old_of_set
  restore_strategy
}
# Prints the part of a pod spec that sets the sidecar's image to $image.
with_image() {
  where=containers
  ! has_word ticdc-drain "$inits" || where=initContainers
  say "$where: [{name: ticdc-drain, image: '$image'}]"
}

# Gives the sidecar of $pod the new image, waits for its restart, and marks the pod as new.
update_sidecar() {
  within "$grace" has_no_active_drain ||
    die "The upgrade has stopped: $pod is being drained by a DrainRequest \
(see $kubectl get drains). When that is done, run the same command again."
  started=$sidecar_runs before=$its_image
  [ "$before" = "$image" ] || kube patch pod "$pod" -p "$(
    without_image_hash
    say "spec: {$(with_image)}"
  )" || exit 1
  pod_named "$pod"
  # A policy may rewrite the image's name, for example to a mirror. If the name is then unchanged,
  # the pod already had this image.
  if [ "$its_image" = "$before" ]; then
    started=''
  else
    say "$pod: its sidecar gets the image $image"
  fi
  within 120 has_restarted ||
    die "$pod: its new sidecar does not start${sidecar_waits:+ ($sidecar_waits)}. \
TiCDC still runs. For details: $plugin explain $pod"
  renewed="$renewed $uid"
  # Mark the pod only now that it equals a new pod.
  marks=''
  [ -z "$revision" ] || marks="labels: {controller-revision-hash: $revision}"
  ! lacks_mark || marks="annotations: {drain.ticdc.dev/made-with: $made_with}"
  [ -z "$marks" ] || kube patch pod "$pod" -p "metadata: {$marks}" || exit 1
}
# The controller believes the hash of the image in a pod's mark, NAME/TEXT.IMAGE. Unless the pod is
# about to get a true mark, this prints a patch that keeps TEXT and makes IMAGE match no release.
without_image_hash() {
  if contains "${its_made_with##*/}" . && [ "$its_made_with" != "$made_with" ] && ! lacks_mark; then
    say "metadata: {annotations: {drain.ticdc.dev/made-with: '${its_made_with%.*}.unknown'}}"
  fi
}
# True if the pod differs from the new text by its image alone, and is not yet marked as new.
lacks_mark() {
  [ -z "$other_changes" ] && [ "$its_made_with" ] && [ "$its_made_with" != "$made_with" ] &&
    { [ "$its_made_with" = "$live_text" ] || has_current_text; }
}
# True if the pod's mark, NAME/TEXT.IMAGE, has the TEXT of the release. If Helm brings the
# SidecarTemplate, that has changed already, and only the mark shows what the pod was made with.
has_current_text() {
  contains "${its_made_with##*/}" . && [ "${its_made_with%.*}" = "${made_with%.*}" ]
}
# True if no DrainRequest for $pod is pending or draining.
has_no_active_drain() {
  drains=$(its_drains "$pod") && ! say "$drains" | grep -q -e '|Pending|' -e '|Draining|'
}
has_restarted() { pod_named "$pod" && [ "$sidecar_runs" ] && [ "$sidecar_runs" != "$started" ]; }
