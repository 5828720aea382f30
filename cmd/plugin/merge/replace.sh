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
