"""CI keeps the tests that the manual names for each guarantee, entrance and stored format."""
import ast
import re

import guarantees
from conftest import ROOT


def names_in_ci(wanted):
    """The names of the unit test programs, and of the `wanted` Python tests that are not marked `full`."""
    names = {path.stem for path in ROOT.glob("tests/unit/*/test_*.c")}
    for path in [*ROOT.glob("tests/e2e/test_*.py"), *ROOT.glob("tests/compat/test_*.py")]:
        source = path.read_text()
        has_wanted = not wanted.isdisjoint(re.findall(r"def (test_\w+)", source))
        if has_wanted and not re.search(r"^pytestmark = .*mark\.full", source, re.MULTILINE):
            names |= {node.name for node in ast.parse(source).body if isinstance(node, ast.FunctionDef)
                      and "pytest.mark.full" not in map(ast.unparse, node.decorator_list)}
    return names


def test_each_row_names_tests_that_ci_runs():
    rows = guarantees.rows()
    assert len(rows) >= 50
    available = names_in_ci({name for row in rows for name in row.short | row.ci})
    for row in rows:
        assert row.short | row.ci, row.subject
        assert row.short | row.ci <= available, row.subject
