#!/usr/bin/env python3
"""Each claim that code or documentation cites must be a test in tests/contract.

usage: citations.py, in the repository's root"""
import pathlib
import re
import sys

FOLDERS = ("cmd", "docs", "pkg-c", "tests")
SUFFIXES = (".c", ".h", ".md", ".py", ".sh")
CITATION = re.compile(r"\bclaim_[a-z0-9]+(?:_[a-z0-9]+){2,}\b")  # a sentence, unlike a variable such as claim_ms
DEFINITION = re.compile(r"^@holds_for\(.*\)\ndef (claim_\w+)", re.MULTILINE)


def main():
    claims = set()
    for path in pathlib.Path("tests/contract").glob("claims_*.py"):
        claims.update(DEFINITION.findall(path.read_text(encoding="utf-8")))
    paths = [path for folder in FOLDERS for path in pathlib.Path(folder).rglob("*") if path.suffix in SUFFIXES]
    unknown = 0
    for path in sorted([*paths, *pathlib.Path().glob("*.md")]):
        for number, line in enumerate(path.read_text(encoding="utf-8").splitlines(), 1):
            for name in sorted(set(CITATION.findall(line)) - claims):
                print(f"{path}:{number}: {name} is not a claim in tests/contract. Correct the name, or write the claim")
                unknown += 1
    return unknown > 0


if __name__ == "__main__":
    sys.exit(main())
