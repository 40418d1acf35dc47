"""Reads the manual's pages, for the site and for the app's Help.

The pages are written in GitHub's Markdown. MkDocs' own parser reads another dialect, in which nested lists
and code blocks in lists fall apart without a warning. So markdown-it renders them, with GitHub's anchors.
"""
import html
import re
from collections.abc import Callable
from pathlib import Path
from typing import NamedTuple

from markdown_it import MarkdownIt

HERE = Path(__file__).resolve().parent
ROOT = HERE.parent.parent
PARSER = MarkdownIt("commonmark").enable(["table", "strikethrough"])
# A link or image within the project: what precedes the path, and the path without its anchor.
LOCAL_LINK = re.compile(r'(<(?:a|img) [^>]*?(?:href|src)=")(?![\w+]+:|//)([^"#]+)')


class Heading(NamedTuple):
    level: int
    anchor: str
    text: str


class Rendered(NamedTuple):
    html: str
    headings: list[Heading]

    @property
    def title(self) -> str:
        return self.headings[0].text if self.headings else "Untitled"


def render(markdown: str) -> Rendered:
    tokens = PARSER.parse(markdown)
    headings: list[Heading] = []
    slugs: list[str] = []
    for opening, inline in zip(tokens, tokens[1:]):
        if opening.type != "heading_open":
            continue
        text = "".join(part.content for part in inline.children or [] if part.type != "html_inline")
        slug = re.sub(r"[^\w -]", "", text.lower()).replace(" ", "-")
        anchor = f"{slug}-{slugs.count(slug)}" if slug in slugs else slug
        slugs.append(slug)
        opening.attrSet("id", anchor)
        headings.append(Heading(int(opening.tag[1]), anchor, html.escape(text, quote=False)))
    return Rendered(PARSER.renderer.render(tokens, PARSER.options, {}), headings)


def links_in(page: str) -> list[str]:
    """Returns the local paths that a page of HTML names, each once and in order."""
    return list(dict.fromkeys(path for _, path in LOCAL_LINK.findall(page)))


def relink(page: str, new_path: Callable[[str], str]) -> str:
    return LOCAL_LINK.sub(lambda link: link[1] + new_path(link[2]), page)
