# The command abort ends a TiCDC that still runs after its pod's preStop hook has returned.
#
# Sets no shared variable.

# This script runs in TiCDC's container before ABORT_SCRIPT, with the pod's UID as its argument.
# It exits with 4 in a replacement pod, because the kubelet keeps a pod's hosts file under its UID.
# It exits with 3 if a process has the hook's URL or command, because a report can be final while
# the hook waits. The exit timer has that URL too, and is known by its text, as is this script.
ABORT_GUARD='
while read -r mount; do
  case $mount in *"$1"*) ;; *"/etc-hosts /etc/hosts "*) exit 4 ;; esac
done </proc/self/mountinfo
for p in /proc/[0-9]*; do
  [ $p/root -ef / ] || continue
  args= line=
  while read -r line; do args=$args$line; done <$p/cmdline
  case $args$line in *exit-within=*) ;; *:[0-9]*/stop* | *ticdc-drain-sidecarwait*) exit 3 ;; esac
done
'

run_abort() {
  refuse_rollout_options
  [ -n "$target_name" ] || die "Name the pod whose TiCDC does not exit: $plugin abort POD"
  find_release
  refusal="Nothing was aborted:"
  by_hand=docs/operations.md#ticdc-does-not-exit-after-sigterm
  read_pod "$(rows pod "$target_name")" ||
    die "$refusal the pod $target_name does not exist. To list the pods: $plugin status"
  pod_is_terminating ||
    die "$refusal $pod_name is not terminating. It was created at $pod_created. If it has" \
      "replaced the pod that you meant, leave it running. To see it: $plugin explain $pod_name"
  pod_has_sidecar ||
    die "$refusal $pod_name has no sidecar that reports on its hook. See $by_hand"
  advice="To see why: $plugin explain $pod_name${BREAK}If its sidecar hangs, see $by_hand"
  pod_drain_is_over ||
    die "$refusal no report shows that the preStop hook of $pod_name has returned." \
      "$advice${load_errors:+$BREAK$load_errors}"

  find_ticdc_container
  output=$(document exec "$pod_name" -c "$container" -- \
    sh -c "$ABORT_GUARD$ABORT_SCRIPT" abort "$pod_uid" 2>&1)
  case $? in
    0) say "TiCDC in $pod_name got SIGABRT." ;;
    137) say "TiCDC's container in $pod_name has ended." ;;
    3) die "$refusal the preStop hook still waits. $advice" ;;
    4) die "$refusal another pod has the name $pod_name now. To see it: $plugin status" ;;
    *)
      await_end_of_ticdc ||
        die "The abort has failed: $(checked text "$output")${BREAK}See $by_hand"
      die "$refusal TiCDC in $pod_name has already ended, by itself or by the exit timer." \
        "Do not repeat this command. To see the pods: $plugin status"
      ;;
  esac
  say "Other pods resume its tables when its session has expired." \
    "If the pod stays: $plugin explain $pod_name"
}

# True if TiCDC's container or its pod is gone within ten seconds. An exec fails as soon as the
# container has ended, but the kubelet reports that end later.
await_end_of_ticdc() (
  for pause in 0 2 2 2 2 2; do
    sleep "$pause"
    load pods || return 1
    read_pod "$(rows pod "$pod_name|$pod_uid")" || return 0
    has_word "$container" "$pod_running" || return 0
  done
  return 1
)

# True if the terminating pod has a final report, or its hook has had the minute for which it tries
# to reach a sidecar that is down.
pod_drain_is_over() {
  if pod_sidecar_is_down && has_passed "$pod_deadline" "$((60 - ${pod_grace:-0}))"; then
    return 0
  fi
  rows drain "$pod_name|$pod_uid" | awk -F '|' '$5 == "report" && $12 != ""' | grep -q .
}
