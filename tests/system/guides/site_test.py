#!/usr/bin/python3 -B
"""site_test.py FOLDER: opens a built site as files in Chromium, and checks its colours, API links and search."""

import importlib.util
import pathlib
import sys

ROOT = pathlib.Path(__file__).resolve().parents[3]
sys.path += [str(ROOT / "tools"), str(ROOT / "tests/tool")]
from harness import check, skip, wait_until  # noqa: E402
from page_browser import Browser  # noqa: E402

RESULTS = "document.getElementById('mkdocs-search-results')"


def open_page(browser: Browser, url: str) -> None:
    browser.call("Page.navigate", url=url)
    loaded = "document.readyState == 'complete' && location.href"
    wait_until(f"{url} is loaded", lambda: bool(browser.value(loaded) == url))


def search(browser: Browser, query: str, expected: str) -> None:
    """Types the query, and waits until the HTML of the results contains `expected`."""
    browser.value("document.getElementById('mkdocs-search-query').select()")
    browser.call("Input.insertText", text=query)
    wait_until(f"'{query}' finds {expected}", lambda: expected in browser.value(f"{RESULTS}.innerHTML"))


def check_colours(browser: Browser, url: str) -> None:
    open_page(browser, url)
    colours = browser.value("[...document.querySelectorAll('pre span')].map(each => getComputedStyle(each).color)")
    check(len(set(colours)) > 2, f"the code in {url} has no colours")


def check_api_links(browser: Browser, site: str) -> None:
    for page, text, expected in [
        ("embedding/locks.html", "held_lock", "/api/classartillery_1_1replication_1_1held__lock.html"),
        ("operating/etcd.html", "etcd::open_table", "/api/namespaceartillery_1_1etcd.html#a"),
        ("source/include/artillery/node.hpp.html", "API reference of this header", "/api/node_8hpp.html"),
    ]:
        open_page(browser, f"{site}/{page}")
        link = browser.value(f"[...document.links].find(each => each.textContent == '{text}')?.href") or ""
        check(expected in link, f"'{text}' in {page} leads to '{link}', expected {expected}")


def check_search(browser: Browser, site: str) -> None:
    open_page(browser, f"{site}/operating/agent.html")
    browser.value("document.querySelector('[data-target=\"#mkdocs_search_modal\"]').click()")
    search(browser, "async_put_some", "embedding/key-value.html")
    search(browser, "backup nosuchword", "No results")
    search(browser, "kubern", "operating/kubernetes.html")
    search(browser, "<nosuchword:* ^(", "No results")
    search(browser, "artillery::node", "embedding/")
    first = browser.value(f"{RESULTS}.querySelector('a').href")
    browser.press("Enter")
    wait_until("Enter opens the first result",
               lambda: bool(browser.call("Target.getTargetInfo")["targetInfo"]["url"] == first))
    open_page(browser, f"{site}/index.html?q=strong+read")
    wait_until("a query in the URL has results", lambda: bool(browser.texts("#mkdocs-search-results a")))


def main() -> None:
    if len(sys.argv) != 2:
        sys.exit(__doc__)
    folder = pathlib.Path(sys.argv[1]).resolve()
    if not (folder / "index.html").exists():
        skip(f"there is no site in {folder}; tools/site/build.py builds it")
    site = folder.as_uri()
    with Browser() as browser:
        browser.emulate(1300, 850, "light")
        if importlib.util.find_spec("pygments"):
            check_colours(browser, f"{site}/embedding/key-value.html")
            check_colours(browser, f"{site}/source/include/artillery/node.hpp.html")
        check_api_links(browser, site)
        check_search(browser, site)
        check(not browser.problems, f"the browser reports errors: {browser.problems}")
        remote = [url for url in browser.requests if not url.startswith(("file:", "data:"))]
        check(not remote, f"the site loads from the network: {remote}")


if __name__ == "__main__":
    main()
