"""A MariaDB in a temporary folder, as the downstream. It needs no root, and listens only on loopback."""

import contextlib
import os
import pathlib
import secrets
import shutil
import subprocess
import tempfile
from collections.abc import Iterator

from option_file import Login
from ports import reserve_port
from sql import SqlError, run_sql
from targets import Unusable
from waiting import until

_START_S = 40
# The data need not survive a crash, and a disk's syncs would add to the measured delays.
_SETTINGS = ("--innodb-flush-log-at-trx-commit=0", "--innodb-flush-method=nosync", "--innodb-log-file-size=16M",
             "--innodb-file-per-table=0", "--skip-sync-frm", "--max-connections=2000", "--skip-name-resolve")


def _find(program: str) -> str:
    # The server is in sbin, which an ordinary user's PATH lacks.
    path = shutil.which(program, path=f"{os.environ.get('PATH', '')}:/usr/sbin:/usr/libexec")
    if not path:
        raise Unusable(f"The program {program} is missing. Install MariaDB's server, or name another downstream with "
                       "DOWNSTREAM=down.cnf. Debian's package is mariadb-server-core.")
    return path


def _failure(log: pathlib.Path) -> Unusable:
    lines = log.read_text(errors="replace").splitlines()
    errors = [line for line in lines if "ERROR" in line]
    return Unusable(f"MariaDB does not start: {(errors or lines or ['no message'])[0]}. "
                    "Name another downstream with DOWNSTREAM=down.cnf.")


def _accepts(login: Login) -> bool:
    try:
        return bool(run_sql(login, "SELECT 1"))
    except SqlError:
        return False


@contextlib.contextmanager
def mariadb(name: str = "MariaDB") -> Iterator[Login]:
    """Yields a login with all rights."""
    installer, program = _find("mariadb-install-db"), _find("mariadbd")
    with contextlib.ExitStack() as stack:
        folder = pathlib.Path(stack.enter_context(tempfile.TemporaryDirectory(prefix="ticdc-drain-mariadb-")))
        login = Login(name, "127.0.0.1", reserve_port(stack), "bench", secrets.token_hex(16))
        (folder / "init.sql").write_text(f"CREATE USER bench IDENTIFIED BY '{login.password}';\n"
                                         "GRANT ALL ON *.* TO bench WITH GRANT OPTION;\n")
        log = stack.enter_context((folder / "log").open("wb"))
        as_root = ["--user=root"] if os.geteuid() == 0 else []
        common = ["--no-defaults", f"--datadir={folder}/data", f"--tmpdir={folder}", *as_root, *_SETTINGS]
        if subprocess.run([installer, *common, "--skip-test-db"], stdin=subprocess.DEVNULL, stdout=log, stderr=log,
                          start_new_session=True, check=False).returncode:
            raise _failure(folder / "log")
        # The socket's path is relative to the data, because a long TMPDIR would exceed its limit.
        command = [program, *common, "--bind-address=127.0.0.1", f"--port={login.port}",
                   "--socket=./socket", f"--pid-file={folder}/pid", f"--init-file={folder}/init.sql"]
        server = stack.enter_context(subprocess.Popen(command, stdin=subprocess.DEVNULL, stdout=log, stderr=log,
                                                      start_new_session=True))
        stack.callback(server.kill)
        until("MariaDB accepts a login", lambda: server.poll() is not None or _accepts(login), _START_S)
        if server.poll() is not None:
            raise _failure(folder / "log")
        yield login
