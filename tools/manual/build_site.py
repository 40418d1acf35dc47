#!/usr/bin/python3
"""Builds the manual as it is installed: each page as Markdown for a terminal, and as HTML with search.

Usage: tools/manual/build_site.py [SOURCE OUT]     by default this clone, and build/manual

The manual is docs/ and every file that its links lead to, such as a README beside the code. Those files go
into source/. The navigation follows the links of docs/README.md and of each section's README.
Exit status 1: a link or anchor is broken, or a page would load something from another host.
"""
import functools
import json
import logging
import os
import re
import shutil
import subprocess
import sys
import tempfile
from pathlib import Path
from typing import Any
from urllib.parse import unquote

from mkdocs.commands.build import build
from mkdocs.config import load_config
from mkdocs.plugins import BasePlugin
from mkdocs.structure.toc import AnchorLink, TableOfContents
from pages import HERE, ROOT, links_in, relink, render

Navigation = list[str | dict[str, Any]]

# These keep the place in which releases have installed them.
AT_TOP = ("SECURITY.md", "CHANGELOG.md")
COPIED = (".png", ".svg", ".yaml")
# Source maps, and files that need a fixed URL.
UNUSED = ("assets/**/*.map", "sitemap.xml*", "404.html")

# A page that is opened from disk can neither fetch the index nor start a worker from a file. It can load this
# script, in which Material 8 finds `__search` and Material 9 `__index`.
SEARCH_FROM_DISK = """var __index = %s, __search = { index: Promise.resolve(__index) };
Worker = class extends Worker { constructor() { super(URL.createObjectURL(new Blob([%s]))); } };
"""


def place_of(path: Path, source: Path) -> Path:
    """Returns where a file of the source tree is in the manual. Source code becomes a page."""
    name = path.relative_to(source)
    if name.parts[0] == "docs":
        return name.relative_to("docs")
    if str(name) in AT_TOP:
        return name
    return Path("source", name if name.suffix in (".md", *COPIED) else f"{name}.md")


def collect(source: Path, stage: Path) -> None:
    """Copies the manual's files, with links to their new places. A link to nothing is left for `problems`."""
    queue = sorted(path for path in (source / "docs").rglob("*") if path.is_file())
    for path in queue:
        copy = stage / place_of(path, source)
        copy.parent.mkdir(parents=True, exist_ok=True)
        if copy.suffix != ".md":
            shutil.copyfile(path, copy)
            continue
        text = path.read_text()
        if path.suffix != ".md":
            text = f"# `{path.relative_to(source)}`\n\n`````\n{text}`````\n"
        moved = {}
        for link in links_in(render(text).html):
            target = (path.parent / link).resolve()
            if target.is_file() and target.is_relative_to(source):
                moved[link] = os.path.relpath(stage / place_of(target, source), copy.parent)
                if target not in queue:
                    queue.append(target)
        copy.write_text(re.sub(r'(?:(?<=\]\()|(?<=src=")|(?<=href="))[^)"#\s]+',
                               lambda link: moved.get(link[0], link[0]), text))


def section_of(folder: Path, stage: Path) -> Navigation:
    """Lists a folder's pages in the order in which its README first links to them, and then the others.

    A second-level heading, or the first cell of a table row, names the group of the pages that follow it.
    """
    unlisted = set(folder.rglob("*.md")) - {folder / "README.md"}
    entries: Navigation = [f"{folder.name}/README.md"]
    readme = render((folder / "README.md").read_text()).html
    for part in re.split(r"(?=<h2|<tr>)|(?<=</table>)", readme):
        pages = [page for link in links_in(part) if (page := folder / link) in unlisted]
        unlisted -= set(pages)
        names = [str(page.relative_to(stage)) for page in pages]
        label = re.match(r"(?:<h2[^>]*>|<tr>\s*<td>)(.*?)</(?:h2|td)>", part)
        if label and len(names) > 1:
            entries.append({re.sub(r"<.*?>", "", label[1]): names})
        else:
            entries += names
    return [*entries, *sorted(str(page.relative_to(stage)) for page in unlisted)]


def navigation_of(stage: Path) -> Navigation:
    """Returns the front page with the pages beside it, and then a section for each folder with a README."""
    listed = [stage / link for link in links_in(render((stage / "README.md").read_text()).html)]
    readmes = [path for path in stage.glob("*/README.md") if path.parent.name != "source"]
    beside = sorted(path.name for path in stage.glob("*.md") if path.name != "README.md")
    return [{"Home": ["README.md", *beside]},
            *({render(path.read_text()).title: section_of(path.parent, stage)}
              for path in dict.fromkeys([*listed, *sorted(readmes)]) if path in readmes)]


def html_path(link: str) -> str:
    return re.sub(r"\.md$", ".html", re.sub(r"(^|/)(README|index)\.md$", r"\1index.html", link))


class GitHubMarkdown(BasePlugin):  # type: ignore[type-arg]
    """Replaces MkDocs' parser, which gets an empty page."""

    def on_page_markdown(self, markdown: str, *, page: Any, **_: Any) -> str:
        self.rendered = render(markdown)
        page.title = self.rendered.title
        return ""

    def on_page_content(self, html: str, *, page: Any, **_: Any) -> str:
        top: list[AnchorLink] = []
        for level, anchor, text in self.rendered.headings:
            siblings = top
            while siblings and siblings[-1].level < level:
                siblings = siblings[-1].children
            siblings.append(AnchorLink(text, anchor, level))
        page.toc = TableOfContents(top)
        return relink(self.rendered.html, html_path)


def search_finish(stage: Path, site: Path) -> None:
    """Ranks the guides first. Drops the pages in source/ that only developers need: they crowd out others."""
    for_users = {html_path(os.path.relpath(page.parent / link, stage)) for page in stage.rglob("*.md")
                 if page.relative_to(stage).parts[0] not in ("source", "developer")
                 for link in re.findall(r"\]\(([^)#]+)", page.read_text())}
    file = site / "search/search_index.json"
    index = json.loads(file.read_text())
    index["docs"] = [entry for entry in index["docs"] if not entry["location"].startswith("source/")
                     or entry["location"].split("#")[0] in for_users]
    file.write_text(json.dumps(index))
    [worker] = site.glob("assets/javascripts/workers/search.*.js")
    worker.write_text((HERE / "rank.js").read_text() + worker.read_text())
    file.with_suffix(".js").write_text(SEARCH_FROM_DISK % (file.read_text(), json.dumps(worker.read_text())))


def site_build(stage: Path, site: Path) -> None:
    version = re.findall(r"project\(wardpost VERSION (\S+)", (ROOT / "CMakeLists.txt").read_text())[0]
    shutil.copyfile(ROOT / "client/web/static/icon.svg", stage / "icon.svg")
    config = load_config(str(HERE / "mkdocs.yml"), docs_dir=str(stage), site_dir=str(site), strict=True,
                         site_name=f"Wardpost {version}", nav=navigation_of(stage))
    config["plugins"]["github-markdown"] = GitHubMarkdown()
    build(config)
    for pattern in UNUSED:
        for path in list(site.glob(pattern)):
            path.unlink()
    shutil.rmtree(site / "assets/javascripts/lunr")  # Search in other languages.
    search_finish(stage, site)
    theme = [f"{folder}/base.html" for folder in config["theme"].dirs if Path(folder, "base.html").exists()]
    notices = subprocess.run([HERE.parent / "notices.py", "inputs"], input="\n".join(theme), text=True,
                             stdout=subprocess.PIPE, check=True)
    (site / "licenses.txt").write_text(notices.stdout)
    shutil.copytree(stage, site, dirs_exist_ok=True)


def problems(site: Path) -> list[str]:
    """Checks the finished pages, with the theme's links. MkDocs 1.4 checks neither anchors nor raw HTML."""
    @functools.cache
    def anchors_of(path: str) -> set[str] | None:
        if not path.startswith(f"{site}/") or not os.path.isfile(path):
            return None
        return set(re.findall(r' id="([^"]+)"', Path(path).read_text(errors="replace")))

    found = []
    for page in sorted(site.rglob("*.html")):
        text, name = page.read_text(), page.relative_to(site)
        if 'class="language-mermaid"' in text:
            found.append(f"{name}: Mermaid needs a script from another host; draw with text or SVG")
        for tag, link in sorted(set(re.findall(r'<(\w+)\s[^>]*?(?:href|src)="([^"]*)"', text))):
            path, _, anchor = unquote(link).partition("#")
            anchors = anchors_of(os.path.normpath(f"{page.parent}/{path or page.name}"))
            if re.match(r"[\w+]+:|//", link):
                if tag != "a":
                    found.append(f"{name}: loads {link} from outside")
            elif anchors is None or (anchor and anchor not in anchors):
                found.append(f"{name}: broken link to {link}")
    return found


def main() -> int:
    if len(sys.argv) not in (1, 3):
        print(__doc__, file=sys.stderr)
        return 64
    source, out = [Path(name).resolve() for name in sys.argv[1:]] or [ROOT, ROOT / "build/manual"]
    if out.exists() and not (out / "search/search_index.js").exists():
        print(f"manual: {out} exists, and is not a manual that may be replaced", file=sys.stderr)
        return 73
    logging.basicConfig(format="manual: %(message)s")
    out.parent.mkdir(parents=True, exist_ok=True)
    with tempfile.TemporaryDirectory(dir=out.parent) as work:
        stage, site = Path(work, "stage"), Path(work, "site")
        collect(source, stage)
        site_build(stage, site)
        shutil.rmtree(out, ignore_errors=True)
        site.rename(out)
    found = problems(out)
    for problem in found:
        print(f"manual: {problem}", file=sys.stderr)
    return 1 if found else 0


if __name__ == "__main__":
    sys.exit(main())
