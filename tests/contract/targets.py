"""What the suite runs against: the simulator, or a cdc program. Only this file knows the difference."""

import os
import pathlib
import re
import shutil
import subprocess
import sys

from capture import request
from waiting import BadResponse

HERE = pathlib.Path(__file__).resolve().parent
SQL_FILE = HERE / "tables.sql"
TABLES = re.findall(r"^CREATE TABLE IF NOT EXISTS (\S+)", SQL_FILE.read_text(encoding="utf-8"), re.MULTILINE)
SPLIT_TABLE = TABLES[-1]  # it has several regions

CLASSIC, NATIVE, UNDRAINABLE, MANAGED = FAMILIES = ("classic", "native", "undrainable", "managed")
_SIMULATED = {CLASSIC: "C", NATIVE: "N1", UNDRAINABLE: "N0", MANAGED: "M"}
LATER_SIMULATED = {CLASSIC: "C2", NATIVE: "N2"}
_SIMULATOR = ["env", f"PYTHONPATH={HERE.parent / 'fakes'}", sys.executable, "-m", "ticdc_sim"]
_PD_S = 5
_SQL_S = 60


class Unusable(Exception):
    """The suite cannot run against what the user has named."""


def _is_address(text: str) -> bool:
    address = re.fullmatch(r"(?:[\w.-]+|\[[0-9a-fA-F:]+\]):([0-9]{1,5})", text)
    return bool(address) and int(address[1]) <= 65535


class Simulator:
    """The simulator of one family."""

    version = (8, 5)
    has_tidb = True

    def __init__(self, family, is_later=False):
        self.family = family
        self.is_later = is_later

    def prepare(self, ticdc, balance_s, lease_s):
        """Starts a cluster's central process. Returns a function that makes a capture's command."""
        family = (LATER_SIMULATED if self.is_later else _SIMULATED)[self.family]
        options = ["--family", family, "--changefeeds", "0", "--expect", "1", "--follow-sigstop",
                   "--schema", ",".join(TABLES), "--balance-ms", f"{balance_s}000", "--ttl-ms", f"{lease_s}000"]
        process = ticdc.spawn("simulator", [*_SIMULATOR, "cluster", *options], stdout=subprocess.PIPE)
        with process.stdout:
            greeting = process.stdout.readline().decode()
        assert greeting, "the simulator did not start"
        control = ticdc.control = greeting.split()[-1]
        return lambda address, name: [*_SIMULATOR, "capture", "--control", control, "--listen", address]

    def with_password(self, ticdc, command: list[str], address: str) -> list[str]:
        """Returns the command of a capture that has client-user-required."""
        request(ticdc.control, "POST", "/sim/fault", {"name": "auth_401", "capture": address})
        return command

    def create_table(self, ticdc, name: str) -> None:
        """The simulated table belongs to all changefeeds."""
        request(ticdc.control, "POST", "/sim/table", {})

    def drop_tables(self, names: list[str]) -> None:
        """They end with the simulator."""


class Program:
    """A cdc program and a PD, and for some claims a TiDB."""

    def __init__(self, path, pd, newarch, tidb=""):
        self.path = os.path.abspath(os.path.expanduser(path))
        self.pd = pd.removeprefix("http://").removesuffix("/")
        self.newarch = newarch
        self.tidb = tidb
        self.has_tidb = bool(tidb)
        self.family = self.version = self.is_later = None  # set once a capture has been asked
        if not os.path.isfile(self.path) or not os.access(self.path, os.X_OK):
            raise Unusable(f"CDC={path} is not an executable file. Give the path of TiCDC's program cdc.")
        if not _is_address(self.pd):
            raise Unusable(f"PD={pd} is not HOST:PORT. Give one address of a test PD without TLS.")
        if tidb and not _is_address(tidb):
            raise Unusable(f"TIDB={tidb} is not HOST:PORT. Give the address of that PD's test TiDB.")
        if tidb and not shutil.which("mysql"):
            raise Unusable("TIDB needs the program mysql. Install a MySQL client, or leave TIDB out.")
        try:
            request(self.pd, "GET", "/pd/api/v1/version", seconds=_PD_S)
        except BadResponse as error:
            raise Unusable(f"PD={pd} does not respond: {error}. Start the test PD, or correct the address. "
                           "PD's usual client port is 2379.") from None

    def prepare(self, ticdc, balance_s, lease_s):
        """Writes a cluster's configuration. Returns a function that makes a capture's command."""
        lines = [f"capture-session-ttl = {lease_s}"]
        if not self.newarch:
            lines += ["[debug.scheduler]", f'check-balance-interval = "{balance_s}s"']
        config = ticdc.folder / "cdc.toml"
        config.write_text("\n".join(lines) + "\n", encoding="utf-8")
        command = [self.path, "server", "--pd", f"http://{self.pd}", "--config", str(config),
                   "--cluster-id", ticdc.cluster_id, "--gc-ttl", str(ticdc.gc_ttl_s)]
        if self.newarch:
            command.append("--newarch")
        return lambda address, name: [*command, "--addr", address, "--advertise-addr", address,
                                      "--data-dir", str(ticdc.folder / "data" / name)]

    def with_password(self, ticdc, command: list[str], address: str) -> list[str]:
        """Returns the command of a capture that has client-user-required."""
        plain, guarded = ticdc.folder / "cdc.toml", ticdc.folder / "cdc-with-password.toml"
        security = '[security]\nclient-user-required = true\nclient-allowed-user = ["nobody"]\n'
        guarded.write_text(plain.read_text(encoding="utf-8") + security, encoding="utf-8")
        return [str(guarded) if word == str(plain) else word for word in command]

    def create_table(self, ticdc, name: str) -> None:
        self._run_sql(f"CREATE TABLE {name} (id INT PRIMARY KEY)")

    def drop_tables(self, names: list[str]) -> None:
        if names:
            self._run_sql(f"DROP TABLE IF EXISTS {', '.join(names)}")

    def _run_sql(self, statement: str) -> None:
        host, _, port = self.tidb.rpartition(":")
        command = ["mysql", "--protocol=TCP", f"--host={host.strip('[]')}", f"--port={port}", "--user=root"]
        done = subprocess.run(command, input=statement, capture_output=True, text=True, check=False, timeout=_SQL_S)
        if done.returncode:
            raise Unusable(f"TIDB={self.tidb} has not run {statement[:60]}: {done.stderr.strip()}")
