"""The record of pauses and resumes in the metrics, which the new architecture has since v8.5.7.

Only the process that was the coordinator records a request, and it keeps the entry after it has resigned. So the record
is spread over all processes, and each part ends with its process. An entry's time is the end of its request. The result
is "failed" if the request was refused, or if its client has left, although a pause then still takes effect.

See ChangefeedOperationMiddleware, and claim_the_coordinator_records_each_pause_and_resume.
Not simulated: the entries of other operations, such as a creation.
"""

import base64
import collections
import contextlib
import itertools

from .errors import ApiError

_ENTRIES_MAX = 100
CLIENT_LEFT = "context canceled"


class Record:
    """The entries of one process."""

    def __init__(self):
        self.entries = collections.deque(maxlen=_ENTRIES_MAX)  # of (labels, unix milliseconds)
        self._event_ids = itertools.count(1)

    def add(self, labels, unix_ms):
        self.entries.append((dict(sorted({**labels, "event_id": next(self._event_ids)}.items())), unix_ms))


def _username(request):
    try:
        login = base64.b64decode(request.headers.get("authorization", "").removeprefix("Basic ")).decode()
    except ValueError:
        login = ""
    return login.partition(":")[0] or "anonymous"


@contextlib.contextmanager
def recorded(cluster, capture, request, operation, changefeed_id):
    """Records the request that the block serves. Yields the labels, in which the block may set details and error."""
    labels = {"changefeed": changefeed_id, "details": "", "error": "", "namespace": "default", "operation": operation,
              "username": _username(request)}
    try:
        yield labels
    except ApiError as error:
        labels["error"] = " ".join(error.message.split())
        raise
    finally:
        if not labels["error"] and request.has_client_left():
            labels["error"] = CLIENT_LEFT
        if cluster.family.records_operations:
            with cluster.lock:
                capture.operations.add({**labels, "result": "failed" if labels["error"] else "success"},
                                       cluster.unix_ms())


def pause_details(state):
    return f"previous_state={state}"


def resume_details(start_tso, checkpoint_tso):
    return f"overwrite_checkpoint_ts={str(bool(start_tso)).lower()} new_checkpoint_ts={start_tso or checkpoint_tso}"
