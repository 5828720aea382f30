"""The list of tests, and the families that each is about."""

TESTS = []  # (function, families, since)


def holds_for(*families, since=()):
    """Registers a test. It gets a Ticdc that has no capture yet. since: the oldest version, such as (7, 5)."""
    def register(function):
        TESTS.append((function, families, since))
        return function
    return register
