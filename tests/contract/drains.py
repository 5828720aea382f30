"""Whole drains: pods with real sidecars and hooks are deleted from a simulated Kubernetes.

The judge is not the sidecar's word. Each hook saves its capture's metrics after the gate opens, right before SIGTERM.
"""

import contextlib

from capture import MAINTAINER_GAUGES, TABLE_GAUGES, Capture, total
from harness import FINAL, Cluster
from registry import holds_for
from targets import CLASSIC, MANAGED, NATIVE, TABLES
from ticdc import CHANGEFEED, DEFAULT_LEASE_S
from waiting import expect, until

_GRACE_S = 150
_DEFAULT_BALANCE_S = 60
METRICS_HOOK = '"$@"; curl -qsS --noproxy "*" --max-time 20 -o "$0/$POD_UID.metrics" "http://$POD_IP:8300/metrics"'
# The changefeeds need different numbers of batches, so their drains end at different times.
_CHANGEFEEDS = {CHANGEFEED: TABLES[:75], "second": TABLES[75:114], "third": TABLES[114:]}


class Pods(Cluster):
    """Three pods whose captures are those of a Ticdc."""

    def __init__(self, ticdc):
        self.ticdc = ticdc
        self.control = ""
        super().__init__(ticdc.target.family, grace=_GRACE_S, mode="release")

    def start_ticdc(self, *_):
        """Configures TiCDC with its default timers."""
        self.ticdc.configure(_DEFAULT_BALANCE_S, DEFAULT_LEASE_S)

    def wait_for_ticdc(self):
        """Waits until the capture of each pod is listed."""
        for pod in self.pods:
            address = until(f"{pod} has an address", lambda pod=pod: self.pod(pod).get("status", {}).get("podIP"))
            self.ticdc.captures.append(Capture(f"{address}:8300"))
            self.ticdc.wait_until_listed(self.ticdc.captures[-1])

    def containers(self, name, port, app="ticdc"):
        """Replaces the capture's command, and lets its hook save the metrics."""
        container, sidecar = super().containers(name, port, app)
        container["command"] = self.ticdc.command("$(POD_IP):8300", "$(POD_UID)")
        hook = container["lifecycle"]["preStop"]["exec"]
        hook["command"] = ["sh", "-c", METRICS_HOOK, str(self.ticdc.folder), *hook["command"]]
        return container, sidecar

    def stop_empty(self, captures):
        """Deletes the pods of these captures together. Each must stop without work, and report that."""
        names = [self.pods[self.ticdc.captures.index(capture)] for capture in captures]
        uids = {name: self.pod(name)["metadata"]["uid"] for name in names}
        for capture in captures:
            until("the capture has tables", capture.tables)
        for name in names:
            self.delete_pod(name)
        for name, uid in uids.items():
            self._check_stop(name, uid)
        for capture in captures:
            self.ticdc.captures.remove(capture)

    def _check_stop(self, name, uid):
        def has_gone():
            pod = self.pod(name)
            return not pod or pod["metadata"]["uid"] != uid
        until(f"{name} has gone", has_gone, _GRACE_S + 30)
        report = f"{name}-{uid[:8]}"
        until(f"the report of {name} is final", lambda: self.status(report).get("phase") in FINAL)
        status = self.status(report)
        metrics = (self.ticdc.folder / f"{uid}.metrics").read_text(encoding="utf-8")
        work = total(metrics, TABLE_GAUGES + MAINTAINER_GAUGES)
        what = f"work at SIGTERM and phase of {name} ({status.get('message')})"
        expect(what, (work, status["phase"]), (0, "Drained"))


@contextlib.contextmanager
def _pods(ticdc):
    """Yields the pods, the owner's capture and the other captures. Three changefeeds replicate."""
    with Pods(ticdc) as pods:
        try:
            for name, tables in _CHANGEFEEDS.items():
                ticdc.create(name, tables)
            ticdc.wait_for_tables(len(TABLES))
            ticdc.wait_for_checkpoint()
            owner = until("TiCDC has an owner", ticdc.owner)
            yield pods, owner, [capture for capture in ticdc.captures if capture is not owner]
        finally:
            ticdc.remove_changefeeds()  # while the pods still run


@holds_for(CLASSIC, MANAGED)
@holds_for(NATIVE, later=False)
def drain_of_one_pod(ticdc):
    """The plain case."""
    with _pods(ticdc) as (pods, _, others):
        pods.stop_empty(others[:1])


@holds_for(CLASSIC, MANAGED)
@holds_for(NATIVE, later=False)
def drain_of_the_owner(ticdc):
    """The owner has to resign first."""
    with _pods(ticdc) as (pods, owner, _):
        pods.stop_empty([owner])


@holds_for(CLASSIC, MANAGED)
@holds_for(NATIVE, later=False)
def drain_of_two_pods_at_once(ticdc):
    """Neither pod may fill the other."""
    with _pods(ticdc) as (pods, _, others):
        pods.stop_empty(others)
