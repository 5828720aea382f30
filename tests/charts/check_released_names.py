"""Each name that a release had still exists. record_names.py finds the names, and records those of a release."""
import unittest
from pathlib import Path

from record_names import public_names, recorded_names
from rendering import ROOT


def kinds_of(names):
    return {name.partition(":")[0] for name in names}


class ReleasedNames(unittest.TestCase):
    maxDiff = None

    @classmethod
    def setUpClass(cls):
        cls.names = public_names(Path(ROOT))

    def test_no_released_name_is_gone(self):
        gone = sorted(recorded_names() - self.names)
        self.assertEqual(gone, [], "Keep these names working. If they have only moved, correct record_names.py.")

    def test_the_record_has_each_kind_of_name(self):
        self.assertEqual(kinds_of(recorded_names()), kinds_of(self.names))
