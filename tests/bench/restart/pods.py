"""Three TiCDC pods of a StatefulSet in the simulated Kubernetes, with one side's hook.

The sides with sidecars get them from a SidecarTemplate, and have the controller. Their hook saves TiCDC's metrics
right before SIGTERM, so a pod's work is not judged by its sidecar's word.
"""

import dataclasses
import pathlib
import random
import shutil
import time
from typing import Any

from capture import MAINTAINER_GAUGES, TABLE_GAUGES, Capture, request, total
from cases import CURL_LOOP, PLACES, SETTINGS, WITH_SIDECARS, Case
from drains import METRICS_HOOK
from harness import FINAL, NAMESPACE
from replication import BenchTicdc
from rollout import Rollout
from waiting import BadResponse, check_interrupt, sleep, until

GRACE_S = 600
_RESERVE_S = 30
# The chart's defaults, in the place of those of the end-to-end tests.
_DEFAULTS = (f"--shutdown-reserve-seconds={_RESERVE_S}", "--log-level=info")
_PROBE_HOLD = {"name": "TICDC_DRAIN_PROBE_HOLD_SECONDS", "value": "10"}
_CURL_LOOP = ("sh", str(pathlib.Path(__file__).resolve().parents[1] / "curl_loop.sh"), str(GRACE_S - _RESERVE_S))
# The sidecar and kube-sim both recognize the chart's exit timer by this comment's last word.
_EXIT_TIMER = ("sh", "-c", '"$@" # obeys exit-within=', "hook")
_READINESS_S = 360
_PROBE_PERIOD_S = 1  # the chart's, and the least that Kubernetes allows
_REPORT_S = 60

Json = dict[str, Any]


@dataclasses.dataclass(frozen=True)
class Stop:
    """What became of one pod. Times are of the wall clock."""

    deletion_s: float
    sigterm_s: float
    exit_s: float
    report: Json  # the status of its report, which is empty without a sidecar
    work: int | None  # its tables at SIGTERM and, unless it was handed off, its maintainers, if they were read


class Pods(Rollout):
    keep: bool

    def __init__(self, ticdc: BenchTicdc, case: Case, side: str) -> None:
        self._ticdc, self._case, self._side = ticdc, case, side
        self._has_sidecars = side in WITH_SIDECARS
        self._delay_file = ticdc.folder / "replacement-seconds"
        self._delay_file.write_text("0")
        self.control = ""
        super().__init__(ticdc.target.family, pods=len(PLACES), grace=GRACE_S, mode="release",
                         first={"rollout": "AllPods"} if self._has_sidecars else None,
                         own_hook=list(_CURL_LOOP) if side == CURL_LOOP else None,
                         sidecar_args=(*_DEFAULTS, *SETTINGS.get(side, ())))
        self._delay_file.write_text(str(case.replacement_s))

    # ---- what differs from the end-to-end tests

    def start_ticdc(self, *_: object) -> None:
        """A real TiCDC has no central process. kube-sim numbers its addresses, and the controller takes one, too."""
        self._ticdc.pod_addresses = [f"{self.network[:-1]}{number}:8300" for number in range(1, self.count + 2)]

    def containers(self, name: str, port: str, app: str = "ticdc") -> tuple[Json, Json]:
        container, sidecar = super().containers(name, port, app)
        container["command"] = self._ticdc.command("$(POD_IP):8300", "$(POD_UID)")
        hook = container["lifecycle"]["preStop"]["exec"]["command"]
        hook[:0] = ["sh", "-c", METRICS_HOOK, str(self._ticdc.folder), *_EXIT_TIMER]
        sidecar["env"].append(_PROBE_HOLD)
        return container, sidecar

    def pod_spec(self) -> Json:
        """The init container keeps a new pod Pending, as scheduling and pulling an image would."""
        spec: Json = super().pod_spec()
        spec["initContainers"] = [{"name": "wait", "command": ["sh", "-c", 'sleep $(cat "$0")', str(self._delay_file)]}]
        if self._side == CURL_LOOP:
            spec["terminationGracePeriodSeconds"] = GRACE_S
        return spec

    def create_pod(self, name: str, app: str = "ticdc", recreate: bool = True) -> None:
        """The other sides get no controller, because it would drain their pods."""
        if name in self.pods or self._has_sidecars:
            super().create_pod(name, app, recreate)

    def wait_for_ticdc(self) -> None:
        for pod in self.pods:
            address = until(f"{pod} has an address", lambda: (self.pod(pod) or {}).get("status", {}).get("podIP"))
            self._ticdc.captures.append(Capture(f"{address}:8300"))
            self._ticdc.wait_until_listed(self._ticdc.captures[-1])

    def is_ready(self, pod: str) -> bool:
        """A pod without a sidecar is Ready when its TiCDC responds."""
        check_interrupt()
        if pod not in self.pods and not self._has_sidecars:
            return True
        address = (self.pod(pod) or {}).get("status", {}).get("podIP")
        port, path = (8320, "/readyz") if self._has_sidecars else (8300, "/status")
        try:
            return bool(address) and request(f"{address}:{port}", "GET", path).status == 200
        except BadResponse:
            return False

    def close(self) -> None:
        """Gives the pods' logs to the TiCDC cluster, also after a start that has failed."""
        shutil.copytree(self.logs, self._ticdc.folder, dirs_exist_ok=True)
        self.keep = False
        super().close()

    def _sanitizer_complaints(self) -> list[str]:
        """The sidecars have no sanitizers, and a panic of TiCDC reads like their findings."""
        return []

    # ---- the restart

    def _capture(self, pod: str) -> Capture:
        capture: Capture = self._ticdc.captures[self.pods.index(pod)]
        return capture

    def in_order(self, coordinators_place: int) -> list[str]:
        """Returns the pods in an order in which the coordinator's pod has this place."""
        owner = until("TiCDC has a coordinator", self._ticdc.owner)
        others = [pod for pod in reversed(self.pods) if self._capture(pod) is not owner]
        others.insert(coordinators_place, next(pod for pod in self.pods if pod not in others))
        return others

    def give_a_table(self, pod: str) -> None:
        """TiCDC places the table of a changefeed with a single table at random, so a pod can get none."""
        capture, name = self._capture(pod), self._ticdc.changefeeds[0]
        if capture.tables():
            return
        self._ticdc.move(max(self._ticdc.placement(name).values())[0], capture, name)
        until(f"{pod} has a table", lambda: self._ticdc.placement(name)[capture])

    def pid_of(self, pod: str) -> int:
        return int(self.kube_sim("GET", f"/sim/pods/{NAMESPACE}/{pod}")["containers"]["ticdc"]["pid"])

    def kill_ticdc(self, pod: str) -> None:
        self.kube_sim("POST", f"/sim/pods/{NAMESPACE}/{pod}/ticdc/kill")

    def wait_until_ready(self, pod: str, old_uid: str | None = None) -> None:
        """Probes the pod as a kubelet does. With old_uid, only the successor of that pod counts."""
        # A fixed phase would round each start in the same direction, and so favour one side.
        phase_s = random.uniform(0, _PROBE_PERIOD_S)

        def is_ready() -> bool:
            sleep((phase_s - time.monotonic()) % _PROBE_PERIOD_S)
            now = self.pod(pod)
            return bool(now) and now["metadata"]["uid"] != old_uid and self.is_ready(pod)
        until(f"{pod} is Ready", is_ready, GRACE_S + self._case.replacement_s + _READINESS_S)

    def count_crashes(self) -> int:
        """Returns how often a TiCDC has ended without a signal from the kubelet or from the case."""
        last_events: dict[str, str] = {}
        crashes = 0
        for entry in self.timeline():
            if entry["container"] == "ticdc" and not entry["event"].startswith("prestop"):
                crashes += entry["event"] == "exited" and last_events[entry["uid"]] == "started"
                last_events[entry["uid"]] = entry["event"]
        return crashes

    def stop_of(self, pod: str, uid: str) -> Stop:
        times = {entry["event"]: entry["t"] / 1000 for entry in self.timeline()
                 if entry["uid"] == uid and entry["container"] in ("", "ticdc")}
        # A TiCDC that ends by itself during the drain gets no SIGTERM.
        sigterm_s = times.get("sigterm", times["exited"])
        report = self._report(pod, uid)
        return Stop(times["delete-requested"], sigterm_s, times["exited"], report, self._work(uid, report))

    def _report(self, pod: str, uid: str) -> Json:
        if not self._has_sidecars:
            return {}
        name = f"{pod}-{uid[:8]}"
        until(f"the report {name} is final", lambda: self.status(name).get("phase") in FINAL, _REPORT_S)
        return dict(self.status(name))

    def _work(self, uid: str, report: Json) -> int | None:
        gauges = TABLE_GAUGES if report.get("phase") == "HandedOff" else TABLE_GAUGES + MAINTAINER_GAUGES
        try:
            return int(total((self._ticdc.folder / f"{uid}.metrics").read_text(), gauges))
        except (OSError, BadResponse):
            return None
