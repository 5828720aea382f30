"""The figures that the README and the manual take from runs.csv."""

import dataclasses
import shutil

from cases import CURL_LOOP, NO_HOOK, NO_PAUSE, TICDC_DRAIN
from command import ROOT
from publish import case_table, gain, loss_table, main_runs, main_table, outdated_files
from results import append_run
from test_results import UNMEASURED, measured
from waiting import expect

RUNS = [measured(architecture=architecture, side=side, return_s=170 if architecture == "new" else None)
        for architecture in ("classic", "new") for side in (NO_HOOK, CURL_LOOP, TICDC_DRAIN)]


def test_the_main_table_has_the_curl_loop_and_hides_no_bad_run():
    text = main_table(main_runs([*RUNS, UNMEASURED, measured(missing=2), measured(case="crash", missing=9)]))
    assert "| classic | curl loop | 1 | 0.5 | 1.5 | 0 | 0 | 4 | 50 |" in text, text
    assert "| new | **ticdc-drain** | 3, 1 undecided | 0.5 | 1.5 | 0 | 0–2 | 4 | 50 |" in text, text


def test_the_main_table_says_when_the_return_has_ended():
    assert "The return ended 170 s after" in main_table(RUNS)


def test_the_readme_gives_each_side_its_figures_even_if_the_drain_is_worse():
    runs = [measured(architecture="classic", side=NO_HOOK, worst_delay_s=6, restart_s=31),
            measured(architecture="classic", side=CURL_LOOP, worst_delay_s=99, restart_s=99),
            measured(architecture="classic", side=TICDC_DRAIN, worst_delay_s=1, restart_s=44, ticdc="v8.5.7"),
            measured(architecture="new", side=NO_HOOK, worst_delay_s=8, restart_s=32),
            measured(architecture="new", side=TICDC_DRAIN, worst_delay_s=3, restart_s=55),
            measured(architecture="new", side=TICDC_DRAIN, worst_delay_s=9, restart_s=55)]
    expect("the classic cell", gain(runs, "classic"),
           "The worst delay is **1.0 s instead of 6.0 s**. A restart takes 44 s instead of 31 s "
           "(TiCDC v8.5.7, ticdc-drain 0.14.0).")
    assert "**3.0–9.0 s instead of 8.0 s**. A restart takes 55 s instead of 32 s" in gain(runs, "new")


def test_the_other_cases_have_a_line_for_each_side():
    stopped = ["Drained/ProvenEmpty", "Undrained/Undrainable"]
    held = [measured(case="held-first", side=NO_HOOK, reports=[]),
            measured(case="held-first", worst_delay_s=12, late_tables=3, reports=stopped),
            measured(case="held-first", worst_delay_s=3, late_tables=0, reports=stopped)]
    expect("the lines", case_table(RUNS + held).splitlines()[2:],
           ["| new, `held-first` | no hook | 1 | 1.5 |  |  | 50 |  | 0 |",
            "| new, `held-first` | **ticdc-drain** 0.14.0 | 2 | 3.0–12.0 | 0–3 |  | 50 | 2 of 4 | 0 |"])


def test_the_cases_that_aim_at_a_loss_count_the_runs_of_the_newest_release():
    marks = {"paused": 0, "at_risk": 0, "unmarked": 0}
    runs = [measured(case="locks-20s", sidecar="0.16.0+1a2b3c4d", **marks),
            measured(case="locks-20s", sidecar="0.16.0+5e6f7a8b", **marks),
            measured(case="locks-20s", missing=19, paused=7, at_risk=8, unmarked=0),
            measured(case="locks-20s", side=NO_HOOK),
            measured(case="hangs-two-pods", side=NO_PAUSE, stale=1, paused=0, at_risk=0, unmarked=1)]
    expect("the times", case_table(RUNS + runs).splitlines()[2:], [])
    expect("the lines", loss_table(RUNS + runs).splitlines()[2:],
           ["| new, `hangs-two-pods` | without the pause 0.14.0 | 1 | 1 | 0 | 0 |",
            "| new, `locks-20s` | no hook | 1 | 0 |  |  |",
            "| new, `locks-20s` | **ticdc-drain** 0.16.0 | 2 | 0 | 0 | 0 |"])


def expect_refusal(words, runs):
    try:
        main_runs(runs)
    except ValueError as error:
        assert words in str(error), error
    else:
        raise AssertionError("the runs were accepted")


def test_a_missing_side_is_named():
    expect_refusal("classic architecture lack the side no-hook", RUNS[1:])
    expect_refusal("new architecture lack the side curl-loop", RUNS[:4] + RUNS[5:])


def test_runs_without_the_return_are_refused():
    for side in (NO_HOOK, TICDC_DRAIN):
        runs = [dataclasses.replace(run, return_s=None) if run.side == side else run for run in RUNS]
        expect_refusal(f"side {side} ended before TiCDC had returned the tables", runs)


def test_other_runs_outdate_all_files_until_they_are_written(folder):
    names = ["README.md", "docs/evaluate.md", "docs/internals/benchmarks.md", "docs/restart.svg"]
    for name in ("docs/internals", "tests/bench/restart"):
        (folder / name).mkdir(parents=True)
    for name in names:
        shutil.copy(ROOT / name, folder / name)
    for run in [*RUNS, measured(case="held-first")]:
        append_run(folder / "tests/bench/restart/runs.csv", run)
    outdated = outdated_files(folder)
    expect("the outdated files", list(outdated), [folder / name for name in names])
    for path, text in outdated.items():
        path.write_text(text)
    expect("the files afterwards", outdated_files(folder), {})
