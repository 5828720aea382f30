"""What the endpoints of family C answer that differ from the new architecture."""

import json

from . import classic, endpoints, errors, sinks, views
from .endpoints import Response, answer
from .errors import ApiError

_TEXT = "text/plain; charset=utf-8"


def owner_of(capture):
    owner = endpoints.coordinator_of(capture).classic
    if owner.is_closed:
        raise ApiError("CDC:ErrOwnerNotFound", "owner not found")
    return owner


def status(cluster, capture, request):
    """/status lacks what /api/v1/status and /api/v2/status have."""
    with cluster.lock:
        whole = views.status(cluster, capture)
        if request.path.startswith("/api/"):
            if cluster.faults.find("not_ready", capture):
                raise ApiError("CDC:ErrServerIsNotReady", "cdc server is not ready", 503)
            return answer(whole, indent=4)
        short = {key: value for key, value in whole.items() if key not in ("cluster_id", "liveness")}
        return Response(200, answer(short, indent=1).body, "application/json")


def health(cluster, capture, request):
    with cluster.lock:
        owner = owner_of(capture)
        if not owner.ticks() or (cluster.changefeeds and not owner.initialized()):
            raise ApiError("CDC:ErrClusterIsUnhealthy", "TiCDC cluster is unhealthy")
        return Response() if request.path.startswith("/api/v1/") else answer({})


def captures(cluster, capture, request):
    with cluster.lock:
        owner_of(capture)
        items = views.captures(cluster, capture)
    return answer(items, indent=4) if request.path.startswith("/api/v1/") else endpoints.listing(items)


def _listed(cluster, capture, request):
    """Only v1 lists all namespaces."""
    state, namespace = request.query.get("state"), request.query.get("namespace", "default")
    known = [cf for cf in owner_of(capture).changefeeds() if cf.keyspace == namespace or request.path.startswith("/api/v1/")]
    items = [views.classic_item(cluster, cf, classic.state_of(cluster, cf)) for cf in known]
    return [item for item in items if views.wanted(item["state"], state)]


def changefeeds_v1(cluster, capture, request):
    with cluster.lock:
        return answer(_listed(cluster, capture, request), indent=4)


def changefeeds_v2(cluster, capture, request):
    """Only this list calls a pending changefeed "warning"."""
    with cluster.lock:
        items = _listed(cluster, capture, request)
    return endpoints.listing([{**item, "state": "warning"} if item["state"] == "pending" else item for item in items])


def _find(cluster, capture, request, changefeed_id):
    endpoints.check_name(changefeed_id)
    changefeed = cluster.changefeeds.get(changefeed_id)
    if changefeed not in owner_of(capture).changefeeds() or request.query.get("namespace", "default") != changefeed.keyspace:
        raise errors.changefeed_not_exists(changefeed_id)
    return changefeed


def _processors_of(cluster, capture, changefeed):
    """The captures that the changefeed's scheduler knows. Only a running changefeed has a scheduler."""
    scheduler = owner_of(capture).schedulers.get(changefeed.id)
    return [member for member in cluster.members() if scheduler and member.id in scheduler.liveness]


def changefeed(cluster, capture, request, changefeed_id):
    with cluster.lock:
        found = _find(cluster, capture, request, changefeed_id)
        return answer(views.classic_changefeed(cluster, found, classic.state_of(cluster, found), _processors_of(cluster, capture, found)))


def _processors(cluster, capture):
    return [{"namespace": changefeed.keyspace, "changefeed_id": changefeed.id, "capture_id": member.id}
            for changefeed in owner_of(capture).changefeeds() for member in _processors_of(cluster, capture, changefeed)]


def processors_v1(cluster, capture, request):
    with cluster.lock:
        return answer(_processors(cluster, capture), indent=4)


def processors_v2(cluster, capture, request):
    with cluster.lock:
        return endpoints.listing(_processors(cluster, capture))


def processor(cluster, capture, request, changefeed_id, capture_id):
    with cluster.lock:
        changefeed = _find(cluster, capture, request, changefeed_id)
        if not changefeed.running():
            raise ApiError("CDC:ErrAPIInvalidParam", f"invalid api parameter: changefeed in abnormal state: {classic.state_of(cluster, changefeed)}, "
                           "can'duration get processor of an abnormal changefeed")
        schedulers, member = owner_of(capture).schedulers, cluster.registered(capture_id)
        if not member or not any(capture_id in scheduler.liveness for scheduler in schedulers.values()):
            raise errors.capture_not_exist(capture_id)
        if member not in _processors_of(cluster, capture, changefeed):
            return answer({"table_ids": None})
        has_reported = schedulers[changefeed_id].liveness[capture_id] is not None
        table_ids = views.tables_of(changefeed, member) if has_reported else []
        cluster.rng.shuffle(table_ids)  # the keys of a Go map
        return answer({"table_ids": table_ids})


def _drain_target(body):
    """A bad body is refused as JSON: claim_a_malformed_drain_request_is_a_400_in_json."""
    try:
        return endpoints.drain_target(body)
    except errors.BindError:
        raise ApiError("CDC:ErrAPIInvalidParam", "invalid api parameter: cannot bind the body") from None


def drain(cluster, capture, request, *path):
    """v1 has the capture in its body, v2 in its path."""
    target_id = path[0] if path else _drain_target(request.body)
    with cluster.lock:
        owner = owner_of(capture)
        if len(cluster.members()) <= 1:
            raise ApiError("CDC:ErrSchedulerRequestFailed", "scheduler request failed, only one capture alive")
        target = cluster.registered(target_id)
        if not target:
            raise errors.capture_not_exist(target_id)
        if target is capture:
            raise ApiError("CDC:ErrSchedulerRequestFailed", "scheduler request failed, cannot drain the owner")
        if cluster.faults.take("scheduler_error", capture):
            refused = ApiError("CDC:ErrVersionIncompatible", "TiKV version check failed", 503)
            return Response(503, refused.body(), _TEXT)
        count = 0 if cluster.faults.take("early_zero", capture) else owner.drain(target)
        missing = cluster.faults.take("missing_field", capture)
        cluster.judge.event("drain_answer", coordinator=capture.id, target=target_id, count=None if missing else count,
                            truth=target.truth(cluster.now()))
        return answer({} if missing else {"current_table_count": count}, 202)


def _scheduler(cluster, capture, changefeed_id):
    """None for a changefeed that has none now: a call for it is accepted, and does nothing.
    claim_classic_moves_no_table_outside_the_default_namespace"""
    endpoints.check_name(changefeed_id)
    changefeed = cluster.changefeeds.get(changefeed_id)
    if changefeed not in owner_of(capture).changefeeds() or changefeed.keyspace != "default":
        raise errors.changefeed_not_exists(changefeed_id)
    return owner_of(capture).schedulers.get(changefeed_id)


def move_table(cluster, capture, request, changefeed_id):
    endpoints.authenticate(cluster, capture, request)
    try:
        body = json.loads(request.body)
        table_id, capture_id = int(body["table_id"]), str(body["capture_id"])
    except (ValueError, KeyError, TypeError):
        raise ApiError("CDC:ErrAPIInvalidParam", "invalid api parameter: cannot bind the body") from None
    with cluster.lock:
        if scheduler := _scheduler(cluster, capture, changefeed_id):
            scheduler.request_move(table_id, capture_id)
        return Response(202)


def rebalance(cluster, capture, request, changefeed_id):
    endpoints.authenticate(cluster, capture, request)
    with cluster.lock:
        if scheduler := _scheduler(cluster, capture, changefeed_id):
            scheduler.request_rebalance()
        return Response(202)


def resign(cluster, capture, request):
    """An owner that does not tick, or waits for a sink, stays in office, and refuses all other calls from now on."""
    with cluster.lock:
        capture.closes_sinks = bool(sinks.blocked(cluster))
        if classic.is_halted(cluster):
            cluster.judge.resign(capture)
            cluster.coordinator().classic.is_closed = True
        else:
            endpoints.resign(cluster, capture, request)
    return Response(202) if request.path.startswith("/api/v1/") else answer({})


def routes():
    """(method, path, place, handler). Everything is the owner's but status, metrics and config."""
    table = [
        ("GET", "/status", "self", status),
        ("GET", "/metrics", "self", endpoints.process_metrics),
        ("GET", "/config", "self", endpoints.config),
        ("GET", "/api/v1/captures", "owner", captures),
        ("GET", "/api/v2/captures", "owner", captures),
        ("GET", "/api/v1/changefeeds", "owner", changefeeds_v1),
        ("GET", "/api/v2/changefeeds", "owner", changefeeds_v2),
        ("GET", "/api/v2/changefeeds/:id", "owner", changefeed),
        ("POST", "/api/v1/changefeeds/:id/tables/move_table", "owner", move_table),
        ("POST", "/api/v1/changefeeds/:id/tables/rebalance_table", "owner", rebalance),
        ("PUT", "/api/v1/captures/drain", "owner", drain),
        ("POST", "/api/v2/captures/:id/drain", "owner", drain),
        ("GET", "/api/v1/processors", "owner", processors_v1),
        ("GET", "/api/v2/processors", "owner", processors_v2),
        ("GET", "/api/v2/processors/:id/:id", "owner", processor),
    ]
    for version in ("v1", "v2"):
        table.append(("GET", f"/api/{version}/status", "self", status))
        table.append(("GET", f"/api/{version}/health", "owner", health))
        table.append(("POST", f"/api/{version}/owner/resign", "owner", resign))
    return table
