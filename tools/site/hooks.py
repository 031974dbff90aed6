"""Hooks of mkdocs that make a site of pages which are written for reading in a checkout.

README.md becomes the first page. The other Markdown files outside docs/, and each file or folder that a page links to,
appear below source/. The folder include/ becomes the reference of the interface, in api/.
Anchors, lists and tables are treated as GitHub treats them.
"""

import logging
import os
import pathlib
import re
import sys
import tempfile
import urllib.parse

from mkdocs.structure.files import File

sys.path.insert(0, str(pathlib.Path(__file__).parent))  # mkdocs loads this file by its path
import interface

ROOT = pathlib.Path(__file__).resolve().parents[2]
DOCS = ROOT / "docs"
PICTURES = (".svg", ".png", ".jpg", ".gif")
# The first two alternatives skip code.
LINK = re.compile(r"^ *```.*?^ *```|`[^`\n]*`|\]\((?P<target>[^)#\s]*)(?P<anchor>#[^)\s]*)?\)", re.M | re.S)
ITEM = re.compile(r"([-*]|\d+\.) +")

log = logging.getLogger("mkdocs.hooks")
origins = {}  # the file or folder of each page
generated = tempfile.TemporaryDirectory()  # what Doxygen writes, until mkdocs has copied it


def place_of(path):
    """Returns the place of a file or folder in the site, as a path below docs/."""
    if path == ROOT / "README.md":
        return "index.md"
    if path == ROOT / "include":
        return "api/index.html"
    place = path.relative_to(DOCS).as_posix() if DOCS in path.parents else f"source/{path.relative_to(ROOT).as_posix()}"
    if path.is_dir():
        return f"{place}/files.md"
    return place if path.suffix in (".md", *PICTURES) else f"{place}.md"


def text_of(path):
    if path.suffix == ".md":
        return path.read_text()
    title = f"# `{path.relative_to(ROOT)}`\n\n"
    if path.is_dir():
        names = sorted(each.name for each in path.iterdir() if not each.name.startswith((".", "__pycache__")))
        return title + "".join(f"- [`{name}`]({name})\n" for name in names)
    return f"{title}``````\n{path.read_text(errors='replace')}\n``````\n"


def linked_path(page, link):
    """Returns the file or folder that a match of LINK names, or None."""
    if not link["target"] or urllib.parse.urlparse(link["target"]).scheme or not (page.is_dir() or page.suffix == ".md"):
        return None
    return pathlib.Path(os.path.normpath((page if page.is_dir() else page.parent) / urllib.parse.unquote(link["target"])))


def is_source(path):
    return path.exists() and ROOT in path.parents and ROOT / "build" not in (path, *path.parents)


def github_anchor(heading, separator):
    return re.sub(r"[^\w\- ]", "", heading.lower()).replace(" ", separator)


def indent_lists(text):
    """Python-Markdown needs four spaces for each level of a list, and a blank line before a list."""
    result, levels, code_from, previous = [], [], None, ""  # levels: the column of the text of each open item
    for line in text.splitlines():
        content = line.lstrip(" ")
        column = len(line) - len(content)
        if code_from is not None:
            result.append("    " * len(levels) + line[min(code_from, column):])
            code_from = None if content.startswith("```") else code_from
        elif content:
            item, depth = ITEM.match(content), len(levels)
            while levels and column < levels[-1]:
                levels.pop()
            if item and previous.strip() and (depth == 0 or previous.strip() == "```"):
                result.append("")
            result.append("    " * len(levels) + content if levels or item else line)
            if item:
                levels.append(column + item.end())
            code_from = column if content.startswith("```") else None
        else:
            result.append("")
        previous = line
    return "\n".join(result)


def on_config(config):
    config["mdx_configs"]["toc"]["slugify"] = github_anchor


def on_files(files, config):
    def add(place, path):
        file = File(place, config["docs_dir"], config["site_dir"], config["use_directory_urls"])
        file.abs_src_path = str(path)
        files.append(file)

    add("site.css", ROOT / "tools/site/site.css")
    for problem in interface.build(ROOT, pathlib.Path(generated.name)):
        log.warning("%s", problem)
    for path in pathlib.Path(generated.name).glob("api/**/*.*"):
        add(path.relative_to(generated.name).as_posix(), path)
    origins.clear()
    folders = [each for each in ROOT.glob("[!.]*") if is_source(each) and not (each / "CMakeCache.txt").exists()]
    waiting = [*ROOT.glob("*.md"), *(page for folder in folders for page in folder.glob("**/*.md"))]
    while waiting:
        path = waiting.pop()
        place = place_of(path)
        if place in origins or place.startswith("api/"):
            continue
        origins[place] = path
        if not files.get_file_from_path(place):
            add(place, path)
        for link in LINK.finditer("" if path.suffix in PICTURES else text_of(path)):
            if (target := linked_path(path, link)) and is_source(target):
                waiting.append(target)
            elif target:
                log.warning("%s links to %s, which is not in the checkout", path.relative_to(ROOT), link["target"])


def on_nav(nav, config, files):
    for place, path in origins.items():
        if DOCS in path.parents and path.suffix == ".md" and files.get_file_from_path(place).page not in nav.pages:
            log.warning("docs/%s is not in the navigation; add it to mkdocs.yml", place)


def on_page_read_source(page, config):
    path = origins[page.file.src_uri]
    if not path.is_dir() and path.suffix != ".md":
        return text_of(path)

    def moved(link):
        if not (target := linked_path(path, link)):
            return link[0]
        if not is_source(target):
            return "](#)"  # on_files has reported it
        return f"]({os.path.relpath(DOCS / place_of(target), (DOCS / page.file.src_uri).parent)}{link['anchor'] or ''})"

    text = LINK.sub(moved, text_of(path))
    # In a table, GitHub shows `a \| b` without the backslash.
    text = re.sub(r"^ *\|.*", lambda row: re.sub(r"`[^`]*`", lambda code: code[0].replace("\\|", "|"), row[0]), text, flags=re.M)
    return indent_lists(text)
