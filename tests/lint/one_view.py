#!/usr/bin/env python3
"""Only pkg-c/view asks the client for TiCDC's status, captures, changefeeds and metrics."""
import pathlib
import re
import sys

PRODUCT = pathlib.Path(__file__).resolve().parents[2] / "pkg-c"
READ = re.compile(r"\btd_ticdc_(?:get_(?:status|captures|load|changefeed)|list_\w+|listed_keyspaces)\b")
COMMENT = re.compile(r"/\*.*?\*/", re.DOTALL)
EXCEPTIONS = {
    # These test an address or a scheme, and use nothing that the response says of TiCDC.
    ("controller/dry_run.c", "td_ticdc_get_status"),
    ("remote/sidecar_probe.c", "td_ticdc_get_status"),
    ("sidecar/settings_probe.c", "td_ticdc_get_status"),
    # managed/ gets fixes only.
    ("managed/idle_schedulers.c", "td_ticdc_list_normal_changefeeds"),
}


def find_reads() -> set[tuple[str, str]]:
    reads = set()
    for path in PRODUCT.rglob("*.[ch]"):
        file = path.relative_to(PRODUCT)
        if file.parts[0] not in ("ticdc", "view"):
            reads |= {(str(file), call) for call in READ.findall(COMMENT.sub("", path.read_text()))}
    return reads


def main() -> bool:
    reads = find_reads()
    for file, call in sorted(reads - EXCEPTIONS):
        print(f"pkg-c/{file} calls {call}: demand that from the view instead (pkg-c/view/view.h)")
    for file, call in sorted(EXCEPTIONS - reads):
        print(f"pkg-c/{file} no longer calls {call}: remove it from EXCEPTIONS in tests/lint/one_view.py")
    return reads != EXCEPTIONS


if __name__ == "__main__":
    sys.exit(main())
