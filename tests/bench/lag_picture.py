"""Samples the checkpoint lag of a simulated cluster, and draws such samples as an SVG chart."""

import concurrent.futures
import contextlib
import dataclasses
import html
import math
import threading
import time

SAMPLE_INTERVAL_S = 0.2  # the simulator updates its checkpoints at this rate
WIDTH, HEIGHT = 760, 300
LEFT, RIGHT, TOP, BOTTOM = 50, 735, 42, 185  # the edges of the plot
BAR_SPACING = 21
TEXT, GRID = "#24292f", "#d8dee4"


@dataclasses.dataclass(frozen=True)
class Curve:
    name: str
    color: str
    samples: list[tuple[float, float]]
    lag_s: float  # the worst
    took_s: float  # until the last pod stopped


@contextlib.contextmanager
def sampled_lag(cluster):
    """Yields a list that fills with (seconds since the start, lag in seconds) until the block ends."""
    samples = []
    ended = threading.Event()
    began = time.monotonic()

    def sample():
        while True:
            samples.append((time.monotonic() - began, cluster.sim("GET", "/sim/costs")["lag_ms"] / 1000))
            if ended.wait(SAMPLE_INTERVAL_S):
                return

    with concurrent.futures.ThreadPoolExecutor(1) as pool:
        sampler = pool.submit(sample)
        try:
            yield samples
        finally:
            ended.set()
        sampler.result()  # a failed sampler must not pass for a short curve


def ticks(highest):
    """At most nine round numbers, from 0 to the first that is not below highest."""
    step = next(step for step in (1, 2, 5, 10, 20, 50, 100, 200) if highest <= 8 * step)
    return range(0, step * math.ceil(highest / step) + 1, step)


def label(x, y, words, anchor="start", color=TEXT):
    return f'<text x="{x:.0f}" y="{y:.0f}" text-anchor="{anchor}" fill="{color}">{html.escape(words)}</text>'


def draw(title, curves):
    """The SVG text. Later curves cover earlier ones. Below the time axis each has a bar, as long as it took."""
    end_s = min(curve.samples[-1][0] for curve in curves)
    lag_ticks = ticks(max(curve.lag_s for curve in curves))

    def x_of(seconds):
        return LEFT + (RIGHT - LEFT) * seconds / end_s

    def y_of(lag):
        return BOTTOM - (BOTTOM - TOP) * lag / lag_ticks[-1]

    shapes = [f'<rect width="{WIDTH}" height="{HEIGHT}" rx="6" fill="#fff"/>',
              f'<g font-weight="bold">{label(LEFT, 22, title)}</g>']
    for lag in lag_ticks:
        shapes.append(f'<path d="M{LEFT} {y_of(lag):.0f}H{RIGHT}" stroke="{GRID}"/>')
        shapes.append(label(LEFT - 6, y_of(lag) + 4, f"{lag} s", "end"))
    for seconds in ticks(end_s):
        if seconds <= end_s:
            shapes.append(label(x_of(seconds), BOTTOM + 17, f"{seconds} s", "middle"))
    for index, curve in enumerate(curves):
        samples = [(seconds, lag) for seconds, lag in curve.samples if seconds <= end_s]
        points = " ".join(f"{x_of(seconds):.1f},{y_of(lag):.1f}" for seconds, lag in samples)
        shapes.append(f'<polyline points="{points}" fill="none" stroke="{curve.color}" stroke-width="2"/>')
        bar_y = BOTTOM + 28 + BAR_SPACING * index
        words = f"{curve.name}: lags by up to {curve.lag_s:.1f} s; the last pod stops after {curve.took_s:.0f} s"
        shapes.append(f'<rect x="{LEFT}" y="{bar_y}" width="{x_of(curve.took_s) - LEFT:.0f}" height="18"'
                      f' fill="{curve.color}" fill-opacity="0.15"/>')
        shapes.append(label(LEFT + 4, bar_y + 14, words, color=curve.color))
    shapes.append(label((LEFT + RIGHT) / 2, HEIGHT - 8, "time since the first pod was deleted", "middle"))
    return "\n".join([f'<svg xmlns="http://www.w3.org/2000/svg" viewBox="0 0 {WIDTH} {HEIGHT}" width="{WIDTH}"'
                      ' font-family="sans-serif" font-size="13">', *shapes, "</svg>\n"])
