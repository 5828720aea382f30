"""The demo: the three uses of ticdc-drain on one machine, with real sidecars on simulators of TiCDC and Kubernetes.

    python3 tests/e2e/demo.py [native|later|managed|classic|undrainable]

It shows a DrainRequest, a rolling restart and a node drain, a changefeed that is paused and resumed, and the
controller's verdict around the stop of a later version. With a family, it shows what applies to that TiCDC. The
simulator's own record checks each step. The demo ends with "DEMO OK", or with a message and exit status 1.
"""

import calendar
import collections
import contextlib
import json
import os
import re
import sys
import textwrap
import time

import alarms
from claims import Stop, assert_no_false_alarm, cluster_of, followers, holds
from harness import FINAL, PODS, ROOT, wait_for
from rollout import Rollout
from scenarios_autopause import FIRST, LAG_MS, LIMIT_S, accepted, assert_are_resumed, let_lag

COLUMN = re.compile(r"- {name: ([\w-]+), type: (\w+), jsonPath: '?([^,}']+)(.*)}")
FILTER = re.compile(r"(.+)\[\?\(@\.(\w+)(==|!=)(.+)\)\](.+)")
BATCHES_SHOWN = 4
WIDTH = 110
CHANGEFEEDS = 12
TABLES = 120

# The simulator's codes for the families. FAMILY= accepts them as well as the names.
NATIVE, LATER, MANAGED, CLASSIC, UNDRAINABLE = "N1", "N2", "M", "C", "N0"
CODES = {"native": NATIVE, "later": LATER, "managed": MANAGED, "classic": CLASSIC, "undrainable": UNDRAINABLE}
TITLES = {
    NATIVE: "TiCDC's new architecture, v8.5.8",
    LATER: "TiCDC's new architecture after v8.5.8, with the controller",
    CLASSIC: "Classic TiCDC",
    MANAGED: "The original design's TiCDC, whose work the sidecars move",
    UNDRAINABLE: "TiCDC's new architecture in v8.5.4 to v8.5.6, which cannot be drained",
}


def say(text, prefix="   "):
    print(textwrap.fill(text, WIDTH, initial_indent=prefix, subsequent_indent=" " * len(prefix),
                        break_on_hyphens=False, break_long_words=False))


def begin_scene(title, explanation, command):
    print(f"\n== {title}\n")
    say(explanation)
    print(f"\n   $ {command}")


def amount(truth, family):
    """Describes a capture's work. A maintainer stands for a changefeed, and classic TiCDC has no maintainers."""
    changefeeds = "" if family == CLASSIC else f"{truth['maintainers']} changefeeds and "
    return f"{changefeeds}{truth['dispatchers']} tables"


def look_up(obj, path):
    """Follows a column's JSONPath. Of a filter, kubectl shows the first match."""
    if filtered := FILTER.fullmatch(path):
        items, key, operator, value, rest = filtered.groups()
        matches = [item for item in look_up(obj, items) or []
                   if key in item and (item[key] == json.loads(value)) == (operator == "==")]
        return look_up(matches[0], rest) if matches else None
    for key in path.strip(".").split("."):
        obj = obj.get(key) if isinstance(obj, dict) else None
    return obj


def cell(obj, kind, path):
    obj = look_up(obj, path)
    if obj is None or kind != "date":
        return "" if obj is None else str(obj)
    return f"{int(time.time()) - calendar.timegm(time.strptime(obj, '%Y-%m-%dT%H:%M:%SZ'))}s"


def row_of(obj):
    """{column: text} of a DrainRequest, as kubectl shows it now: the default columns, from the CRD."""
    with open(os.path.join(ROOT, "manifests", "crd.yaml"), encoding="utf-8") as crd:
        found = [match.groups() for match in map(COLUMN.search, crd) if match]
    columns = [(name, kind, path) for name, kind, path, more in found if "priority: 1" not in more]
    return {"NAME": obj["metadata"]["name"], **{name.upper(): cell(obj, kind, path) for name, kind, path in columns}}


def show_drains(drains, option=""):
    rows = [list(drains[0])] + [list(drain.values()) for drain in drains]
    widths = [max(len(row[i]) for row in rows) for i in range(len(rows[0]))]
    print(f"\n   $ kubectl get drains{option}")
    for row in rows:
        print("   " + "   ".join(text.ljust(width) for text, width in zip(row, widths)).rstrip())


def batches_of(events, capture):
    """Returns the moves off a capture. A batch is the moves of one kind that begin before any of them ends."""
    batches, running = [], set()
    for event in events:
        if event["event"] == "move_done" and (event["work"], event["name"]) in running:
            running.clear()
        elif event["event"] == "move_start" and event["origin"] == capture:
            if not running or event["work"] != batches[-1][0]["work"]:
                batches.append([])
                running.clear()
            batches[-1].append(event)
            running.add((event["work"], event["name"]))
    return batches


def show_batches(stop, events):
    cluster = stop.cluster
    pods = {cluster.capture_of(pod)["id"]: pod for pod in cluster.pods}
    # TiCDC lists a stopped capture for some seconds. A move to it is in vain, and is repeated with a live destination.
    moves = [event for event in events if event.get("destination") in pods]
    batches = batches_of(moves, stop.id)
    assert batches, "the simulator has seen no move"
    print("\n   The work moved in batches:")
    for batch in batches[:BATCHES_SHOWN]:
        work = "changefeeds" if batch[0]["work"] == "maintainers" else "tables"
        shares = collections.Counter(pods[move["destination"]] for move in batch)
        places = ", ".join(f"{count} to {pod}" for pod, count in sorted(shares.items()))
        print(f"   {(batch[0]['t'] - batches[0][0]['t']) / 1000:5.1f} s  {len(batch)} {work}: {places}")
    if len(batches) > BATCHES_SHOWN:
        print(f"            and {sum(map(len, batches[BATCHES_SHOWN:]))} more moves")


def show_reports(stops, phase):
    for stop in stops:
        stop.cluster.wait_phase(stop.report, phase)
    rows = [row_of(stop.cluster.drain(stop.report)) for stop in stops]
    show_drains(rows, "".join(f" {stop.report}" for stop in stops))


def follow(stop, phase="Drained"):
    """Shows the messages of a terminating pod's report, checks how the pod stops, and waits for its replacement."""
    cluster = stop.cluster
    began = time.monotonic()
    shown = set()

    def show_once(message):
        # Messages that differ only in their counts would fill the screen.
        wording = re.sub(r"\d+", "", message)
        if message and wording not in shown:
            shown.add(wording)
            say(message, f"   {time.monotonic() - began:5.1f} s  ")

    def has_hook_ended():
        show_once(stop.status().get("message", ""))
        return stop.event("prestop-end")

    print()
    say(f"{stop.pod} is terminating. It has {amount(stop.before, cluster.family)}.")
    wait_for(f"{stop.pod} may stop", has_hook_ended, interval=0.1)
    outcome = stop.end()
    show_once(outcome["message"])
    assert outcome["phase"] == phase, outcome

    left = wait_for(f"{stop.pod} stops", stop.stop)["truth"]
    has_work = left["dispatchers"] > 0 if phase == "HandedOff" else holds(left)
    assert has_work == (phase == "Undrained"), f"{phase}, but the simulator counts {left}"
    say(f"Checked: {stop.pod} stopped with {amount(left, cluster.family)}.")
    cluster.wait_replaced(stop.pod, stop.uid)
    wait_for(f"the new {stop.pod} is ready", lambda: cluster.is_ready(stop.pod))


def busiest_follower(cluster):
    return max(followers(cluster), key=lambda pod: cluster.truth_of(pod)["dispatchers"])


def drain_request(cluster):
    # The rolling restart begins with this pod, so no later drain lacks it as a destination.
    stop = Stop(cluster, cluster.pods[-1])
    begin_scene("Use 1: empty a pod with a DrainRequest",
                f"{stop.pod} has {amount(stop.before, cluster.family)}. The request moves them to the other pods.",
                "kubectl apply -f - <<EOF")
    request = cluster.apply("maintenance", podName=stop.pod)
    name = request["metadata"]["name"]
    say(f"apiVersion: {request['apiVersion']}")
    say(f"kind: {request['kind']}")
    say(f"metadata: {{name: {name}}}")
    say(f"spec: {{podName: {stop.pod}}}")
    say("EOF")
    rows = []

    def has_ended():
        row = row_of(cluster.drain(name))
        is_repeated = rows and {**rows[-1], "AGE": row["AGE"]} == row
        if row["PHASE"] and not is_repeated:
            rows.append(row)
        return row["PHASE"] in FINAL

    wait_for("the DrainRequest ends", has_ended)
    show_drains(rows, " -w")
    assert rows[-1]["PHASE"] == "Drained", rows[-1]
    assert not stop.stop(), f"the request has stopped {stop.pod}"
    left = stop.truth()
    assert not holds(left), f"Drained, but the simulator counts {left}"
    print()
    say(f"Checked: {stop.pod} still runs, with {amount(left, cluster.family)}.")


def rolling_restart(cluster):
    begin_scene("Use 2: restart or upgrade all pods",
                "The pods are replaced one by one. Each stops only when it is empty, and leaves a report.",
                "kubectl rollout restart statefulset/ticdc")
    stops = []
    # A StatefulSet deletes its pods from the last to the first, each when the previous one is ready again.
    for pod in reversed(cluster.pods):
        stop = Stop(cluster, pod).delete()
        follow(stop)
        stops.append(stop)
    show_reports(stops, "Drained")


def node_drain(cluster):
    stop = Stop(cluster, busiest_follower(cluster))
    node = cluster.pod(stop.pod)["spec"]["nodeName"]
    begin_scene("Use 3: drain a node",
                "The node's pod is evicted. Its preStop hook keeps TiCDC running until the work has moved.",
                f"kubectl drain {node} --ignore-daemonsets")
    earlier_events = len(cluster.judge()["timeline"])
    cluster.kube("POST", f"{PODS}/{stop.pod}/eviction", {"metadata": {"name": stop.pod}})
    follow(stop)
    show_batches(stop, cluster.judge()["timeline"][earlier_events:])


def lagging_changefeed(cluster):
    stop = Stop(cluster, busiest_follower(cluster))
    begin_scene("A pod stops while a changefeed is stuck",
                f"The sink of {FIRST} has hung for {LAG_MS // 1000} s. In this architecture, a restart can then lose "
                f"rows. So the sidecar pauses each changefeed whose sink lags by more than {LIMIT_S} s.",
                f"kubectl delete pod {stop.pod}")
    let_lag(cluster, FIRST)
    follow(stop.delete())
    assert_are_resumed(stop, FIRST)

    events = accepted(cluster, "stop", "registered")
    assert events[-4:] == [("pause", FIRST), ("stop", None), ("registered", None), ("resume", FIRST)], events
    assert accepted(cluster) == [("pause", FIRST), ("resume", FIRST)], events
    say(f"Checked: {FIRST} was paused before {stop.pod} stopped, and resumed after its replacement had joined.")
    say("Checked: no other changefeed was paused.")


def plain_stop(cluster):
    stop = Stop(cluster, busiest_follower(cluster))
    begin_scene("A pod gets a plain stop",
                "Waiting would not help, so the sidecar lets the pod stop, and reports why.",
                f"kubectl delete pod {stop.pod}")
    follow(stop.delete(), "Undrained")
    show_reports([stop], "Undrained")


def show_verdict(cluster, restart):
    message = cluster.wait_verdict(restart)
    say(f"Restart now? {restart}: {message}")


def ask_for_verdict(cluster):
    begin_scene("May I restart a pod now?",
                "The controller keeps the answer in the SidecarTemplate, and the plugin's status begins with it.",
                "kubectl ticdc-drain status | head -n 1")
    show_verdict(cluster, "Yes")


def hand_off(cluster):
    stop = Stop(cluster, busiest_follower(cluster))
    begin_scene("A pod of a later version hands its tables off",
                "A drain could skip a new table in this version. So the tables move, and the maintainers fail over.",
                f"kubectl delete pod {stop.pod} --wait=false; kubectl ticdc-drain status | head -n 1")
    stop.delete()
    show_verdict(cluster, "NotYet")
    follow(stop, "HandedOff")
    show_reports([stop], "HandedOff")


USES = [drain_request, rolling_restart, node_drain]
SCENES = {NATIVE: [*USES, lagging_changefeed], LATER: [ask_for_verdict, hand_off], CLASSIC: USES, MANAGED: USES,
          UNDRAINABLE: [plain_stop]}
# Any other Warning, and any changefeed at risk, fails its scene.
WARNINGS = {lagging_changefeed: ["ChangefeedsPaused"]}
DEFAULT_PLAN = [(CLASSIC, [drain_request, rolling_restart]), (NATIVE, [node_drain, lagging_changefeed]),
                (LATER, SCENES[LATER])]


def play(family, scenes):
    print(f"\n#### {TITLES[family]}: 3 pods, {CHANGEFEEDS} changefeeds, {TABLES} tables")
    release = {"kind": Rollout, "first": {"rollout": "AllPods"}, "grace": 600} if family == LATER else {}
    new_cluster = cluster_of(family, early_allowed=family in (UNDRAINABLE, LATER), pods=3, changefeeds=CHANGEFEEDS,
                             tables=TABLES, sim_args=("--move-ms", "250"), **release)
    # A scene's Warnings stay in the cluster, so they are expected until its end.
    with contextlib.ExitStack() as expectations, new_cluster as cluster:
        for scene in scenes:
            expectations.enter_context(alarms.expect(*WARNINGS.get(scene, ())))
            scene(cluster)
            assert_no_false_alarm(cluster)


def main():
    families = [CODES.get(family, family) for family in sys.argv[1:]]
    if not set(families) <= set(SCENES):
        sys.exit("FAMILY is one of native, later, managed, classic, undrainable")
    plan = [(family, SCENES[family]) for family in families] or DEFAULT_PLAN

    sys.stdout.reconfigure(line_buffering=True)
    say("The sidecars and preStop hooks in this demo are real. TiCDC and Kubernetes are simulated, and the demo plays "
        "the part of kubectl and the StatefulSet. Each \"Checked\" comes from the simulated TiCDC's own record. "
        "A capture is the TiCDC process of one pod.", "")
    began = time.monotonic()
    try:
        for family, scenes in plan:
            play(family, scenes)
    except (AssertionError, TimeoutError) as error:
        sys.exit(f"\nDEMO FAILED: {error}")
    except KeyboardInterrupt:
        # The interrupt can leave a half-built HTTP response, whose finalizer would print a traceback.
        sys.unraisablehook = lambda _: None
        print("\nInterrupted.")
        sys.exit(130)
    print(f"\nDEMO OK ({time.monotonic() - began:.0f} s)")


if __name__ == "__main__":
    main()
