#!/usr/bin/env python3
"""Draws the README's picture of a rolling restart from the runs of make bench-restart.

usage: tests/bench/restart/draw.py [RUNS.CSV] > docs/restart.svg

By default it reads the runs.csv in this folder, which has the README's runs.
"""
import dataclasses
import math
import pathlib
import sys

from cases import HEALTHY, NO_HOOK, TICDC_DRAIN
from results import FIRST_SECOND, Run, read_runs, span

ARCHITECTURES = {"classic": "Classic TiCDC", "new": "TiCDC's new architecture"}
SIDES = {NO_HOOK: "without", TICDC_DRAIN: "with"}
# Colour-blind readers can tell this vermilion from this blue.
COLORS = {NO_HOOK: "#c44e00", TICDC_DRAIN: "#0066aa"}
TEXT, MUTED, GRID = "#24292f", "#57606a", "#d8dee4"
BOLD, CENTERED, RIGHT_ALIGNED = 'font-weight="bold"', 'text-anchor="middle"', 'text-anchor="end"'
DESCRIPTION = "The rows' delay in a rolling restart of three TiCDC pods, with and without ticdc-drain"

WIDTH, HEIGHT = 820, 370
LEFT, RIGHT, PANEL_GAP = 56, 16, 44
PLOT_TOP, PLOT_BOTTOM = 40, 220
LABELS_TOP = {NO_HOOK: 55, TICDC_DRAIN: 71}
BARS_TOP = {NO_HOOK: 274, TICDC_DRAIN: 306}
BARS_HEIGHT = 24


@dataclasses.dataclass(frozen=True)
class Scale:
    """All panels have the same axes, unless a panel needs more time for the return of its tables."""

    width: float
    second_step: int
    last_s: int
    delay_step: int
    max_delay_s: int

    def x(self, second: float) -> float:
        return round(self.width * (second - FIRST_SECOND) / (self.last_s - FIRST_SECOND), 1)

    def y(self, delay_s: float) -> float:
        return round(PLOT_BOTTOM - (PLOT_BOTTOM - PLOT_TOP) * delay_s / self.max_delay_s, 1)


def pictured_runs(runs: list[Run]) -> list[Run]:
    """Returns the healthy runs of the last command that has measured any, for each architecture."""
    usable = [run for run in runs if run.case == HEALTHY and run.side in SIDES and run.worst_delay_s is not None]
    latest = {run.architecture: run.began for run in usable}
    return [run for run in usable if run.began == latest[run.architecture]]


def axis(greatest: float, unit: int, most_steps: int) -> tuple[int, int]:
    """Returns a step that is a multiple of the unit, and an end that is a multiple of that step."""
    step = unit * math.ceil(greatest / unit / most_steps)
    return step, step * math.ceil(greatest / step)


def scale_of(runs: list[Run], panels: int) -> Scale:
    """The axes leave room for the labels beside the longest bar, and above the highest curve."""
    width = (WIDTH - LEFT - RIGHT - PANEL_GAP * (panels - 1)) / panels
    longest_s = max(run.restart_s or 0 for run in runs)
    worst_s = max(run.worst_delay_s or 0 for run in runs)
    return Scale(width, *axis(1.25 * longest_s + 1, 10, 8), *axis(1.3 * worst_s + 1, 1, 4))


def with_return(scale: Scale, runs: list[Run]) -> Scale:
    end_s = max((FIRST_SECOND + len(run.delays_s) for run in runs if run.return_s is not None), default=0)
    if end_s <= scale.last_s:
        return scale
    second_step, last_s = axis(end_s, 10, 8)
    return dataclasses.replace(scale, second_step=second_step, last_s=last_s)


def text(x: float, y: float, words: str, color: str, attributes: str = "") -> str:
    return f'<text x="{x:.0f}" y="{y:.0f}" fill="{color}" {attributes}>{words}</text>'


def axes(scale: Scale) -> list[str]:
    shapes = []
    for delay in range(0, scale.max_delay_s + 1, scale.delay_step):
        shapes.append(f'<path d="M0 {scale.y(delay)}h{scale.width:.0f}" stroke="{GRID}"/>')
        shapes.append(text(-6, scale.y(delay) + 4, str(delay), MUTED, RIGHT_ALIGNED))
    for second in range(0, scale.last_s + 1, scale.second_step):
        shapes.append(f'<path d="M{scale.x(second)} {PLOT_BOTTOM}v5" stroke="{MUTED}"/>')
        shapes.append(text(scale.x(second), PLOT_BOTTOM + 19, str(second), MUTED, CENTERED))
    shapes.append(text(scale.width / 2, PLOT_BOTTOM + 37, "seconds since the first pod's deletion", MUTED, CENTERED))
    return shapes


def curve(scale: Scale, run: Run) -> str:
    delays = zip(range(FIRST_SECOND, scale.last_s), run.delays_s)
    points = " ".join(f"{scale.x(second + 0.5)},{scale.y(delay)}" for second, delay in delays if not math.isnan(delay))
    return (f'<polyline points="{points}" fill="none" stroke="{COLORS[run.side]}" stroke-width="1.6"'
            ' stroke-opacity="0.8" stroke-linejoin="round"/>')


def curve_label(scale: Scale, side: str, runs: list[Run]) -> str:
    """Names the curves of one side, in the room above them."""
    words = f"{SIDES[side]} ticdc-drain: at worst {span((run.worst_delay_s for run in runs), 1)} s"
    return text(scale.width, LABELS_TOP[side], words, COLORS[side], f"{BOLD} {RIGHT_ALIGNED}")


def restart_bars(scale: Scale, side: str, runs: list[Run]) -> list[str]:
    """A bar for the duration of each restart, with a dot at each SIGTERM."""
    color = COLORS[side]
    durations = [run.restart_s or 0 for run in runs]
    shapes = []
    for index, (run, duration) in enumerate(zip(runs, durations)):
        y = round(BARS_TOP[side] + BARS_HEIGHT * (index + 0.5) / len(runs), 1)
        shapes.append(f'<path d="M{scale.x(0)} {y}H{scale.x(duration)}" stroke="{color}" stroke-width="2"/>')
        shapes += [f'<circle cx="{scale.x(time)}" cy="{y}" r="3" fill="{color}"/>' for time in run.sigterms_s]
    middle = BARS_TOP[side] + BARS_HEIGHT / 2 + 4
    shapes.append(text(scale.x(0) - 8, middle, SIDES[side], color, RIGHT_ALIGNED))
    shapes.append(text(scale.x(max(durations)) + 8, middle, f"{span(durations)} s", color, BOLD))
    return shapes


def panel(scale: Scale, architecture: str, all_runs: list[Run]) -> list[str]:
    scale = with_return(scale, [run for run in all_runs if run.architecture == architecture])
    shapes = [text(0, 24, ARCHITECTURES[architecture], TEXT, f'{BOLD} font-size="15"'), *axes(scale)]
    for side in SIDES:
        if runs := [run for run in all_runs if (run.architecture, run.side) == (architecture, side)]:
            shapes += [curve(scale, run) for run in runs]
            shapes.append(curve_label(scale, side, runs))
            shapes += restart_bars(scale, side, runs)
    return shapes


def draw(runs: list[Run]) -> str:
    """runs: what pictured_runs() returns, if that is not empty."""
    architectures = [name for name in ARCHITECTURES if any(run.architecture == name for run in runs)]
    scale = scale_of(runs, len(architectures))
    # The picture has its own background, so that it reads the same on a dark page.
    shapes = [f'<svg xmlns="http://www.w3.org/2000/svg" viewBox="0 0 {WIDTH} {HEIGHT}" width="{WIDTH}"'
              f' height="{HEIGHT}" font-family="sans-serif" font-size="13" role="img">',
              f"<title>{DESCRIPTION}</title>",
              f'<rect width="{WIDTH}" height="{HEIGHT}" rx="6" fill="#fff"/>',
              text(-(PLOT_TOP + PLOT_BOTTOM) / 2, 22, "worst delay of rows, seconds", MUTED,
                   f'{CENTERED} transform="rotate(-90)"')]
    for index, architecture in enumerate(architectures):
        left = LEFT + index * (scale.width + PANEL_GAP)
        shapes += [f'<g transform="translate({left:.0f})">', *panel(scale, architecture, runs), "</g>"]
    legend = "The bars show how long each restart takes. A dot is the moment when a pod's TiCDC is stopped."
    shapes.append(text(WIDTH / 2, HEIGHT - 15, legend, MUTED, CENTERED))
    return "\n".join([*shapes, "</svg>"])


if __name__ == "__main__":
    path = pathlib.Path(sys.argv[1]) if sys.argv[1:] else pathlib.Path(__file__).with_name("runs.csv")
    print(draw(pictured_runs(read_runs(path))))
