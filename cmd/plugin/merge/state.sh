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
