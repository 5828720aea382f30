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
