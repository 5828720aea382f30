# Reads a DrainRequest's row, and answers questions about that drain.
#
# Sets these shared variables: drain_*, objects.

# read_last_drain POD [UID]: reads the newest DrainRequest about a pod of that name, and of that UID
# if there is a second argument. False if there is none.
read_last_drain() {
  read_drain "$(rows drain "$1${2+|$2}" | sort -t '|' -k 3 | tail -n 1)"
}

# Keeps in $objects only those DrainRequests that are about a present pod, or are the last of their
# pod's name, and no risks. Without this, a loop over the pods would read all reports for each pod.
forget_earlier_drains() {
  objects=$(printf '%s\n' "$(rows pod | sed 's/^/present|/')" "$objects" | awk -F '|' '
    $1 == "present" { is_present[$2, $3] = 1 }
    $1 ~ /^(present|lagging|risky|unlisted)$/ { next }
    $1 != "drain" || $3 == "" || ($2, $3) in is_present { print; next }
    ($4 "|" $5) > newest[$2] { newest[$2] = $4 "|" $5; last[$2] = $0 }
    END { for (name in last) print last[name] }')
}

# read_drain ROW: drain_missing_hook is the reason of the condition HookMissing, or empty.
read_drain() {
  read_row "$1" \
    drain_pod drain_pod_uid drain_created drain_name drain_kind _ drain_tables drain_changefeeds \
    drain_phase drain_reason drain_started drain_completed drain_helped drain_missing_hook \
    _ _ _ drain_message
  drain_summary=$drain_phase${drain_reason:+, $drain_reason}
  drain_summary=${drain_summary#, } # a request that is not taken up has no phase
  if [ "$drain_summary" = NoStatus ]; then
    drain_summary='not begun' # that reason is only the CRD's default
  fi
  drain_summary=$drain_summary${drain_tables:+, $drain_tables tables moved}
  [ -n "$drain_name" ]
}

# Reads the DrainRequest about this very pod, or a request for it that is not taken up yet.
read_current_drain() {
  if [ -n "$pod_uid" ] && read_last_drain "$pod_name" "$pod_uid"; then
    return 0
  fi
  read_last_drain "$pod_name" ''
}

drain_has_moved_nothing() {
  [ "$drain_phase" = Draining ] || return 1
  case ${drain_tables:-$drain_changefeeds} in
    0/[1-9]*) return 0 ;;
    *) return 1 ;;
  esac
}

drain_has_just_begun() {
  [ -n "$drain_started" ] && ! has_passed "$drain_started" 60
}

# True if the pod was proven to have no table.
drain_has_proof() {
  [ "$drain_phase" = Drained ] || [ "$drain_phase" = HandedOff ]
}

# True if a terminating, drained pod has had its former grace period to end, and still runs.
pod_outlives_its_drain() {
  pod_is_terminating && drain_has_proof || return 1
  has_word "$container" "$pod_running" || return 1
  time_to_end=${pod_former_grace:-30}
  if [ "$drain_helped" = True ]; then
    time_to_end=$((time_to_end + 60)) # the hook waits that long for a sidecar that is down
  fi
  has_passed "$drain_completed" "$time_to_end" &&
    has_passed "$pod_deadline" "$((time_to_end - ${pod_grace:-0}))"
}
