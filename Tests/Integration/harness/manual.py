"""Reads the pages of the manual."""

import re
import textwrap

from harness.ringfort import ROOT

BLOCK = re.compile(r"^```(\w*)\n(.*?)^```$", re.M | re.S)
# A fenced block, or an indented one.
EXAMPLE = re.compile(r"^```(\w*)\n((?s:.*?))^```$|(?<=\n\n)((?: {4}.*\n)+)", re.M)
FOLDERS = ("getting-started", "guides", "operations", "reference", "design")


def book():
    """The pages in the manual's five folders."""
    return [page for folder in FOLDERS for page in sorted((ROOT / "Documentation" / folder).rglob("*.md"))]


def text(page):
    """The text of the page with this file name, or at this path in the repository."""
    if (ROOT / page).exists():
        return (ROOT / page).read_text()
    found = [path for path in book() if path.name == page]
    assert len(found) == 1, f"{len(found)} pages are named {page}"
    return found[0].read_text()


def shell_blocks(page):
    """The `sh` code blocks of a page, which tests have to run."""
    return [code for language, code in BLOCK.findall(text(page)) if language == "sh"]


def first_example(page):
    """The kind of a page's first block of commands (`sh`, `console` or `indented`) and its text; None without one."""
    for language, fenced, indented in EXAMPLE.findall(text(page)):
        if indented:
            return "indented", textwrap.dedent(indented)
        if language in ("sh", "console"):
            return language, fenced
    return None


def install_command():
    """The README's command that installs the packages, without their files."""
    return re.search(r"^(apt .*?) \./ringfort_", text("README.md"), re.M)[1]


def names_its_machine(block):
    """Such a block is for the cluster of `test_operations.py`."""
    return block.startswith("# on ")


def pages():
    """All Markdown files of the repository."""
    folders = ("Documentation", "Sources", "Tests", "benchmarks")
    return [*sorted(ROOT.glob("*.md")), *(page for folder in folders for page in sorted((ROOT / folder).rglob("*.md")))]


def prose(page):
    return BLOCK.sub("", page.read_text())


def anchor(heading):
    """The link target of a heading, as GitHub makes it."""
    return re.sub(r"[^\w\- ]", "", heading.lower()).replace(" ", "-")


def anchors(page):
    return {anchor(heading) for heading in re.findall(r"^#+ (.*)", prose(page), re.M)}


def broken_links(pages, root):
    """The links of these pages that lead to no file below `root`, or to no heading."""
    broken = []
    for page in pages:
        for path, section in re.findall(r"\]\((?!\w+:)([^)#]*)#?([^)]*)\)", prose(page)):
            target = (page.parent / path if path else page).resolve()
            exists = target.exists() and target.is_relative_to(root.resolve())
            if not exists or (section and section not in anchors(target)):
                broken.append(f"{page.relative_to(root)}: {path}#{section}")
    return broken
