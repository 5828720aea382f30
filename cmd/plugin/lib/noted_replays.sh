# Loads the notes that the command replay leaves in the Lease of its TiCDC cluster.
#
# Sets these shared variables: release.

REPLAY_QUERY='go-template=
{{range $lease := .items}}
  {{if eq (printf "%.12s" .metadata.name) "ticdc-drain-"}}
    <name>lease<name>{{.metadata.name}}<end>
    {{range $key, $note := .metadata.annotations}}
      {{if eq (printf "%.28s" $key) "drain.ticdc.dev/note-replay-"}}
        <name>replay<name>{{$lease.metadata.name}}<text>{{$note}}<end>
      {{end}}
    {{end}}
  {{end}}
{{end}}'

# Prints the rows that awk/replays.awk reads. It prints nothing if no replay is noted, or if the
# Leases cannot be read, of which report_noted_pauses tells.
noted_replays() (
  notes=$(query "$REPLAY_QUERY" get leases.coordination.k8s.io --request-timeout=5s 2>/dev/null)
  say "$notes" | grep -q '^replay|' || return 0
  say "$notes"
  for release in $(names_of "$(rows release)"); do
    settings=$(read_settings 2>/dev/null)
    cluster=$(checked name "$(say "$settings" | print_setting cluster)")
    pod_selector=$(checked text "$(say "$settings" | print_setting pod-selector)")
    say "release|${cluster:+ticdc-drain-$cluster}|$pod_selector"
  done
)

# print_setting KEY: prints its value in the settings on stdin, NOT checked.
print_setting() {
  sed -n "s/^$1: *//p" | tr -d "\"'\r"
}
