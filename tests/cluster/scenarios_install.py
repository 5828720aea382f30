"""docs/install.md and the tasks, command by command: a TiCDC that has never heard of ticdc-drain gets it, is drained, and loses it again."""

import json

import guide
from machine import FOLDER
from schedule import OWN_CLUSTER, runs
from world import World, wait_for

INSTALLATION = "The system chart", "Your values", "Look first", "The rollout"


@runs(when=OWN_CLUSTER, seconds=150)
def scenario_install_guide(name):
    """No pod stops undrained, from the first look to the removal."""
    with World(name, install_with=None, start=False) as world:
        world.deploy_bare()
        steps, tasks = guide.blocks(), guide.blocks("tasks.md")
        deletion, = steps.pop("See that it works")
        plugin, = steps.pop("The plugin")
        said = ""
        for commands in sum((steps[heading] for heading in INSTALLATION), []):
            if commands.startswith("kubectl get sidecartemplates"):  # a reader is slower than the preflight pod
                wait_for("all are looked at", lambda: [d.get("status", {}).get("phase") for d in world.items("drainrequests")].count("DryRun") == 3, 60)
                wait_for("nothing is in the way", lambda: world.get("sidecartemplates", "ticdc-drain").get("status", {}).get("reason") == "Looking", 60)
                said += guide.run(plugin, name)
            said += guide.run(commands, name, VALUES=str(FOLDER / f"{name}.values.yaml"))
        assert said.count("DryRun") >= 3 and " Looking " in said and "WRONG" not in said, said
        world.wait_settled()
        pods, deleted = world.kubectl("get", "pods"), guide.run(deletion, name)
        assert pods.count("2/2") == 3, pods
        assert max(map(len, deleted.splitlines())) <= 100 and "ProvenEmpty" in deleted, deleted
        world.wait_settled()

        dry_run = guide.run(tasks["Drain by hand"][1], name, POD="ticdc-1")
        assert "DryRun" in dry_run and " native " in dry_run, dry_run

        for commands in tasks["Upgrade"] + tasks["Remove"] + tasks["Clean up"]:
            guide.run(commands, name)
        pod = json.dumps(world.pod("ticdc-1")["spec"])
        assert "ticdc-drain" not in pod, pod
        left = world.kubectl("get", "configmap,serviceaccount,role,rolebinding,deployment", "-o", "name").split()
        assert not [item for item in left if "ticdc-drain" in item], left
        return world.finish()


def scenario_install_wrong(name):
    """A sidecar names a missing permission that its pod's end would need, and notices when it comes."""
    with World(name, pods=1, start=False) as world:
        rules = world.get("roles", "ticdc-drain")["rules"]
        poorer = [{**rule, "verbs": [verb for verb in rule["verbs"] if verb != "create" or "drainrequests" not in rule["resources"]]} for rule in rules]
        world.kubectl("patch", "role", "ticdc-drain", "--type=merge", "-p", json.dumps({"rules": poorer}))
        world.deploy(settled=False)
        wait_for("an event says what the sidecar may not", lambda: any(
            "cannot create resource" in event["message"] for event in world.items("events", fieldSelector="reason=NotReady")), 90)
        world.kubectl("patch", "role", "ticdc-drain", "--type=merge", "-p", json.dumps({"rules": rules}))
        world.wait_settled()
        wait_for("the sidecar can drain", lambda: "\nticdc_drain_ready 1\n" in world.metrics("ticdc-0"), 90)
        return world.finish()
