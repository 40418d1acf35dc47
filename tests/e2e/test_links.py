"""Links in Markdown files, and the paths of the manual that sources name, lead somewhere."""
import functools
import os
import re
from pathlib import Path

from conftest import ROOT

NOT_OURS = {ROOT / name for name in (".git", "build", "playground")}
# These folders name the pages of earlier releases.
HISTORIC = (ROOT / "tests/compat", ROOT / "tests/fuzz/corpus")
FENCED = re.compile(r"^ *```.*?^ *```", re.MULTILINE | re.DOTALL)
LINK = re.compile(r'(?:\]\(|<img src=")(?!\w+:)([^)"#\s]*)(?:#([^)\s]+))?[)"]')
# A path in a comment or a message, in a systemd unit, or in an alert rule.
PAGE = re.compile(r"(?:(?<![\w/.])docs/|@WP_DOCDIR@/|manual: )([\w/-]+\.(?:md|png|svg))(?:#([\w-]+))?")


@functools.cache
def project_files():
    found = []
    for folder, folders, names in os.walk(ROOT):
        folders[:] = [name for name in folders if Path(folder, name) not in NOT_OURS
                      and name != "node_modules" and "cache" not in name]
        found += [Path(folder, name) for name in names]
    return found


def prose(path):
    return FENCED.sub("", path.read_text())


@functools.cache
def anchors(path):
    """Returns the anchors that GitHub gives to the headings of a page."""
    headings = re.findall(r"^#+ (.+)$", prose(path), re.MULTILINE)
    slugs = {re.sub(r"[^\w -]", "", heading.lower()).replace(" ", "-") for heading in headings}
    return slugs | set(re.findall(r'<a id="([^"]+)">', prose(path)))


def broken(references):
    """Describes each (source, target, anchor) whose target or anchor does not exist."""
    return [f"{source.relative_to(ROOT)}: {os.path.relpath(target, ROOT)} {anchor}"
            for source, target, anchor in references
            if not target.exists() or (anchor and anchor not in anchors(target))]


def test_relative_links_resolve():
    links = [(page, page.parent / target if target else page, anchor)
             for page in project_files() if page.suffix == ".md"
             for target, anchor in LINK.findall(prose(page))]
    assert len(links) > 100
    assert broken(links) == []


def test_pages_that_sources_name_exist():
    sources = [path for path in project_files() if not any(map(path.is_relative_to, HISTORIC))]
    # The expression is slow, and few lines can match it.
    lines = [(source, line) for source in sources for line in source.read_text(errors="replace").split("\n")
             if ".md" in line or ".png" in line or ".svg" in line]
    named = [(source, ROOT / "docs" / page, anchor) for source, line in lines
             for page, anchor in PAGE.findall(line)]
    assert len(named) > 100
    assert broken(named) == []


def test_every_page_is_in_the_index_of_its_reader():
    pages = [page for page in (ROOT / "docs").rglob("*.md") if page.name != "README.md"]
    listed = {index.parent / target for index in (ROOT / "docs").glob("*/README.md")
              for target, _ in LINK.findall(prose(index))}
    assert pages and [page for page in pages if page not in listed] == []
