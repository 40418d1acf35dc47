"""`make test` keeps the tests that the manual names for each guarantee."""
import ast
import re

from conftest import ROOT


def quick_tests(wanted):
    """The names of the unit test programs, and of the `wanted` Python tests that are not marked slow."""
    names = {path.stem for path in ROOT.glob("tests/unit/*/test_*.c")}
    for path in [*ROOT.glob("tests/e2e/test_*.py"), *ROOT.glob("tests/compat/test_*.py")]:
        source = path.read_text()
        has_wanted = not wanted.isdisjoint(re.findall(r"def (test_\w+)", source))
        if has_wanted and not re.search(r"^pytestmark = .*mark\.slow", source, re.MULTILINE):
            names |= {node.name for node in ast.parse(source).body if isinstance(node, ast.FunctionDef)
                      and "pytest.mark.slow" not in map(ast.unparse, node.decorator_list)}
    return names


def test_each_guarantee_has_a_test_that_is_not_slow():
    page = (ROOT / "docs/developer/reliability.md").read_text()
    table = page.partition("| Property | In `make test` |")[2].partition("\n\n")[0]
    rows = [line.split("|")[1:3] for line in table.splitlines()[2:]]
    assert len(rows) >= 20
    quick = quick_tests(set(re.findall(r"`(test_\w+)`", table)))
    for guarantee, cell in rows:
        named = set(re.findall(r"`(test_\w+)`", cell))
        assert named, guarantee
        assert named <= quick, guarantee
