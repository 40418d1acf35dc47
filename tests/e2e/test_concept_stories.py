"""The stories of docs/concepts say what their files in tests/stories play. test_stories runs those files.

A story is a subsection of "Stories", and names its file in a comment: <!-- story: NAME -->. In a story,
bold text is a button that somebody taps or a status that a screen shows, and text in quotation marks is part
of a message.
"""
import re

import pytest

from conftest import ROOT

CONCEPTS = sorted(page for page in (ROOT / "docs/concepts").glob("*.md") if page.name != "README.md")
STORIES = ROOT / "tests/stories"
MARK = re.compile(r"<!-- story: ([\w-]+) -->")
QUOTED = re.compile(r'"([^"\n]+)"')
# The line of a story file that stands for each button.
BUTTONS = {
    "Take": r" takes \w+$",
    "Can't": r" declines ",
    "Send and finish": r" finishes \w+ with ",
    "Thanks": r" thanks for ",
    "Urgent": r" writes on \w+ urgent ",
    "Forward": r" forwards ",
    "Hand over": r" hands \w+ over ",
    "Correct": r" corrects ",
}


def stories_of(page: str) -> list[str]:
    """Returns each subsection of "Stories", beginning with its title."""
    section = re.search(r"^## Stories\n(.*?)(?=^## |\Z)", page, re.MULTILINE | re.DOTALL)
    return re.split(r"^### ", section[1], flags=re.MULTILINE)[1:] if section else []


def unplayed(told: str, played: str) -> list[str]:
    """Returns the buttons, statuses and texts in a story of the manual that its file lacks."""
    lines = [line for line in played.splitlines() if not line.startswith("#")]
    actions = [line for line in lines if not line.startswith("  | ")]
    # A screen's line ends with fields, such as "| Taken by you (Not seen by Ana: call) | 1 unread".
    fields = [field for line in lines if line.startswith("  | ") for field in line.split(" | ")[2:]]
    statuses = {*fields, *(part for field in fields for part in re.split(r" \(|\)", field))}
    texts = [text for line in lines for text in QUOTED.findall(line)]

    def happens(bold: str) -> bool:
        if bold in BUTTONS:
            return any(re.search(BUTTONS[bold], line) for line in actions)
        return bold in statuses

    return ([bold for bold in re.findall(r"\*\*(.+?)\*\*", told) if not happens(bold)]
            + [quote for quote in QUOTED.findall(told) if not any(quote in text for text in texts)])


@pytest.mark.parametrize("page", CONCEPTS, ids=lambda page: page.stem)
def test_each_story_is_played_by_its_file(page) -> None:
    stories = stories_of(page.read_text())
    assert stories, f"{page.name} has no stories"
    for told in stories:
        title = told.partition("\n")[0]
        mark = MARK.search(told)
        assert mark, f'"{title}" names no story file'
        played = (STORIES / f"{mark[1]}.story").read_text()
        assert "\nknown fault" not in played, f'"{title}" is marked as a known fault'
        assert unplayed(told, played) == [], f'"{title}" differs from {mark[1]}.story'


def test_each_story_file_for_the_manual_is_told() -> None:
    told = {name for page in CONCEPTS for name in MARK.findall(page.read_text())}
    assert {path.stem for path in STORIES.glob("paging-*.story")} - told == set()


def test_a_difference_is_found() -> None:
    played = ('# Taken by Ben\nomar takes pain\n'
              '  | maya: [pain] STAT to omar: "Bed 4: chest pain" | Taken by Omar (Not seen yet)\n')
    assert unplayed('**Take**, "Bed 4", **Taken by Omar**, **Not seen yet**', played) == []
    assert unplayed('**Forward**, **Taken by Ben**, **Taken**, "Bed 5"', played) == [
        "Forward", "Taken by Ben", "Taken", "Bed 5"]
