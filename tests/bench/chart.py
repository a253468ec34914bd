"""Draws ratios as bars on a logarithmic axis: to the left of 1 is less, to the right more."""
import html
import math

LABELS_END = 300
PANEL = 250
GAP = 30
ROW = 19
TOP = 52
TICKS = (0.25, 0.5, 1, 2, 4, 8)


def bar_chart(labels: list[str], panels: dict[str, list[float]]) -> str:
    """Returns an SVG picture. Each panel has a title, and one ratio for each label."""
    width, height = LABELS_END + len(panels) * (PANEL + GAP), TOP + len(labels) * ROW + 10
    parts = [f'<svg xmlns="http://www.w3.org/2000/svg" viewBox="0 0 {width} {height}" width="{width}" '
             'font-family="sans-serif" font-size="12" fill="#222">', '<rect width="100%" height="100%" fill="#fff"/>']
    parts += [_text(LABELS_END - 10, TOP + i * ROW + 13, label, "end") for i, label in enumerate(labels)]
    for i, (title, ratios) in enumerate(panels.items()):
        parts += _panel(LABELS_END + i * (PANEL + GAP), title, ratios)
    return "\n".join([*parts, "</svg>\n"])


def _panel(left: int, title: str, ratios: list[float]) -> list[str]:
    def x_of(ratio: float) -> int:
        share = math.log(ratio / TICKS[0]) / math.log(TICKS[-1] / TICKS[0])
        return left + round(PANEL * min(max(share, 0), 1))

    parts = [_text(left + PANEL // 2, 20, title, "middle")]
    for tick in TICKS:
        colour = "#555" if tick == 1 else "#e3e3e3"
        parts += [_text(x_of(tick), TOP - 10, f"{tick:g}", "middle"),
                  f'<path d="M{x_of(tick)} {TOP - 4}v{len(ratios) * ROW + 6}" stroke="{colour}"/>']
    for i, ratio in enumerate(ratios):
        begin, end = sorted((x_of(1), x_of(ratio)))
        top = TOP + i * ROW
        parts += [f'<rect x="{begin}" y="{top + 3}" width="{max(end - begin, 1)}" height="{ROW - 6}" '
                  f'fill="{"#2b7bba" if ratio <= 1 else "#d9822b"}"/>',
                  _text(end + 4, top + 14, f"{ratio:.2f}", "start")]
    return parts


def _text(x: int, y: int, text: str, anchor: str) -> str:
    return f'<text x="{x}" y="{y}" text-anchor="{anchor}">{html.escape(text)}</text>'
