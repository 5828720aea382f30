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
