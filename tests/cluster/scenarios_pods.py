"""The sidecar comes with the pod, whoever makes the pod: TiCDC pods that have never heard of ticdc-drain, and a mistake of ours that must not keep
TiCDC from starting. No object of anybody is changed."""

from machine import FOLDER
from pod_maker import PodMaker
from scenarios_plugin import next_image, plugin
from scenarios_stops import delete, expect_drained
from schedule import runs
from world import CHART, World, kubectl, wait_for


def owner(world):
    """What of a StatefulSet would show that somebody has written to it."""
    metadata = world.statefulset()["metadata"]
    return metadata["generation"], metadata.get("annotations"), metadata.get("labels")


def sidecars(world):
    return sum(c["name"] == "ticdc-drain" for pod in world.pods() for c in pod["spec"]["containers"])


def ticdc_containers(world):
    """One for each start of TiCDC."""
    return {c["containerID"] for pod in world.pods() for c in pod["status"]["containerStatuses"] if c["name"] == "ticdc"}


def roll_out(world, *options):
    """Ends the dry run, and returns what the plugin prints until the rollout is done. options: for both commands."""
    world.upgrade_release("--set=sidecarTemplate.rollout=AllPods", *options)
    return plugin(world, "rollout", *options)


@runs(seconds=300)
def scenario_pods_of_a_statefulset(name):
    """From the first look to the removal: TiCDC restarts once when the sidecars come, once when they go, and never between: through a new image
    and a changed setting."""
    with World(name, rollout="Look", start=False) as world:
        world.deploy_bare()
        before = owner(world)
        roll_out(world)
        world.wait_settled()
        assert sidecars(world) == world.count and owner(world) == before, owner(world)

        running = ticdc_containers(world)
        world.upgrade_release(f"--set=image.tag={next_image()}")
        plugin(world, "rollout")
        world.wait_settled()
        assert str([pod["spec"] for pod in world.pods()]).count("ticdc-drain:next") == world.count
        world.upgrade_release("--set=logLevel=info")
        wait_for("the pods have the new setting", lambda: all(
            "settings_changed" in world.kubectl("logs", pod["metadata"]["name"], "-c", "ticdc-drain") for pod in world.pods()), 120)
        assert "WRONG" not in plugin(world, "check")
        assert ticdc_containers(world) == running

        pod = world.pod("ticdc-1")
        expect_drained(world, "delete pod", pod, delete(world, pod))
        world.wait_settled()
        plugin(world, "rollout", "--remove")
        world.wait_settled()
        assert sidecars(world) == 0 and owner(world) == before, owner(world)
        return world.finish()


@runs(seconds=200)
def scenario_pods_of_a_controller(name):
    """Pods that no StatefulSet makes, of somebody who writes them again every two seconds: install, rollout, a new version, removal."""
    with World(name, rollout="Look", start=False) as world:
        spec = world.bare_pod()
        maker = PodMaker(world, ["cdc-a", "cdc-b", "cdc-c"], spec)
        try:
            wait_for("all pods ready", world.ready, 120)
            wait_for("TiCDC is settled", world.ticdc_settled, 120)
            said = roll_out(world)
            world.wait_settled()
            assert sidecars(world) == world.count, said
            maker.spec = {**spec, "containers": [{**spec["containers"][0], "env": [*spec["containers"][0]["env"], {"name": "NEW", "value": "1"}]}]}
            wait_for("every pod is of the new version", lambda: all("NEW" in str(pod["spec"]) for pod in world.pods()) and world.ready(), 240)
            assert sidecars(world) == world.count
            plugin(world, "rollout", "--remove")
            world.wait_settled()
            assert sidecars(world) == 0
            written = maker.applied
            wait_for("it goes on writing", lambda: maker.applied > written + 1, 30)
            assert not maker.refused, set(maker.refused)
        finally:
            maker.close()
        return world.finish()


@runs(seconds=200)
def scenario_pods_of_a_tenant(name):
    """Who has the role admin in a namespace, and nothing beyond it, installs, looks, asks, brings the sidecars in, upgrades, and takes them out."""
    with World(name, install_with=None, start=False) as world:
        world.deploy_bare()
        world.kubectl("create", "rolebinding", "jane", "--clusterrole=admin", "--user=jane")
        jane = f"--kubeconfig={FOLDER}/jane.kubeconfig"
        world.kubectl(jane, "install", "ticdc-drain", str(CHART), "--wait", "--set=sidecarTemplate.rollout=Look,image.tag=latest,image.pullPolicy=Never",
                      program="helm")
        wait_for("she sees what would move", lambda: world.kubectl(jane, "get", "drains", "-o", "wide", check=False).count(" native ") == world.count, 60)
        world.wait_reason("Looking")
        plugin(world, "check", jane)
        roll_out(world, jane)
        world.wait_settled()
        assert sidecars(world) == world.count

        running = ticdc_containers(world)
        kubectl("package", str(CHART), "--version=99.0.0", "--app-version=99.0.0", f"--destination={FOLDER}", program="helm")
        world.kubectl(jane, "upgrade", "ticdc-drain", f"{FOLDER}/ticdc-drain-99.0.0.tgz", "--reset-then-reuse-values", program="helm")
        plugin(world, "rollout", jane)
        assert ticdc_containers(world) == running
        plugin(world, "rollout", "--remove", jane)
        world.wait_settled()
        assert sidecars(world) == 0
        return world.finish()


def scenario_pods_are_never_refused(name):
    """The API server refuses a pod with a value that it cannot take, whatever the policy says of failures: so no such value gets into its text, and
    what a pod has already is left alone."""
    with World(name, start=False) as world:
        def refused(change):
            try:
                world.apply({**text, "spec": {**text["spec"], "sidecar": {**text["spec"]["sidecar"], **change}}})
                return False
            except RuntimeError as error:
                return "is invalid" in str(error)
        world.wait_injecting()
        text = world.get("sidecartemplates", "ticdc-drain")
        del text["metadata"]["resourceVersion"]  # the release's own pod writes the status
        for change in ({"resources": {"requests": {"mem": "64Mi"}}}, {"resources": {"requests": {"cpu": "-1"}}},
                       {"resources": {"requests": {"cpu": "1"}, "limits": {"cpu": "100m"}}}, {"env": [{"name": "A", "value": "b", "valueFrom": {
                           "fieldRef": {"fieldPath": "metadata.name"}}}]}, {"securityContext": {"privileged": True, "allowPrivilegeEscalation": False}}):
            assert refused(change), change
        for odd in ({"volumes": [{"name": "ticdc-drain-token", "emptyDir": {}}]}, {"resources": {"requests": {"cpu": "100m"}, "limits": {"cpu": "100m"}}}):
            world.pod_spec = odd
            assert "ticdc-drain" in world.would_be(), odd
        assert "ticdc-drain" in world.would_be(generateName="of-a-deployment-")
        return world.finish()


def start_ticdc(world):
    """Waits until TiCDC serves in all pods, whatever their sidecars do."""
    world.early_allowed = True
    world.apply(world.bare_statefulset(world.count))
    wait_for("TiCDC runs in all pods and serves", lambda: world.ticdc_settled() and len(world.sim("GET", "/sim/state")["captures"]) == world.count, 120)
    assert sidecars(world) == world.count


def expect_check_to_say(world, trouble):
    wait_for(f"somebody is told: {trouble}", lambda: trouble in plugin(world, "check", check=False), 180)


def scenario_pods_image_is_missing(name):
    with World(name, values={"image.tag": "missing"}, start=False) as world:
        world.wait_injecting()
        start_ticdc(world)
        assert not world.ready()
        expect_check_to_say(world, "ErrImageNeverPull")
        return world.finish()


def scenario_pods_release_is_half_removed(name):
    """All of the release is deleted but its SidecarTemplate, as by a tool that prunes in an order of its own."""
    with World(name, start=False) as world:
        world.wait_injecting()
        world.stop_controller()
        world.kubectl("delete", "deployment,configmap,role,rolebinding,serviceaccount,secret", "-l", "app.kubernetes.io/name=ticdc-drain")
        start_ticdc(world)
        world.wait_settled()
        expect_check_to_say(world, "WRONG")
        return world.finish()
