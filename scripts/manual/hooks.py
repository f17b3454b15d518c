"""Makes MkDocs build the manual as it lies in the repository, with Documentation/README.md as its navigation."""

import hashlib
import json
import posixpath
import re
from pathlib import Path
from typing import Any

from mkdocs.config.defaults import MkDocsConfig
from mkdocs.structure.files import File, Files, InclusionLevel

ROOT = Path(__file__).resolve().parents[2]
CONTENTS = "Documentation/README.md"
LINK = re.compile(r"\]\((?!\w+:)([^)#]+)")
# The pages of these folders are listed by a generated index.
FOLDER_LINK = re.compile(r"(\]\([\w./]*\b(?:formats|decisions))/?\)")
# Browsers start no worker from a file, but they do from text.
WORKER_FROM_TEXT = """if (location.protocol === "file:") {
  const source = URL.createObjectURL(new Blob([%s], { type: "text/javascript" }));
  window.Worker = class extends Worker { constructor() { super(source); } };
}
"""


def resolve(page: str, link: str) -> str:
    return posixpath.normpath(posixpath.join(posixpath.dirname(page), link))


def pages_in(folder: str) -> list[Path]:
    return sorted((ROOT / folder).glob("*.md"))


def on_config(config: MkDocsConfig) -> None:
    """Headings of the table of contents become sections, and the first link of each list item becomes a page."""
    config.nav = [{"Contents": CONTENTS}]
    levels: list[list[Any]] = [config.nav]
    for line in (ROOT / CONTENTS).read_text().splitlines():
        if heading := re.fullmatch(r"(##+) (.*)", line):
            section: list[Any] = []
            del levels[len(heading[1]) - 1 :]
            levels[-1].append({heading[2]: section})
            levels.append(section)
        elif item := re.match(r"- \[(.*?)\]\((.*?)\)", line):
            path = resolve(CONTENTS, item[2])
            if (ROOT / path).is_dir():
                pages = [f"{path}/{page.name}" for page in pages_in(path)]
                levels[-1].append({item[1]: [f"{path}/README.md", *pages]})
            else:
                levels[-1].append({item[1]: path})


def linked_files() -> set[str]:
    """The manual's files and all that they link to, relative to the repository."""
    queue = [str(path.relative_to(ROOT)) for path in (ROOT / "Documentation").rglob("*")]
    found: set[str] = set()
    while queue:
        path = queue.pop()
        if path not in found and not path.startswith(("/", "../")) and (ROOT / path).is_file():
            found.add(path)
            if path.endswith(".md"):
                queue += [resolve(path, link) for link in LINK.findall((ROOT / path).read_text())]
    return found


def folder_index(config: MkDocsConfig, title: str, folder: str) -> File:
    titles = {page.name: page.read_text().partition("\n")[0].lstrip("# ") for page in pages_in(folder)}
    items = "".join(f"- [{text}]({name})\n" for name, text in titles.items())
    return File.generated(config, f"{folder}/README.md", content=f"# {title}\n\n{items}")


def on_files(files: Files, config: MkDocsConfig) -> Files:
    """Sources keep their paths in the repository, so that their links work. Documentation is the site's root."""
    own = [File(path, str(ROOT), config.site_dir, False) for path in sorted(linked_files())]
    for title, name in re.findall(r"^- \[(.*?)\]\((\w+)/\)", (ROOT / CONTENTS).read_text(), re.M):
        own.append(folder_index(config, title, f"Documentation/{name}"))
    for file in own:
        if file.src_uri.startswith("Documentation/"):
            file.inclusion = InclusionLevel.INCLUDED
            file.dest_uri = file.dest_uri.removeprefix("Documentation/")
        else:
            file.inclusion = InclusionLevel.NOT_IN_NAV
            file.dest_uri = f"repository/{file.dest_uri}"
    # The manual is in English only, and nobody debugs the theme.
    theme = [
        file for file in files if file.src_dir != config.docs_dir and not re.search(r"/lunr/|\.map$", file.src_uri)
    ]
    return Files([*theme, *own])


def on_page_markdown(markdown: str, **_: Any) -> str:
    return FOLDER_LINK.sub(r"\1/README.md)", markdown)


def on_post_page(output: str, page: Any, config: MkDocsConfig) -> str:
    """Moves the theme's inline scripts into files, because the dashboard allows no others."""

    def move(script: re.Match[str]) -> str:
        name = f"assets/javascripts/{hashlib.sha256(script[1].encode()).hexdigest()[:16]}.js"
        Path(config.site_dir, name).write_text(script[1])
        return f'<script src="{"../" * page.url.count("/")}{name}"></script>'

    return re.sub(r"<script>(.*?)</script>", move, output, flags=re.S)


def on_post_build(config: MkDocsConfig) -> None:
    """Adds what the search needs without a server."""
    site = Path(config.site_dir)
    (site / "search/search_index.js").write_text("var __index = " + (site / "search/search_index.json").read_text())
    (worker,) = site.glob("assets/javascripts/workers/search.*.js")
    (site / "search/from-files.js").write_text(WORKER_FROM_TEXT % json.dumps(worker.read_text()))
    for unused in ("404.html", "sitemap.xml.gz"):
        (site / unused).unlink(missing_ok=True)
