"""The way of a request through the captures: faults, route table, owner forwarding, maintainer routing with the Host trap.

Claims: no capture opens a connection to another one here; a forward is a call, which fails and counts as the connection would. A route is answered
by the process itself ("self"), by the coordinator ("owner") or by the maintainer's process ("maintainer").

Classic release-8.5 checks the user before it forwards a request, and the owner checks again, so that costs two logins
(cdc/api/v1/api.go and cdc/http.go in tiflow): claim_a_later_classic_version_wants_the_password_for_the_captures.
"""

import json
import re
from collections.abc import Callable
from dataclasses import dataclass, replace

from . import administration, classic_endpoints, endpoints, errors
from .endpoints import Response
from .errors import ApiError, BindError

_FORWARDS_MAX = 2
_LOOPBACK = ("127.0.0.1", "localhost", "[::1]")
_OPEN_IN_CLASSIC = ("/status", "/health", "/metrics")  # the ends of the paths that need no password in any version
_HANDSHAKE_MS = 10000  # Go's limit, which a port without room lets pass
_DIAL_SECONDS = 30  # a forward has no timeout of its own; any wait beyond a client's patience looks the same


@dataclass(frozen=True)
class Request:
    method: str
    target: str  # path and query as sent
    path: str
    query: dict
    headers: dict  # lower-case names
    body: bytes = b""
    has_client_left: Callable[[], bool] = lambda: False
    is_authenticated: bool = False  # by the process that serves it now

    @property
    def forwards(self):
        given = self.headers.get("ticdc-forwardtimes", "0")
        return int(given) if given.isdigit() else 0

    def forwarded(self, sender, host):
        headers = {**self.headers, "host": host, "ticdc-forwardfrom": sender.id, "ticdc-forwardtimes": str(self.forwards + 1)}
        return replace(self, headers=headers, is_authenticated=False)


def _routes():
    table = [
        ("GET", "/status", "self", endpoints.status),
        ("GET", "/metrics", "self", endpoints.process_metrics),
        ("GET", "/config", "self", endpoints.config),
        ("GET", "/api/v1/captures", "owner", endpoints.captures_v1),
        ("GET", "/api/v2/captures", "owner", endpoints.captures_v2),
        ("GET", "/api/v1/changefeeds", "owner", endpoints.changefeeds_v1),
        ("GET", "/api/v2/changefeeds", "owner", endpoints.changefeeds_v2),
        ("GET", "/api/v2/changefeeds/:id", "owner", endpoints.changefeed),
        ("GET", "/api/v2/changefeeds/:id/status", "owner", endpoints.changefeed_status),
        ("GET", "/api/v2/changefeeds/:id/tables", "maintainer", endpoints.tables),
        ("GET", "/api/v2/changefeeds/:id/get_dispatcher_count", "maintainer", endpoints.dispatcher_count),
        ("POST", "/api/v2/changefeeds/:id/move_table", "maintainer", endpoints.move_table),
        ("POST", "/api/v2/changefeeds/:id/move_maintainer", "owner", endpoints.move_maintainer),
        ("POST", "/api/v2/changefeeds/:id/pause", "owner", endpoints.pause),
        ("POST", "/api/v2/changefeeds/:id/resume", "owner", endpoints.resume),
        ("PUT", "/api/v1/captures/drain", "owner", endpoints.drain),
        ("GET", "/api/v1/processors", "owner", endpoints.processors_v1),
        ("GET", "/api/v2/processors", "self", endpoints.processors_v2),
        ("GET", "/api/v2/processors/:id/:id", "self", endpoints.processor),
    ]
    for version in ("v1", "v2"):
        table.append(("GET", f"/api/{version}/status", "self", endpoints.status))
        table.append(("GET", f"/api/{version}/health", "owner", endpoints.health))
        table.append(("POST", f"/api/{version}/owner/resign", "owner", endpoints.resign))
    return table


def _compiled(table):
    return [(method, path, re.compile(path.replace(":id", "([^/]+)")), place, handler) for method, path, place, handler in table]


_ROUTES = _compiled(_routes() + administration.ROUTES)
_CLASSIC_ROUTES = _compiled(classic_endpoints.routes() + administration.CLASSIC_ROUTES)


def match(cluster, request):
    """(name, place, handler, path arguments), or None for an unknown route."""
    for method, path, pattern, place, handler in _CLASSIC_ROUTES if cluster.family.classic else _ROUTES:
        found = pattern.fullmatch(request.path)
        if found and method == request.method and (handler is not endpoints.move_maintainer or cluster.family.moves_maintainers):
            return f"{method} {path}", place, handler, found.groups()
    return None


def serve(cluster, capture, request):
    """What this capture answers. Blocks for as long as it would; takes the lock only in small pieces."""
    cluster.clock.sleep(max(0, capture.responds_ms - cluster.now()) / 1000)
    fault = _fault(cluster, capture, request)
    if fault:
        return fault
    try:
        found = match(cluster, request)
        if not found:
            return Response(404, b"404 page not found", "text/plain")
        name, place, handler, arguments = found
        if cluster.family.classic and cluster.family.is_later and not name.endswith(_OPEN_IN_CLASSIC):
            endpoints.authenticate(cluster, capture, request)
            request = replace(request, is_authenticated=True)
        if handler is endpoints.resign and cluster.family.is_later and cluster.keyspaces:
            endpoints.authenticate_in_keyspace(cluster, capture, request)
        if place == "owner" and not capture.coordinator:
            return _to_owner(cluster, capture, request)
        if place == "maintainer":
            endpoints.check_keyspace_exists(cluster, request)
            if request.method == "POST":
                endpoints.authenticate(cluster, capture, request)
            address = _maintainer_address(cluster, capture, request, arguments[0])
            if address != capture.address:
                return _forward(cluster, capture, request, address)
        return handler(cluster, capture, request, *arguments)
    except ApiError as error:
        kind = "text/plain; charset=utf-8" if isinstance(error, BindError) else "application/json; charset=utf-8"
        return Response(error.status, error.body(), kind)


def _to_owner(cluster, capture, request):
    return _forward(cluster, capture, request, _owner_address(cluster))


def _owner_address(cluster):
    cluster.clock.sleep(cluster.etcd_wait_ms() / 1000)  # who coordinates is read there, each time
    with cluster.lock:
        leader_id = cluster.election.leader_id()
        leader = cluster.registered(leader_id)
    if not leader_id:
        raise ApiError("", "election: no leader")
    if not leader:
        raise ApiError("CDC:ErrOwnerNotFound", "owner not found")
    return leader.address


def _forward(cluster, capture, request, address):
    if request.forwards > _FORWARDS_MAX:
        raise errors.cluster_unavailable()
    return _call(cluster, capture, address, request.forwarded(capture, address))


def _call(cluster, caller, address, request):
    with cluster.lock:
        peer, is_silent = cluster.by_address(address), cluster.is_silent(address)
    if is_silent:
        cluster.clock.sleep(_DIAL_SECONDS)
        raise errors.dial_error(request.method, address, request.target, "i/o timeout")
    if not peer:
        raise errors.dial_error(request.method, address, request.target)
    stays_open = caller.tls and request.headers.get("connection", "").lower() != "close"  # a forward copies all headers
    try:
        with peer.listener.connection(_HANDSHAKE_MS, left_open_by=caller if stays_open else None):
            response = serve(cluster, peer, request)
    except TimeoutError:
        raise ApiError("", f'{request.method.title()} "https://{address}{request.target}": net/http: TLS handshake timeout') from None
    if response.action == "reset" or not peer.serving():
        raise ApiError("", f'{request.method.title()} "http://{address}{request.target}": EOF')
    return response


def _maintainer_address(cluster, capture, request, changefeed_id):
    """The process fetches the detail from itself, at the address in the Host header; an error there decodes to an empty detail.

    A later version asks the coordinator (getChangeFeed in api/v2/helper.go). That request has no credentials either,
    but needs them there: claim_a_later_version_wants_the_password_for_reads_and_cannot_move_a_table."""
    path = f"/api/v2/changefeeds/{changefeed_id}"
    host = _owner_address(cluster) if cluster.family.is_later else request.headers.get("host", "")
    itself = Request("GET", path, path, request.query, {"host": host})
    endpoints.check_name(changefeed_id)
    response = _call(cluster, capture, capture.address if _is_own_loopback(capture, host) else host, itself)
    try:
        address = json.loads(response.body).get("maintainer_addr", "")
    except (ValueError, AttributeError):
        address = ""
    if not address:
        raise errors.no_maintainer(changefeed_id)
    return address


def _is_own_loopback(capture, host):
    """True if the process reaches itself at this address, as in a pod of its own."""
    name, _, port = host.rpartition(":")
    return name in _LOOPBACK and port == capture.address.rpartition(":")[2]


def _fault(cluster, capture, request):
    with cluster.lock:
        fault = cluster.faults.take_http(capture, request.method, request.path)
    if not fault:
        return None
    action, delay_seconds = fault["action"], fault.get("delay_ms", 1000) / 1000
    status = fault.get("status", 500 if action == "status" else 200)
    if action == "slow":
        cluster.clock.sleep(delay_seconds)
        return None
    if action == "status":
        default = ApiError("CDC:ErrUnknown", "injected", status).body()
        return Response(status, fault["body"].encode() if "body" in fault else default, "application/json; charset=utf-8")
    if action == "garbage":
        return Response(status, b"<html><body>upstream connect error</body></html>", "text/html")
    if action == "empty":
        return Response(status)
    return Response(status, b'{"total":3,"items":[{"id":"', "application/json; charset=utf-8", action, fault)
