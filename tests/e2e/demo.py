"""The demo: the main job of ticdc-drain on one machine, with real sidecars on simulators, judged by the simulator's truth.

    python3 tests/e2e/demo.py [native|managed|classic|undrainable]

In a cluster that TiCDC can drain, a DrainRequest empties one pod. Then the three pods are deleted one after the other, as a rollout
does; then one of a cluster that cannot be drained. Ends with "DEMO OK", or with a message and exit status 1.
"""

import calendar
import collections
import os
import re
import sys
import time

from claims import Stop, cluster_of, holds
from harness import DRAINS, FINAL, ROOT, wait_for

COLUMN = re.compile(r"- {name: (\w+), type: (\w+), jsonPath: ([^,}]+)(.*)}")
BATCHES_SHOWN = 6
CODES = {"native": "N1", "managed": "M", "classic": "C", "undrainable": "N0"}  # the simulator's own
FAMILIES = {"N1": "TiCDC v8.5.8, which drains itself", "C": "the classic TiCDC", "M": "a TiCDC that only takes orders: the sidecars move",
            "N0": "what you see with the new architecture in v8.5.4 to v8.5.6, which cannot be drained"}


def amount(truth, family):
    """As a person counts: a maintainer is a changefeed's, a dispatcher a table's. In the classic family a changefeed is at no single capture."""
    changefeeds = "" if family == "C" else f"{truth['maintainers']} changefeeds and "
    return f"{changefeeds}{truth['dispatchers']} tables"


def cell(obj, kind, path):
    for key in path.strip(".").split("."):
        obj = obj.get(key) if isinstance(obj, dict) else None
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


def batches_of(cluster, capture):
    """The moves off a capture, from the simulator's record. A batch is the moves of one kind that begin before any of them ends."""
    batches, running = [], set()
    for event in cluster.judge()["timeline"]:
        if event["event"] == "move_done" and (event["work"], event["name"]) in running:
            running.clear()
        elif event["event"] == "move_start" and event["origin"] == capture:
            if not running or event["work"] != batches[-1][0]["work"]:
                batches.append([])
                running.clear()
            batches[-1].append(event)
            running.add((event["work"], event["name"]))
    return batches


def show_batches(cluster, batches):
    pods = {cluster.capture_of(pod)["id"]: pod for pod in cluster.pods}
    print("\n   the batches, as the simulator saw them:")
    for batch in batches[:BATCHES_SHOWN]:
        work = "changefeeds" if batch[0]["work"] == "maintainers" else "tables"
        shares = collections.Counter(pods[move["destination"]] for move in batch)
        places = ", ".join(f"{count} to {pod}" for pod, count in sorted(shares.items()))
        print(f"   {(batch[0]['t'] - batches[0][0]['t']) / 1000:5.1f} s  {len(batch)} {work}: {places}")
    if len(batches) > BATCHES_SHOWN:
        print(f"            and {sum(map(len, batches[BATCHES_SHOWN:]))} more moves")


def request_drain(cluster, pod):
    """Applies a DrainRequest, and shows each change of its row, and the batches."""
    stop = Stop(cluster, pod)
    print(f"\n== kubectl apply a DrainRequest for {pod}\n   it holds {amount(stop.before, cluster.family)}", flush=True)
    cluster.apply("maintenance", podName=pod)
    rows = []

    def has_ended():
        row = row_of(cluster.drain("maintenance"))
        if row["PHASE"] and not (rows and {**rows[-1], "AGE": row["AGE"]} == row):
            rows.append(row)
        return row["PHASE"] in FINAL
    wait_for("the DrainRequest ends", has_ended, 60)
    show_drains(rows, " -w")
    assert rows[-1]["PHASE"] == "Drained", rows[-1]
    assert not holds(stop.truth()), f"Drained, but the simulator counts {stop.truth()}"
    batches = batches_of(cluster, stop.id)
    assert batches, "the simulator has seen no move"
    show_batches(cluster, batches)


def delete(cluster, pod, note=""):
    """Deletes a pod, and tells what its report says until it may stop. Returns the Stop."""
    stop = Stop(cluster, pod)
    print(f"\n== kubectl delete pod {pod}{note}\n   it holds {amount(stop.before, cluster.family)}", flush=True)
    began, last = time.monotonic(), ""
    stop.delete()
    while not stop.event("prestop-end"):
        message = stop.status().get("message", last)
        if message != last:
            print(f"   {time.monotonic() - began:5.1f} s  {message}", flush=True)
        last = message
        time.sleep(0.1)
    opened = stop.end(1)
    print(f"   {time.monotonic() - began:5.1f} s  may stop: {opened['message']}")
    truth = wait_for("it stops", stop.stop, 10)["truth"]
    if holds(truth):
        print(f"          by the simulator's count, TiCDC stopped with {amount(truth, cluster.family)}.", flush=True)
    else:
        print("          the simulator confirms: when TiCDC was stopped, it held no work any more", flush=True)
    cluster.wait_replaced(pod, stop.uid)
    return opened


def run(family):
    print(f"\n-- {FAMILIES[family]}: 3 captures (TiCDC pods), 12 changefeeds, 600 tables", flush=True)
    with cluster_of(family, early_allowed=family == "N0", changefeeds=12, sim_args=("--move-ms", "250")) as cluster:
        owner = cluster.ticdc_owner_pod()
        others = [pod for pod in cluster.pods if pod != owner]
        if family == "N0":
            assert delete(cluster, others[0])["phase"] == "Undrained"
        else:
            request_drain(cluster, others[0])
            assert delete(cluster, others[0], ", which that request has drained")["phase"] == "Drained"
            if family == "N1":
                print("\n   Each deleted pod is replaced. TiCDC begins its next drain about 6 s after a drained pod has gone.")
            assert delete(cluster, others[1])["phase"] == "Drained"
            owner = cluster.ticdc_owner_pod()
            assert delete(cluster, owner, ", which coordinates TiCDC")["phase"] == "Drained"
        show_drains([row_of(obj) for obj in cluster.kube("GET", DRAINS)["items"]])


def main():
    families = [CODES.get(family, family) for family in sys.argv[1:]] or ["N1", "N0"]
    if not set(families) <= set(FAMILIES):
        sys.exit("FAMILY is one of native, managed, classic, undrainable")
    began = time.monotonic()
    try:
        for family in families:
            run(family)
    except (AssertionError, TimeoutError) as error:
        sys.exit(f"\nDEMO FAILED: {error}")
    print(f"\nDEMO OK ({time.monotonic() - began:.0f} s)")


if __name__ == "__main__":
    main()
