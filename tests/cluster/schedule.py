"""Where and when a scenario runs, and which scenarios share a cluster.

    @runs(on=("1.34", "1.37"), when=OWN_CLUSTER, seconds=120)
    def scenario_something(name):

A scenario without that line runs on the newest Kubernetes, beside others.
"""

import sys
import typing

from machine import HERE, NEWEST

sys.path.append(str(HERE.parent / "night"))
from slices import chosen_slice  # noqa: E402

TOGETHER = "together"  # several at a time, in a cluster that has the system chart
ALONE = "alone"  # one at a time, in such a cluster: it stops a part of Kubernetes, or needs the whole node
LAST = "last"  # the same, after those: it adds nodes, which stay
OWN_CLUSTER = "own cluster"  # in a new cluster that has nothing of ticdc-drain and ends with the scenario

# One scenario for each mechanism: `make test-cluster-smoke`, in .ci/run. `make nightly` runs a slice of all.
SMOKE = (
    "delete_pod", "evict", "delete_short_grace", "delete_force", "scale_in_by_two", "liveness_probe_kills_ticdc",
    "drain_node", "kubelet_restarted",
    "sidecar_killed", "sidecar_is_refused", "pods_image_is_missing", "api_server_away",  # what fails
    "rollout_by_apply", "rollout_of_operator_v1",
    "apply_watch_delete", "bad_requests", "on_call_guide",  # the manual
    "restart_as_in_the_manual", "controller_deletes_only_ticdc_pods",
    "exit_timer_ends_a_hung_ticdc", "slow_exit_of_process_1", "off_on_and_abort", "image_contents")


class Needs(typing.NamedTuple):
    on: tuple = (NEWEST,)  # it runs once on each of these versions of Kubernetes
    when: str = TOGETHER
    seconds: int = 60  # a rough duration: the longest start first, so that no scenario is left running by itself


class Batch(typing.NamedTuple):
    """The scenarios of one cluster."""

    kubernetes: str
    names: list


def runs(**declared):
    def declare(function):
        function.needs = Needs(**declared)
        return function
    return declare


def needs(function):
    return getattr(function, "needs", Needs())


def sliced(scenarios: dict) -> dict:
    """Returns the part of {name: function} that SLICE chooses. Each slice gets its share of the costly scenarios."""
    def kind(name: str) -> tuple:
        on, when, seconds = needs(scenarios[name])
        return when == TOGETHER, -seconds * len(on), name

    return {name: scenarios[name] for name in chosen_slice(sorted(scenarios, key=kind))}


def batches(scenarios, kubernetes, split):
    """Sorts {name: function} into batches, the longest first.

    kubernetes: a version in place of the declared ones, or None. split: those that run one at a time get a cluster
    of their own, which can run beside the others'.
    """
    clusters = {}
    for name in sorted(scenarios, key=lambda name: -needs(scenarios[name]).seconds):
        on, when, _ = needs(scenarios[name])
        if when == OWN_CLUSTER:
            cluster = name
        elif when == TOGETHER or not split:
            cluster = TOGETHER
        else:
            cluster = ALONE
        for version in [kubernetes] if kubernetes else on:
            clusters.setdefault((version, cluster), Batch(version, [])).names.append(name)
    return sorted(clusters.values(), key=lambda batch: -sum(needs(scenarios[name]).seconds for name in batch.names))
