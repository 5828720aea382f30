#!/usr/bin/env python3
"""No line is wider than 100 columns. clang-format does not say so of comments and strings.

usage: width.py FILE ..."""
import sys

COLUMNS = 100


def main():
    too_wide = 0
    for path in sys.argv[1:]:
        with open(path, encoding="utf-8") as file:
            for number, line in enumerate(file, 1):
                width = len(line.rstrip("\n").expandtabs(8))
                if width > COLUMNS:
                    print(f"{path}:{number}: {width} columns, more than {COLUMNS}")
                    too_wide += 1
    return too_wide > 0


if __name__ == "__main__":
    sys.exit(main())
