"""tools/lint, run in a small scratch project with the real linters and their real configuration."""
import json
import os
import shutil
import subprocess

import pytest

from conftest import ROOT, need_program, run, unavailable

pytestmark = pytest.mark.xdist_group("lint")

RELEASE = "6def5c2"
GOOD_C = "int answer(void)\n{\n    return 42;\n}\n"
UNFORMATTED_C = "int answer(void) { return 42; }\n"
ATOI_C = "#include <stdlib.h>\n\nint parse(const char *text)\n{\n    return atoi(text);\n}\n"
BAD_MACRO = "#define NEXT(x) x + 1\n"
UNTYPED_PYTHON = "def double(number):\n    return 2 * number\n"
UNQUOTED_SHELL = "#!/bin/sh\nls $1\n"


class Project:
    """A source tree without git history. Its only compiled source is base/built.c."""

    def __init__(self, root):
        self.root = root
        (root / "tools").mkdir(parents=True)
        for name in ("tools/lint", "tools/levels.py", ".clang-format", ".clang-tidy", ".flake8", "mypy.ini",
                     ".gitignore"):
            shutil.copy(ROOT / name, root / name)
        self.write("proto/frame.h", "#define WP_FEATURE_LEVEL_MAX 7U\n")
        self.exempt()
        command = f"cc -I{root} -DFROM_THE_BUILD=1 -flto -ffat-lto-objects -c base/built.c"
        database = [{"directory": str(root), "file": "base/built.c", "command": command}]
        self.write("build/release/compile_commands.json", json.dumps(database))

    def write(self, name, text):
        (self.root / name).parent.mkdir(parents=True, exist_ok=True)
        (self.root / name).write_text(text)

    def exempt(self, *lines):
        self.write("tools/lint-exempt.txt", "".join(f"{line}\n" for line in lines))

    def add_history(self):
        if run("git", "-C", ROOT, "cat-file", "-e", RELEASE).returncode != 0:
            unavailable(f"commit {RELEASE} is not in the git history")
        run("git", "clone", "--shared", "--no-checkout", ROOT, self.root.parent / "clone", check=0)
        (self.root.parent / "clone/.git").rename(self.root / ".git")

    def lint(self, *arguments, status):
        environment = {name: value for name, value in os.environ.items() if name != "WP_BUILD"}
        done = subprocess.run([self.root / "tools/lint", *arguments], cwd=self.root, env=environment,
                              capture_output=True, text=True, timeout=300)
        assert done.returncode == status, done.stdout + done.stderr
        return done.stdout + done.stderr


@pytest.fixture
def project(tmp_path, tmp_path_factory, monkeypatch):
    # With one cache for all tests, mypy reads the standard library's stubs only once.
    monkeypatch.setenv("MYPY_CACHE_DIR", str(tmp_path_factory.getbasetemp() / "mypy"))
    monkeypatch.setenv("XDG_CACHE_HOME", str(tmp_path / "cache"))
    for name in ("git", "clang-22", "clang-format-22", "clang-tidy-22", "flake8", "mypy", "shellcheck"):
        need_program(name)
    return Project(tmp_path / "project")


@pytest.mark.full
@pytest.mark.parametrize("name, text, finding", [
    ("base/built.c", UNFORMATTED_C, "clang-format-violations"),
    ("base/built.c", ATOI_C, "cert-err34-c"),
    ("tests/unit/not_built.c", ATOI_C, "cert-err34-c"),
    ("base/not_included.h", BAD_MACRO, "bugprone-macro-parentheses"),
    ("base/incomplete.h", "size_t length(void);\n", "unknown type name"),
    ("tests/e2e/test_long.py", f"TEXT = '{'x' * 102}'\n", "E501 line too long (111 > 110"),
    ("tools/untyped.py", UNTYPED_PYTHON, "no-untyped-def"),
    ("tools/untyped", "#!/usr/bin/env python3\n" + UNTYPED_PYTHON, "no-untyped-def"),
    ("tools/unquoted.sh", UNQUOTED_SHELL, "SC2086"),
    ("tools/unquoted", UNQUOTED_SHELL, "SC2086"),
], ids=lambda value: "text" if "\n" in value else value)
def test_a_bad_file_fails_unless_it_is_exempt(project, name, text, finding):
    project.write(name, text)
    output = project.lint(name, status=1)
    assert f"{name}:" in output and finding in output
    project.exempt(f"released/path {name}")
    project.lint(name, status=0)


@pytest.mark.full
def test_new_files_may_use_exempt_files(project):
    """The findings in the exempt header, module and shell library are not charged to their users."""
    project.write("base/old.h", BAD_MACRO + ATOI_C)
    project.write("tests/old.py", UNTYPED_PYTHON)
    project.write("tools/old.sh", "folder=$1\nls $folder\n")
    project.exempt("base/old.h", "tests/old.py", "tools/old.sh")
    project.write("base/not_built.c", '#include "base/old.h"\n\nint value = FROM_THE_BUILD;\n')
    project.write("tools/new.py", "from old import double\n\nprint(double(2))\n")
    project.write("tools/new", '#!/bin/sh\n. "$(dirname "$0")/old.sh"\nls "$folder"\n')
    project.write("tests/test_untyped.py", UNTYPED_PYTHON)
    project.write("build/ignored.c", UNFORMATTED_C)
    assert "files checked: 7, exempt: 3" in project.lint(status=0)  # Three are the linter's own.


@pytest.mark.full
@pytest.mark.parametrize("name, old, new, finding", [
    ("base/built.c", " // NOLINT", "", "cert-err34-c"),
    ("base/parts.h", "2", "0", "DivideZero"),
    ("build/release/compile_commands.json", "BUILD=1", "BUILD=0", "DivideZero"),
    (".clang-tidy", "cert-err34-c,", "readability-identifier-length,", "identifier-length"),
])
def test_a_cached_result_hides_no_finding(project, tmp_path, name, old, new, finding):
    project.write("base/parts.h", "#define PARTS 2\n")
    project.write("base/built.c", '#include "base/parts.h"\n\n#include <stdlib.h>\n\n'
                  "int share(const char *s)\n{\n    int total = atoi(s); // NOLINT\n"
                  "    return total / (PARTS * FROM_THE_BUILD);\n}\n")
    project.lint("base/built.c", status=0)
    assert len(list((tmp_path / "cache/wardpost/lint").iterdir())) == 1
    project.write(name, (project.root / name).read_text().replace(old, new))
    for _ in range(2):  # A finding is not cached.
        assert finding in project.lint("base/built.c", status=1)


@pytest.mark.full
def test_fix_reformats_new_files_only(project):
    project.write("base/new.c", UNFORMATTED_C)
    project.write("base/old.c", UNFORMATTED_C)
    project.exempt("base/old.c")
    project.lint("--fix", "base", status=0)
    assert (project.root / "base/new.c").read_text() == GOOD_C
    assert (project.root / "base/old.c").read_text() == UNFORMATTED_C


@pytest.mark.full
@pytest.mark.parametrize("line, error", [
    ("base/new.c", f"base/new.c is not a file of commit {RELEASE}"),
    ("base/buffer.c base/new.c", "base/buffer.c is listed twice"),
    ("base/clock.c", "base/clock.c does not exist"),
])
def test_the_exemption_list_cannot_grow(project, line, error):
    project.add_history()
    project.write("base/moved.c", UNFORMATTED_C)
    project.write("base/new.c", GOOD_C)
    project.exempt("base/buffer.c base/moved.c")
    project.lint("base", status=0)
    project.exempt("base/buffer.c base/moved.c", line)
    assert f"tools/lint-exempt.txt:2: {error}" in project.lint("base", status=1)


@pytest.mark.full
def test_tracked_and_untracked_files_are_checked(project):
    run("git", "init", project.root, check=0)
    for name in ("tracked", "untracked"):
        project.write(f"base/{name}.sh", UNQUOTED_SHELL)
    run("git", "-C", project.root, "add", "base/tracked.sh", check=0)
    output = project.lint("base", status=1)
    assert "base/tracked.sh:2:" in output and "base/untracked.sh:2:" in output


@pytest.mark.full
def test_a_misspelt_path_is_an_error(project):
    assert "is not a file or folder of this project" in project.lint("base/missing.c", status=2)
