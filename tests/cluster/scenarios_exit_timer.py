"""The exit timer on a real kubelet: it ends a TiCDC that ignores SIGTERM, and signals nothing at any other time."""

import pathlib
import re
import signal
import time

from scenarios_plugin import plugin
from scenarios_sidecar_alone import Alone, example, new_example
from scenarios_slow_exit import SERVER, deploy, is_running, start_command
from scenarios_stops import delete, expect_drained, hook_of
from schedule import runs
from world import ROOT, World, kubectl, wait_for, wait_for_value

WEBHOOK_AND_POLICIES = ("1.34", "1.37")
SHORT_S = 5
SHORT_TIMER = {"terminationGracePeriodSeconds": SHORT_S}
KILLED = 128 + signal.SIGKILL


def new_world(name, **options):
    return World(name, pods=2, grace=600, start=False, **options)


def wait_for_sigterm(world, pod):
    """Returns when it came. The stand-in blocks SIGTERM, so the signal stays pending."""
    status = pathlib.Path(f"/proc/{world.process(pod, SERVER)}/status")

    def is_pending():
        pending = int(re.search(r"ShdPnd:\s*(\w+)", status.read_text())[1], 16)
        return pending & 1 << (signal.SIGTERM - 1)
    wait_for("TiCDC gets SIGTERM", is_pending)
    return time.monotonic()


def expect_abort(world):
    pod = world.pod("ticdc-1")
    began = delete(world, pod)
    signalled = wait_for_sigterm(world, pod)
    wait_for("TiCDC has ended", lambda: not is_running(world, pod, SERVER))
    seconds = time.monotonic() - signalled
    assert 27 < seconds < 35, seconds
    event, = world.items("events", fieldSelector="reason=TiCDCStillRunning")
    assert "exit timer" in event["message"] and "abort TiCDC with" not in event["message"], event
    expect_drained(world, f"ended {seconds:.1f} s after SIGTERM", pod, began)
    assert not world.early_releases()
    return world.rows


def assert_outlives_the_timer(world, pod):
    assert "exit-within=" in hook_of(pod)[2]
    assert not wait_for_value(lambda: not is_running(world, pod, SERVER), 2 * SHORT_S)


@runs(on=WEBHOOK_AND_POLICIES, seconds=70)
def scenario_exit_timer_ends_a_hung_ticdc(name):
    with new_world(name) as world:
        deploy(world, "exec {}")
        assert "With the exit timer: ticdc-0 ticdc-1\n" in plugin(world, "status")
        return expect_abort(world)


@runs(on=("1.34",), seconds=80)
def scenario_exit_timer_of_the_sidecar_alone(name):
    with Alone(name) as world:
        world.kubectl("apply", "-f", str(ROOT / "manifests" / "rbac.yaml"))
        service, statefulset = example(world, new_example(world))
        container, = statefulset["spec"]["template"]["spec"]["containers"]
        container["command"] = start_command(world, "POD_IP=`hostname -i`; exec {}")
        world.write([service, statefulset])
        world.follow("Edit your StatefulSet")
        world.wait_settled()
        return expect_abort(world)


@runs(on=WEBHOOK_AND_POLICIES)
def scenario_exit_timer_below_a_start_script(name):
    """The script does not forward SIGTERM."""
    with new_world(name, pod_spec=SHORT_TIMER) as world:
        deploy(world, "{} & wait $!")
        pod = world.pod("ticdc-1")
        began = delete(world, pod)
        world.wait_stopped(pod, 45)
        expect_drained(world, "a start script without exec", pod, began)
        return world.finish()


@runs(on=WEBHOOK_AND_POLICIES, seconds=90)
def scenario_exit_timer_needs_a_deletion(name):
    """The hook runs by hand, and then for a failed probe, whose grace period would leave the timer its time."""
    probe = {"exec": {"command": ["sh", "-c", "! rm /dev/shm/sick"]}, "periodSeconds": 2, "timeoutSeconds": 10,
             "failureThreshold": 1, "terminationGracePeriodSeconds": 5 * SHORT_S}
    with new_world(name, pod_spec=SHORT_TIMER, ticdc={"livenessProbe": probe}) as world:
        deploy(world, "exec {}")
        pod = world.pod("ticdc-1")

        def ticdc_status():
            return next(s for s in world.pod("ticdc-1")["status"]["containerStatuses"] if s["name"] == "ticdc")
        world.kubectl("exec", "ticdc-1", "-c", "ticdc", "--", *hook_of(pod))
        assert_outlives_the_timer(world, pod)

        world.kubectl("exec", "ticdc-1", "-c", "ticdc", "--", "touch", "/dev/shm/sick")
        wait_for("TiCDC runs again", lambda: ticdc_status()["restartCount"] and is_running(world, pod, SERVER), 90)
        assert_outlives_the_timer(world, pod)
        status = ticdc_status()
        assert (status["restartCount"], status["lastState"]["terminated"]["exitCode"]) == (1, KILLED), status
        return world.finish()


def expect_no_signal(name, field):
    with new_world(name, pod_spec={**SHORT_TIMER, field: True}) as world:
        kubectl("label", "namespace", name, "pod-security.kubernetes.io/enforce=privileged")
        deploy(world, "exec {}")
        assert re.search(r"Without the exit timer.*: ticdc-0 ticdc-1\n", plugin(world, "status"))
        pod = world.pod("ticdc-1")
        began = delete(world, pod)
        wait_for_sigterm(world, pod)
        assert_outlives_the_timer(world, pod)
        assert not world.stop_of(world.pod("ticdc-0"))
        world.kill(pod, SERVER)
        expect_drained(world, field, pod, began)
        return world.finish()


@runs(on=WEBHOOK_AND_POLICIES)
def scenario_exit_timer_with_host_pid(name):
    return expect_no_signal(name, "hostPID")


@runs(on=WEBHOOK_AND_POLICIES)
def scenario_exit_timer_with_shared_processes(name):
    return expect_no_signal(name, "shareProcessNamespace")


@runs(on=WEBHOOK_AND_POLICIES)
def scenario_exit_timer_without_a_shell(name):
    """A file that cannot be executed covers the image's shells. The pod is drained all the same."""
    cover = {"name": "cover", "configMap": {"name": "kube-root-ca.crt"}}
    mounts = [{"name": "cover", "subPath": "ca.crt", "mountPath": f"/usr/bin/{shell}"} for shell in ("dash", "bash")]
    with new_world(name, pod_spec={"volumes": [cover]}, ticdc={"volumeMounts": mounts}) as world:
        world.deploy()
        said = world.kubectl("exec", "ticdc-1", "-c", "ticdc", "--", "sh", "-c", "echo a shell runs", check=False)
        assert "a shell runs" not in said
        pod = world.pod("ticdc-1")
        expect_drained(world, "no shell", pod, delete(world, pod))
        return world.finish()
