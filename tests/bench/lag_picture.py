"""Samples the replication lag of a simulated cluster, and draws such samples as an SVG line chart."""

import concurrent.futures
import contextlib
import html
import math
import threading
import time

SAMPLE_INTERVAL_S = 0.2  # the simulator updates its checkpoints at this rate
WIDTH, HEIGHT = 760, 250
LEFT, RIGHT, TOP, BOTTOM = 50, 740, 62, 205  # the edges of the plot
TEXT, GRID = "#24292f", "#d8dee4"


@contextlib.contextmanager
def sampled_lag(cluster):
    """Yields a list that fills with (seconds since the start, lag in seconds) until the block ends."""
    samples = []
    ended = threading.Event()
    began = time.monotonic()

    def sample():
        while True:
            samples.append((time.monotonic() - began, cluster.judge()["lag_ms"] / 1000))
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
    """At most seven round numbers, from 0 to the first that is not below highest."""
    step = next(step for step in (1, 2, 5, 10, 20, 50, 100, 200) if highest <= 6 * step)
    return range(0, step * math.ceil(highest / step) + 1, step)


def label(x, y, words, anchor="start", color=TEXT):
    return f'<text x="{x:.0f}" y="{y:.0f}" text-anchor="{anchor}" fill="{color}">{html.escape(words)}</text>'


def draw(title, curves):
    """The SVG text. curves: (name, color, samples) for each line; later lines cover earlier ones."""
    all_samples = [sample for _, _, samples in curves for sample in samples]
    time_ticks = ticks(max(seconds for seconds, _ in all_samples))
    lag_ticks = ticks(max(lag for _, lag in all_samples))

    def x_of(seconds):
        return LEFT + (RIGHT - LEFT) * seconds / time_ticks[-1]

    def y_of(lag):
        return BOTTOM - (BOTTOM - TOP) * lag / lag_ticks[-1]

    shapes = [f'<rect width="{WIDTH}" height="{HEIGHT}" rx="6" fill="#fff"/>',
              f'<g font-weight="bold">{label(LEFT, 22, title)}</g>',
              label((LEFT + RIGHT) / 2, HEIGHT - 8, "time since the first pod was deleted", "middle")]
    for lag in lag_ticks:
        shapes.append(f'<path d="M{LEFT} {y_of(lag):.0f}H{RIGHT}" stroke="{GRID}"/>')
        shapes.append(label(LEFT - 6, y_of(lag) + 4, f"{lag} s", "end"))
    for seconds in time_ticks:
        shapes.append(label(x_of(seconds), BOTTOM + 17, f"{seconds} s", "middle"))
    for index, (name, color, samples) in enumerate(curves):
        points = " ".join(f"{x_of(seconds):.1f},{y_of(lag):.1f}" for seconds, lag in samples)
        worst = max(lag for _, lag in samples)
        legend_x = LEFT + (RIGHT - LEFT) * index / len(curves)
        shapes.append(f'<polyline points="{points}" fill="none" stroke="{color}" stroke-width="2"/>')
        shapes.append(label(legend_x, 44, f"{name}: up to {worst:.1f} s", color=color))
    return "\n".join([f'<svg xmlns="http://www.w3.org/2000/svg" viewBox="0 0 {WIDTH} {HEIGHT}" width="{WIDTH}"'
                      ' font-family="sans-serif" font-size="13">', *shapes, "</svg>\n"])
