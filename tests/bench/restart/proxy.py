"""A MySQL proxy between TiCDC and the downstream. It records when each mark is committed, and plays the sink's faults.

It needs no trigger in the downstream, which may be a TiDB. It reads the protocol without TLS or compression, and
TiCDC uses neither unless its sink URI asks for them. A held statement whose sender disconnects is never sent.
"""

import asyncio
import contextlib
import dataclasses
import math
import os
import pathlib
import threading
import time
from collections.abc import Iterator

from faults import Fault, Slowness, find_sync_points
from handshake import Passwords, salt_of
from marks import Arrival, Mark, find_marks
from option_file import Login

_HEADER = 4
_OK, _ERROR = 0x00, 0xFF
_IN_TRANSACTION, _MORE_RESULTS = 0x1, 0x8  # flags of an OK packet's status
_INTEGER_SIZES = {0xFC: 3, 0xFD: 4, 0xFE: 9}  # of a length-encoded integer, by its first byte


@dataclasses.dataclass(frozen=True)
class Sickness:
    """A fault, and what it strikes: these tables everywhere, or all tables in the process with this pid."""

    fault: Fault
    tables: frozenset[int] = frozenset()
    pid: int | None = None


def _packet_size(beginning: bytes | bytearray) -> int:
    return _HEADER + int.from_bytes(beginning[:3], "little")


async def _read_packet(reader: asyncio.StreamReader) -> bytes:
    header = await reader.readexactly(_HEADER)
    return header + await reader.readexactly(_packet_size(header) - _HEADER)


def _status_of(ok_packet: bytes) -> int:
    position = _HEADER + 1
    for _ in ("affected rows", "last insert id"):
        position += _INTEGER_SIZES.get(ok_packet[position], 1)
    return int.from_bytes(ok_packet[position:position + 2], "little")


def _has_connection(pid: int, own_port: int, peer_port: int) -> bool:
    """True if the process has this connection. All pods connect from one address, so only /proc tells them apart."""
    for line in pathlib.Path("/proc/net/tcp").read_text().splitlines()[1:]:
        _, own, peer, *_, inode = line.split()[:10]
        if own.endswith(f":{own_port:04X}") and peer.endswith(f":{peer_port:04X}"):
            return f"socket:[{inode}]" in _open_files(pid)
    return False


def _open_files(pid: int) -> Iterator[str]:
    with contextlib.suppress(OSError):  # the process has ended
        for descriptor in os.listdir(f"/proc/{pid}/fd"):
            with contextlib.suppress(OSError):  # the process has closed this file
                yield os.readlink(f"/proc/{pid}/fd/{descriptor}")


class _Connection:
    """One connection of TiCDC. Its requests and responses alternate."""

    def __init__(self, proxy: "Proxy", reader: asyncio.StreamReader, writer: asyncio.StreamWriter) -> None:
        self._proxy = proxy
        self._reader, self._writer = reader, writer
        self._salt: bytes | None = None
        self._is_logged_in = False
        self._uncommitted: set[Mark] = set()
        self._belongs_to: dict[int, bool] = {}  # by pid

    async def serve(self) -> None:
        with contextlib.closing(self._writer), contextlib.suppress(OSError, EOFError):
            server_reader, server_writer = await asyncio.open_connection(*self._proxy.server)
            requests = asyncio.create_task(self._pass_requests(server_writer))
            try:
                await self._pass_responses(server_reader)
            finally:
                requests.cancel()
                server_writer.close()

    async def _pass_requests(self, server: asyncio.StreamWriter) -> None:
        with contextlib.suppress(OSError, EOFError):
            while True:
                packet = await _read_packet(self._reader)
                if self._salt and not self._is_logged_in:
                    packet = self._proxy.passwords.translate(packet, self._salt)
                marks = find_marks(packet)
                await self._hold(packet, marks)
                self._uncommitted |= marks
                if packet[_HEADER + 1:].upper().startswith(b"ROLLBACK"):
                    self._uncommitted.clear()
                server.write(packet)
        # The response to the last request may still report a commit, so only this direction ends.
        with contextlib.suppress(OSError):
            server.write_eof()

    async def _hold(self, packet: bytes, marks: set[Mark]) -> None:
        """Raises EOFError if TiCDC disconnects meanwhile."""
        self._proxy.sync_points |= find_sync_points(packet)
        hold_s = self._hold_s(packet, marks)
        self._proxy.has_held |= hold_s > 0
        until_s = time.time() + hold_s
        while (self._proxy.sickness or self._proxy.slowness) and time.time() < until_s:
            await asyncio.sleep(min(until_s - time.time(), 0.1))
            if self._reader.at_eof() or self._reader.exception():
                raise EOFError()

    def _hold_s(self, packet: bytes, marks: set[Mark]) -> float:
        sickness = self._proxy.sickness
        if not sickness:
            return self._proxy.slowness.hold_s(packet) if self._proxy.slowness else 0
        if sickness.fault.holds_ddls and b"ADD INDEX" in packet.upper():
            return math.inf
        is_in_sick_pod = bool(marks) and sickness.pid is not None and self._is_of(sickness.pid)
        struck = {mark for mark in marks if is_in_sick_pod or mark.table in sickness.tables}
        if not struck:
            return 0
        self._proxy.struck_tables |= {mark.table for mark in struck}
        return sickness.fault.hold_s(struck, time.time())

    def _is_of(self, pid: int) -> bool:
        if pid not in self._belongs_to:
            port = self._writer.get_extra_info("peername")[1]
            self._belongs_to[pid] = _has_connection(pid, port, self._proxy.port)
        return self._belongs_to[pid]

    async def _pass_responses(self, server: asyncio.StreamReader) -> None:
        """Passes the bytes on as they come. TiCDC's driver misreads a system variable whose packets arrive apart."""
        unread = bytearray()
        while part := await server.read(65536):
            unread += part
            while len(unread) >= (size := _packet_size(unread)):
                self._note_response(bytes(unread[:size]))
                del unread[:size]
            if not self._writer.is_closing():
                self._writer.write(part)

    def _note_response(self, packet: bytes) -> None:
        if not self._is_logged_in:
            self._salt = salt_of(packet[_HEADER:]) or self._salt
            self._is_logged_in = packet[_HEADER] == _OK
        elif self._uncommitted:
            self._note_commit(packet)

    def _note_commit(self, packet: bytes) -> None:
        """After an error, TiCDC rolls the transaction back."""
        kind = packet[_HEADER]
        is_commit = kind == _OK and not _status_of(packet) & (_IN_TRANSACTION | _MORE_RESULTS)
        if is_commit:
            self._proxy.arrivals += [Arrival(mark, time.time()) for mark in self._uncommitted]
        if is_commit or kind == _ERROR:
            self._uncommitted.clear()


class Proxy:
    """Other threads may set either `sickness` or `slowness`, and read the rest."""

    def __init__(self, downstream: Login) -> None:
        self.server = (downstream.host, downstream.port)
        self.passwords = Passwords(downstream.password)
        self.port = 0  # at 127.0.0.1
        self.sickness: Sickness | None = None
        self.slowness: Slowness | None = None
        self.sync_points: frozenset[int] = frozenset()  # that TiCDC has begun to write
        self.arrivals: list[Arrival] = []
        self.has_held = False
        self.struck_tables: frozenset[int] = frozenset()
        self._listens = threading.Event()
        self._closes = threading.Event()
        self._thread = threading.Thread(target=lambda: asyncio.run(self._serve()), daemon=True)

    def __enter__(self) -> "Proxy":
        self._thread.start()
        if not self._listens.wait(10):
            raise OSError("the proxy does not listen")
        return self

    def __exit__(self, *_: object) -> None:
        self._closes.set()
        self._thread.join()

    async def _serve(self) -> None:
        connections: set[asyncio.Task[None]] = set()

        def accept(reader: asyncio.StreamReader, writer: asyncio.StreamWriter) -> None:
            task = asyncio.create_task(_Connection(self, reader, writer).serve())
            connections.add(task)
            task.add_done_callback(connections.discard)

        with contextlib.closing(await asyncio.start_server(accept, "127.0.0.1", 0)) as server:
            self.port = server.sockets[0].getsockname()[1]
            self._listens.set()
            await asyncio.to_thread(self._closes.wait)
