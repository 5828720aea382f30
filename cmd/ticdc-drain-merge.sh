# shellcheck shell=sh disable=SC2034,SC2154 # kubectl-ticdc_drain has the other half of the variables
# The second part of kubectl-ticdc_drain, which reads it where the release's own pod does not bring the sidecars: for releases before 0.3, for one
# without that pod (preflight.enabled=false), and where the text is merged into StatefulSets. Here this machine replaces the pods, one after the other.
# It also answers `check` before there is a SidecarTemplate.
# Lies beside kubectl-ticdc_drain, which finds the release and has the functions that are not here.

within() { # TRIES COMMAND...: one a second
  tries=$1
  shift
  until "$@"; do
    tries=$((tries - 1))
    [ "$tries" -gt 0 ] || return 1
    sleep 1
  done
}

# A jsonpath of fields, for `IFS='|' read`.
fields() { printf '{%s}|' "$@"; }

# A line of FIELDS for each object. Neither an error nor silence is "nothing there".
list() { # FIELDS KIND [OPTION]...
  row=$1
  shift
  lines=$(k get "$@" -o jsonpath="{range .items[*]}$row{\"\\n\"}{end}{.kind}") || exit 1
  case $lines in
  *List) printf %s "${lines%List}" ;;
  *) die "kubectl get $*: no answer" ;;
  esac
}

TEMPLATE=.spec.template.spec # of a StatefulSet
TEXT='{.spec.podLabels}|{.spec.madeWith}|{.spec.containerName}|{.spec.terminationGracePeriodSeconds}|' # of a SidecarTemplate
MADE_WITH='.metadata.annotations.drain\.ticdc\.dev/made-with'
READY='.status.conditions[?(@.type=="Ready")].status'
# The sidecar's part of a pod's status, as a native one or an ordinary one: a pod has one of them.
NATIVE='.status.initContainerStatuses[?(@.name=="ticdc-drain")]'
PLAIN='.status.containerStatuses[?(@.name=="ticdc-drain")]'

list_pods() { # OPTION...
  list "$(fields .metadata.name .metadata.uid "$by" '.metadata.ownerReferences[0].name' .metadata.deletionTimestamp "$READY" \
    "$NATIVE.ready}{$PLAIN.ready" "$NATIVE.state.running.startedAt}{$PLAIN.state.running.startedAt" \
    "$NATIVE.state.waiting.reason}{$PLAIN.state.waiting.reason" ".status.containerStatuses[?(@.name==\"$container\")].state.running.startedAt" \
    '.spec.initContainers[?(@.name=="ticdc-drain")].image}{.spec.containers[?(@.name=="ticdc-drain")].image' \
    "$MADE_WITH" .metadata.labels.controller-revision-hash '.spec.initContainers[*].name' '.spec.containers[*].name' '.spec.volumes[*].name')" pods "$@"
}
# ends: until when it may run, if it is told to stop. sidecar: true (ready), false, or nothing: it has none. sidecar_runs, ticdc_runs: since when;
# nothing: it does not. sidecar_waits: why. its_text: of which release and version its sidecar is.
each_pod() {
  IFS='|' read -r pod uid of made_by ends is_ready sidecar sidecar_runs sidecar_waits ticdc_runs its_image its_text its_revision inits containers \
    volumes
  case $sidecar_waits in ContainerCreating | PodInitializing) sidecar_waits='' ;; esac # it is about to
  [ "$pod" ]
}
has_sidecar() { has_word ticdc-drain "$inits $containers"; }

first_pod() { # OPTION...: false if there is none
  lines=$(list_pods "$@") || exit 1
  each_pod <<END
$lines
END
}
pod_named() { first_pod --field-selector "metadata.name=$1"; }

# A release before 0.3 does not say whether it is a part of another chart. It is, if that gave it another name, or if Helm made other objects with it.
read_older_release() {
  part=${part:-ticdc-drain}
  lines=$(k get configmaps,deployments,statefulsets -o \
    jsonpath="{range .items[*]}$(fields '.metadata.annotations.meta\.helm\.sh/release-name' .metadata.name){\"\\n\"}{end}" 2>/dev/null)
  helm=$(printf '%s\n' "$lines" | sed -n "s/^\(.*\)|$release|\$/\1/p" | head -n 1)
  instance=${helm:-$instance}
  [ "$part" = ticdc-drain ] && ! printf '%s\n' "$lines" | grep "^$instance|" | grep -qv "^$instance|$release" || is_part
}
is_part() { prefix=$part. owner=${owner:-your own chart, of the Helm release $instance}; }

# What the release's texts say: the one for the API server, and the one that is merged, which is all that an older release has. What is left of one
# that is half removed counts, too. Where the sidecars came without a release, the StatefulSet says it itself.
read_texts() {
  merge=''
  if [ "$release" ]; then
    merge=$(k get configmap "$release" -o jsonpath='{.data.pod\.yaml}') || exit 1
  else
    IFS='|' read -r release instance namespace _ <<END
$(list "$(fields .metadata.name '.metadata.labels.app\.kubernetes\.io/instance' .metadata.namespace)" sidecartemplates 2>/dev/null)
END
    [ "$release" ] || merge=$(k get statefulset "${name:-ticdc}" -o yaml 2>/dev/null)
  fi
  facts='' options='' selector='' port='' tls=''
  [ -z "$merge" ] || facts=$(of_merge "$(fields ..args[*] ..serviceAccountName ..serviceAccount "..containers[0].name}{..additionalContainers[0].name" \
    ..terminationGracePeriodSeconds ..runAsUser ..runAsNonRoot .metadata.namespace \
    '..initContainers[?(@.name=="ticdc-drain")].image}{..containers[?(@.name=="ticdc-drain")].image}{..additionalContainers[?(@.name=="ticdc-drain")].image')") || exit 1
  IFS='|' read -r options account account_too container grace run_as not_as_root namespace_of_set new_image _ <<END
$facts
END
  account=${account:-$account_too}
  for option in $options; do
    case $option in
    --pod-selector=*) selector=${option#*=} ;;
    --ticdc-address=*) port=${option##*:} ;;
    --ticdc-ca=*) tls=1 ;;
    esac
  done
  made_with='' labels=''
  if [ "$text" ]; then
    facts=$(of_text "$TEXT") || exit 1
  elif [ "$merge" ] && [ "$release" ]; then
    facts="|$(live_text 2>/dev/null)|"
  elif [ "$release" ]; then
    facts=$(k get sidecartemplate "$release" -o jsonpath="$TEXT") || exit 1
  else
    facts='' container=ticdc
  fi
  IFS='|' read -r labels made_with theirs its_grace _ <<END
$facts
END
  selector=$(as_selector "${labels:-$selector}") container=${theirs:-$container} grace=${its_grace:-$grace}
  [ "$selector" ] || die "There is no release of ticdc-drain in this namespace (-n NAMESPACE: another one). To make one: \
helm install ticdc-drain $chart$for_helm --set image.repository=REPOSITORY --set image.tag=TAG"
  if [ -z "$release" ]; then
    release=ticdc-drain instance=ticdc-drain by='.metadata.ownerReferences[0].name' name=${name:-ticdc} namespace=$namespace_of_set merge=''
  fi
  name=${name:-$namespace} part=${part:-ticdc-drain}
  cluster_part="kubectl$flags apply -f $chart/crds -f $chart/cluster"
}

as_selector() { printf '%s\n' "$1" | sed 's/[{}"]//g; s/:/=/g'; } # labels that came as JSON
live_text() { k get sidecartemplate "$release" --ignore-not-found -o jsonpath='{.spec.madeWith}'; } # also one from a newer release

# Fields of the texts, by kubectl, which can read YAML. What is merged says of no object what it is.
of_yaml() { kubectl patch --local --type=merge -f - -p '{}' -o "$1"; }
of_text() { printf '%s\n' "$text" | of_yaml "jsonpath=$1"; }
of_merge() {
  case $merge in apiVersion:*) kind='' ;; *) kind='apiVersion: v1
kind: Text
' ;; esac
  printf '%s%s\n' "$kind" "$merge" | of_yaml "jsonpath=$1"
}

# The StatefulSets that make these pods; merged: those of them with a sidecar in their template; wanted: how many TiCDC pods there should be in all.
find_sets() {
  lines=$(list "$(fields .metadata.name "$by" .spec.replicas "$TEMPLATE.initContainers[*].name} {$TEMPLATE.containers[*].name" \
    .spec.template.metadata.labels)" statefulsets) || exit 1
  sets='' merged='' wanted=0 groups='' paused=''
  while IFS='|' read -r each of replicas containers labels && [ "$each" ]; do
    ! has_labels || wanted=$((wanted + replicas))
    [ "$each" = "$name" ] || { [ "$of" = "$name" ] && has_labels; } || continue
    sets="$sets $each"
    ! has_word ticdc-drain "$containers" || merged="$merged $each"
  done <<END
$lines
END
  [ "$wanted" != 0 ] || find_groups
}
# TiDB Operator v2 has no StatefulSets: its groups say how many pods there should be. Without the right to read them it works, too.
find_groups() {
  lines=$(k get ticdcgroups.core.pingcap.com -o jsonpath="{range .items[*]}$(fields .metadata.name .spec.cluster.name .spec.replicas){\"\\n\"}{end}" 2>/dev/null)
  while IFS='|' read -r each cluster replicas _ && [ "$each" ]; do
    labels="\"pingcap.com/component\":\"ticdc\",\"pingcap.com/cluster\":\"$cluster\",\"pingcap.com/group\":\"$each\""
    has_labels || [ "$(k get pods -l "$selector,pingcap.com/group=$each" -o name)" ] || continue
    groups="$groups $each" wanted=$((wanted + replicas))
    [ "$(k get clusters.core.pingcap.com "$cluster" -o jsonpath='{.spec.paused}' 2>/dev/null)" != true ] || paused=$cluster
  done <<END
$lines
END
}
# What makes one more pod: an operator would take back what is changed below it.
more_pods() {
  cluster=$(k get pods -l "$selector,app.kubernetes.io/managed-by=tidb-operator" -o jsonpath='{.items[0].metadata.labels.app\.kubernetes\.io/instance}' 2>/dev/null)
  if [ "$groups" ]; then
    echo "kubectl$flags patch ticdcgroup$groups --type=merge -p '{\"spec\":{\"replicas\":2}}'"
  elif [ "$cluster" ]; then
    echo "kubectl$flags patch tidbcluster $cluster --type=merge -p '{\"spec\":{\"ticdc\":{\"replicas\":2}}}'"
  else
    echo "kubectl$flags scale statefulset${sets:- NAME} --replicas=2"
  fi
}
has_labels() { # $labels have all of the selector
  for label in $(echo "$selector" | tr , ' '); do
    case $labels in *"\"${label%%=*}\":\"${label#*=}\""*) ;; *) return 1 ;; esac
  done
}

old_look() {
  case $target in # which pods: $by is a field of theirs, and $name what stands in it
  '') by=.metadata.namespace ;;
  tidbcluster/?*) by='.metadata.labels.app\.kubernetes\.io/instance' ;;
  ticdcgroup/?*) by='.metadata.labels.pingcap\.com/group' ;;
  *) by='.metadata.ownerReferences[0].name' ;;
  esac
  read_texts
  # TiDB Operator's objects may be of the same Helm release: then that is another chart's.
  ! rows pod | grep -q -e pingcap.com/ -e managed-by=tidb-operator || [ "$is_new$prefix" ] || for kind in tidbclusters.pingcap.com ticdcgroups.core.pingcap.com; do
    ! k get "$kind" -o jsonpath='{.items[*].metadata.annotations.meta\.helm\.sh/release-name}' 2>/dev/null | grep -qw "$instance" || is_part
  done
  find_sets
  all_pods=$(list_pods -l "$selector") || exit 1
  [ -z "$target" ] || [ "$sets" ] || must_have_pods
  policies='' could_have=''
  ! has_policies || policies=1
}

# Can sidecars be added to new pods? From Kubernetes 1.36 on the API server does it, before that it asks a webhook. Whether one of them is there, a
# pod that is only asked for tells. Where the text was merged before 1.36, it stays so until --unmerge.
has_policies() {
  said=$(k get --raw /apis/admissionregistration.k8s.io/v1) || exit 1
  stays=''
  case $said in *'"mutatingadmissionpolicies"'*) ;; *)
    stays=$merged
    while each_pod; do # TiDB Operator v2 has no StatefulSet: its pods show it
      ! has_sidecar || [ "$its_text" ] || stays=1
    done <<END
$all_pods
END
    cluster_part="kubectl$flags apply -f $chart/crds -f $chart/cluster/crd.yaml; helm upgrade --install ticdc-drain-webhook $chart/webhook$for_helm \
-n ticdc-drain --create-namespace --reset-then-reuse-values --set image=$new_image$(webhook_pods)"
    ;;
  esac
  could_have=$made_with
  [ "$could_have" ] || return
  if said=$(k get sidecartemplates -o name 2>&1); then
    [ -z "$stays" ] || [ "$unmerge" ] || has_word "sidecartemplate.drain.ticdc.dev/$release" "$(echo $said)"
    return
  fi
  case $said in *"doesn't have a resource type"* | *Forbidden*) false ;; *) die "$said" ;; esac
}

# The webhook is asked about pods with this label alone, unless it is told another one.
webhook_pods() {
  case ,$selector, in *,app.kubernetes.io/component=ticdc,*) return ;; esac
  printf ' --set %s' "$(quoted "pods[0].$(printf %s "${selector%%,*}" | sed 's/\./\\./g')")"
}

# The last time that one of $sets (or, without any, another object) could not make a pod, and why.
why_no_pod() {
  list '{.involvedObject.name} {.lastTimestamp}|{.message}' events --field-selector reason=FailedCreate --sort-by=.lastTimestamp |
    grep -E "^(${sets:+$(echo "${sets# }" | tr ' ' '|')})${sets:+ }" | tail -n 1
}

its_drains() { look drainrequests && rows drain | grep "$1"; } # PATTERN

made_again() { # how objects of the release that are missing come back
  if [ "$owner" ]; then
    echo "apply the release again: it comes from $owner"
  else
    echo "helm upgrade $instance $chart$for_helm --reset-then-reuse-values"
  fi
}

# ---- check ----

bad=0
ok() { [ "$command" != check ] || printf 'ok     %s\n' "$*"; }
note() { printf 'NOTE   %s\n' "$*"; }
wrong() { # WHAT CURE
  printf 'WRONG  %s: %s\n' "$1" "$2"
  bad=1
}
expect() { # GOOD WRONG CURE COMMAND...
  good=$1 not_good=$2 cure=$3
  shift 3
  if "$@" >/dev/null 2>&1; then ok "$good"; else wrong "$not_good" "$cure"; fi
}

check_release() {
  expect "DrainRequests are known" "DrainRequests cannot be read" "$cluster_part" k get drainrequests.drain.ticdc.dev
  if [ "$policies" ]; then
    ok "the API server can add the sidecar to new pods"
  elif [ "$could_have" ]; then
    note "the API server could add the sidecar to new pods, and no StatefulSet would be changed. An administrator puts that in, once: $cluster_part"
  fi
  [ -z "$managed" ] || [ -z "$from" ] || wrong "the SidecarTemplate was deleted, so new pods get no sidecar" "$(made_again)"
  if [ -z "$text$merge" ] && [ "$made_with" ]; then
    wrong "the release $release is half removed" "$again rollout --remove, or to have it back: helm install $instance $chart$for_helm"
  fi
}

check_rights() {
  account=${account:-$release}
  expect "the ServiceAccount $account is there" "there is no ServiceAccount $account, by which the sidecars ask the API server" "$(made_again)" \
    k get serviceaccount "$account"
  if ! rights=$(k auth can-i --list --no-headers --as="system:serviceaccount:$namespace:$account" 2>/dev/null); then
    note "the rights of $account are not looked at: you may not ask in its name (impersonate)"
    return
  fi
  lacks=''
  while read -r what verbs; do
    for verb in $verbs; do # a line has the resource, two lists of names, and the verbs
      printf '%s\n' "$rights" | grep -Eq "^($what|\*\.\*|\*) .*[[ ]($verb|\*)[] ][^[]*\$" || lacks="$lacks $verb $what,"
    done
  done <<END
pods get list watch
drainrequests.drain.ticdc.dev get list watch create patch delete
drainrequests.drain.ticdc.dev/status patch
events create patch
leases.coordination.k8s.io create get patch
END
  expect "it has all rights" "it may not${lacks%,}" "$(made_again)" [ -z "$lacks" ]
}

# A preflight pod that does rollouts tries the token itself, so the Secret is read only without one.
check_token() {
  [ "$policies" ] && [ "$text" ] || return 0
  if [ "$managed" ]; then
    look sidecartemplates || die "$seen"
    says=$(rows condition | sed -n "s/^$release|SidecarsAuthorized|False|[^|]*|//p")
    [ -z "$says" ] || wrong "$(as_typed "$says")" "$(made_again)"
    return
  fi
  token=$(of_text '{.spec.volumes[?(@.name=="ticdc-drain-token")].secret.secretName}') || exit 1
  case $(k get secret "$token" -o go-template='{{if .data.token}}has a token{{end}}' 2>&1) in # it is not printed
  *'has a token'*) ok "the sidecars have a token" ;;
  *Forbidden*) note "whether the Secret $token has the sidecars' token is not known: you may not read it" ;;
  *) wrong "the Secret $token lacks the sidecars' token" "$(made_again)" ;;
  esac
}

# Each new pod gets the sidecar of one of them, and it is not known of which.
check_other_releases() {
  lines=$(list "$(fields .metadata.name .spec.podLabels)" sidecartemplates 2>/dev/null)
  while IFS='|' read -r other labels _ && [ "$other" ]; do
    [ "$other" != "$release" ] || continue
    both=$(k get pods -l "$selector,$(as_selector "$labels")" -o name) || exit 1
    [ -z "$both" ] || wrong "the release $other selects the same pods: $(printf '%s\n' "$both" | head -n 1)" \
      "$(value podSelector=LABEL=VALUE), with labels that only this TiCDC cluster has"
  done <<END
$lines
END
}

# The labels by which a StatefulSet with such a container knows its pods. For helm a bare comma begins the next value.
likely_selector() {
  labels=$(list "{$TEMPLATE.containers[*].name} {.spec.selector.matchLabels}" statefulsets | grep -E "^(.* )?$container .*{" | head -n 1)
  as_selector "${labels##* }" | sed 's/,/\\,/g'
}

# The pods that are there, as far as it matters before one of them is replaced.
check_selection() {
  there=0 bare=0 old_ones=0 old_images=0 strange='' example=''
  while each_pod; do
    there=$((there + 1))
    if ! has_word "$container" "$containers"; then
      strange="$strange $pod" theirs=$containers
    elif [ "$of" = "$name" ] && [ -z "$ends" ]; then
      example=$pod
      has_sidecar || bare=$((bare + 1))
      if is_old; then
        old_ones=$((old_ones + 1))
        ! has_sidecar || [ "$its_image" = "$new_image" ] || old_images=$((old_images + 1))
      fi
    fi
  done <<END
$all_pods
END
  if [ "$there/$wanted" = 0/0 ]; then
    likely=$(likely_selector)
    wrong "no pod has the labels $selector" "$(value "podSelector=${likely:-LABEL=VALUE}")"
  elif [ "$strange" ] && [ -z "$example" ]; then
    wrong "no pod has a container $container. Those of$strange are: $theirs" "$(value "ticdc.containerName=${theirs%% *}")"
  elif [ "$strange" ]; then
    wrong "podSelector selects$strange, too, without a container $container" "$(value "podSelector=$(likely_selector)")"
  elif [ "$wanted" = 1 ] || [ "$there/$wanted" = 1/0 ]; then
    wrong "the work of a single pod has nowhere to go" "$(more_pods)"
  else
    ok "there are $there TiCDC pods"
  fi
}

# What the release's text would do to a StatefulSet: only where the API server does not add the sidecar by itself.
check_set() { # $set
  look_at_set
  if has_sidecar; then
    [ "$merge" ] || return 0
    if ! merged_template=$(k patch statefulset "$set" --dry-run=server -p "$merge" -o jsonpath='{.spec.template}' 2>/dev/null); then
      note "whether the pod template of $set has all that the release brings is not known: you may not ask (patch)"
    else
      expect "the pod template of $set has all that the release brings" \
        "the pod template of $set lacks or changes something that the release brings (its grace period is $its_grace s)" \
        "$again rollout $set" [ "$merged_template" = "$(of_set '{.spec.template}')" ]
    fi
    [ -z "$policies" ] || note "$set has the sidecar in its template. The API server could add it instead: $again rollout $set --unmerge"
    [ -z "$own_strategy" ] || wrong "a rollout was interrupted, and $set replaces no pod by itself since (updateStrategy OnDelete)" "$again rollout $set"
    return
  fi
  [ -z "$whose" ] || wrong "$whose, and would undo or refuse what is merged into $set" "$owners_way"
  case $(its_hook) in
  '' | *localhost:*/stop*) ok "$container has no preStop hook of its own" ;;
  *) wrong "$container has a preStop hook of its own, which would be replaced: $(its_hook)" "kubectl$flags edit statefulset $set" ;;
  esac
  expect "the pods will run as $account" "the pods run as $its_account, and would lose the rights of that account" \
    "$(value "serviceAccount.create=false,serviceAccount.name=$its_account")" has_word "${its_account:-default}" "default $account"
  expect "the grace period will be $grace s" "the grace period of $its_grace s would become $grace s" \
    "$(value "terminationGracePeriodSeconds=$its_grace")" [ "$its_grace" -le "$grace" ]
  [ "$(of_set "{$TEMPLATE.securityContext.runAsUser}")" != 0 ] || [ "$run_as" ] || [ "$not_as_root" != true ] ||
    wrong "the pods run as root, and a sidecar does not start as root" "$(value securityContext.runAsUser=65532)"
}

# A pod as the next one will be: quotas, limits and policies answer before anything is drained.
check_new_pod() {
  [ "$example" ] && pod_named "$example" || return 0
  if ! has_sidecar; then
    hook=$(k get pod "$pod" -o jsonpath="{.spec.containers[?(@.name==\"$container\")].lifecycle.preStop}")
    [ -z "$hook" ] || note "$container has a preStop hook of its own. The sidecar's hook will replace it: $hook"
  fi
  if ask_for_pod "$(addition)"; then
    ok "a new pod would be accepted"
  else
    case $answer in
    *'cannot create resource'*) note "whether a new pod would be accepted is not known: you may not ask (create pods)" ;;
    *)
      least=$(printf '%s\n' "$answer" | sed -n 's/.*minimum \([a-z]*\) usage per Container is \([^, ]*\).*/resources.requests.\1=\2,resources.limits.\1=\2/p')
      [ -z "$least" ] || least=$(value "$least")
      wrong "a new pod would be refused: $answer" "${least:-change that rule, or what the pods ask for}"
      ;;
    esac
  fi
}

check_pods() {
  while each_pod; do
    [ "$of" = "$name" ] && has_word "$container" "$containers" && [ -z "$ends" ] || continue
    if ! has_sidecar; then
      # The API server asks for us; it has no certificate that TiCDC would take.
      [ "$tls" ] || [ -z "$port" ] || {
        find_port
        cure=$(value "ticdc.port=$its_port")
        [ "$its_port" != "$port" ] || cure="if it has another one: $(value ticdc.port=PORT); if it wants TLS: $(value ticdc.tls.secretName=SECRET)"
        expect "$pod: TiCDC answers at port $port" "$pod: no TiCDC answers at port $port, or you may not ask (pods/proxy)" "$cure" k get --raw "/api/v1/namespaces/$namespace/pods/$pod:$port/proxy/status"
      }
    elif [ "$sidecar" = true ]; then
      ok "$pod: its sidecar is ready"
    elif [ "$sidecar_runs" ] && find_port && [ "${port:-$its_port}" != "$its_port" ]; then
      wrong "$pod: its sidecar is not ready, and asks port $port, where TiCDC names port $its_port" "$(value "ticdc.port=$its_port")"
    elif [ "$sidecar_runs" ] && k logs "$pod" -c ticdc-drain --tail=50 2>/dev/null | grep -q '401 Unauthorized'; then
      token=$(k get pod "$pod" -o jsonpath='{.spec.volumes[?(@.name=="ticdc-drain-token")].secret.secretName}')
      wrong "$pod: the Kubernetes API refuses the token of its sidecar" "kubectl$flags delete secret ${token:-$release-token}; then $(made_again)"
    else
      state=${sidecar_waits:+does not run ($sidecar_waits; image $its_image)}${sidecar_runs:+is not ready}
      wrong "$pod: its sidecar ${state:-has not started}" "$again explain $pod"
    fi
  done <<END
$all_pods
END
  [ -z "$paused" ] || wrong "the Cluster $paused is paused: TiDB Operator makes no new pods" "$(unpause)"
  [ "$there" -ge "$wanted" ] || [ "$paused" ] || wrong "there are $there of $wanted pods" "$(why_no_pod | sed 's/^[^|]*|//')"
}
unpause() { echo "kubectl$flags patch cluster.core.pingcap.com $paused --type=merge -p '{\"spec\":{\"paused\":false}}'"; }
find_port() { # that TiCDC's container names
  its_port=$(k get pod "$pod" -o jsonpath="{.spec.containers[?(@.name==\"$container\")].ports[0].containerPort}")
  its_port=${its_port:-8300}
}

# While a webhook is down pods come without a sidecar, and no error says so.
check_in_force() {
  [ "$policies" ] && [ "$(live_text)" ] && [ "$example" ] && pod_named "$example" && ask_for_pod || return 0
  case $answer in
  *'the webhook adds the sidecar'*) ok "a new pod gets its sidecar from the webhook" ;;
  *'"drain.ticdc.dev/made-with":'*) ok "a new pod gets its sidecar from the API server itself, no webhook is needed" ;;
  *'exceeded quota'*) ;; # the number of pods hides what a new one would be
  *) wrong "a new pod would get no sidecar" "$cluster_part" ;;
  esac
}

# It has the image and the options of the sidecars: what is wrong with them shows there first, at no cost.
check_preflight() {
  lines=$(list_pods -l "app.kubernetes.io/component=preflight,app.kubernetes.io/instance=$instance") || exit 1
  while each_pod; do
    [ "$ends" ] || [ -z "$sidecar_waits" ] ||
      wrong "the preflight pod does not run ($sidecar_waits), and neither would a sidecar" "kubectl$flags describe pod $pod"
  done <<END
$lines
END
}

check_surroundings() {
  # Budgets that never let one of our pods go, however healthy all are.
  lines=$(k get poddisruptionbudgets -o go-template='{{range .items}}{{if and .status.expectedPods (ge .status.desiredHealthy .status.expectedPods)}}{{
  .metadata.name}} {{range $k, $v := .spec.selector.matchLabels}}{{$k}}={{$v}},{{end}}{{range .spec.selector.matchExpressions}}{{
  if eq .operator "DoesNotExist"}}!{{end}}{{.key}}{{if .values}}{{if eq .operator "In"}} in {{else}} notin {{end}}({{range $i, $v := .values}}{{if $i}},{{end}}{{
  $v}}{{end}}){{end}},{{end}}{{"\n"}}{{end}}{{end}}')
  while read -r budget of_labels && [ "$budget" ]; do
    ! k get pods -l "${of_labels%,}" -o name | grep -qx "pod/$example" ||
      wrong "the PodDisruptionBudget $budget never allows an eviction: kubectl drain hangs" \
        "kubectl$flags patch poddisruptionbudget $budget --type=merge -p '{\"spec\":{\"minAvailable\":null,\"maxUnavailable\":1}}'"
  done <<END
$lines
END
  for set in $sets; do
    service=$(of_set '{.spec.serviceName}')
    case $(k get service "${service:-$set}" --ignore-not-found -o jsonpath='{.kind} {.spec.publishNotReadyAddresses}') in
    'Service true') ok "the Service $service publishes pods that are not ready yet" ;;
    Service*) wrong "the Service $service hides a new TiCDC from the others until it is ready" \
      "kubectl$flags patch service $service -p '{\"spec\":{\"publishNotReadyAddresses\":true}}'" ;;
    esac
  done
  lines=$(its_drains '|Drained|ProvenEmpty|')
  while IFS='|' read -r drained_pod drained_uid _ drain by_sidecar _ && [ "$drain" ]; do
    case $by_sidecar/$all_pods in
    /*"|${drained_uid:-none}|"*) wrong "$drained_pod was drained by the request $drain and still runs, empty" "kubectl$flags delete pod $drained_pod" ;;
    esac
  done <<END
$lines
END
  why=$(list '{.involvedObject.name}|{.lastTimestamp}: {.message}' events --field-selector reason=FailedValidation --sort-by=.lastTimestamp | tail -n 1)
  [ -z "$why" ] || wrong "TiDB Operator does not update ${why%%|*}. Its event of ${why#*|}" "kubectl$flags edit tidbcluster ${why%%|*}"
}

old_check() {
  old_look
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
  if [ "$bad" != 0 ]; then
    echo "NEXT   fix what is WRONG, and look again: $again check${target:+ $target}"
  elif [ "$old_ones/$managed" = 0/1 ]; then
    echo "NEXT   there is no SidecarTemplate, so new pods get no sidecar: $again rollout"
  elif [ "$old_ones" = 0 ]; then
    echo "NEXT   there is nothing to do. To watch drains: kubectl$flags get drains -w"
  elif [ "$old_images" = "$old_ones" ]; then
    echo "NEXT   $old_ones pods have the sidecar of another image. TiCDC does not restart for a new one: $again upgrade${target:+ $target}"
  elif can_drain; then
    echo "NEXT   $bare pods have no sidecar, and $((old_ones - bare)) have an older one: $again rollout${target:+ $target}"
    [ -z "$managed" ] || echo "       To preview the rollout: $(value sidecarTemplate.rollout=Look)"
  elif has_preflight; then
    echo "NEXT   the preflight pod drains the others, and is not ready yet: kubectl$flags rollout status deployment $release-preflight"
  else
    echo "NEXT   nothing can drain the first pod yet. The preflight pod can: $(value preflight.enabled=true)"
  fi
  return "$bad"
}

old_status() { read_texts && show_pods; }

# ---- rollout ----

# What takes out of the spec of a pod all that a sidecar brought, but for the grace period: it is not known what it was.
without_sidecar() {
  lists="containers: [{name: $container, lifecycle: {preStop: null}}" old=''
  ! has_word ticdc-drain "$containers" || lists="$lists, {name: ticdc-drain, \$patch: delete}"
  ! has_word ticdc-drain "$inits" || lists="initContainers: [{name: ticdc-drain, \$patch: delete}], $lists"
  ! has_sidecar || for volume in $volumes; do # what else has such a name stays where it is
    case $volume in ticdc-drain-*) old="$old{name: $volume, \$patch: delete}," ;; esac
  done
  echo "$lists]${old:+, volumes: [$old]}"
}

# What a release brings to a pod, as a patch of it.
addition() {
  if [ "$text" ]; then
    of_text '{"{"}"spec":{"{"}"containers":[{.spec.sidecar}],"volumes":{.spec.volumes}{"}}"}'
  else
    of_merge '{.spec.template}'
  fi
}

# Would the API server take a new pod in the place of $pod? That pod itself is asked for, without its sidecar and under another name; nothing is
# made. $answer: the new pod, or why not.
ask_for_pod() { # [PATCH]: what it would have besides
  wish=$(k get pod "$pod" -o json) && wish=$(patched "$wish" "
metadata: {name: $pod-new, uid: null, resourceVersion: null, ownerReferences: null, managedFields: null${its_text:+, annotations: {drain.ticdc.dev/made-with: null\}}}
spec: {nodeName: null, ephemeralContainers: null, $(without_sidecar)}") && wish=$(patched "$wish" "${1:-{\}}") || exit 1
  try_pod && return
  # A quota counts the old pod, too: only what a sidecar adds to it matters, and never the number of pods.
  case $answer in *'exceeded quota'*) ;; *) return 1 ;; esac
  has_sidecar && return
  nothing='resources: {requests: {cpu: 0, memory: 0, ephemeral-storage: 0}, limits: {cpu: 0, memory: 0, ephemeral-storage: 0}}' own=''
  for one in $containers; do own="$own{name: $one, $nothing}," ; done
  wish=$(patched "$wish" "spec: {containers: [$own]}") || exit 1
  try_pod && return
  case $answer in *'exceeded quota'*'requested: pods='[0-9]*', used'* | *'exceeded quota'*'requested: count/pods='[0-9]*', used'*) ;; *) false ;; esac
}
try_pod() { answer=$(printf '%s\n' "$wish" | k create --raw "/api/v1/namespaces/$namespace/pods?dryRun=All" -f - 2>&1); }
patched() { printf '%s\n' "$1" | kubectl patch --local -f - -o json -p "$2"; }

# Whether the API server adds to a new pod what it should: the sidecar of this release, or nothing. A refusal ends the question, too.
is_in_force() {
  refused=''
  ask_for_pod || refused=$answer
  case ${refused:+refused}$answer in
  refused*) ;;
  *'"drain.ticdc.dev/made-with":'*"\"$made_with\""*) [ -z "$remove" ] ;;
  *'"drain.ticdc.dev/made-with":'*) false ;;
  *'exceeded quota'*) sleep 5 ;; # the number of pods hides what a new one would be: the first new pod shows it
  *) [ "$remove" ] ;;
  esac
}

# From now on the API server adds the sidecar to each new pod, or does not any more: a moment later, and a pod that is only asked for shows when.
set_policy() {
  applied=''
  live=$(list "$(fields .spec.madeWith '.metadata.labels.drain\.ticdc\.dev/from' .spec.rollout \
    '.metadata.annotations.kubectl\.kubernetes\.io/last-applied-configuration')" sidecartemplates --field-selector "metadata.name=$release") || exit 1
  IFS='|' read -r live_text by_release goal before <<END
$live
END
  case $live$remove/$text in /*'drain.ticdc.dev/from: release'*) die "The SidecarTemplate of the release was deleted. To create it again: $(made_again)" ;; esac
  case $by_release/$goal in release/Look | release/Remove)
    [ "$remove" ] || die "The release itself says that no new pod gets a sidecar ($goal). First: $(value sidecarTemplate.rollout=NewPods)" ;;
  esac
  if [ "$remove" ]; then
    case $by_release/$goal in
    /*) k delete sidecartemplate "$release" --ignore-not-found >/dev/null || exit 1 ;;
    */Remove) ;;
    *) die "The release itself brings the sidecars. First: $(value sidecarTemplate.enabled=false)" ;;
    esac
  elif [ "$text" ] && [ -z "$by_release" ] && [ "$live_text/$goal" != "$made_with/AllPods" ]; then # AllPods stays in force
    printf '%s\n' "$text" | k apply --validate=false -f - >/dev/null || exit 1
    applied=1
  fi
  first_pod -l "$selector" || return 0
  for pause in 1 1 2 4 8 16 30; do # right after the cluster-wide part came, it takes up to a minute
    ! is_in_force || { [ "$refused" ] && break; return 0; }
    sleep "$pause"
  done
  [ -z "$remove" ] || die "No pod is replaced, since the API server still adds sidecars to new ones."
  case $applied/$live_text/$before in # only what has just been applied is taken back
  1//*) k delete sidecartemplate "$release" >/dev/null ;;
  1/*/?*) printf '%s\n' "${before%|}" | k apply --validate=false -f - >/dev/null ;;
  esac
  [ -z "$refused" ] || die "No pod is replaced, since a new one would be refused: $refused"
  die "No pod is replaced, since the API server adds no sidecar to new ones. Is its cluster-wide part there, and of this version? $cluster_part"
}

# One that is not as a new pod would be.
is_old() {
  if [ "$revision" ]; then
    [ "$made_by" = "$set" ] && [ "$its_revision" != "$revision" ]
  elif [ "$image" ]; then
    [ "$of" = "$name" ] && has_sidecar && ! has_word "$uid" "$renewed" && { [ "$its_image" != "$image" ] || lacks_mark; }
  elif [ "$of" != "$name" ] || has_word "$made_by" "$merged"; then
    false
  elif [ "$remove" ]; then
    has_sidecar
  else
    [ "$its_text" != "$made_with" ] || ! has_sidecar
  fi
}

# One look at all pods: which old one is the next to go ($next), and what must be waited for before ($waits_for).
look_around() {
  next='' waits_for='' there=0 meant=0 old_ones=0 highest=-1
  find_sets
  lines=$(list_pods -l "$selector") || exit 1
  while each_pod; do
    there=$((there + 1))
    [ "$of" != "$name" ] || meant=$((meant + 1))
    ordinal=${pod##*-}
    case $ordinal in '' | *[!0-9]* | ??????????*) ordinal=0 ;; esac
    if [ "$ends" ]; then
      waits_for=$pod # two at once would be one too many
    elif is_old; then
      old_ones=$((old_ones + 1))
      [ "$is_ready" = True ] || ordinal=$((2000000000 - ordinal)) # first, the lowest first: a StatefulSet creates no pod behind it
      [ "$ordinal" -lt "$highest" ] || next=$pod highest=$ordinal
    elif [ "$is_ready" != True ]; then
      waits_for=$pod
    fi
  done <<END
$lines
END
  # Where no StatefulSet says how many there should be, there are as many as before.
  [ "$wanted" != 0 ] || wanted=${at_first:=$there}
  [ "$there" -ge "$wanted" ] || waits_for=${waits_for:-missing}
}

# Replaces what is old, one pod after the other. All is looked at anew each time, since others may make or replace pods, too: so the same command, typed
# again, goes on where this one has ended.
replace_old() {
  at_first='' gone='' waited=0 renewed=''
  look_around
  left=$old_ones told=$(why_no_pod)
  while [ "$waits_for$next" ]; do
    if [ "$waits_for" ]; then
      wait_a_moment
    else
      [ -z "$gone" ] || echo "$gone: $outcome"
      [ "$left" -gt 0 ] || die "The new pods are as the old ones were: another release or a policy changes them. $again check"
      pod=$next left=$((left - 1)) waited=0 changed=$((changed + 1))
      replace
      gone=$pod outcome='is replaced, and the new pod is Ready'
      [ -z "$image" ] || outcome='has its new sidecar, and is Ready'
    fi
    look_around
  done
  [ -z "$gone" ] || echo "$gone: $outcome"
  [ "$changed$revision" != 0 ] || echo "All $meant pods are as they should be."
}

wait_a_moment() {
  longest=$((600 + grace)) waited=$((waited + 3)) # seconds, and more: each look costs three calls
  [ "$waited" -lt "$longest" ] || die "This takes too long: $waits_for. The same command again goes on."
  why=$(why_no_pod)
  [ "${why#*|}" = "${told#*|}" ] || echo "A new pod cannot be created: ${why#*|}"
  told=$why
  if [ "$((waited % 9))" != 0 ]; then
    :
  elif [ "$waits_for" = missing ]; then
    echo "There are $there of $wanted pods, and nothing has created the missing one yet."
  else
    (command=explain target=$waits_for name=$waits_for && explain)
  fi
  sleep 3
}

# Takes $pod away, once it is empty and the API server would take a new one.
replace() {
  pod_named "$pod" || return 0
  if [ "$image" ]; then
    renew
    return
  fi
  [ -z "$paused" ] || die "$pod stays, since the Cluster $paused is paused, and TiDB Operator would make no new pod: $(unpause)"
  ask_for_pod "$brings" || [ "$force" ] || die "$pod stays, since a new one would be refused: $answer"
  drain
  # This very pod: it may have been replaced meanwhile, and the new one of its name is not drained.
  said=$(printf '{"kind":"DeleteOptions","apiVersion":"v1","preconditions":{"uid":"%s"}}' "$uid" |
    k delete --raw "/api/v1/namespaces/$namespace/pods/$pod" -f - 2>&1) || case $said in
  *NotFound* | *Conflict*) ;;
  *) die "$pod could not be deleted: $said" ;;
  esac
  # Its sidecar reports the same. One that had none has only this.
  ! has_sidecar || k delete drainrequest "rollout-$pod" --ignore-not-found >/dev/null
}

# Before the pod is told to stop: then neither its old grace period nor a sidecar that is wrong can leave work behind. A pod without a sidecar
# is served by that of another one. Where it was not proven to be empty, only --force goes on.
drain() {
  if [ -z "$ticdc_runs" ]; then
    echo "$pod: TiCDC does not run in it, there is nothing to drain"
    return
  fi
  echo "$pod: is being drained"
  k delete drainrequest "rollout-$pod" --ignore-not-found >/dev/null
  k create --validate=false -f - >/dev/null <<END || exit 1
apiVersion: drain.ticdc.dev/v1alpha1
kind: DrainRequest
metadata: {name: rollout-$pod}
spec: {podName: $pod, reason: kubectl ticdc-drain rollout, timeoutSeconds: $grace, ttlSecondsAfterFinished: 604800}
END
  if within 30 is_taken_up; then
    await_end "rollout-$pod"
    case $said in *Duplicate*) said=${said#*: } && await_end "${said%% *}" ;; esac # "NAME already drains it"
  elif [ "$sidecar_runs" ] && [ "$is_ready" = True ]; then
    k delete drainrequest "rollout-$pod" >/dev/null
    echo "$pod: its sidecar hears no request (kubectl$flags logs $pod -c ticdc-drain), and drains it when it is told to stop"
    return
  elif has_preflight; then
    said="the preflight pod did not take the request. If its image is wrong: $(value image.tag=TAG)"
  else
    said="nothing could do it: $(value preflight.enabled=true)"
  fi
  case $said in
  Drained*) echo "$pod: is empty" && return ;;
  esac
  k delete drainrequest "rollout-$pod" >/dev/null # or it would be drained at an unexpected time
  echo "$pod: is NOT drained: $said"
  [ "$force" ] || die "To replace it undrained: --force"
}

await_end() { # DRAINREQUEST: what it $said in the end
  tries=$((grace + 60))
  until has_ended "$1"; do
    tries=$((tries - 1))
    [ "$tries" -gt 0 ] || break
    [ "$((tries % 8))" != 0 ] || echo "$pod: ${said%%:*}${moved:+, $moved tables}"
    sleep 1
  done
}
has_ended() {
  said=$(k get drainrequest "$1" -o jsonpath='{.status.conditions[?(@.type=="Progressing")].status}|{.status.tables}|{.status.phase}, {.status.reason}: {.status.message}')
  IFS='|' read -r goes_on moved said <<END
$said
END
  [ "$goes_on" = False ]
}
is_taken_up() { [ "$(k get drainrequest "rollout-$pod" -o jsonpath='{.status.phase}')" ]; }

has_preflight() { [ "$(k get deployment "$release-preflight" --ignore-not-found -o name)" ]; }
# What drains a pod that has no sidecar yet: one of another pod, or the preflight pod.
can_drain() {
  printf '%s\n' "$all_pods" | grep -q '|True|true|' ||
    [ "$(k get deployment "$release-preflight" --ignore-not-found -o jsonpath='{.status.readyReplicas}')" ]
}
# After `helm upgrade` its pod is the old one for a moment, and says nothing about the new image.
preflight_has_begun() {
  facts=$(k get deployment "$release-preflight" --ignore-not-found -o "jsonpath=$(fields .metadata.generation .status.observedGeneration .spec.replicas \
    .status.updatedReplicas .status.readyReplicas)") || exit 1
  IFS='|' read -r generation observed replicas new_ones ready _ <<END
$facts
END
  [ -z "$facts" ] || { [ "$generation" = "$observed" ] && [ "${replicas:+$new_ones}" = "$replicas" ] && { [ "$ready" ] || (check_preflight >/dev/null && [ "$bad" = 1 ]); }; }
}

# ---- rollout where the text is merged ----

OWN_STRATEGY=drain.ticdc.dev/update-strategy # annotation of a StatefulSet while we replace its pods: the strategy that it had

of_set() { k get statefulset "$set" -o jsonpath="$1"; }
its_hook() { of_set "{$TEMPLATE.containers[?(@.name==\"$container\")].lifecycle.preStop}"; }

look_at_set() {
  facts=$(of_set "$(fields '.metadata.ownerReferences[0].kind' '.metadata.labels.kustomize\.toolkit\.fluxcd\.io/name' \
    '.metadata.annotations.argocd\.argoproj\.io/tracking-id' '.metadata.annotations.meta\.helm\.sh/release-name' \
    '.metadata.annotations.drain\.ticdc\.dev/update-strategy' $TEMPLATE.serviceAccountName $TEMPLATE.terminationGracePeriodSeconds \
    "$TEMPLATE.initContainers[*].name" "$TEMPLATE.containers[*].name" "$TEMPLATE.volumes[*].name")") || exit 1
  IFS='|' read -r maker flux argo helm own_strategy its_account its_grace inits containers volumes _ <<END
$facts
END
  whose=${maker:+a $maker makes it}${flux:+Flux applies it ($flux)}${argo:+Argo CD applies it}${helm:+it belongs to the Helm release $helm}
  owners_way="put the text into the owner's own files first, with updateStrategy OnDelete, and then $again rollout $set. The text: \
kubectl$flags get configmap $release -o jsonpath='{.data.pod\\.yaml}'"
  [ -z "$remove$unmerge" ] || owners_way="take the text out of the owner's own files first, with updateStrategy OnDelete, and then \
$again rollout $set${remove:+ --remove}${unmerge:+ --unmerge}"
}

set_strategy() {
  k patch statefulset "$set" --type=json -p "[{\"op\":\"replace\",\"path\":\"/spec/updateStrategy\",\"value\":$1}]" >/dev/null || exit 1
}

# From here on the StatefulSet replaces no pod by itself, and makes each deleted one anew from its new template.
take_over() {
  own_strategy=${own_strategy:-$(of_set '{.spec.updateStrategy}')}
  k annotate statefulset "$set" --overwrite "$OWN_STRATEGY=${own_strategy:?}" >/dev/null || exit 1
  trap 'echo "Not done. Until the same command has gone on, $set replaces no pod by itself (updateStrategy OnDelete)." >&2' EXIT
  set_strategy '{"type":"OnDelete"}'
}

give_back() {
  set_strategy "$own_strategy"
  k annotate statefulset "$set" "$OWN_STRATEGY-" >/dev/null || exit 1
  trap - EXIT
}

# The account that the pods get back, if they had the release's own.
old_account() {
  kind=$(k get serviceaccount "${its_account:-default}" --ignore-not-found -o jsonpath='{.kind} {.metadata.labels.app\.kubernetes\.io/name}') || exit 1
  case $kind in '' | *' ticdc-drain') echo ', serviceAccountName: default, serviceAccount: default' ;; esac # the release's own, or already gone
}

roll_merged() { # $set
  look_at_set
  template=$merge
  [ -z "$remove$unmerge" ] || template="spec: {template: {spec: {$(without_sidecar)$(old_account)}}}"
  new_template=$(k patch statefulset "$set" --dry-run=server -p "$template" -o jsonpath='{.spec.template}') || exit 1 # before anything is changed
  if [ "$whose" ]; then
    # With the text and OnDelete in the owner's files, only the pods are left to do.
    [ "$new_template/$(of_set '{.spec.updateStrategy.type}')" = "$(of_set '{.spec.template}')/OnDelete" ] ||
      die "$set stays as it is, since $whose, and would undo or refuse the change: $owners_way"
  else
    take_over
    k patch statefulset "$set" -p "$template" >/dev/null || exit 1
  fi
  replace_old_of_set
  [ "$whose" ] || give_back
  [ -z "$remove" ] || echo "$set keeps its grace period of $its_grace s."
}
replace_old_of_set() {
  within 60 is_observed || die "The StatefulSet controller does not look at $set."
  revision=$(of_set '{.status.updateRevision}') && [ "$revision" ] || die "$set does not say which revision is new."
  replace_old
  revision=''
}
is_observed() { versions=$(of_set '{.metadata.generation} {.status.observedGeneration}') && [ "${versions% *}" = "${versions#* }" ]; }

# What changes pods begins with this.
begin() {
  old_look
  trap 'echo "Interrupted: the same command again goes on." >&2; exit 130' INT TERM
  [ "$remove" ] || [ "$text$merge" ] || die "The release $release has no text any more: helm install $instance $chart$for_helm"
}
must_be_well() { [ "$bad" = 0 ] || [ "$force" ] || die "Fix that first, or go on with --force"; }

old_rollout() {
  begin
  brings=''
  if [ -z "$remove" ]; then
    check_selection
    check_other_releases
    check_rights
    check_token
    [ "$policies" ] || for set in $sets; do has_word "$set" "$merged" || check_set; done
    check_new_pod
    check_preflight
    must_be_well
    if ! can_drain && [ -z "$force" ] && [ "$example" ]; then
      has_preflight || die "No sidecar runs that could drain the pods: $(value preflight.enabled=true)"
      echo "Waiting for the preflight pod, which drains the others"
      within 60 can_drain || die "It is not ready: kubectl$flags logs deployment/$release-preflight"
    fi
  fi
  todo=$merged
  [ -z "$remove" ] || [ -z "$policies" ] || must_be_all
  if [ "$policies" ]; then set_policy; elif [ "$unmerge" ]; then die "The API server adds no sidecars here: $cluster_part"; elif [ -z "$remove" ]; then todo=$sets; fi
  [ "$remove$policies" ] || [ "$(echo $merged)" = "$(echo $todo)" ] || echo "This cluster does not add sidecars to new pods, or you may not read \
SidecarTemplates. So the sidecar is merged into the StatefulSet$todo."
  for set in $todo; do
    [ "$remove$unmerge" ] || brings=$(addition)
    roll_merged
  done
  brings=''
  [ -z "$policies" ] || replace_old
  [ -z "$remove" ] || are_removed
}

# The API server adds sidecars to all pods of a release, or to none.
must_be_all() {
  while each_pod; do
    ! has_sidecar || [ "$of" = "$name" ] || has_word "$made_by" "$merged" ||
      die "$pod would lose its sidecar, too, since the release $release is for both. To take out all: $again rollout --remove"
  done <<END
$all_pods
END
}

are_removed() {
  lines=$(list_pods -l "$selector") || exit 1
  others=''
  while each_pod; do
    ! has_sidecar || [ "$of" != "$name" ] || die "$pod still has its sidecar, and it is not known from where: $again check"
    ! has_sidecar || others="$others $pod"
  done <<END
$lines
END
  [ -z "$others" ] || { echo "No pod of $name has a sidecar now. Others have:$others"; return; }
  say_removed
}

# ---- upgrade ----

# Brings the release's image into the running pods: a container whose image changes restarts alone. Whatever else its text has waits for a rollout. The
# text of the API server comes last: until then it tells which pods differ from the new one by their image alone.
old_upgrade() {
  begin
  within 60 preflight_has_begun || die "The preflight pod has not started with the new image: kubectl$flags describe deployment $release-preflight"
  check_preflight
  must_be_well
  image=$new_image
  live_text='' more=''
  if [ "$policies" ]; then
    live_text=$(live_text) || exit 1
    is=$(k get sidecartemplate "$release" --ignore-not-found -o "$BUT_FOR_IMAGE")
    will_be=$(printf '%s\n' "$text" | of_yaml "$BUT_FOR_IMAGE")
    more=$(printf '%s\n' "$will_be" | grep -vxF -e "$is"; printf '%s\n' "$is" | grep -vxF -e "$will_be" | sed 's/^/no more: /')
    [ -z "$more" ] || printf '%s\n' "Only a rollout, which replaces the pods, will bring this: $again rollout" "$more"
  fi
  for set in $merged; do upgrade_set; done
  replace_old
  [ -z "$live_text" ] || set_policy
}
# Of a SidecarTemplate: a line for each field that a running pod cannot get.
BUT_FOR_IMAGE='go-template={{range $name, $is := .spec}}{{if and (ne $name "madeWith") (ne $name "sidecar")}}{{$name}}: {{$is}}
{{end}}{{end}}{{range $name, $is := .spec.sidecar}}{{if ne $name "image"}}sidecar.{{$name}}: {{$is}}
{{end}}{{end}}'

# A StatefulSet with the sidecar in its template gets the image there, and its pods are marked as made from that: so it replaces none.
upgrade_set() {
  look_at_set
  [ -z "$whose" ] || die "$set stays as it is, since $whose, and would undo or refuse the change: $owners_way"
  [ "$own_strategy" ] || [ "$(of_set '{.status.currentRevision}')" = "$(of_set '{.status.updateRevision}')" ] || die "$set is being rolled out. Wait for that first."
  take_over
  k patch statefulset "$set" -p "spec: {template: {spec: {$(with_image)}}}" >/dev/null || exit 1
  replace_old_of_set
  give_back
}
with_image() {
  where=containers
  ! has_word ticdc-drain "$inits" || where=initContainers
  echo "$where: [{name: ticdc-drain, image: '$image'}]"
}

renew() { # $pod
  within "$grace" is_left_alone || die "$pod is being drained by a DrainRequest. The same command again goes on."
  started=$sidecar_runs before=$its_image
  [ "$before" = "$image" ] || k patch pod "$pod" -p "spec: {$(with_image)}" >/dev/null || exit 1
  pod_named "$pod"
  # A policy may write another name into it, of a mirror for example: then the pod had this image before.
  if [ "$its_image" = "$before" ]; then started=''; else echo "$pod: its sidecar gets the image $image"; fi
  within 120 has_restarted || die "$pod: its new sidecar does not start${sidecar_waits:+ ($sidecar_waits)}. TiCDC runs. $again explain $pod"
  renewed="$renewed $uid"
  # Only now is it as a new pod would be.
  marks=''
  [ -z "$revision" ] || marks="labels: {controller-revision-hash: $revision}"
  ! lacks_mark || marks="annotations: {drain.ticdc.dev/made-with: $made_with}"
  [ -z "$marks" ] || k patch pod "$pod" -p "metadata: {$marks}" >/dev/null || exit 1
}
# It differs from the new text by its image alone.
lacks_mark() { [ -z "$more" ] && [ "$its_text" ] && [ "$its_text" = "$live_text" ] && [ "$its_text" != "$made_with" ]; }
is_left_alone() { ! its_drains "^$pod|" | grep -q -e '|Pending|' -e '|Draining|'; }
has_restarted() { pod_named "$pod" && [ "$sidecar_runs" ] && [ "$sidecar_runs" != "$started" ]; }


revision='' image='' changed=0 renewed=''
