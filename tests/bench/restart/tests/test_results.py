"""runs.csv, the table and the picture."""

import dataclasses
import math
import re
from xml.etree import ElementTree

from cases import CURL_LOOP, HEALTHY, NO_HOOK, TICDC_DRAIN
from draw import HEIGHT, PLOT_BOTTOM, PLOT_TOP, WIDTH, draw, pictured_runs
from results import PASSED, Run, append_run, read_runs, table
from waiting import expect

_SVG = "{http://www.w3.org/2000/svg}"
UNMEASURED = Run("monday", "new", "v8.5.8", "0.14.0", HEALTHY, TICDC_DRAIN, 1, problem='a "quote", and\na line: é')


def measured(**changes):
    values = dict(verdict=PASSED, problem="", worst_delay_s=1.5, duplicates=0, restart_s=50.0, rows=900, missing=0,
                  stale=0, extra=0, deletions_s=[0.0, 20.0], sigterms_s=[3.5, 23.5], delays_s=[0.5, 1.5, 0.5])
    return dataclasses.replace(UNMEASURED, **{**values, **changes})


def is_refused(path):
    try:
        read_runs(path)
    except ValueError:
        return True
    return False


def cells(runs):
    return [re.split(" {3,}", line) for line in table(runs).splitlines()]


def panels(runs):
    return ElementTree.fromstring(draw(runs)).findall(f"{_SVG}g")


def points(panel):
    return [tuple(map(float, point.split(",")))
            for curve in panel.iter(f"{_SVG}polyline") for point in curve.get("points").split()]


# ---- runs.csv

def test_runs_are_read_as_they_were_written(folder):
    runs = [measured(reports=["Drained/Empty", "Undrained/Stalled"], paused=0, load=0.5), UNMEASURED]
    for run in runs:
        append_run(folder / "runs.csv", run)
    expect("the runs", read_runs(folder / "runs.csv"), runs)
    expect("their lost rows", [run.lost for run in runs], [0, None])


def test_a_file_of_0_14_opens_and_takes_new_runs(folder):
    path = folder / "runs.csv"
    path.write_text("began,architecture,ticdc,sidecar,case,side,round,verdict,problem,worst_delay_s,sick_delay_s,"
                    "duplicates,restart_s,cure_s,rows,missing,stale,extra,reports,paused,at_risk,damaged,unmarked,"
                    "crashes,load,deletions_s,sigterms_s,delays_s\n"
                    "monday,new,v8.5.8,0.14.0,healthy,ticdc-drain,1,passed,,1.5,,0,50.0,,900,0,0,0,,,,,,,,"
                    "0.0 20.0,3.5 23.5,0.5 1.5 0.5\n")
    expect("the old runs", read_runs(path), [measured()])
    new = measured(new_delay_s=7.0, late_tables=3, return_s=170.0, hung=0)
    append_run(path, new)
    expect("all runs", read_runs(path), [measured(), new])


def test_a_series_keeps_its_gaps_and_a_tenth_of_a_second(folder):
    append_run(folder / "runs.csv", measured(delays_s=[0.26, math.nan, 2.0]))
    expect("the series", str(read_runs(folder / "runs.csv")[0].delays_s), "[0.3, nan, 2.0]")


def test_a_foreign_header_or_a_cut_line_is_refused(folder):
    path = folder / "runs.csv"
    append_run(path, measured())
    good = path.read_text()
    for text in ("run,rows\n1,2\n", good.replace("missing,stale", "stale,missing"), good[:good.index(",passed")]):
        path.write_text(text)
        assert is_refused(path), text


def test_an_empty_file_has_no_runs_and_a_huge_field_is_refused(folder):
    path = folder / "runs.csv"
    path.write_text("")
    assert read_runs(path) == []
    path.write_text("x" * 200000)
    assert is_refused(path)


# ---- the table

def test_the_table_has_the_range_of_each_side():
    runs = [measured(side=NO_HOOK, worst_delay_s=9.0, duplicates=80, restart_s=33.2, missing=2, extra=1),
            measured(reports=["Drained/Empty", "Undrained/Stalled"]),
            measured(side=NO_HOOK, worst_delay_s=12.5, duplicates=7, restart_s=33.4),
            measured(reports=["Drained/Empty"])]
    expect("the table", cells(runs), [
        ["side", "runs", "worst delay, s", "duplicates", "duration, s", "lost rows", "reports"],
        [NO_HOOK, "2", "9.0–12.5", "7–80", "33", "0–3"],
        [TICDC_DRAIN, "2", "1.5", "0", "50", "0", "2 Drained, 1 Undrained"]])


def test_an_undecided_run_is_counted_and_adds_no_zero():
    expect("the table", cells([UNMEASURED]), [["side", "runs"], [TICDC_DRAIN, "1, 1 undecided"]])
    expect("the line", cells([UNMEASURED, measured(missing=4)])[1],
           [TICDC_DRAIN, "2, 1 undecided", "1.5", "0", "50", "4"])


def test_cures_and_pauses_get_columns_when_there_are_any():
    line = dict(zip(*cells([measured(cure_s=24.0, paused=0), measured(cure_s=31.0, paused=9)])))
    expect("the cells", (line["cure, s"], line["pauses"]), ("24–31", "0–9"))
    assert "pauses" not in table([measured(paused=0)])


# ---- the picture

def test_only_the_latest_command_of_each_architecture_is_pictured():
    latest = [measured(architecture="classic", began="tuesday"), measured(began="friday"),
              measured(began="friday", side=NO_HOOK)]
    expect("the runs", pictured_runs([measured(architecture="classic"), measured(), *latest]), latest)


def test_a_later_command_without_a_healthy_measurement_leaves_the_picture():
    later = [measured(began="friday", **changes)
             for changes in ({"case": "crash"}, {"side": CURL_LOOP}, {"worst_delay_s": None})]
    expect("the runs", pictured_runs([measured(), *later]), [measured()])
    expect("the runs without any", pictured_runs(later), [])


def test_each_architecture_gets_a_panel_with_its_own_curves():
    classic, new = panels([measured(), measured(side=NO_HOOK), measured(architecture="classic")])
    expect("the curves", [len(panel.findall(f"{_SVG}polyline")) for panel in (classic, new)], [1, 2])
    assert "Classic TiCDC" in classic.itertext() and "without ticdc-drain" in "".join(new.itertext())


def test_one_architecture_gets_one_wide_panel():
    wide, = panels([measured()])
    narrow = panels([measured(), measured(architecture="classic")])[1]
    assert "TiCDC's new architecture" in wide.itertext() and "at worst 1.5 s" in "".join(wide.itertext())
    assert points(wide)[-1][0] > 2 * points(narrow)[-1][0]


def test_a_gap_in_the_series_is_no_point():
    expect("the points", len(points(panels([measured(delays_s=[0.5, math.nan, 1.5])])[0])), 2)


def test_tiny_and_large_figures_stay_inside_the_picture():
    for delay_s, restart_s in ((0.0, 1.0), (7.0, 50.0), (45.0, 200.0), (900.0, 2000.0)):
        run = measured(worst_delay_s=delay_s, restart_s=restart_s, sigterms_s=[restart_s],
                       delays_s=[delay_s] * int(restart_s + 40))
        for panel in panels([run, dataclasses.replace(run, architecture="classic")]):
            left = float(re.search(r"\d+", panel.get("transform"))[0])
            assert all(0 <= left + x <= WIDTH and PLOT_TOP <= y <= PLOT_BOTTOM for x, y in points(panel)), delay_s
            for shape in (*panel.iter(f"{_SVG}text"), *panel.iter(f"{_SVG}circle")):
                x, y = (float(shape.get(name) or shape.get(f"c{name}")) for name in "xy")
                assert 0 <= left + x <= WIDTH and 13 <= y <= HEIGHT, (delay_s, shape.text)


def test_the_picture_shows_the_return_of_the_tables():
    panel, = panels([measured(return_s=170.0, delays_s=[1.0] * 190)])
    expect("the points", len(points(panel)), 190)
    assert points(panel)[-1][0] < WIDTH
