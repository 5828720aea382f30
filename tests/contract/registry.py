"""The list of tests, and the families that each is about."""

TESTS = []  # (function, families)


def holds_for(*families):
    """Registers a test. It gets a Ticdc that has no capture yet."""
    def register(function):
        TESTS.append((function, families))
        return function
    return register
