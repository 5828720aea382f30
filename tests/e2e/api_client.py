"""The scenarios' client of kube-sim. It keeps its connections, because they poll, and a TLS handshake costs many times
as much as a request."""

import contextlib
import http.client
import json
import queue
import urllib.parse

TIMEOUT_S = 30


class ApiError(Exception):
    def __init__(self, status, body):
        super().__init__(f"{status}: {body[:300]}")
        self.status = status


def request_parts(method, body, token):
    """The body and the headers of a request with JSON."""
    headers = {"Content-Type": "application/merge-patch+json" if method == "PATCH" else "application/json"}
    if token:
        headers["Authorization"] = f"Bearer {token}"
    return None if body is None else json.dumps(body).encode(), headers


class ApiClient:
    """Threads may share it. kube-sim ends no idle connection, so no request is ever sent twice."""

    def __init__(self, url, tls):
        self._address = urllib.parse.urlsplit(url).netloc
        self._tls = tls
        self._idle = queue.SimpleQueue()

    def call(self, method, path, body=None, token=None):
        """The response's JSON. Raises ApiError on an error status, and OSError if there is no response."""
        data, headers = request_parts(method, body, token)
        connection = self._take_connection()
        try:
            connection.request(method, path, data, headers)
            response = connection.getresponse()
            text = response.read().decode()
        except BaseException:
            connection.close()
            raise
        self._idle.put(connection)
        if response.status >= 300:
            raise ApiError(response.status, text)
        return json.loads(text)

    def close(self):
        with contextlib.suppress(queue.Empty):
            while True:
                self._idle.get_nowait().close()

    def _take_connection(self):
        try:
            return self._idle.get_nowait()
        except queue.Empty:
            return http.client.HTTPSConnection(self._address, timeout=TIMEOUT_S, context=self._tls)
