"""Draws the table of docs/performance.md: what was served during each nemesis, and what was lost."""

NAMES = {"halves": "cut in two", "ring": "partial cuts", "isolated": "one cut off", "one-way": "one-way cut",
         "links": "broken links", "gateway-links": "other links", "short-cuts": "short cuts",
         "in-turn": "cuts in turn", "kill": "killed", "pause": "frozen",
         "storm": "all at once"}
SERIES = [("Cartwheel: plain writes", 2, "#0b5cad"), ("Cartwheel: pops, scripts, APPEND", 3, "#7db4e6"),
          ("Redis Cluster", 5, "#d9730d")]
LEFT, STEP, BAR, BASE, FULL = 170, 78, 18, 200, 130


def text(x, y, words, more=""):
    return f'<text x="{x}" y="{y}" {more}>{words}</text>'


def svg(table):
    rows = [[cell.strip() for cell in line.split("|")[1:-1]] for line in table.splitlines()]
    rows = [row for row in rows if row and row[0] in NAMES and all(row)]
    width = LEFT + STEP * len(rows) + 10
    parts = [f'<svg xmlns="http://www.w3.org/2000/svg" viewBox="0 0 {width} 300" width="{width}" '
             'font-family="sans-serif" font-size="12" fill="#222">', '<rect width="100%" height="100%" fill="#fff"/>',
             text(10, 22, "Writes served during a fault", 'font-weight="bold" font-size="14"'),
             text(10, 250, "Acknowledged writes lost", 'font-weight="bold" font-size="14"')]
    for i, (name, _, colour) in enumerate(SERIES):
        parts += [f'<rect x="{LEFT + 230 * i}" y="36" width="12" height="12" fill="{colour}"/>',
                  text(LEFT + 230 * i + 17, 47, name)]
    for percent in (0, 50, 100):
        y = BASE - FULL * percent // 100
        parts += [f'<path d="M{LEFT} {y}H{width - 10}" stroke="#ddd"/>',
                  text(LEFT - 8, y + 4, f"{percent} %", 'text-anchor="end"')]
    parts += [text(LEFT - 8, y, name, 'text-anchor="end"') for y, name in ((270, "Cartwheel"), (288, "Redis Cluster"))]
    for i, row in enumerate(rows):
        middle = LEFT + STEP * i + STEP // 2
        for j, (_, column, colour) in enumerate(SERIES):
            height = FULL * int(row[column].rstrip("%")) // 100
            parts.append(f'<rect x="{middle + BAR * j - 3 * BAR // 2}" y="{BASE - height}" width="{BAR - 2}" '
                         f'height="{height}" fill="{colour}"/>')
        parts.append(text(middle, BASE + 18, NAMES[row[0]], 'text-anchor="middle"'))
        for y, column in ((270, 1), (288, 4)):
            lost = row[column].split()[0]
            parts.append(text(middle, y, lost, 'text-anchor="middle"' + ("" if lost == "0" else ' font-weight="bold"')))
    return "\n".join([*parts, "</svg>\n"])
