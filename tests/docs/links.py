#!/usr/bin/env python3
"""Checks that every relative link in the manual leads to a file, and every anchor to a heading.

    tests/docs/links.py [PAGE...]

Without arguments, it checks the pages at the top level and in the folders below docs/.
"""
import collections
import re
import sys
from pathlib import Path
from typing import Iterator

ROOT = Path(__file__).resolve().parents[2]
FENCED_CODE = re.compile(r"^```.*?^```", re.MULTILINE | re.DOTALL)
INLINE_CODE = re.compile(r"`[^`]*`")
HEADING = re.compile(r"^#+ +(.*)$", re.MULTILINE)
LINK_TARGET = re.compile(r"\]\(([^)\s]+)\)")
URL = re.compile(r"[a-z]+:")


def without(code: re.Pattern[str], text: str) -> str:
    """Removes code from the text, but keeps the numbers of the lines."""
    return code.sub(lambda found: "\n" * found[0].count("\n"), text)


def prose_of(page: Path) -> str:
    return without(FENCED_CODE, page.read_text(encoding="utf-8"))


def anchors_of(page: Path) -> Iterator[str]:
    """Names the headings as GitHub does."""
    seen: collections.Counter[str] = collections.Counter()
    for heading in HEADING.findall(prose_of(page)):
        anchor = re.sub(r"[^\w -]", "", LINK_TARGET.sub("", heading).lower()).replace(" ", "-")
        yield f"{anchor}-{seen[anchor]}" if seen[anchor] else anchor
        seen[anchor] += 1


def leads_somewhere(page: Path, link: str) -> bool:
    path, _, anchor = link.partition("#")
    target = page.parent / path if path else page
    if not anchor:
        return target.exists()
    return target.is_file() and anchor in anchors_of(target)


def main() -> int:
    pages = [Path(name) for name in sys.argv[1:]] or sorted([*ROOT.glob("*.md"), *ROOT.glob("docs/*/*.md")])
    passed = failed = 0
    for page in pages:
        for number, line in enumerate(without(INLINE_CODE, prose_of(page)).split("\n"), 1):
            for link in LINK_TARGET.findall(line):
                if URL.match(link):
                    continue
                if leads_somewhere(page, link):
                    passed += 1
                else:
                    print(f"{page}:{number}: broken link: {link}")
                    failed += 1
    print(f"{passed} links work, {failed} are broken")
    return 0 if passed and not failed else 1


if __name__ == "__main__":
    sys.exit(main())
