"""/metrics: the truth about one process, in Prometheus text, with the traps of the versions simulated.

Claims: vector series appear with their first use and stay at 0; the broker gauge is recomputed every 5 s; managers stay on drained nodes;
ticdc_event_service_dispatcher_count drifts negative, because triggers are decremented and never incremented. The histograms are noise.
"""

from collections import Counter
from decimal import Decimal

from . import closing, own_checkpoints, pauses, stalls

_OLD_NAMES = {
    "ticdc_dispatchermanager_table_dispatcher_count": "ticdc_dispatchermanager_table_event_dispatcher_count",
    "ticdc_dispatchermanager_table_trigger_dispatcher_count": "ticdc_dispatchermanager_table_trigger_event_dispatcher_count",
}
_EVENT_TYPES = ("eventDispatcher", "redoDispatcher")  # by mode
_NO_CHECKPOINT = 2.0 ** 64  # the minimum over no dispatchers
_MODES = ("default", "redo")
_BUCKETS = (0.001, 0.005, 0.025, 0.1, 0.5, 2.5, 10)


def render(cluster, capture):
    if cluster.family.classic:
        families = list(_process(capture)) + list(_classic(cluster, capture))
    else:
        families = list(_process(capture)) + list(_dispatchers(cluster, capture)) + list(_broker(cluster, capture))
        families += _moves(cluster, capture)
    if cluster.family.has_leases:
        families += _write_gate(capture)
    if capture.coordinator and not cluster.family.classic:
        families += _coordinator(cluster)
    if capture is cluster.log_coordinator.capture:
        families += _log_coordinator(cluster.log_coordinator)
    families += _operations(capture)
    families += _noise(cluster, capture)
    if cluster.faults.find("metrics_noise", capture):
        families += _flood(cluster.faults.find("metrics_noise", capture))
    if cluster.faults.find("old_metric_names", capture):
        families = [(_OLD_NAMES.get(name, name), *rest) for name, *rest in families]
    if cluster.keyspaces:
        families = [(*rest, [_by_keyspace(cluster, sample) for sample in samples]) for *rest, samples in families]
    absent = cluster.faults.find("metrics_absent_series", capture)
    if absent:
        families = [f for f in families if not _hidden(f[0], absent.get("names"))]
    return "".join(_family(*f) for f in sorted(families)).encode()


def _by_keyspace(cluster, sample):
    """A next-generation kernel says keyspace_name where the classic one says namespace."""
    suffix, labels, value = sample
    if "namespace" not in labels:
        return sample
    changefeed = cluster.changefeeds.get(labels.get("changefeed"))
    named = {key: text for key, text in labels.items() if key != "namespace"}
    return suffix, {**named, "keyspace_name": changefeed.keyspace if changefeed else "default"}, value


def _hidden(name, names):
    return name in names if names else name.startswith("ticdc_")


def _family(name, kind, help_text, samples):
    """`samples` are (suffix, labels, value); a vector without samples is not printed at all."""
    if not samples:
        return ""
    lines = [f"# HELP {name} {help_text}", f"# TYPE {name} {kind}"]
    for suffix, labels, value in samples:
        shown = ",".join(f'{key}="{_escaped(text)}"' for key, text in labels.items())
        lines.append(f"{name}{suffix}{{{shown}}} {_number(value)}" if labels else f"{name}{suffix} {_number(value)}")
    return "\n".join(lines) + "\n"


def _escaped(text):
    return str(text).replace("\\", "\\\\").replace('"', '\\"')


def _number(value):
    """As the Go exporter prints a float: shortest digits, an exponent from 1e6 on."""
    if abs(value) < 1e6:
        return repr(int(value) if float(value).is_integer() else value)
    mantissa, exponent = f"{Decimal(repr(value)).normalize():e}".split("e+")
    return f"{mantissa}e+{exponent:0>2}"


def _process(capture):
    yield "go_info", "gauge", "Information about the Go environment.", [("", {"version": "go1.25.0"}, 1)]
    yield "go_goroutines", "gauge", "Number of goroutines that currently exist.", [("", {}, 843)]
    yield ("process_start_time_seconds", "gauge", "Start time of the process since unix epoch in seconds.",
           [("", {}, round(capture.start_time, 2))])
    yield "process_resident_memory_bytes", "gauge", "Resident memory size in bytes.", [("", {}, 412340224)]
    yield ("ticdc_owner_ownership_counter", "counter", "The counter of ownership increases every 5 seconds on a owner capture",
           [("", {}, capture.ownership_minutes * 60)])


def _dispatchers(cluster, capture):
    with_dispatchers = {key[0] for key in capture.dispatchers | capture.triggers}
    # A manager creates its series together, and deletes them when it has closed (NewDispatcherManager, cleanMetrics).
    opened = [cf for cf in cluster.changefeeds.values() if (cf.running() and cluster.placed) or cf.id in with_dispatchers]
    crowd = [(f"another-{i}", 0) for i in range((cluster.faults.find("crowd") or {}).get("changefeeds", 0))]
    yield ("ticdc_changefeed_maintainer_counter", "gauge", "The counter of changefeed maintainer",
           [("", labels(cf), pauses.maintainer_count(cluster, capture, cf)) for cf in sorted(capture.maintainer_labels)])
    yield ("ticdc_maintainer_checkpoint_ts", "gauge", "checkpoint ts of maintainer",
           [("", labels(cf), 0) for cf in sorted(capture.maintainer_labels) if pauses.maintainer_count(cluster, capture, cf)])
    yield ("ticdc_dispatchermanagermanager_event_dispatcher_manager_count", "gauge", "The number of event dispatcher managers",
           [("", labels(cf.id), 1) for cf in pauses.with_manager(cluster, capture)])
    yield ("ticdc_ddl_exec_running", "gauge", "Total count of running ddl.",
           [("", labels(cf.id), int(closing.runs_ddl(cluster, cf, capture))) for cf in opened])
    tables, triggers = _counts(capture.dispatchers, 2), _counts(capture.triggers, 1)
    checkpoints = {cf.id: _NO_CHECKPOINT for cf in opened}
    checkpoints.update((name, float(int(ms) << 18)) for name, ms in own_checkpoints.of(cluster, capture).items())
    yield ("ticdc_dispatchermanager_checkpoint_ts", "gauge", "The checkpoint of a changefeed's dispatchers here",
           [("", labels(name), tso) for name, tso in checkpoints.items()])
    yield ("ticdc_dispatchermanager_checkpoint_ts_lag", "gauge", "Checkpoint ts lag of event dispatcher manager(changefeed) in seconds",
           [("", labels(cf.id), _lag_seconds(cluster, checkpoints.get(cf.id, _NO_CHECKPOINT))) for cf in pauses.with_manager(cluster, capture)
            if not cf.pause.has_closed_manager])
    kinds = [(cf.id, mode) for cf in opened for mode in (0, 1)]  # also without a redo log (NewDispatcherManager)
    yield ("ticdc_dispatchermanager_table_dispatcher_count", "gauge", "The number of table event dispatchers",
           _by_type(dict.fromkeys([*kinds, *tables, *crowd]), tables))
    yield ("ticdc_dispatchermanager_table_trigger_dispatcher_count", "gauge", "The number of table trigger event dispatchers",
           _by_type(dict.fromkeys([*kinds, *triggers]), triggers))
    yield ("ticdc_dispatcher_event_collector_registered_dispatcher_count", "gauge",
           "The number of registered dispatchers in event collector", [("", {}, capture.dispatchers_ever)])


def _lag_seconds(cluster, tso):
    return (cluster.unix_ms() - (int(tso) >> 18)) / 1000


def _moves(cluster, capture):
    """claim_a_maintainer_counts_its_unfinished_moves. TiCDC exports a series only from its first operator on."""
    unfinished = Counter((op.changefeed.id, op.span.mode, op.kind) for op in cluster.span_operators.values())
    samples = [("", {**labels(cf.id), "mode": _MODES[mode], "type": kind}, unfinished[cf.id, mode, kind] + cf.abandoned_operators[mode, kind])
               for cf in cluster.changefeeds.values() if cf.id in capture.maintainers for mode, kind in sorted(cf.operator_kinds)]
    yield "ticdc_maintainer_created_count", "gauge", "number of created operators", samples
    yield ("ticdc_maintainer_total_operator_count", "gauge", "number of total operators",
           [("", names, cluster.changefeeds[names["changefeed"]].operator_kinds[_MODES.index(names["mode"]), names["type"]])
            for _, names, _ in samples])
    yield ("ticdc_ddl_execution", "counter", "Total execution count of different DDL types.",
           [("", {**labels(name), "ddl_type": "create table"}, count) for name, count in sorted(capture.executed_ddls.items())])


def _counts(keys, mode_at):
    counts = {}
    for key in keys:
        counts[key[0], key[mode_at]] = counts.get((key[0], key[mode_at]), 0) + 1
    return counts


def labels(changefeed_id, namespace="default"):
    return {"changefeed": changefeed_id, "namespace": namespace}


def _by_type(kinds, counts):
    return [("", {"changefeed": cf, "event_type": _EVENT_TYPES[mode], "namespace": "default"}, counts.get((cf, mode), 0)) for cf, mode in kinds]


def _classic(cluster, capture):
    """A series for each processor, also at 0 (claim_the_classic_table_gauge_stays_at_zero); it goes when the processor closes.
    Tables that are being prepared count (claim_a_classic_move_prepares_the_table_before_it_leaves)."""
    tables = {(cf.id, 0): 0 for cf in cluster.changefeeds.values() if cf.running() and cluster.placed and capture.registered}
    tables.update(_counts(capture.dispatchers | capture.preparing, 2))
    namespaces = {cf.id: cf.keyspace for cf in cluster.changefeeds.values()}
    yield ("ticdc_processor_num_of_tables", "gauge", "number of synchronized table of processor",
           [("", labels(cf, namespaces.get(cf, "default")), count) for (cf, _), count in sorted(tables.items())])
    yield ("ticdc_processor_schema_storage_gc_ts", "gauge", "the TS of the currently maintained oldest snapshot in SchemaStorage",
           [("", labels(cf, namespaces.get(cf, "default")), 0) for cf, _ in sorted(tables)])
    if capture.coordinator:
        yield ("ticdc_scheduler_slow_table_id", "gauge", "The table ID of the slowest table",
               [("", labels(cf, namespaces.get(cf, "default")), table) for cf, table in _slowest_tables(cluster).items()])


def _slowest_tables(cluster):
    """Returns a hung or held table of each changefeed, or else any table. TiCDC updates this only every 10 s (CollectMetrics)."""
    slowest = {}
    for capture in cluster.captures:
        hung = stalls.hung_in(cluster, capture)
        for name, table, *_ in capture.dispatchers:
            if name in hung or name not in slowest:
                slowest[name] = table
    for capture in cluster.captures:
        slowest.update(key[:2] for key in cluster.holds.held_in(capture))
    return slowest


def _broker(cluster, capture):
    fault = cluster.faults.find("negative_broker_gauge", capture)
    drifting = fault.get("value", -3) if fault else len(capture.dispatchers) - capture.broker_drift
    yield ("ticdc_event_service_dispatcher_count", "gauge", "The number of dispatchers in event service",
           [("", {"cluster": "7390248162746021346"}, drifting)] if capture.dispatchers_ever else [])
    yield ("ticdc_event_service_dispatcher_status_count", "gauge", "The number of dispatchers in event service by status",
           [("", {"status": status}, capture.broker_gauge if status == "total" else 0) for status in ("paused", "running", "total")]
           if capture.broker_gauge is not None else [])


def _write_gate(capture):
    state = "p2p_expired" if capture.lacks_lease else "writable"
    yield ("ticdc_server_capture_write_gate_state", "gauge", "Whether the capture write gate is in the labeled state.",
           [("", {"state": each}, int(each == state))
            for each in ("both_expired", "etcd_proof_expired", "fenced", "p2p_expired", "writable")])


def _coordinator(cluster):
    running = [cf for cf in cluster.changefeeds.values() if cf.running()]
    working = sum(cluster.replicating(cf) for cf in running)
    absent = sum(not cf.maintainer for cf in running)
    states = {"Total": len(cluster.changefeeds), "Working": working, "Scheduling": len(running) - working - absent, "Absent": absent,
              "Stopped": len(cluster.changefeeds) - len(running)}
    yield ("ticdc_coordinator_changefeed_state", "gauge", "The state of changefeeds in coordinator",
           [("", {"state": state}, count) for state, count in states.items()])
    yield ("ticdc_owner_status", "gauge", "The status of changefeeds",
           [("", labels(cf.id), 0 if cf.running() else 3) for cf in cluster.changefeeds.values()])
    yield ("ticdc_owner_checkpoint_ts_lag", "gauge", "checkpoint ts lag of changefeeds in seconds",
           [("", labels(cf.id), (cluster.unix_ms() - cf.checkpoint_ms) / 1000) for cf in running])


def _log_coordinator(office):
    """The timestamp is in unix milliseconds, and no TSO. claim_one_process_exports_an_advancing_resolved_ts"""
    resolved = sorted(office.resolved_ms.items())
    yield "ticdc_owner_resolved_ts", "gauge", "resolved ts of changefeeds", [("", labels(name), ms) for name, ms in resolved]
    yield ("ticdc_owner_resolved_ts_lag", "gauge", "resolved ts lag of changefeeds in seconds",
           [("", labels(name), (office.exported_ms - ms) / 1000) for name, ms in resolved])


def _operations(capture):
    yield ("ticdc_owner_changefeed_operation_time", "gauge", "The time of recent changefeed operations, in unix milliseconds",
           [("", names, unix_ms) for names, unix_ms in capture.operations.entries])


def _flood(fault):
    """Series upon series, as a process with many tables has them."""
    samples = [("", {"table": f"database_{i}.table_{i}", "namespace": "default"}, i) for i in range(fault.get("series", 50000))]
    return [("ticdc_sink_flood_of_a_metric_that_nobody_reads", "gauge", "One for each table.", samples)]


def _noise(cluster, capture):
    seen = int(cluster.unix_ms() / 1000 - capture.start_time) + 1
    for name, labels in (("ticdc_sink_execution_duration_seconds", {"namespace": "default", "type": "sink"}),
                         ("ticdc_event_service_scan_duration_seconds", {}), ("grpc_server_handling_seconds", {"grpc_type": "bidi_stream"})):
        samples = [("_bucket", {**labels, "le": str(le)}, seen) for le in (*_BUCKETS, "+Inf")]
        yield name, "histogram", "Bucketed histogram of durations.", samples + [("_sum", labels, seen * 0.0007), ("_count", labels, seen)]
