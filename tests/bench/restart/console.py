"""The measurement's output."""

import contextlib


def say(text: str) -> None:
    # Ctrl-C also ends a tee behind this program, and the clean-up must go on.
    with contextlib.suppress(OSError):
        print(text, flush=True)
