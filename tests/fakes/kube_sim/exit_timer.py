"""The shell script around TiCDC's preStop hook, which leaves a timer behind that ends TiCDC.

kube-sim never runs that script. Its containers share the machine's pid namespace, so the script would signal any
`cdc server` there. It runs the wrapped command below a shell of its own, and keeps the timer itself.
tests/cluster runs the real script.

Leaves out that the script hides the command's output, and that it sends SIGABRT to a container's first process.
"""

import re

_ORDER = "exit-within="
_WRAPPER_WORDS = 4  # sh -c SCRIPT NAME
# As in the real script, the command writes into a pipe that breaks when the shell ends.
_SHELL = ["sh", "-c", 'response=$("$@"); status=$?; printf "%s\\n" "$response"; exit $status', "hook"]


def unwrap(command):
    """Returns the command with a harmless shell in the script's place, and whether it had that script."""
    for index, (option, script) in enumerate(zip(command[1:], command[2:])):
        if option == "-c" and _ORDER in script:
            return command[:index] + _SHELL + command[index + _WRAPPER_WORDS:], True
    return command, False


def seconds_in(output):
    """Returns the time with which the gate's response ends, or None."""
    found = re.search(rf"{_ORDER}(\d+)\n*\Z", output)
    return int(found[1]) if found else None
