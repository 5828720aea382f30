"""The figures that the README and the manual take from runs.csv."""

import dataclasses
import shutil

from cases import CURL_LOOP, NO_HOOK, TICDC_DRAIN
from command import ROOT
from publish import main_runs, main_table, outdated_files
from results import append_run
from test_results import UNMEASURED, measured
from waiting import expect

RUNS = [measured(architecture=architecture, side=side)
        for architecture in ("classic", "new") for side in (NO_HOOK, CURL_LOOP, TICDC_DRAIN)]


def test_the_main_table_has_the_curl_loop_and_hides_no_bad_run():
    text = main_table(main_runs([*RUNS, UNMEASURED, measured(missing=2), measured(case="crash", missing=9)]))
    assert "| classic | curl loop | 1 | 0.5 | 1.5 | 0 | 0 | 4 | 50 |" in text, text
    assert "| new | **ticdc-drain** | 3, 1 undecided | 0.5 | 1.5 | 0 | 0–2 | 4 | 50 |" in text, text


def test_the_main_table_says_whether_it_includes_the_return():
    assert "flatter" in main_table(RUNS)
    assert "It ended 170 s after" in main_table([dataclasses.replace(run, return_s=170) for run in RUNS])


def test_a_missing_side_is_named():
    try:
        main_runs(RUNS[1:])
    except ValueError as error:
        assert "classic architecture lack the side no-hook" in str(error), error
    else:
        raise AssertionError("the runs were accepted")


def test_other_runs_outdate_all_three_files_until_they_are_written(folder):
    names = ["README.md", "docs/evaluate.md", "docs/restart.svg"]
    for name in ("docs", "tests/bench/restart"):
        (folder / name).mkdir(parents=True)
    for name in names:
        shutil.copy(ROOT / name, folder / name)
    for run in RUNS:
        append_run(folder / "tests/bench/restart/runs.csv", run)
    outdated = outdated_files(folder)
    expect("the outdated files", list(outdated), [folder / name for name in names])
    for path, text in outdated.items():
        path.write_text(text)
    expect("the files afterwards", outdated_files(folder), {})
