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
