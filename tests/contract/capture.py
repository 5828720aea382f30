"""One TiCDC process, as seen from outside: its HTTP API, its metrics, and signals."""

import contextlib
import http.client
import json
import signal
import subprocess
from dataclasses import dataclass

from waiting import BadResponse

TABLE_GAUGES = (
    "ticdc_processor_num_of_tables",
    "ticdc_dispatchermanager_table_dispatcher_count",
    "ticdc_dispatchermanager_table_event_dispatcher_count",
)
MAINTAINER_GAUGES = ("ticdc_changefeed_maintainer_counter",)
WRITE_GATE = "ticdc_server_capture_write_gate_state"
_REQUEST_S = 20
_EXIT_S = 30


@dataclass
class Response:
    """An HTTP response of any status."""

    status: int
    content_type: str
    text: str

    def json(self):
        """Returns the body's value."""
        try:
            return json.loads(self.text)
        except ValueError:
            raise BadResponse(f"not JSON: {self.status} {self.text[:300]}") from None

    def refusal(self):
        """Returns the status and TiCDC's error code."""
        return self.status, self.json().get("error_code")


def _describe(error: Exception) -> str:
    """The text of a bad status line is the server's raw bytes. A closed connection also counts as such a line."""
    has_bad_line = isinstance(error, (http.client.BadStatusLine, http.client.UnknownProtocol))
    if has_bad_line and not isinstance(error, http.client.RemoteDisconnected):
        return "the response is not HTTP"
    return str(error)


def request(address, method, path, body=None, seconds=_REQUEST_S, headers=()):
    """Sends one request, never through a proxy."""
    connection = http.client.HTTPConnection(address, timeout=seconds)
    try:
        text = None if body is None else json.dumps(body)
        connection.request(method, path, text, {"Content-Type": "application/json", **dict(headers)})
        response = connection.getresponse()
        return Response(response.status, response.headers.get_content_type(), response.read().decode(errors="replace"))
    except (OSError, http.client.HTTPException) as error:
        raise BadResponse(f"{method} {address}{path}: {_describe(error)}") from None
    finally:
        connection.close()


def samples(metrics, names):
    """Returns the values of all series with one of these names."""
    lines = [line for line in metrics.splitlines() if line.replace("{", " ").partition(" ")[0] in names]
    return [float(line.rpartition(" ")[2]) for line in lines]


def total(metrics, names):
    """Returns the sum of these series. A process exports none of them before it has had work."""
    if not samples(metrics, ["process_start_time_seconds"]):
        raise BadResponse(f"not the metrics of a process: {metrics[:300]!r}")
    return int(sum(samples(metrics, names)))


class Capture:
    """The process is None if a kubelet runs it."""

    def __init__(self, address, process=None):
        self.address = address
        self.process = process
        self.id = None  # set once the capture is listed

    def request(self, method, path, body=None):
        """Returns the response, whatever its status."""
        return request(self.address, method, path, body)

    def call(self, method, path, body=None, status=200):
        """Returns the response, which must have this status."""
        response = self.request(method, path, body)
        if response.status != status:
            raise BadResponse(f"{method} {path}: {response.status} {' '.join(response.text.split())[:300]}")
        return response

    def get(self, path):
        """Returns the JSON value at this path."""
        return self.call("GET", path).json()

    def liveness(self):
        """Returns 0 if alive, 1 if marked or draining, and 2 if stopping."""
        return self.get("/api/v1/status")["liveness"]

    def metrics(self):
        """Returns the text of the metrics."""
        return self.call("GET", "/metrics").text

    def tables(self):
        """Returns how many tables the process says it has."""
        return total(self.metrics(), TABLE_GAUGES)

    def maintainers(self):
        """Returns how many maintainers the process says it has."""
        return total(self.metrics(), MAINTAINER_GAUGES)

    @contextlib.contextmanager
    def frozen(self):
        """Suspends the process. A move away from it then stays half done, however small the table is."""
        self.process.send_signal(signal.SIGSTOP)
        try:
            yield
        finally:
            self.process.send_signal(signal.SIGCONT)

    def stop(self, number=signal.SIGTERM):
        """Sends the signal, and waits for the exit."""
        self.process.send_signal(number)
        try:
            self.process.wait(_EXIT_S)
        except subprocess.TimeoutExpired:
            raise AssertionError(f"the process still runs {_EXIT_S} s after {number.name}") from None
