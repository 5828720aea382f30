# The command report collects what a ticket needs into one file.
#
# The file leaves the cluster, so it gets only chosen fields of the objects that can have a user's
# values. Errors can quote anything, so redact.awk then filters all of it.
#
# Sets these shared variables: background, deadline, pod_rows, problem, programs.

REDACT=$(cat awk/redact.awk)

LOG_LINES=2000
LOG_READERS=8
READ_SECONDS=20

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

# Prints the values of the variables of the program's container, and after the line $boundary the
# pods. The chart sets the first three variables that are left out. A monitoring agent's webhook
# injects the others, which only tag a service.
VALUES_AND_PODS='go-template=
{{- define "values"}}{{range .}}
{{- if not (eq .name "TICDC_DRAIN_SETTINGS" "TICDC_DRAIN_TEMPLATE" "TICDC_DRAIN_SIDECAR_TOKEN")}}
{{- if not (eq .name "DD_ENV" "DD_SERVICE" "DD_VERSION" "OTEL_SERVICE_NAME" "NEW_RELIC_APP_NAME")}}
{{- or .value ""}}
{{end}}{{end}}{{end}}{{end}}
{{- define "containers"}}{{range .}}
{{- if eq .name "ticdc-drain"}}{{template "values" .env}}{{end}}{{end}}{{end}}
{{- define "images"}}{{range .}} {{.image}}{{end}}{{end}}
{{- define "restarts"}}{{range .}} {{.name}}={{or .restartCount 0}}{{end}}{{end}}
{{- range .items}}{{template "values" .spec.sidecar.env}}
{{- template "containers" .spec.containers}}{{template "containers" .spec.initContainers}}
{{- end}}'$boundary'
{{range .items}}{{if eq .kind "Pod"}}{{.metadata.name}} {{.status.phase}}
{{- " on "}}{{or .spec.nodeName "no node"}} in {{.metadata.namespace}}
  created: {{.metadata.creationTimestamp}}, deadline: {{or .metadata.deletionTimestamp "none"}}
  labels:{{range .metadata.labels}} {{.}}{{end}}
  images:{{template "images" .spec.initContainers}}{{template "images" .spec.containers}}
  restarts of init containers:{{template "restarts" .status.initContainerStatuses}}
  restarts:{{template "restarts" .status.containerStatuses}}
{{end}}{{end}}'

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
  listings=''
  listing_pids=''
  if pod_rows=$(query "$PROGRAM_QUERY" get pods 2>&1); then
    start_listings
  else
    note_unread 'the pods that have a log and can list the changefeeds' "$pod_rows"
  fi
  collect_objects
  if problem=$(read_values_and_pods 2>&1); then
    collect_logs
  else
    note_unread 'the events and the logs, which could quote a value of the pods' "$problem"
  fi
  await_sections
  await_listings
  write_sections | redact >>"$file" || die "The file $(quoted "$file") could not be written."
  say "The report is in $(quoted "$file"). It has no Secret, and no URI of a sink. Look through" \
    "it before you share it, because it names your pods, nodes, images and changefeeds."
  say "Kubernetes keeps no log of a pod that has gone. If your log store has that of the stopped" \
    "pod's container ticdc-drain, add it."
  [ ! -s "$scratch/unread" ] || say "It lacks what could not be read:" "$(list_unread)"
}

redact() {
  LC_ALL=C secrets=$scratch/secrets boundary=$boundary awk "$REDACT"
}

# Writes the file that redact.awk reads. The sidecar alone has no SidecarTemplate.
read_values_and_pods() {
  document get pods,sidecartemplates -o "$VALUES_AND_PODS" >"$scratch/secrets" 2>/dev/null && return
  former=$(cat "$scratch/secrets")
  document get pods -o "$VALUES_AND_PODS" >"$scratch/secrets" && return
  say "$former" >"$scratch/secrets" # it may have the values of the SidecarTemplates
  return 1
}

# Lets the best pod of each TiCDC cluster list the changefeeds. That takes longest, so it begins
# first, and ends last.
start_listings() {
  programs=$(rank_programs "$pod_rows" | grep '|running$')
  [ -n "$programs" ] || note_unread 'the changefeeds' 'no sidecar and no controller runs'
  deadline=$(($(date +%s) + READ_SECONDS))
  for name in $(first_of_each_cluster "$programs"); do
    for_cluster become_kubectl exec "$name" -c ticdc-drain -- "$PROGRAM" changefeeds \
      >"$scratch/changefeeds-$name" 2>"$scratch/complaints-$name" </dev/null &
    listings="$listings $name|$!"
    listing_pids="$listing_pids $!"
  done
  background=$listing_pids
}

# kubectl's own timeout does not cover an exec.
await_listings() {
  for listing in $listings; do
    read_row "$listing" name pid
    title="the changefeeds, as $name lists them"
    while is_running "$pid" && [ "$(seconds_left)" -gt 0 ]; do
      sleep 0.02 2>/dev/null || sleep 1
    done
    if is_running "$pid"; then
      kill "$pid" 2>/dev/null
      note_unread "$title" "no response within $READ_SECONDS s"
    elif ! wait "$pid" || [ -s "$scratch/complaints-$name" ]; then
      note_unread "$title" "$(cat "$scratch/complaints-$name")"
    fi
    section_count=$((section_count + 1))
    say "$title" >"$scratch/title-$section_count"
    mv "$scratch/changefeeds-$name" "$scratch/text-$section_count"
  done
  background=''
}

collect_objects() {
  collect 'the versions of kubectl and Kubernetes' version
  collect 'the SidecarTemplates' get sidecartemplates -o "$TEMPLATE_FIELDS"
  collect 'the DrainRequests' get drainrequests -o json
  collect 'the Leases' get leases.coordination.k8s.io -o "$LEASE_FIELDS"
  collect 'the settings of the releases' get configmaps -l drain.ticdc.dev/release \
    -o "$SETTINGS_FIELDS"
}

collect_logs() {
  if say "$pod_rows" | grep -q '|program .*uninjected'; then
    collect 'the settings of the sidecar alone' get configmaps \
      --field-selector metadata.name=ticdc-drain -o "$SETTINGS_FIELDS"
  fi
  collect 'the events' get events --sort-by=.metadata.creationTimestamp -o "$EVENT_FIELDS"
  list_logs >"$scratch/logs"
  while read -r name previous; do
    collect "the log of $name${previous:+ before its restart}" \
      logs "$name" -c ticdc-drain "--tail=$LOG_LINES" $previous
  done <"$scratch/logs"
}

# Prints the arguments of each log. A log from before a restart shows a crash.
list_logs() {
  say "$pod_rows" | awk -F '|' '
    $5 ~ /program/ { print $1 }
    $5 ~ /restarted/ { print $1, "--previous" }'
}

# collect TITLE ARGUMENT...: begins a section, for which kubectl runs in the background.
collect() {
  section_count=$((section_count + 1))
  say "$1" >"$scratch/title-$section_count"
  shift
  for_cluster become_kubectl "--request-timeout=${READ_SECONDS}s" "$@" \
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
  background=$listing_pids
}

# note_unread TITLE ERROR
note_unread() {
  say "  $1: $(checked text "$2")" >>"$scratch/unread"
}

list_unread() {
  printf '\n'
  redact <"$scratch/unread"
}

write_sections() {
  say "A report of kubectl-ticdc_drain $PLUGIN_VERSION, written at $(date -u +%Y-%m-%dT%H:%M:%SZ)."
  if [ -s "$scratch/unread" ]; then
    printf '\n==== what could not be read\n'
    cat "$scratch/unread"
  fi
  printf '\n==== the pods of the namespace\n'
  sed -n "/^$boundary\$/,\$p" "$scratch/secrets" | sed -e 1d -e '/^  labels:/d'
  number=0
  while [ "$number" -lt "$section_count" ]; do
    number=$((number + 1))
    printf '\n==== '
    cat "$scratch/title-$number" "$scratch/text-$number"
  done
}
