"""The /sim/ API, by which tests steer and question kube-sim. No authentication, not subject to faults and outages.

    POST   /sim/fault          a rule (see faults.py): {"verb", "resource", "subresource", "name", "userAgent", "token",
                               "action", "status", "message", "retryAfter", "delayMs", "count"}
    GET    /sim/fault          the rules, each with its "hits";  DELETE /sim/fault clears them and lets hung requests go
    POST   /sim/outage         {"ms": 5000, "how": "refuse"|"hang"}; running watches are reset; {"ms": 0} ends it
    POST   /sim/restart        {"downMs": 1000, "startupMs": {"pods": 2000}}: an outage, then 403 and 429 for so long
                               (see faults.py), and 410 for all versions from before
    POST   /sim/drop-watches   {"resource": "pods", "how": "close"|"expired-event"|"reset"} -> {"dropped": n}
    POST   /sim/compact        every version handed out so far is too old from now on
    POST   /sim/watches        {"tooOld": "status"|"event"};  GET lists the running watches
    GET    /sim/requests       counts by verb, resource, subresource and userAgent
    POST   /sim/tokens         {"tokens": [...]}: the accepted bearer tokens; none means no authentication
    POST   /sim/reviews        {"tokens": {TOKEN: TokenReview status}, "users": {USER: SubjectAccessReview status}}; "*": any
    POST   /sim/rights         {TOKEN: {"may": {"pods/eviction": ["create"]}, "limited": true}}: see rights.py
    POST   /sim/policies       {"are": "installed"|"missing", "spoilt": true, "lagSeconds": 3}: see policies.py
    POST   /sim/prune          {"status": [FIELD, ...]}: writes of a status succeed, but lose these fields, as with a CRD that was not upgraded
    GET    /sim/reviews        the reviews asked for lately
    GET    /sim/events, /sim/drainrequests   the stored objects, whatever the faults and the rights
    GET    /sim/timeline       [{"t": unix ms, "pod", "uid", "container", "event", "code"?, "output"?, "grace"?, "signal"?}]
    GET    /sim/pods/NS/POD    {"uid", "ip", "terminating", "containers": {NAME: {"pid", "hookPid", "restartCount"}}}
    POST   /sim/pods/NS/POD/kubelet-restart           {"awaySeconds": 2}: it ends, and after that time begins again
    POST   /sim/pods/NS/POD/node-lost                 its processes end, and no kubelet reports on it or removes it
    POST   /sim/pods/NS/POD/CONTAINER/ignore-sigterm  as a shell does that is the container's first process
    POST   /sim/pods/NS/POD/CONTAINER/kill            {"signal": 9, "reason": "OOMKilled", "backoffSeconds": 300}
    POST   /sim/pods/NS/POD/CONTAINER/liveness-kill
    POST   /sim/pods/NS/POD/CONTAINER/restart         start an ended container although its pod terminates

Timeline events: created started exited oom killed prestop-begin prestop-end sigterm sigkill exit-timer liveness-kill delete-requested
kubelet-restart node-lost new-image removed recreated.
"""

import threading

from .api import decode
from .errors import ApiError
from .resources import DRAINREQUESTS, EVENTS


def answer(sim, method, path, body):
    """(HTTP status, object) for a request under /sim/."""
    parts = path.strip("/").split("/")[1:]
    request = decode(body) if body else {}
    if parts[0] == "pods" and len(parts) in (3, 4, 5):
        return 200, _pods(sim, method, parts[1:], request)
    handler = _HANDLERS.get((method, "/".join(parts)))
    if handler is None:
        raise ApiError(404, f"kube-sim has no {method} {path}")
    try:
        return 200, handler(sim, request)
    except (ValueError, TypeError, KeyError) as error:
        raise ApiError(400, f"{type(error).__name__}: {error}") from None


def _one_of(request, key, *choices):
    """request[key], or the first choice if absent."""
    value = request.get(key, choices[0])
    if value not in choices:
        raise ValueError(f"{key} must be one of {', '.join(choices)}")
    return value


def _add_fault(sim, request):
    sim.faults.add(request)
    return {}


def _clear_faults(sim, _request):
    sim.faults.clear()
    return {}


def _outage(sim, request):
    sim.faults.begin_outage(request["ms"] / 1000, _one_of(request, "how", "refuse", "hang"))
    return {"dropped": sim.watches.cut("reset") if request["ms"] else 0}


def _restart(sim, request):
    startup_seconds = {resource: ms / 1000 for resource, ms in request.get("startupMs", {}).items()}
    sim.faults.begin_outage(request["downMs"] / 1000, "refuse", startup_seconds)
    dropped = sim.watches.cut("reset")
    sim.store.compact()
    return {"dropped": dropped}


def _drop_watches(sim, request):
    return {"dropped": sim.watches.cut(_one_of(request, "how", "close", "expired-event", "reset"), request.get("resource"))}


def _compact(sim, _request):
    sim.store.compact()
    return {"resourceVersion": str(sim.store.version)}


def _set_watches(sim, request):
    sim.watches.too_old = _one_of(request, "tooOld", "status", "event")
    return {}


def _running_watches(sim, _request):
    return [{"resource": watch.resource.plural, "namespace": watch.namespace, "userAgent": watch.user_agent,
             "startedAt": int(watch.started * 1000)} for watch in sim.watches.running()]


def _set_tokens(sim, request):
    sim.tokens = frozenset(request["tokens"])
    return {}


def _set_reviews(sim, request):
    sim.reviews.set(request.get("tokens", {}), request.get("users", {}))
    return {}


def _set_rights(sim, request):
    sim.rights.set(request)
    return {}


def _set_policies(sim, request):
    _one_of(request, "are", "installed", "missing")
    sim.store.policies.set(request)
    return {}


def _prune(sim, request):
    sim.store.pruned_status_fields = frozenset(request["status"])
    return {}


_HANDLERS = {
    ("POST", "fault"): _add_fault,
    ("DELETE", "fault"): _clear_faults,
    ("GET", "fault"): lambda sim, _: sim.faults.describe(),
    ("POST", "outage"): _outage,
    ("POST", "restart"): _restart,
    ("POST", "drop-watches"): _drop_watches,
    ("POST", "compact"): _compact,
    ("POST", "watches"): _set_watches,
    ("GET", "watches"): _running_watches,
    ("GET", "requests"): lambda sim, _: sim.faults.requests(),
    ("POST", "tokens"): _set_tokens,
    ("POST", "reviews"): _set_reviews,
    ("POST", "rights"): _set_rights,
    ("POST", "policies"): _set_policies,
    ("POST", "prune"): _prune,
    ("GET", "reviews"): lambda sim, _: sim.reviews.asked(),
    ("GET", "events"): lambda sim, _: sim.store.list(EVENTS)[0],
    ("GET", "drainrequests"): lambda sim, _: sim.store.list(DRAINREQUESTS)[0],
    ("GET", "timeline"): lambda sim, _: sim.timeline.entries(),
}


def _pods(sim, method, parts, request):
    pod = sim.kubelet.find(*parts[:2])
    if pod is None:
        raise ApiError(404, f"no pod {parts[0]}/{parts[1]} is running")
    if len(parts) == 2 and method == "GET":
        return pod.describe()
    if parts[2:] == ["kubelet-restart"] and method == "POST":
        pod.restart_kubelet(request.get("awaySeconds", 2))
        return {}
    if parts[2:] == ["node-lost"] and method == "POST":
        pod.lose_node()
        return {}
    container = next((c for c in pod.inits + pod.mains if c.name == parts[2]), None) if len(parts) == 4 else None
    if container is None or method != "POST" or parts[3] not in ("kill", "liveness-kill", "restart", "ignore-sigterm"):
        raise ApiError(404, "no such container or operation")
    if parts[3] == "liveness-kill":
        threading.Thread(target=container.liveness_kill, daemon=True).start()
    elif parts[3] == "ignore-sigterm":
        container.ignores_sigterm = True
    elif parts[3] == "kill" and not container.kill(request.get("signal", 9), request.get("reason"),
                                                   request.get("backoffSeconds")):
        raise ApiError(409, "the container is not running")
    elif parts[3] == "restart" and not (pod.terminating() and container.restart_while_terminating()):
        raise ApiError(409, "the pod is not terminating, or the container is running")
    return {}
