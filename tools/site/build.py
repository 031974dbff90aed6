#!/usr/bin/python3
"""Builds the documents as a site, and checks it. Usage: build.py FOLDER

The check fails for a warning of mkdocs, for a link to a missing file or anchor, for a resource from another site, for
Markdown that was not understood, and for a public name without a comment. Links to other sites are not followed.
Exit code 77: mkdocs or Doxygen is missing.
"""

import html.parser
import importlib.util
import os
import pathlib
import re
import shutil
import subprocess
import sys
import urllib.parse

ROOT = pathlib.Path(__file__).resolve().parents[2]
# What remains in the text of a code block, a table or a link that was not understood.
RAW_MARKDOWN = re.compile(r"```|\|-{2,}:?\||\]\([^)\s]+\)")


class Page(html.parser.HTMLParser):
    def __init__(self, file):
        super().__init__()
        self.anchors, self.links, self.resources, self.raw = {""}, [], [], []
        self.code_depth = 0
        self.feed(file.read_text())

    def handle_starttag(self, tag, attrs):
        attributes = dict(attrs)
        self.anchors.add(attributes.get("id"))
        self.code_depth += tag in ("code", "script")
        if target := attributes.get("href") or attributes.get("src"):
            (self.links if tag == "a" else self.resources).append(target)

    def handle_endtag(self, tag):
        self.code_depth -= tag in ("code", "script")

    def handle_data(self, data):
        if not self.code_depth:
            self.raw += RAW_MARKDOWN.findall(data)


def problems_of(site):
    pages = {file: Page(file) for file in site.rglob("*.html")}
    for file, page in pages.items():
        name = file.relative_to(site)
        for raw in page.raw:
            yield f"{name} shows '{raw}' as text; put a blank line before the block, or correct the link"
        for target in dict.fromkeys(page.links + page.resources):
            url = urllib.parse.urlparse(target)
            if url.scheme or url.netloc:
                if target in page.resources and url.scheme != "javascript":
                    yield f"{name} loads {target} from another site; put the file into docs/"
                continue
            path = urllib.parse.unquote(url.path)
            linked = pathlib.Path(os.path.normpath(site / path[1:] if path[:1] == "/" else file.parent / path)) if path else file
            if not linked.exists():
                yield f"{name} links to {target}, which does not exist"
            elif linked in pages and urllib.parse.unquote(url.fragment) not in pages[linked].anchors:
                yield f"{name} links to {target}, but that page has no such heading"
    for file in site.rglob("*.css"):
        for target in re.findall(r"(?:url\(|@import +)['\"]?((?:https?:)?//[^'\")]+)", file.read_text()):
            yield f"{file.relative_to(site)} loads {target} from another site"


def print_sizes() -> None:
    """Counts as `wc -w` does, without the pages that reference.py generates."""
    for section in sorted(each for each in (ROOT / "docs").iterdir() if any(each.glob("*.md"))):
        pages = [text for page in section.glob("*.md") if not (text := page.read_text()).startswith("[//]: # (Gen")]
        print(f"{section.name:10} {len(pages):3} pages {sum(len(text.split()) for text in pages):7,} written words")


def main():
    if len(sys.argv) != 2 or sys.argv[1].startswith("-"):
        sys.exit(__doc__)
    if not all(map(importlib.util.find_spec, ("mkdocs", "pymdownx"))) or not shutil.which("doxygen"):
        print("skipped: this machine lacks mkdocs or Doxygen (Debian: apt-get install mkdocs python3-pymdownx doxygen)")
        sys.exit(77)
    site = pathlib.Path(sys.argv[1]).resolve()
    if site.exists() and any(site.iterdir()) and not (site / "site.css").exists():
        sys.exit(f"{site} has other files, which mkdocs would remove; name an empty folder")
    built = subprocess.run([sys.executable, "-B", "-m", "mkdocs", "build", "--site-dir", site], cwd=ROOT, check=False,
                           capture_output=True, text=True)
    if built.returncode:
        # The list of pages outside the navigation is no problem: hooks.py reports those that belong there.
        sys.exit(re.sub(r"\x1b\[\d*m|^(INFO.*| +- \S+\.md)\n", "", built.stderr + built.stdout, flags=re.M))
    if problems := sorted(problems_of(site)):
        sys.exit("\n".join(problems))
    print_sizes()
    print(f"{len(list(site.rglob('*.html')))} pages, all links checked: open {site}/index.html")


if __name__ == "__main__":
    main()
