"""The manual's site and the app's Help. client/web/test/manual.test.mjs opens both in a browser."""
import re
from pathlib import Path

import pytest

from conftest import ROOT, run

pytestmark = pytest.mark.full
BUILD_SITE = ROOT / "tools/manual/build_site.py"
PAGES = {
    "./docs/README.md": "# Front\n\n[Nurses](nurse/README.md)\n",
    "./docs/nurse/README.md": "# For nurses\n\n[Wards](wards.md), then [beds](beds.md#a-beds-state).\n",
    "./docs/nurse/wards.md": "# Wards\n\nSee [the code](../../router/README.md#files).\n",
    "./docs/nurse/beds.md": "# Beds\n\n## A bed's `state`\n\n1. Look:\n   - free\n\n   ```\n   ls\n   ```\n",
    "./docs/nurse/added.md": "# Added today\n",
    "./router/README.md": "# Router\n\n## Files\n\n[bed.h](bed.h) has the [states](../docs/nurse/beds.md).\n",
    "./router/bed.h": "#include <stdio.h>\n",
}


def site_of(folder: Path, pages: dict[str, str], status: int) -> str:
    """Builds FOLDER/site, and returns the complaints."""
    for name, text in pages.items():
        (folder / name).parent.mkdir(parents=True, exist_ok=True)
        (folder / name).write_text(text)
    return run(BUILD_SITE, folder, folder / "site", check=status).stderr


def test_the_site_follows_links_and_finds_new_pages(tmp_path: Path) -> None:
    assert site_of(tmp_path, PAGES, 0) == ""
    site = tmp_path / "site"
    front = (site / "index.html").read_text()
    assert re.findall(r'href="nurse/(\w+).html" class="md-nav__link"', front) == ["wards", "beds", "added"]
    assert 'href="../source/router/index.html#files"' in (site / "nurse/wards.html").read_text()
    assert "(../source/router/README.md#files)" in (site / "nurse/wards.md").read_text()
    assert "#include &lt;stdio.h&gt;" in (site / "source/router/bed.h.html").read_text()
    index = (site / "search/search_index.json").read_text()
    assert "source/router/index.html#files" in index and "bed.h.html" not in index
    nested = r'<ol>\s*<li>\s*<p>Look:</p>\s*<ul>\s*<li>free</li>\s*</ul>\s*<pre><code>ls'
    assert re.search(nested, (site / "nurse/beds.html").read_text())


def test_what_would_not_work_in_the_site_fails_the_build(tmp_path: Path) -> None:
    mistakes = {"[a](gone.md)": "broken link to gone.html",
                "[a](beds.md#gone)": "broken link to beds.html#gone",
                "[a](#gone)": "broken link to #gone",
                "[a](../../router/README.md#gone)": "broken link to ../source/router/index.html#gone",
                "[a](../../router/gone.h)": "broken link to ../../router/gone.h",
                '<img src="gone.png">': "broken link to gone.png",
                "![a](https://ward.example/a.png)": "loads https://ward.example/a.png from outside",
                "```mermaid\n```": "Mermaid needs a script from another host; draw with text or SVG"}
    page = "\n\n".join(["# Added today", "[This is allowed](https://ward.example/)", *mistakes])
    complaints = site_of(tmp_path, PAGES | {"./docs/nurse/added.md": page}, 1)
    assert set(complaints.splitlines()) == {f"manual: nurse/added.html: {text}" for text in mistakes.values()}


def test_another_folder_is_not_replaced(tmp_path: Path) -> None:
    assert "not a manual" in site_of(tmp_path, PAGES | {"site/notes": "mine"}, 73)
    assert (tmp_path / "site/notes").exists()


@pytest.mark.parametrize("guide", sorted(path.stem for path in (ROOT / "docs/clinician").glob("*.md")))
def test_help_has_each_page_of_the_guide_with_working_links(guide: str) -> None:
    web = ROOT / "build/web"
    if not (web / "help.html").exists():
        run(ROOT / "tools/build-web", check=0, timeout_s=600)
    page = web / ("help.html" if guide == "README" else f"help-{guide}.html")
    assert f"  {page.name}\n" in (web / "SHA256SUMS").read_text()
    for name, anchor in re.findall(r'(?:href|src)="(?!\w+:|\./")([^"#]*)#?([^"]*)"', page.read_text()):
        target = web / (name or page.name)
        assert target.is_file() and (not anchor or f' id="{anchor}"' in target.read_text()), (name, anchor)
