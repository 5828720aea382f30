"""The plugin's off, on and abort, beside a TiCDC that ignores SIGTERM."""

from scenarios_on_call import hook_runs
from scenarios_plugin import plugin
from scenarios_slow_exit import SERVER, is_running, start_command
from scenarios_stops import delete
from scenarios_switches import OnCall
from schedule import runs
from world import alarms, wait_for


def assert_abort_refuses(world, pod, reason):
    said = plugin(world, "abort", pod["metadata"]["name"], check=False)
    assert reason in said and is_running(world, pod, SERVER), said


def abort(world, pod):
    wait_for("the report is final", lambda: "completionTime" in world.report(pod))
    wait_for("the hook has returned", lambda: not hook_runs(world, pod) or timer_runs(world, pod))
    assert is_running(world, pod, SERVER)
    plugin(world, "abort", pod["metadata"]["name"])
    world.wait_stopped(pod, 15)


def timer_runs(world, pod):
    """The exit timer keeps the command line of the hook that has left it behind."""
    return is_running(world, pod, "sleep\0")


@runs(on=("1.34",), seconds=60)
@alarms.expect_risk()  # The pods stop amid moves that never end.
def scenario_off_on_and_abort(name):
    """No move ends, and the exit timer takes 300 s, so only the plugin can end a pod in time."""
    own_grace = {"terminationGracePeriodSeconds": 300}
    with OnCall(name, 4, deploy=False, pod_spec=own_grace) as world:
        world.ticdc.update(command=start_command(world, "exec {}"), args=[])
        world.early_allowed = True
        world.upgrade("sidecarTemplate.rollout=AllPods,maxDrainSeconds=400")
        world.wait_injecting()
        world.deploy_bare()
        world.freeze_drains()
        world.stop_controller()
        settings = world.settings_file()
        _, undrained, draining = world.pods()

        assert_abort_refuses(world, draining, "is not terminating")
        delete(world, draining)
        wait_for("the hook waits", lambda: hook_runs(world, draining) and world.report(draining).get("phase"))
        assert_abort_refuses(world, draining, "no report shows")

        assert "ticdc-2: DrainRequest" in plugin(world, "off")
        plugin(world, "off")
        assert world.is_switched_off() and world.settings_file() == settings
        delete(world, draining, args=["--grace-period=5"])
        abort(world, draining)
        delete(world, undrained)
        abort(world, undrained)
        assert "switched off" in world.report(undrained)["message"], world.report(undrained)

        plugin(world, "on")
        plugin(world, "on")
        assert not world.is_switched_off() and world.settings_file() == settings
        return world.finish()
