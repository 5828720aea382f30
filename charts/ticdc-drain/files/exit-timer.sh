# shellcheck shell=sh
# TiCDC's preStop hook with the exit timer: sh -c TEXT hook curl ARGUMENT...
# It waits for the drain. If the sidecar's last line is exit-within=SECONDS, it leaves a process behind that ends TiCDC
# after that time. Pods get this text without its comments. manifests/statefulset.yaml has a copy.
response=$("$@") || exit
marker='
exit-within='
case $response in *"$marker"*) ;; *) exit 0 ;; esac
seconds=${response##*"$marker"}
# If process 1 belongs to this container, the kernel confines signals to the container, and ends the timer with it.
[ /proc/1/root -ef / ] || exit 0
for process in /proc/[0-9]*; do
  (
    # The working directory stays with this process, even if another process gets its number.
    cd "$process" || exit
    read -r name <./comm
    # read drops the separators between the arguments.
    read -r args <./cmdline
    case $name:${args%%--*} in cdc:cdcserver* | cdc:*/cdcserver*) ;; *) exit ;; esac
    sleep "$seconds" || exit
    [ root -ef / ] || exit
    # Process 1 ignores SIGKILL from inside, but Go's runtime exits on SIGABRT. Another process might then dump core.
    case $process in /proc/1) kill -ABRT 1 ;; *) kill -KILL "${process#/proc/}" ;; esac
    # The container runtime waits for the hook until its streams are closed.
  ) </dev/null >/dev/null 2>&1 &
done
