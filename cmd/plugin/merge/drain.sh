# Drains a pod with a DrainRequest, and waits for the outcome.
#
# Sets these shared variables: message, reason, response.

# Drains $pod before it is told to stop, so that neither its old grace period nor a broken sidecar
# can leave work behind. A pod without a sidecar is drained by the sidecar of another pod. If the
# pod is not proven empty, only --force goes on.
drain() {
  if [ -z "$ticdc_runs" ]; then
    say "$pod: TiCDC does not run in it, there is nothing to drain"
    return
  fi
  say "$pod is being drained"
  kube delete drainrequest "rollout-$pod" --ignore-not-found
  kube create --validate=false -f - <<END || exit 1
apiVersion: drain.ticdc.dev/v1alpha1
kind: DrainRequest
metadata: {name: rollout-$pod}
spec:
  podName: $pod
  reason: kubectl ticdc-drain rollout
  timeoutSeconds: $grace
  ttlSecondsAfterFinished: 604800
END
  if within 30 is_taken_up; then
    await_end "rollout-$pod"
    # The message of a Duplicate is "NAME already drains it": wait for the request NAME instead.
    case $response in
      *', Duplicate: '*)
        response=${response#*: }
        await_end "$(checked name "${response%% *}")"
        ;;
    esac
  elif [ "$sidecar_runs" ] && [ "$is_ready" = True ]; then
    kube delete drainrequest "rollout-$pod"
    say "$pod: its sidecar has not answered the DrainRequest. Deleting the pod anyway, because \
its preStop hook also starts a drain, and that needs no DrainRequest. \
To see whether it worked: $plugin explain $pod${BREAK}The sidecar's log, until the pod is gone: \
$kubectl logs $pod -c ticdc-drain"
    return
  elif has_preflight; then
    response="the controller did not pick up the DrainRequest. The controller's image may be \
too old (see $plugin check). If the Helm value image.tag pins an old image, reset that value: \
$(how_to_follow_chart)"
  else
    response="no sidecar picked up the DrainRequest. The controller could drain this pod, but is \
not installed. To install the controller before you retry: \
$(how_to_set preflight.enabled=true)"
  fi
  case $response in
    Drained*) say "$pod is empty of TiCDC work: the drain is complete" && return ;;
  esac
  # Withdraw the request, or the pod could be drained at an unexpected time.
  kube delete drainrequest "rollout-$pod"
  # The sidecar's advice is for a user who has written the request.
  response=${response%"$PHRASE_TRY_AGAIN"}
  response=$(replace_all "$response" "$PHRASE_LONGER_TIMEOUT" \
    'To give it more time, raise the Helm value terminationGracePeriodSeconds')
  case $response in
    *": $pod $PHRASE_NOT_DRAINED"*) say "${response#*: }" ;;
    *) say "$pod was NOT drained: $response" ;;
  esac
  [ "$force" ] || die "The rollout has stopped, and $pod was not replaced. \
To retry the drain, repeat your kubectl ticdc-drain command. $SAFE_ORDER \
Only if the pod must go undrained, which stalls its replication, add --force to that command"
}

# await_end DRAINREQUEST: waits for the request to end, and leaves its outcome in $response.
await_end() {
  tries=$((grace + 60))
  until has_ended "$1"; do
    tries=$((tries - 1))
    [ "$tries" -gt 0 ] || break
    [ "$((tries % 8))" != 0 ] || say "$pod: ${response%%:*}${moved:+, $moved tables}"
    sleep 1
  done
}
has_ended() {
  response=$(get "$(fields '.status.conditions[?(@.type=="Progressing")].status' \
    .status.tables .status.phase .status.reason '<text>.status.message')" drainrequest "$1")
  read_row "$response" progressing moved phase reason message
  response="$phase, $reason: $(with_options "$message")"
  [ "$progressing" = False ]
}
# True once the DrainRequest for $pod has a phase.
is_taken_up() { [ "$(get "$(fields .status.phase)" drainrequest "rollout-$pod")" ]; }
