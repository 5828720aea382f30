"""SQL sessions through the mysql client. The password reaches it in a file that exists only in memory."""

import contextlib
import ctypes
import os
import re
import select
import shutil
import subprocess
import time
from collections.abc import Iterator

from option_file import Login
from targets import Unusable

QUERY_S = 20
_END = "end of the statements"
_OPTIONS = ("--batch", "--skip-column-names", "--unbuffered", "--skip-reconnect", "--connect-timeout=10",
            "--init-command=SET autocommit = 1")
_DENIED = (1044, 1142, 1143)  # a database, a table, a column
_TLS_FAILED = 2026
_MFD_CLOEXEC = 1


class SqlError(Exception):
    """A statement has failed, or has had no response. The session has ended."""

    def __init__(self, login: Login, text: str) -> None:
        super().__init__(f"{login.name}: {text}")
        code = re.match(r"ERROR (\d+)", text)
        self.is_denial = code is not None and int(code[1]) in _DENIED
        self.is_tls_failure = code is not None and int(code[1]) == _TLS_FAILED


def find_client() -> str:
    """Returns the path of MariaDB's or MySQL's client."""
    client = shutil.which("mariadb") or shutil.which("mysql")
    if not client:
        raise Unusable("Neither the program mariadb nor mysql is in PATH. Install either client. "
                       "Debian's package is mariadb-client-core.")
    return client


class Session:
    """One connection, for one thread."""

    def __init__(self, login: Login, client: subprocess.Popen[bytes]) -> None:
        self._login = login
        self._client = client

    def run(self, statements: str, seconds: float = QUERY_S) -> list[list[str]]:
        """Returns the rows of all statements. The last statement has no semicolon."""
        assert self._client.stdin and self._client.stdout
        with contextlib.suppress(BrokenPipeError):  # the client has ended, and its output says why
            self._client.stdin.write(f"{statements};\nSELECT '{_END}';\n".encode())
        deadline = time.monotonic() + seconds
        output, readable = bytearray(), select.poll()
        readable.register(self._client.stdout, select.POLLIN)
        while not output.endswith(f"{_END}\n".encode()):
            if not readable.poll(1000 * max(deadline - time.monotonic(), 0)):
                self._client.kill()
                raise SqlError(self._login, f"no response within {seconds} s")
            part = self._client.stdout.read(65536)
            if not part:
                raise SqlError(self._login, self._last_error())
            output += part
        return [line.split("\t") for line in output.decode(errors="replace").splitlines()[:-1]]

    def _last_error(self) -> str:
        assert self._client.stderr
        lines = self._client.stderr.read().decode(errors="replace").splitlines()
        errors = [line for line in lines if line.startswith("ERROR ")]
        return (errors or lines or ["the client has ended without a message"])[-1]


def _create_memory_file() -> int:
    """A Python that is built for an old glibc, as conda-forge's is, has no os.memfd_create."""
    descriptor: int = ctypes.CDLL(None, use_errno=True).memfd_create(b"options", _MFD_CLOEXEC)
    if descriptor < 0:
        raise OSError(ctypes.get_errno(), os.strerror(ctypes.get_errno()))
    return descriptor


@contextlib.contextmanager
def connect(login: Login) -> Iterator[Session]:
    """The client has its own session, so that Ctrl-C does not cut a statement in half."""
    # MYSQL_PWD and the login file, ~/.mylogin.cnf, could override the option file.
    environment = {name: value for name, value in os.environ.items() if not name.startswith("MYSQL_")}
    environment["MYSQL_TEST_LOGIN_FILE"] = "/nonexistent"
    with open(_create_memory_file(), "wb", buffering=0) as options:
        os.fchmod(options.fileno(), 0o600)  # the client ignores a file that all users may write
        options.write(login.option_file().encode(errors="surrogateescape"))
        command = [find_client(), f"--defaults-file=/dev/fd/{options.fileno()}", *_OPTIONS]
        with subprocess.Popen(command, bufsize=0, stdin=subprocess.PIPE, stdout=subprocess.PIPE, stderr=subprocess.PIPE,
                              env=environment, pass_fds=[options.fileno()], start_new_session=True) as client:
            try:
                yield Session(login, client)
            finally:
                client.kill()


def run_sql(login: Login, statements: str, seconds: float = QUERY_S) -> list[list[str]]:
    """Runs statements in a session of their own."""
    with connect(login) as session:
        return session.run(statements, seconds)
