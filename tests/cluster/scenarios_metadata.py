"""commonLabels and commonAnnotations in upgrades, where the chart reads its objects from the cluster."""

from world import World

KEPT = "serviceaccount/ticdc-drain", "role/ticdc-drain", "rolebinding/ticdc-drain"


def scenario_common_metadata(name):
    """The sidecars' account and rights are never written again, because a namespace's admin may not be allowed to."""
    with World(name, values={"commonLabels.team": "a", "commonAnnotations.owner": "a"}, start=False) as world:
        def read(field, *objects):
            return [world.kubectl("get", item, "-o", f"jsonpath={{.metadata.{field}}}") for item in objects]

        versions = read("resourceVersion", *KEPT)
        for value, shown in ("b", "b"), ("null", ""):
            world.upgrade_release(f"--set=commonLabels.team={value},commonAnnotations.owner={value}")
            for field in "labels.team", "annotations.owner":
                assert read(field, "configmap/ticdc-drain", *KEPT) == [shown, "a", "a", "a"], (field, value)
        assert read("resourceVersion", *KEPT) == versions
        return world.finish()
