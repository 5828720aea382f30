"""Draws an SVG bar chart: a panel for each figure, a group for each situation, and a bar for each hook."""

import dataclasses
import html

WIDTH = 820
MARGIN, NAMES_RIGHT = 16, 110  # the hooks' names end at NAMES_RIGHT, and the panels follow
PANELS_TOP, BAR_SPACING, BAR_HEIGHT, GROUP_GAP = 84, 19, 14, 30
VALUE_WIDTH = 64  # the room for the figure behind the longest bar
TEXT, MUTED = "#24292f", "#57606a"
BOLD = ' font-weight="bold"'


@dataclasses.dataclass(frozen=True)
class Bars:
    """One hook in one situation."""

    name: str
    color: str
    seconds: list[float]  # for each panel


def label(x, y, words, color=TEXT, attributes=""):
    return f'<text x="{x:.0f}" y="{y:.0f}" fill="{color}"{attributes}>{html.escape(words)}</text>'


def draw(title, panels, groups):
    """Returns the SVG text. panels: (heading, explanation) of each. groups: {situation: [Bars]}."""
    panel_width = (WIDTH - NAMES_RIGHT - MARGIN) / len(panels)
    lefts = [NAMES_RIGHT + 8 + index * panel_width for index in range(len(panels))]
    longest = [max(panel) for panel in zip(*(bars.seconds for group in groups.values() for bars in group))]
    shapes = [label(MARGIN, 26, title, attributes=f'{BOLD} font-size="15"')]
    for left, (heading, explanation) in zip(lefts, panels):
        shapes += [label(left, 54, heading, attributes=BOLD), label(left, 70, explanation, MUTED)]
    y = PANELS_TOP
    for situation, group in groups.items():
        shapes.append(f'<path d="M{MARGIN} {y}H{WIDTH - MARGIN}" stroke="#d8dee4"/>')
        shapes.append(label(MARGIN, y + 17, situation, attributes=BOLD))
        for bars in group:
            y += BAR_SPACING
            shapes.append(label(NAMES_RIGHT, y + 18, bars.name, bars.color, ' text-anchor="end"'))
            for left, seconds, most in zip(lefts, bars.seconds, longest):
                width = max(1, (panel_width - VALUE_WIDTH) * seconds / most)
                shapes.append(f'<rect x="{left:.0f}" y="{y + 6}" width="{width:.0f}" height="{BAR_HEIGHT}"'
                              f' fill="{bars.color}"/>')
                shapes.append(label(left + width + 5, y + 18, f"{round(seconds, 1):g} s"))
        y += GROUP_GAP
    return "\n".join([f'<svg xmlns="http://www.w3.org/2000/svg" viewBox="0 0 {WIDTH} {y}" width="{WIDTH}"'
                      f' height="{y}" font-family="sans-serif" font-size="13">',
                      f'<rect width="{WIDTH}" height="{y}" rx="6" fill="#fff"/>', *shapes, "</svg>\n"])
