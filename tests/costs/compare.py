#!/usr/bin/env python3
"""Runs each simulation on a fixed range of seeds, and compares its costs with those in recorded.txt.

usage: compare.py BUILD [--record]

A figure that falls too far fails, too. It may show that a mechanism has stopped working, and if it is a real gain,
the next change must be measured against it."""
import pathlib
import re
import subprocess
import sys

RECORDED = pathlib.Path(__file__).with_name("recorded.txt")
ROW = re.compile(r"(?m)^(simulate\S*) +(\d+)  (\D+?) +(\d+) +([\d.]+) %$")


def measure(program, seeds):
    """Returns {cost: total}. Lives that fail count like the others: the simulation's own target judges them."""
    run = subprocess.run([program, "--seeds", seeds, "--all-failures"], stdout=subprocess.PIPE, text=True)
    lives = re.search(r"(\d+) passed, (\d+) failed", run.stdout)
    if not lives or int(lives[1]) + int(lives[2]) != int(seeds):
        sys.exit(f"{program} has not run all {seeds} seeds:\n{run.stdout}")
    return {cost: int(total) for cost, total in re.findall(r"cost: (\D+?) +(\d+)", run.stdout)}


def main():
    text = RECORDED.read_text()
    rows = ROW.findall(text)
    if not rows:
        return f"{RECORDED} has no figures"
    ranges = {simulation: seeds for simulation, seeds, *_ in rows}
    totals = {simulation: measure(f"{sys.argv[1]}/{simulation}", seeds) for simulation, seeds in ranges.items()}
    new_text = text[:ROW.search(text).start()]
    failures = 0
    for simulation, seeds, cost, recorded, tolerance in rows:
        total = totals[simulation][cost]
        change = 100 * (total / int(recorded) - 1)
        fails = abs(change) > float(tolerance)
        failures += fails
        print(f"{'FAIL' if fails else 'ok  '} {simulation:20} {cost:16} {total:9} {change:+6.2f} % of {tolerance} %")
        new_text += f"{simulation:20} {seeds:>6}  {cost:16} {total:9} {tolerance:>5} %\n"
    if "--record" in sys.argv:
        RECORDED.write_text(new_text)
    elif failures:
        return "If that is intended, run make costs RECORD=1. If a figure is worse, say why in the commit."
    return None


if __name__ == "__main__":
    sys.exit(main())
