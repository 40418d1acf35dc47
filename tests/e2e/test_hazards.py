"""Hospitals and other pages cite hazards by number, so a number must keep leading to its hazard."""
import re

from conftest import ROOT
from test_links import project_files, prose

REGISTER = ROOT / "docs/operator/hazards.md"
TRAINING = ROOT / "docs/operator/ways-to-miss-a-page.md"
HEADING = re.compile(r'<a id="h(\d+)"></a>H\1\. (.+)')
FREQUENCY = re.compile(r"^\| ([^|]+) \| [^|]+ \|$", re.MULTILINE)
LINK = re.compile(r"\[([^\]]*)\]\(([^)#\s]*)(?:#([^)\s]*))?\)")


def hazards(page):
    """Returns the title and the text of each hazard on a page, by number."""
    found = {}
    for heading, text in re.findall(r"^### (.+)\n([\s\S]*?)(?=^#|\Z)", prose(page), re.MULTILINE):
        parts = HEADING.fullmatch(heading)
        assert parts, f"{page.name}: the number is missing or differs from the anchor: {heading}"
        number = int(parts[1])
        assert number not in found, f"{page.name}: H{number} is used twice"
        found[number] = (parts[2], text.strip())
    return found


def test_numbers_are_unique_and_none_is_dropped():
    numbers = sorted(hazards(REGISTER))
    assert numbers and numbers == list(range(1, len(numbers) + 1))


def test_each_hazard_has_a_defined_frequency_or_is_retired():
    marks = tuple(f"**{name}.**" for name in [*FREQUENCY.findall(prose(REGISTER)), "Retired"])
    assert [number for number, (_, text) in hazards(REGISTER).items() if not text.startswith(marks)] == []


def test_the_training_page_has_exactly_the_weekly_hazards():
    weekly = {number: title for number, (title, text) in hazards(REGISTER).items()
              if text.startswith("**Weekly.**")}
    assert {number: title for number, (title, _) in hazards(TRAINING).items()} == weekly


def test_citations_agree_with_their_anchors():
    anchors = {page: {f"h{number}" for number in hazards(page)} for page in (REGISTER, TRAINING)}
    citations = [(page, text, (page.parent / (target or page.name)).resolve(), anchor)
                 for page in project_files() if page.suffix == ".md"
                 for text, target, anchor in LINK.findall(prose(page)) if re.match(r"H\d+\b", text)]
    assert citations
    assert [f"{page.relative_to(ROOT)}: [{text}] leads to {target.name}#{anchor}"
            for page, text, target, anchor in citations
            if anchor not in anchors.get(target, ()) or not re.match(rf"{anchor.upper()}\b", text)] == []
