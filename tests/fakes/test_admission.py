"""When tests/e2e/admission.py lets a scenario begin.

    python3 tests/fakes/test_admission.py [-v] [Class.test]
"""

import pathlib
import sys
import unittest

sys.path.append(str(pathlib.Path(__file__).resolve().parents[1] / "e2e"))
from admission import ALWAYS_ADMITTED, sample_user_share, wait_for_room  # noqa: E402


def samples_left(running, limit, samples):
    """Returns the samples that the wait has not used. `running` has the count of scenarios after each sample."""
    total = len(samples)
    wait_for_room(lambda: running[total - len(samples)], limit, lambda: samples.pop(0))
    return samples


class Room(unittest.TestCase):
    def test_a_few_scenarios_run_on_a_busy_machine(self):
        self.assertEqual(samples_left([ALWAYS_ADMITTED, ALWAYS_ADMITTED - 1], 12, [1.0, 1.0]), [1.0])

    def test_a_further_scenario_waits_for_a_quiet_sample(self):
        self.assertEqual(samples_left([5, 5, 5, 5], 12, [0.9, 0.9, 0.2, 0.3]), [0.3])

    def test_the_limit_holds_on_a_quiet_machine(self):
        self.assertEqual(samples_left([12, 12, 11], 12, [0.1, 0.2, 0.3]), [0.3])
        self.assertEqual(samples_left([1, 1, 0], 1, [0.1, 0.2, 0.3]), [0.3])

    def test_a_sample_is_a_share(self):
        self.assertTrue(0 <= sample_user_share() <= 1)


if __name__ == "__main__":
    unittest.main()
