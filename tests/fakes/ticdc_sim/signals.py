"""How both simulators wait for a signal. The file is in this package, because ticdc-sim's image has no other."""

import signal
import socket


def catch_signals(*numbers: int) -> socket.socket:
    """Returns a socket that receives a byte for each of these signals. Call it once, and set no other handler.

    Python runs a handler only in the main thread, and does not wake that thread when another thread has received the
    signal. So a main thread that waits for its own handler can wait for ever. The byte needs no handler, because the
    thread that receives the signal writes it.
    """
    reader, writer = socket.socketpair()
    writer.setblocking(False)
    signal.set_wakeup_fd(writer.detach())
    for number in numbers:
        signal.signal(number, lambda *_: None)
    return reader
