# The command report collects what a ticket needs into one file.
#
# The file leaves the cluster, so it gets only chosen fields of the objects that can have a user's
# values. Errors can quote anything, so redact.awk then filters all of it.
#
# Sets these shared variables: background, problem.

REDACT=$(cat awk/redact.awk)

LOG_LINES=2000
LOG_READERS=8

# The hook and the values of the variables are left out, because they can have passwords.
TEMPLATE_FIELDS='jsonpath={range .items[*]}name: {.metadata.name}
generation: {.metadata.generation}
labels: {.metadata.labels}
rollout: {.spec.rollout}
rolloutOnly: {.spec.rolloutOnly}
madeWith: {.spec.madeWith}
podLabels: {.spec.podLabels}
containerName: {.spec.containerName}
terminationGracePeriodSeconds: {.spec.terminationGracePeriodSeconds}
image: {.spec.sidecar.image}
args: {.spec.sidecar.args}
variables: {.spec.sidecar.env[*].name}
resources: {.spec.sidecar.resources}
status: {.status}
{end}'

POD_FIELDS='jsonpath={range .items[*]}{.metadata.name} {.status.phase} on {.spec.nodeName}
  created: {.metadata.creationTimestamp}, deadline: {.metadata.deletionTimestamp}
  images: {.spec.initContainers[*].image} {.spec.containers[*].image}
  restarts of init containers: {.status.initContainerStatuses[*].restartCount}
  restarts: {.status.containerStatuses[*].restartCount}
{end}'

# Prints the values that a user has given the program's container. The chart sets the others.
USER_VALUES='go-template=
{{- define "values"}}{{range .}}
{{- if not (eq .name "TICDC_DRAIN_SETTINGS" "TICDC_DRAIN_TEMPLATE" "TICDC_DRAIN_SIDECAR_TOKEN")}}
{{- or .value ""}}
{{end}}{{end}}{{end}}
{{- define "containers"}}{{range .}}
{{- if eq .name "ticdc-drain"}}{{template "values" .env}}{{end}}{{end}}{{end}}
{{- range .items}}{{template "values" .spec.sidecar.env}}
{{- template "containers" .spec.containers}}{{template "containers" .spec.initContainers}}
{{- end}}'

LEASE_FIELDS='go-template=
{{- range .items}}{{if eq (printf "%.12s" .metadata.name) "ticdc-drain-"}}name: {{.metadata.name}}
spec: {{.spec}}
{{range $key, $value := .metadata.annotations}}
{{- if eq (printf "%.16s" $key) "drain.ticdc.dev/"}}{{$key}}: {{$value}}
{{end}}{{end}}{{end}}{{end}}'

SETTINGS_FIELDS='go-template=
{{- range .items}}{{$data := or .data .metadata}}name: {{.metadata.name}}
labels: {{.metadata.labels}}
switched-off: {{or (index $data "switched-off") "no"}}
{{index $data "settings.yaml"}}
{{end}}'

# Other programs' messages can quote a hook, a probe or its output, so only those are kept that tell
# why a pod does not start.
EVENT_FIELDS='go-template=
{{- range .items}}{{.involvedObject.kind}}/{{.involvedObject.name}} {{or .lastTimestamp .eventTime}}
{{- " "}}{{.type}} {{.reason}} x{{or .count 1}}
{{- $is_ours := eq (print .source.component) "ticdc-drain"}}
{{- if or $is_ours (eq (print .reason) "Failed" "FailedCreate" "FailedMount" "FailedScheduling")}}
{{- " "}}{{printf "%q" (or .message "")}}{{end}}
{{end}}'

run_report() {
  refuse_rollout_options
  file=${target:-ticdc-drain-report-$(date -u +%Y%m%dT%H%M%SZ).txt}
  (umask 077 && set -C && : >"$file") 2>/dev/null ||
    die "The file $(quoted "$file") exists, or cannot be created. Name another: $plugin report FILE"
  make_scratch
  : >"$scratch/unread"
  section_count=0
  collect_objects
  if problem=$(read_user_values 2>&1) && load pods; then
    collect_logs
  else
    note_unread 'the events and the logs, which could quote a value of the pods' \
      "${problem:-$load_errors}"
  fi
  await_sections
  write_sections | LC_ALL=C secrets=$scratch/secrets awk "$REDACT" >>"$file" ||
    die "The file $(quoted "$file") could not be written."
  say "The report is in $(quoted "$file"). It has no Secret, and no URI of a sink. Look through" \
    "it before you share it, because it names your pods, nodes, images and changefeeds."
  [ ! -s "$scratch/unread" ] || say "It lacks what could not be read:" "$(list_unread)"
}

# Writes the values that redact.awk removes. The sidecar alone has no SidecarTemplate.
read_user_values() {
  document get sidecartemplates -o "$USER_VALUES" >"$scratch/secrets" 2>/dev/null
  document get pods -o "$USER_VALUES" >>"$scratch/secrets"
}

collect_objects() {
  collect 'the versions of kubectl and Kubernetes' version
  collect 'the pods of the namespace' get pods -o "$POD_FIELDS"
  collect 'the SidecarTemplates' get sidecartemplates -o "$TEMPLATE_FIELDS"
  collect 'the DrainRequests' get drainrequests -o json
  collect 'the Leases' get leases.coordination.k8s.io -o "$LEASE_FIELDS"
  collect 'the settings of the releases' get configmaps -l drain.ticdc.dev/release \
    -o "$SETTINGS_FIELDS"
}

collect_logs() {
  if [ -n "$(pods_of_sidecar_alone)" ]; then
    collect 'the settings of the sidecar alone' get configmaps \
      --field-selector metadata.name=ticdc-drain -o "$SETTINGS_FIELDS"
  fi
  collect 'the events' get events --sort-by=.metadata.creationTimestamp -o "$EVENT_FIELDS"
  for_each_pod "$(pods_where "$(rows pod)" pod_has_sidecar)" print_log_source >"$scratch/logs"
  while read -r name previous; do
    collect "the log of $name${previous:+ before its restart}" \
      logs "$name" -c ticdc-drain "--tail=$LOG_LINES" $previous
  done <"$scratch/logs"
}

# Prints the arguments of each log of the pod. A log from before a restart shows a crash.
print_log_source() {
  say "$pod_name"
  [ -z "$(rows restarted "$pod_name")" ] || say "$pod_name --previous"
}

# collect TITLE ARGUMENT...: begins a section, for which kubectl runs in the background.
collect() {
  section_count=$((section_count + 1))
  say "$1" >"$scratch/title-$section_count"
  shift
  for_cluster become_kubectl --request-timeout=20s "$@" \
    >"$scratch/text-$section_count" 2>"$scratch/error-$section_count" </dev/null &
  background="$background $!"
  say "$!" >"$scratch/pid-$section_count"
  [ "$((section_count % LOG_READERS))" != 0 ] || await_sections
}

# Waits for the sections that are being read, and notes those that have failed.
await_sections() {
  while [ "${awaited_count:=0}" -lt "$section_count" ]; do
    awaited_count=$((awaited_count + 1))
    read -r pid <"$scratch/pid-$awaited_count"
    wait "$pid" ||
      note_unread "$(cat "$scratch/title-$awaited_count")" "$(cat "$scratch/error-$awaited_count")"
  done
  background=''
}

# note_unread TITLE ERROR
note_unread() {
  say "  $1: $(checked text "$2")" >>"$scratch/unread"
}

list_unread() {
  printf '\n'
  LC_ALL=C secrets=$scratch/secrets awk "$REDACT" "$scratch/unread"
}

write_sections() {
  say "A report of kubectl-ticdc_drain $PLUGIN_VERSION, written at $(date -u +%Y-%m-%dT%H:%M:%SZ)."
  if [ -s "$scratch/unread" ]; then
    printf '\n==== what could not be read\n'
    cat "$scratch/unread"
  fi
  number=0
  while [ "$number" -lt "$section_count" ]; do
    number=$((number + 1))
    printf '\n==== '
    cat "$scratch/title-$number" "$scratch/text-$number"
  done
}
