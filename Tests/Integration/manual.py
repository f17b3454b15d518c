"""Reads the pages of the manual."""

import re

from ringfort import ROOT

BLOCK = re.compile(r"^```(\w*)\n(.*?)^```$", re.M | re.S)


def shell_blocks(page):
    """The `sh` code blocks of a page, which tests have to run. `page` is relative to the repository."""
    return [code for language, code in BLOCK.findall((ROOT / page).read_text()) if language == "sh"]


def pages():
    """All Markdown files of the repository."""
    folders = ("Documentation", "Sources", "Tests", "benchmarks")
    return [ROOT / "README.md", *(page for folder in folders for page in sorted((ROOT / folder).rglob("*.md")))]


def prose(page):
    return BLOCK.sub("", page.read_text())


def anchors(page):
    """The link targets of a page's headings, as GitHub makes them."""
    headings = re.findall(r"^#+ (.*)", prose(page), re.M)
    return {re.sub(r"[^\w\- ]", "", heading.lower()).replace(" ", "-") for heading in headings}
