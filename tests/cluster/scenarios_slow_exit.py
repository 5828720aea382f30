"""A TiCDC that outlives SIGTERM without an exit timer: what a real kubelet ignores, and the manual's command."""

import time

import guide
from scenarios_on_call import hook_runs
from scenarios_plugin import plugin
from scenarios_stops import delete
from schedule import runs
from world import World, alarms, wait_for, wait_for_value

HEADING = "Abort TiCDC"
SERVER, CLI = "cdc\0server\0", "cdc\0cli\0"
SHORT_GRACE_S = 5
# Python under the name cdc runs the files `server` and `cli`, so the processes have TiCDC's command lines. The server
# never sees SIGTERM. It exits on SIGABRT even as process 1, as Go's runtime does.
PREPARE = """
cd /dev/shm
ln -sf /usr/bin/python3 cdc
echo 'import signal; signal.pause()' >cli
echo 'import os, runpy, signal
signal.pthread_sigmask(signal.SIG_BLOCK, [signal.SIGTERM])
signal.signal(signal.SIGABRT, lambda *_: os._exit(2))
runpy.run_module("ticdc_sim")' >server
./cdc cli --server=http://127.0.0.1:8300 &
"""


def start_command(world, start):
    """`start` is the end of the start script, with {} for TiCDC's command."""
    server = f"./cdc server capture --control {world.control} --listen 0.0.0.0:8300 --advertise $POD_IP:8300"
    return ["/bin/sh", "-c", PREPARE + start.format(server)]


def deploy(world, start):
    world.ticdc.update(command=start_command(world, start), args=[])
    world.early_allowed = True
    world.deploy()


def is_running(world, pod, words):
    try:
        return bool(world.process(pod, words))
    except ValueError:
        return False


def assert_outlives_grace(world, pod, grace_s):
    delete(world, pod, args=[f"--grace-period={grace_s}"])
    wait_for("the hook has returned", lambda: not hook_runs(world, pod))
    time.sleep(3 * SHORT_GRACE_S)  # the time is the subject: the shorter grace period passes
    assert is_running(world, pod, SERVER)


@runs(on=("1.34", "1.37"), seconds=90)
@alarms.expect_risk()  # The pod stops amid moves that never end.
def scenario_slow_exit_of_process_1(name):
    """A shorter grace period kills nothing, whether it comes while the hook waits or after SIGTERM."""
    own_grace = {"terminationGracePeriodSeconds": 600}
    with World(name, pods=2, grace=600, pod_spec=own_grace, start=False) as world:
        deploy(world, "exec {}")
        world.freeze_drains()
        pod = world.pod("ticdc-1")
        delete(world, pod)
        wait_for("the hook waits", lambda: hook_runs(world, pod))
        assert_outlives_grace(world, pod, SHORT_GRACE_S)
        assert_outlives_grace(world, pod, 1)
        events = wait_for_value(lambda: world.items("events", fieldSelector="reason=TiCDCStillRunning"), 45)
        assert events and "#ticdc-does-not-exit-after-sigterm" in events[0]["message"], events

        command, = guide.blocks(guide.PLAIN)[HEADING]
        assert command.partition(" -- ")[2] in plugin(world, "explain", "ticdc-1")
        # kubectl fails if the container ends before the command has returned.
        guide.run(f"{command.strip()} || true", name, POD="ticdc-1")
        world.wait_stopped(pod, 15)
        return world.finish()


@runs(on=("1.34", "1.37"))
def scenario_slow_exit_in_a_shared_namespace(name):
    """The start script waits for `cdc cli`, too. So the container stays, and shows that only TiCDC got the signal."""
    with World(name, pods=2, grace=600, pod_spec={"shareProcessNamespace": True}, start=False) as world:
        deploy(world, "trap '' TERM; {} & wait")
        pod = world.pod("ticdc-1")
        delete(world, pod)
        wait_for("it is drained", lambda: world.report(pod).get("phase") == "Drained", 60)
        assert is_running(world, pod, SERVER)

        guide.run(guide.blocks(guide.PLAIN)[HEADING][0], name, POD="ticdc-1")
        wait_for("TiCDC has ended", lambda: not is_running(world, pod, SERVER), 15)
        for words in CLI, "/bin/sh", "/pause":
            assert is_running(world, pod, words), words
        world.kill(pod, CLI)
        world.wait_stopped(pod, 15)
        return world.finish()
