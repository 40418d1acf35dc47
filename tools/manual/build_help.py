#!/usr/bin/python3
"""Makes the app's Help from the clinician's guide, in build/help. tools/build-web runs this.

Help shares the app's origin, where the device's keys are. So unlike the site it has no scripts, and each page
forbids them itself, whichever server sends it. The app's folder is flat, so every name starts with "help".
"""
import re
import shutil
from pathlib import Path
from string import Template

from pages import HERE, ROOT, links_in, relink, render

GUIDE = ROOT / "docs/clinician"
OUT = ROOT / "build/help"


def name_of(path: Path) -> str:
    if path == GUIDE / "README.md":
        return "help.html"
    return f"help-{path.stem}.html" if path.suffix == ".md" else f"help-{path.name}"


def publish(link: str) -> str:
    """Copies an image, and returns a link's name in Help, or "?" for the other parts of the manual."""
    path = (GUIDE / link).resolve()
    if path.suffix in (".png", ".svg") and path.is_file():
        shutil.copyfile(path, OUT / name_of(path))
    elif path.parent != GUIDE:
        return "?"
    return name_of(path)


def main() -> None:
    shutil.rmtree(OUT, ignore_errors=True)
    OUT.mkdir(parents=True)
    shutil.copyfile(HERE / "help.css", OUT / "help.css")
    template = Template((HERE / "help.html").read_text())
    pages = {path: render(path.read_text()) for path in sorted(GUIDE.glob("*.md"))}
    front = GUIDE / "README.md"
    listed = dict.fromkeys([front, *(GUIDE / link for link in links_in(pages[front].html)), *pages])
    menu = "".join(f'<li><a href="{name_of(path)}">{pages[path].title}</a></li>'
                   for path in listed if path in pages)
    for path, page in pages.items():
        body = re.sub(r'<a href="\?[^>]*>(.*?)</a>', r"\1", relink(page.html, publish), flags=re.DOTALL)
        body = re.sub(r' style="[^"]*"', "", body)  # The security policy forbids inline styles.
        (OUT / name_of(path)).write_text(template.substitute(title=page.title, body=body, menu=menu))


if __name__ == "__main__":
    main()
