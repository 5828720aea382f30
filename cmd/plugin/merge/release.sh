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
