"""The endpoints that create and remove a changefeed in all families, and the pause and the resume of family C.

A changefeed gets the tables of Cluster.schema that its filter names. Wildcards are not simulated.
"""

import json

from . import endpoints, pauses, sinks
from .errors import ApiError


def create(cluster, capture, request):
    """The schedulers place the new tables."""
    try:
        body = json.loads(request.body)
        name, config = body["changefeed_id"], body["replica_config"]
        rules = config["filter"]["rules"]
    except (ValueError, KeyError, TypeError):
        raise ApiError("CDC:ErrAPIInvalidParam", "invalid api parameter: cannot bind the body") from None
    endpoints.check_name(name)
    cluster.open_sink(name, rules, body.get("sink_uri"))
    with cluster.lock:
        if name in cluster.changefeeds:
            raise ApiError("CDC:ErrChangeFeedAlreadyExists", f"changefeed already exists, {name}")
        cluster.add_changefeed(name, len(cluster.schema.intersection(rules)),
                               redo=config.get("consistent", {}).get("level") == "eventual",
                               keyspace=body.get("namespace", "default"),
                               splits=config.get("scheduler", {}).get("enable_table_across_nodes", False))
        cluster.changefeeds[name].sink_uri = body.get("sink_uri", sinks.DEFAULT_URI)
    return endpoints.answer({"id": name})


def pause_classic(cluster, capture, request, changefeed_id):
    """See claim_a_paused_changefeed_holds_no_table."""
    endpoints.authenticate(cluster, capture, request)
    with cluster.lock:
        cluster.pause(endpoints.find_changefeed(cluster, request, changefeed_id))
    return endpoints.answer({})


def resume_classic(cluster, capture, request, changefeed_id):
    """The owner resumes in a later tick, and ignores a running changefeed (handleAdminJob in feed_state_manager.go)."""
    endpoints.authenticate(cluster, capture, request)
    start_tso = endpoints.overwritten_checkpoint(request.body)
    with cluster.lock:
        changefeed = endpoints.find_changefeed(cluster, request, changefeed_id)
        pauses.check_start(cluster, changefeed, start_tso)
        if not changefeed.running():
            pauses.note_resume(cluster, changefeed, start_tso)
            cluster.resume(changefeed)
    return endpoints.answer({})


def remove(cluster, capture, request, changefeed_id):
    """The removal of an unknown changefeed succeeds."""
    with cluster.lock:
        if changefeed_id in cluster.changefeeds:
            cluster.pause(cluster.changefeeds.pop(changefeed_id))
            session = endpoints.coordinator_of(capture).native.session
            if session:
                session.tracked -= {changefeed_id}
                session.pending.discard(changefeed_id)
    return endpoints.answer({})


ROUTES = [
    ("POST", "/api/v2/changefeeds", "owner", create),
    ("DELETE", "/api/v2/changefeeds/:id", "owner", remove),
]
CLASSIC_ROUTES = [
    *ROUTES,
    ("POST", "/api/v2/changefeeds/:id/pause", "owner", pause_classic),
    ("POST", "/api/v2/changefeeds/:id/resume", "owner", resume_classic),
]
