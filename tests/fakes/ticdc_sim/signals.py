"""How the simulators wait for a signal. kube-sim borrows this file, because ticdc-sim's image has only this package."""

import signal
import socket


def catch_signals(*numbers: int) -> socket.socket:
    """Returns a socket that receives a byte for each of these signals.

    Python runs a handler only in the main thread, and does not wake that thread when another thread has received the
    signal. So a main thread that waits for its own handler can wait for ever. The byte is written by either thread.
    """
    reader, writer = socket.socketpair()
    writer.setblocking(False)
    signal.set_wakeup_fd(writer.detach())
    for number in numbers:
        signal.signal(number, lambda *_: None)
    return reader
