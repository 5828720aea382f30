"""Debian's docker-registry on loopback, behind a front that serves TLS, demands a login and allows only ACCOUNT/NAME.

As Docker Hub is reported to do, the front answers 401 to a longer name, also after a login.
"""
import base64
import contextlib
import http.client
import http.server
import json
import os
import re
import socket
import ssl
import subprocess
import sys
import threading
import time

import rendering

sys.path.append(os.path.join(rendering.ROOT, "tests", "e2e"))
from certificates import make_authority, sign  # noqa: E402

USER, PASSWORD = "jane", "secret"
LOGIN = "Basic " + base64.b64encode(f"{USER}:{PASSWORD}".encode()).decode()
ALLOWED_PATH = re.compile(r"/v2/([^/]+/[^/]+/(blobs|manifests|tags)/.*)?")


class Front(http.server.BaseHTTPRequestHandler):
    protocol_version = "HTTP/1.1"

    def handle(self):
        with contextlib.suppress(ConnectionError):  # a client that was refused hangs up
            super().handle()

    def read_body(self):
        if "Transfer-Encoding" not in self.headers:
            return self.rfile.read(int(self.headers.get("Content-Length", 0)))
        body = b""
        while size := int(self.rfile.readline(), 16):
            body += self.rfile.read(size)
            self.rfile.readline()
        self.rfile.readline()
        return body

    def respond(self, status, headers, body):
        self.send_response_only(status)
        for name, value in {"Content-Length": len(body), **headers}.items():
            if name != "Transfer-Encoding":
                self.send_header(name, value)
        self.end_headers()
        if self.command != "HEAD":
            self.wfile.write(body)

    def serve(self):
        body = self.read_body()
        is_logged_in = self.headers["Authorization"] == LOGIN
        if not is_logged_in or not ALLOWED_PATH.fullmatch(self.path):
            refusal = {"errors": [{"code": "UNAUTHORIZED", "message": "authentication required"}]}
            self.respond(401, {"WWW-Authenticate": 'Basic realm="registry"'}, json.dumps(refusal).encode())
            return
        headers = {name: ", ".join(self.headers.get_all(name)) for name in self.headers if name != "Transfer-Encoding"}
        with contextlib.closing(http.client.HTTPConnection("registry")) as backend:
            backend.sock = connect(self.server.backend)
            backend.request(self.command, self.path, body, headers)
            response = backend.getresponse()
            self.respond(response.status, dict(response.getheaders()), response.read())

    do_GET = do_HEAD = do_POST = do_PATCH = do_PUT = serve


def connect(path):
    """Waits for a registry that is still starting."""
    connection = socket.socket(socket.AF_UNIX)
    deadline = time.monotonic() + 30
    while connection.connect_ex(path):
        if time.monotonic() > deadline:
            raise TimeoutError(f"docker-registry does not listen at {path}")
        time.sleep(0.05)
    return connection


@contextlib.contextmanager
def running(folder):
    """Yields the registry's host, and the file of the authority that has signed its certificate."""
    authority = make_authority(folder)
    tls = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
    tls.load_cert_chain(*sign(folder, "registry", ["127.0.0.1"]))
    with http.server.ThreadingHTTPServer(("127.0.0.1", 0), Front) as front:
        front.socket = tls.wrap_socket(front.socket, server_side=True)
        front.backend = f"{folder}/registry.sock"
        with open(f"{folder}/registry.json", "w", encoding="utf-8") as file:
            json.dump({"version": "0.1", "storage": {"filesystem": {"rootdirectory": f"{folder}/registry"}},
                       "http": {"net": "unix", "addr": front.backend, "relativeurls": True}}, file)
        with subprocess.Popen([os.path.join(rendering.BIN, "docker-registry"), "serve", file.name],
                              stdout=subprocess.DEVNULL, stderr=subprocess.DEVNULL, env={}) as backend:
            threading.Thread(target=front.serve_forever).start()
            try:
                yield f"127.0.0.1:{front.server_port}", authority
            finally:
                front.shutdown()
                backend.kill()
