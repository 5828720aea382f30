#!/usr/bin/env python3
"""Records in released_nulls.txt which values the released charts take if they are null. The record lets the tests run
without git's history. A release is recorded by `helm template` of its charts, once for each value that they have.

usage: record_nulls.py CACHE    CACHE: what fetch_clients.sh has fetched
"""
import concurrent.futures
import json
import os
import subprocess
import sys
import tempfile

import rendering
from rendering import ROOT, parse, read, run

RECORD = os.path.join(ROOT, "tests", "charts", "released_nulls.txt")
RELEASES = {"0.6.0": "115d1ea0", "0.7.0": "aa73b648", "0.8.0": "e09af6b3", "0.9.0": "872cf948", "0.10.0": "d34a355b",
            "0.11.0": "c65635c5", "0.12.0": "ffe39019", "0.13.0": "8fa4a00b", "0.14.0": "6ac434c9",
            "0.15.0": "012899f6"}
OPTIONS = {"ticdc-drain": "--set=sidecarTemplate.rollout=AllPods",
           "ticdc-drain-system": "--set=certificate.issuer.name=ca"}


def paths(value, children, prefix=""):
    for key, child in children(value).items():
        yield prefix + key
        if isinstance(child, dict):
            yield from paths(child, children, f"{prefix}{key}.")


def values_of(chart):
    """The paths that have a default, or that the schema names."""
    defaults = paths(parse(read(chart, "values.yaml"))[0], dict)
    described = paths(json.loads(read(chart, "values.schema.json")), lambda schema: schema.get("properties", {}))
    return {*defaults, *described}


def refused_nulls(chart, tried):
    def is_refused(*options):
        name = os.path.basename(chart)
        return run("helm", "template", "r", chart, "--kube-version=1.34.0", OPTIONS[name], *options).returncode != 0

    assert not is_refused(), chart
    with concurrent.futures.ThreadPoolExecutor(2) as pool:
        refusals = pool.map(is_refused, [f"--set={path}=null" for path in tried])
    return {path for path, refusal in zip(tried, refusals) if refusal}


def recorded(name):
    """The releases that take null, by the path of each value that a release of this chart has."""
    rows = [line.split() for line in read(RECORD).splitlines() if not line.startswith("#")]
    return {path: releases for chart, path, *releases in rows if chart == name}


def record():
    takers = {}
    for release, commit in RELEASES.items():
        with tempfile.TemporaryDirectory() as folder:
            archive = subprocess.check_output(["git", "-C", ROOT, "archive", commit])
            subprocess.run(["tar", "-x", "-C", folder], input=archive, check=True)
            for name in OPTIONS:
                chart = os.path.join(folder, "charts", name)
                tried = values_of(chart)
                refused = refused_nulls(chart, tried)
                for path in tried:
                    takers.setdefault((name, path), []).extend([] if path in refused else [release])
    with open(RECORD, "w", encoding="utf-8") as file:
        print("# Written by record_nulls.py: a chart, a value, and the releases that take null for it.", file=file)
        for value, releases in sorted(takers.items()):
            print(*value, *releases, file=file)


if __name__ == "__main__":
    if len(sys.argv) != 2:
        sys.exit(__doc__)
    rendering.BIN = os.path.join(sys.argv[1], "bin")
    record()
