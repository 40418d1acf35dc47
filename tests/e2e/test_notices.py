"""The licence notices of bundled code, which tools/notices.py collects."""
import json
import re
import shutil
import subprocess
from pathlib import Path

import pytest

from conftest import BIN, BUILD, ROOT, run

pytestmark = pytest.mark.full
NOTICES = ROOT / "tools/notices.py"


def titles(text):
    return set(re.findall(r"^={78}\n(\S+) \S+\n={78}$", text, re.MULTILINE))


def of_inputs(*paths):
    lines = "\n".join(map(str, paths))
    return subprocess.run([NOTICES, "inputs"], input=lines, capture_output=True, text=True)


def test_the_web_pages_carry_their_notices():
    if not (ROOT / "build/web/licenses.txt").exists():
        run(ROOT / "tools/build-web", check=0, timeout_s=600)
    app, console = ((ROOT / f"build/{name}/licenses.txt").read_text() for name in ("web", "console"))
    packages = json.loads((ROOT / "client/web/package.json").read_text())
    compiled = {"libsodium", "protobuf-c", "jansson", "sqlite3", "wasi-libc"}
    assert {*packages["dependencies"], *compiled} <= titles(app)
    assert any(title.startswith("libclang-rt") for title in titles(app))
    assert "preact" in titles(console) and not titles(app) & set(packages["devDependencies"])
    for source in ("client/web/node_modules/jsqr/LICENSE", "build/wasm/sources/libsodium/LICENSE"):
        assert (ROOT / source).read_text().strip() in app


def test_code_without_a_notice_is_refused(tmp_path):
    package = tmp_path / "node_modules/@ward/widget"
    package.mkdir(parents=True)
    (package / "package.json").write_text('{"name": "@ward/widget", "version": "1.0.0"}')
    for path, told in ((package / "index.js", "@ward/widget 1.0.0 has no licence notice"),
                       ("/opt/elsewhere/libx.a", "belongs to no package")):
        done = of_inputs(ROOT / "base/input.c", path)
        assert done.returncode == 1 and told in done.stderr and done.stdout == ""
    (package / "LICENCE.md").write_text("Copyright the widget's authors")
    assert "Copyright the widget's authors" in of_inputs(package / "index.js").stdout


def test_a_package_gets_the_notices_of_what_it_contains(tmp_path):
    shutil.copy(BIN / "wardpost-router", tmp_path)
    text = run(NOTICES, "package", BUILD, tmp_path, check=0).stdout
    assert Path("/usr/share/doc/libxxhash-dev/copyright").read_text().strip() in text  # It is inlined.
    assert "libcmocka-dev" not in titles(text)

    (tmp_path / "wardpost-router").rename(tmp_path / "stranger")
    assert "stranger is not a product" in run(NOTICES, "package", BUILD, tmp_path, check=1).stderr
    (tmp_path / "stranger").unlink()
    (tmp_path / "app.js").write_text("")
    assert "licenses.txt is missing" in run(NOTICES, "package", BUILD, tmp_path, check=1).stderr


def test_notices_cover_the_scripts_below_their_folder_only(tmp_path):
    for name in ("manual/licenses.txt", "manual/assets/theme.js", "other/app.js"):
        (tmp_path / name).parent.mkdir(parents=True, exist_ok=True)
        (tmp_path / name).write_text("the theme's notice")
    assert "other/licenses.txt is missing" in run(NOTICES, "package", BUILD, tmp_path, check=1).stderr
    shutil.rmtree(tmp_path / "other")
    assert "the theme's notice" in run(NOTICES, "package", BUILD, tmp_path, check=0).stdout
