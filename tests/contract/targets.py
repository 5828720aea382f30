"""What the suite runs against: the simulator, or a cdc program. Only this file knows the difference."""

import os
import pathlib
import re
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
_SIMULATOR = ["env", f"PYTHONPATH={HERE.parent / 'fakes'}", sys.executable, "-m", "ticdc_sim"]
_PD_S = 5


class Unusable(Exception):
    """The suite cannot run against what the user has named."""


class Simulator:
    """The simulator of one family."""

    version = (8, 5)

    def __init__(self, family):
        self.family = family

    def prepare(self, ticdc, balance_s, lease_s):
        """Starts a cluster's central process. Returns a function that makes a capture's command."""
        options = ["--family", _SIMULATED[self.family], "--changefeeds", "0", "--expect", "1", "--follow-sigstop",
                   "--schema", ",".join(TABLES), "--balance-ms", f"{balance_s}000", "--ttl-ms", f"{lease_s}000"]
        process = ticdc.spawn("simulator", [*_SIMULATOR, "cluster", *options], stdout=subprocess.PIPE)
        with process.stdout:
            greeting = process.stdout.readline().decode()
        assert greeting, "the simulator did not start"
        control = greeting.split()[-1]
        return lambda address, name: [*_SIMULATOR, "capture", "--control", control, "--listen", address]


class Program:
    """A cdc program and a PD."""

    def __init__(self, path, pd, newarch):
        self.path = os.path.abspath(os.path.expanduser(path))
        self.pd = pd.removeprefix("http://").removesuffix("/")
        self.newarch = newarch
        self.family = self.version = None  # set once a capture has been asked
        if not os.path.isfile(self.path) or not os.access(self.path, os.X_OK):
            raise Unusable(f"CDC={path} is not an executable file. Give the path of TiCDC's program cdc.")
        address = re.fullmatch(r"(?:[\w.-]+|\[[0-9a-fA-F:]+\]):([0-9]{1,5})", self.pd)
        if not address or int(address[1]) > 65535:
            raise Unusable(f"PD={pd} is not HOST:PORT. Give one address of a test PD without TLS.")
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
