"""tools/layers.py, on small trees in which lib/ has the layers shared.h, low/, middle/ and high/."""
import json
import subprocess
import sys
from collections.abc import Iterable
from pathlib import Path
from unittest import mock

import layer_order
import layers
import pytest

UPWARD_INCLUDE = {"lib/low/a.c": '#include "lib/high/b.h"\n'}
UPWARD_CALL = {"lib/low/a.c": "void b(void); void a(void) { b(); }", "lib/high/b.c": "void b(void) {}"}


class Tree:
    def __init__(self, root: Path, capsys: pytest.CaptureFixture[str]) -> None:
        self.root, self.build, self.capsys = root, root / "build", capsys
        self.build.mkdir()
        self.exempt()

    def write(self, files: dict[str, str]) -> None:
        for name, text in files.items():
            (self.root / name).parent.mkdir(parents=True, exist_ok=True)
            (self.root / name).write_text(text)

    def exempt(self, *lines: str) -> None:
        self.write({layer_order.EXEMPT_LIST: "\n".join(["# A comment.", *lines])})

    def run(self, options: Iterable[str] = ()) -> list[str]:
        """Returns the findings, after checking that the exit code agrees with them."""
        with mock.patch.object(sys, "argv", ["layers.py", str(self.root), *options]):
            code = layers.main()
        findings = self.capsys.readouterr().out.splitlines()[:-1]
        assert code == bool(findings)
        return findings

    def includes(self, files: dict[str, str]) -> list[str]:
        self.write(files)
        return self.run()

    def calls(self, sources: dict[str, str]) -> list[str]:
        self.write(sources)
        database = []
        for name in sources:
            command = ["cc", "-o", name.replace("/", "_") + ".o", "-c", str(self.root / name)]
            subprocess.run(command, cwd=self.build, check=True)
            database.append({"directory": str(self.build), "file": command[-1], "command": " ".join(command)})
        (self.build / "compile_commands.json").write_text(json.dumps(database))
        return self.run([str(self.build)])


@pytest.fixture
def tree(tmp_path: Path, monkeypatch: pytest.MonkeyPatch, capsys: pytest.CaptureFixture[str]) -> Tree:
    monkeypatch.setattr(layer_order, "LAYERS", {"lib": ["shared.h", "low", "middle", "high"]})
    monkeypatch.setattr(layers, "ALLOWED", layer_order.layer_rows("lib", set()))
    for table in ("INCLUDE_EXCEPTIONS", "CALL_EXCEPTIONS"):
        monkeypatch.setattr(layer_order, table, {})
    for table in ("SINGLE_HEADERS", "FRIENDS"):
        monkeypatch.setattr(layers, table, {})
    return Tree(tmp_path, capsys)


def test_a_layer_may_include_itself_and_lower_ones(tree: Tree) -> None:
    assert not tree.includes({"lib/low/a.c": '#include "lib/low/a.h"\n#include "lib/shared.h"\n',
                              "lib/high/b.c": '#include "lib/low/a.h"\n',
                              "lib/main.c": '#include "lib/high/b.h"\n'})


@pytest.mark.parametrize("file, header", [
    ("lib/low/a.c", "lib/high/b.h"), ("lib/shared.h", "lib/low/a.h"), ("lib/high/b.c", "lib/main.h")])
def test_an_upward_include_fails(tree: Tree, file: str, header: str) -> None:
    [finding] = tree.includes({file: f'\n#include "{header}"\n'})
    assert finding.startswith(f"{file}:2: ") and f'may not include "{header}"' in finding


def test_a_new_folder_needs_a_place(tree: Tree) -> None:
    [finding] = tree.includes({"lib/new/a.c": ""})
    assert finding.startswith("lib/new/: give this folder a place")


def test_only_a_friend_may_include_a_private_header(tree: Tree) -> None:
    layers.SINGLE_HEADERS["lib/low/"] = "lib/low/public.h"
    layers.FRIENDS["lib/low/"] = "lib/middle/"
    text = '#include "lib/low/public.h"\n#include "lib/low/private.h"\n'
    [finding] = tree.includes({"lib/low/a.c": text, "lib/middle/m.c": text, "lib/high/b.c": text})
    assert finding.startswith('lib/high/b.c:2: "lib/low/private.h" is private')


def test_a_layer_may_call_itself_and_lower_ones(tree: Tree) -> None:
    assert not tree.calls({"lib/low/a.c": "void a(void) {}",
                           "lib/low/b.c": "void a(void); void b(void) { a(); }",
                           "lib/high/c.c": "void b(void); void c(void) { b(); }",
                           "lib/main.c": "void c(void); int main(void) { c(); }"})


def test_an_upward_call_fails_without_any_include(tree: Tree) -> None:
    assert not tree.includes(UPWARD_CALL)
    assert tree.calls(UPWARD_CALL) == ["lib/low/a.c: uses b of lib/high/b.c, which is a higher layer"]


def test_an_upward_reference_to_data_fails(tree: Tree) -> None:
    [finding] = tree.calls({"lib/high/b.c": "extern int (*row)(void); int b(void) { return row(); }",
                            "lib/table.c": "int (*row)(void);"})
    assert "uses row of lib/table.c" in finding


def test_a_source_without_an_object_stops_the_check(tree: Tree) -> None:
    tree.write({"lib/low/new.c": ""})
    with pytest.raises(SystemExit, match="lib/low/new.c is not compiled"):
        tree.calls({"lib/low/a.c": "int a;"})


def test_an_exception_allows_one_header_in_one_file(tree: Tree) -> None:
    tree.exempt("old/a.c lib/low/a.c")
    layer_order.INCLUDE_EXCEPTIONS["lib/low/a.c"] = {"lib/high/b.h"}
    assert not tree.includes(UPWARD_INCLUDE)
    findings = tree.includes({"lib/low/a.c": '#include "lib/high/b.h"\n#include "lib/high/c.h"\n',
                              "lib/low/d.c": '#include "lib/high/b.h"\n'})
    assert [finding.split()[0] for finding in findings] == ["lib/low/a.c:2:", "lib/low/d.c:1:"]


def test_an_exception_allows_one_function_in_one_file(tree: Tree) -> None:
    tree.exempt("lib/low/a.c")
    layer_order.CALL_EXCEPTIONS["lib/low/a.c"] = {"b"}
    assert not tree.calls(UPWARD_CALL)
    findings = tree.calls({"lib/low/a.c": "void b(void), c(void); void a(void) { b(); c(); }",
                           "lib/low/d.c": "void b(void); void d(void) { b(); }",
                           "lib/high/b.c": "void b(void) {} void c(void) {}"})
    assert [finding.split(" of ")[0] for finding in findings] == [
        "lib/low/a.c: uses c", "lib/low/d.c: uses b"]


def test_an_exception_that_is_no_longer_needed_fails(tree: Tree) -> None:
    tree.exempt("lib/low/a.c")
    layer_order.INCLUDE_EXCEPTIONS["lib/low/a.c"] = {"lib/high/b.h"}
    [finding] = tree.includes({"lib/low/a.c": ""})
    assert "the exception for lib/high/b.h is no longer needed" in finding
    layer_order.INCLUDE_EXCEPTIONS.clear()
    layer_order.CALL_EXCEPTIONS["lib/low/a.c"] = {"b"}
    [finding] = tree.calls({"lib/low/a.c": "int a;"})
    assert "the exception for b is no longer needed" in finding


def test_only_an_exempt_file_may_have_an_exception(tree: Tree) -> None:
    tree.exempt("lib/low/a.c lib/low/moved.c")
    layer_order.CALL_EXCEPTIONS["lib/low/a.c"] = {"b"}
    [finding] = tree.calls(UPWARD_CALL)
    assert finding.startswith("lib/low/a.c: only the files of tools/lint-exempt.txt")
