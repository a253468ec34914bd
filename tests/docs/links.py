"""Every link between the pages leads to a file, and to a heading of it. The argument is the top of the source tree."""
import re
import sys
from pathlib import Path


def prose(page):
    return re.sub(r"```.*?```", "", page.read_text(), flags=re.S)


def anchors(page):
    headings = re.findall(r"^#+ (.*)", prose(page), re.M)
    return {re.sub(r"[^\w\- ]", "", heading.lower()).replace(" ", "-") for heading in headings}


def broken_links(page):
    for link in re.findall(r"\]\(([^):]+)\)", re.sub(r"`[^`\n]*`", "", prose(page))):
        path, _, anchor = link.partition("#")
        target = page.parent / path if path else page
        if not target.exists() or (anchor and anchor not in anchors(target)):
            yield f"{page}: {link}"


top = Path(sys.argv[1])
pages = [*top.glob("*.md"), *top.glob("docs/**/*.md"), *top.glob("*/README.md"), *top.glob("tests/*/README.md")]
sys.exit("\n".join(link for page in pages for link in broken_links(page)) or (0 if pages else "there is no page"))
