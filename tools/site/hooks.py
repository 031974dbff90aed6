"""Hooks of mkdocs that make a site of pages which are written for reading in a checkout.

README.md becomes the first page. The other Markdown files outside docs/, and each file or folder that a page links to,
appear below source/. The folder include/ becomes the reference of the interface, in api/.
A link to a header leads there if its text is a public name, and otherwise to the header's source.
Anchors, lists and tables are treated as GitHub treats them.
"""

import json
import logging
import os
import pathlib
import re
import sys
import tempfile
import urllib.parse
from typing import Any

from mkdocs.structure.files import File

sys.path.insert(0, str(pathlib.Path(__file__).parent))  # mkdocs loads this file by its path
import interface
from api_links import ApiLinks  # noqa: E402

ROOT = pathlib.Path(__file__).resolve().parents[2]
DOCS = ROOT / "docs"
INCLUDE = ROOT / "include"
PICTURES = (".svg", ".png", ".jpg", ".gif")
# The first two alternatives skip code.
LINK = re.compile(r"^ *```.*?^ *```|`[^`\n]*`|\]\((?P<target>[^)#\s]*)(?P<anchor>#[^)\s]*)?\)", re.M | re.S)
LINK_TEXT = re.compile(r"\[([^][]*)$")
ITEM = re.compile(r"([-*]|\d+\.) +")
LANGUAGES = {".hpp": "cpp", ".cpp": "cpp", ".h": "c", ".c": "c", ".py": "python", ".sh": "sh", ".cmake": "cmake",
             "CMakeLists.txt": "cmake", ".json": "json", ".yml": "yaml", ".yaml": "yaml", ".toml": "toml"}

log = logging.getLogger("mkdocs.hooks")
origins = {}  # the file or folder of each page
searchable: set[str] = set()  # the URLs of the pages that are not listings of a file or folder
generated = tempfile.TemporaryDirectory()  # what Doxygen writes, until mkdocs has copied it
api = ApiLinks()


def place_of(path):
    """Returns the place of a file or folder in the site, as a path below docs/."""
    if path == ROOT / "README.md":
        return "index.md"
    if path == INCLUDE:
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
    if reference := api.headers.get(os.path.relpath(path, INCLUDE)):
        title += f"[API reference of this header]({api_link(reference, place_of(path))})\n\n"
    language = LANGUAGES.get(path.name) or LANGUAGES.get(path.suffix, "")
    return f"{title}``````{language}\n{path.read_text(errors='replace')}\n``````\n"


def api_link(url: str, place: str) -> str:
    """Returns the link from the page at `place` to a URL below api/."""
    return f"{'../' * place.count('/')}api/{url}"


def syntax_colours() -> str:
    """Returns the style sheet for code. Pygments is optional, so that the tests do not need it."""
    try:
        from pygments.formatters import HtmlFormatter
    except ImportError:
        return ""
    return "\n".join(HtmlFormatter(style="default").get_token_style_defs(".highlight"))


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
    (colours := pathlib.Path(generated.name, "syntax.css")).write_text(syntax_colours())
    add("syntax.css", colours)
    for problem in interface.build(ROOT, pathlib.Path(generated.name)):
        log.warning("%s", problem)
    api.read(pathlib.Path(generated.name, "xml"))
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
    if path.suffix == ".md":
        searchable.add(page.url)
    if not path.is_dir() and path.suffix != ".md":
        return text_of(path)

    def moved(link):
        if not (target := linked_path(path, link)):
            return link[0]
        if not is_source(target):
            return "](#)"  # on_files has reported it
        if INCLUDE in target.parents and (label := LINK_TEXT.search(link.string, 0, link.start())):
            if url := api.url_of(label[1], target.relative_to(INCLUDE).as_posix()):
                return f"]({api_link(url, page.file.src_uri)})"
        return f"]({os.path.relpath(DOCS / place_of(target), (DOCS / page.file.src_uri).parent)}{link['anchor'] or ''})"

    text = LINK.sub(moved, text_of(path))
    # In a table, GitHub shows `a \| b` without the backslash.
    text = re.sub(r"^ *\|.*", lambda row: re.sub(r"`[^`]*`", lambda code: code[0].replace("\\|", "|"), row[0]), text, flags=re.M)
    return indent_lists(text)


def on_post_build(config: Any) -> None:
    """Rewrites the search index as a script, because a page that is opened as a file cannot fetch JSON."""
    index = pathlib.Path(config["site_dir"], "search/search_index.json")
    titles, sections = {}, []
    for entry in json.loads(index.read_text())["docs"]:
        page, _, anchor = entry["location"].partition("#")
        if not anchor:
            titles[page] = entry["title"]  # this entry repeats the text of the page's sections
        elif page in searchable:
            sections.append({**entry, "page": titles[page]})
    index.with_name("sections.js").write_text(f"var searchSections = {json.dumps(sections)};\n")
    index.unlink()
