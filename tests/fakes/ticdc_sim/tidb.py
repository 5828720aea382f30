"""The TiDB at which a TiCDC with client-user-required checks a user, by a new login for each request.

The fault auth_401 has the account, and the fault tidb has the server's trouble. Each login that reaches the server is
an event "login" of the judge. Not simulated: several servers, and the end of a lock after its days.
"""

import base64

from .errors import ApiError

STATES = ("absent", "refusing", "silent")  # not listed in PD; listed with a closed port; accepts and sends nothing
_CLASSIC_TIMEOUT_MS = 2000  # the new architecture waits for ever
_POLL_SECONDS = 0.1
_NOT_LISTED = "tidb instance not found in topology, please check if the tidb is running"
_NOT_OPENED = "[CDC:ErrMySQLConnectionError]fail to open MySQL connection: "
_ERRORS = {
    "refusing": "dial tcp 127.0.0.1:4000: connect: connection refused",
    "silent": "context deadline exceeded",
    "denied": "Error 1045 (28000): Access denied for user '{user}'@'127.0.0.1' (using password: YES)",
    "locked": "Error 3955 (HY000): Access denied for user '{user}'@'%'. Account is blocked for 3 day(s) "
              "(3 day(s) remaining) due to {locks_after} consecutive failed logins.",
}


def verify(cluster, account, request):
    """Raises TiCDC's 401 unless TiDB accepts the user of this request. Called without the lock."""
    authorization = request.headers.get("authorization", "")
    name, colon, password = (_decode(authorization.removeprefix("Basic ")) or b"").partition(b":")
    user = name.decode(errors="replace")
    if not colon:
        raise ApiError("CDC:ErrCredentialNotFound",
                       "credential not found: please specify the user and password via authorization header", 401)
    if user != account.get("user"):
        raise _unauthorized(user, "The user is not allowed." if user else "Empty username is not allowed.")
    result = _connect(cluster) or _log_in(cluster, account, password, request)
    if result == "denied" and (decoded := _decode(password)):
        result = _log_in(cluster, account, decoded, request)  # TiCDC also accepts a password in base64
    if result == "absent":
        raise _unauthorized(user, _NOT_LISTED) if cluster.family.classic else ApiError("", _NOT_LISTED, 401)
    if result != "accepted":
        raise _unauthorized(user, _NOT_OPENED + _ERRORS[result].format(**account))


def _unauthorized(user, cause):
    return ApiError("CDC:ErrUnauthorized", f"user {user} unauthorized, error: {cause}", 401)


def _decode(text):
    try:
        return base64.b64decode(text, validate=True)
    except ValueError:
        return None


def _connect(cluster):
    """Returns the state that keeps TiCDC from the server, or None."""
    deadline_ms = cluster.now() + (_CLASSIC_TIMEOUT_MS if cluster.family.classic else float("inf"))
    while True:
        with cluster.lock:
            state = (cluster.faults.find("tidb") or {}).get("state")
        if state != "silent" or cluster.now() >= deadline_ms:
            return state
        cluster.clock.sleep(_POLL_SECONDS)


def _log_in(cluster, account, password, request):
    with cluster.lock:
        limit = account.get("locks_after", float("inf"))
        failures = account.get("failures", 0)
        if failures < limit and password == account.get("password", "").encode():
            account["failures"] = 0
            result = "accepted"
        else:
            account["failures"] = failures + 1
            result = "locked" if account["failures"] >= limit else "denied"
        cluster.judge.event("login", result=result, request=f"{request.method} {request.path}")
        return result
