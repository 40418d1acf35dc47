"""tools/levels.py, on small trees whose highest feature level is 7."""
import levels
import pytest


@pytest.fixture
def check(tmp_path, monkeypatch):
    """check(SOURCES) returns the findings."""
    monkeypatch.setattr(levels, "ROOT", tmp_path)

    def run(sources, highest=7):
        sources = {levels.LEVELS_HEADER: f"#define WP_FEATURE_LEVEL_MAX {highest}u\n", **sources}
        for name, text in sources.items():
            (tmp_path / name).parent.mkdir(parents=True, exist_ok=True)
            (tmp_path / name).write_text(text)
        return levels.check(list(sources))

    return run


@pytest.mark.parametrize("condition", [
    "roster->feature_level >= 4", "level < 6", "wp_roster_level(roster_of(admin)) == 5u", "3 <= core->level",
    "node->level_max\n        > 2", "policy.is_level_5", 'view["feature_level"] < 3', "state.level !== 6"])
def test_a_condition_at_or_below_the_floor_is_rejected(check, condition):
    (finding,) = check({"gateway/relay.c": f"/* Two\n * lines. */\nif ({condition}) {{}}\n"})
    assert finding.startswith("gateway/relay.c:3: a condition on feature level")


@pytest.mark.parametrize("text", ["level >= 7", "level > 0", "level < WP_FEATURE_LEVEL_FLOOR", "levels > 2",
                                  "/* level < 3 */", "x; // level < 3", "level = 3"])
def test_other_code_passes(check, text):
    assert check({"gateway/relay.c": text}) == []


def test_a_named_level_counts_as_its_number(check):
    sources = {"router/state/mutes.h": "#define WP_MUTES_LEVEL 5U\n", "ctl/mute.c": "level < WP_MUTES_LEVEL"}
    assert [line.partition(":")[0] for line in check(sources)] == ["ctl/mute.c"]


def test_replay_code_and_tests_keep_old_rules(check):
    names = ("router/state/submit.c", "router/page/page.c", "cluster/meta/apply.c", "tests/sim/run.c")
    assert check(dict.fromkeys(names, "level < 3")) == []


def test_the_floor_follows_the_highest_level(check):
    assert check({"ctl/a.c": "level >= 7"}, highest=8)
