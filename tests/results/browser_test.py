"""Opens the page of `artillery bench report --html` in Chromium. With $PICTURES, saves screenshots in that folder."""
import os
import sys
import tempfile
from pathlib import Path

from result_files import PROGRAM, ROOT, Rows, rounds, save

sys.path += [str(ROOT / "tools"), str(ROOT / "tests/tool")]
from harness import Failure, check, run, wait_until  # noqa: E402
from page_browser import START_SECONDS, Browser  # noqa: E402

NAME = '</title></svg><img src=x>"\'&amp;'


def system(name: str, rate: int, **fields: object) -> Rows:
    """Three rounds at full speed, and a curve of three points."""
    def latencies(factor: int) -> dict[str, object]:
        return {"percentile_unit": "us", "percentiles": {percent: factor * size * 1e7 / rate
                                                         for percent, size in [(50, 1), (90, 2), (99, 5), (99.9, 12)]}}
    rows = rounds(name, 0.9 * rate, rate, 1.1 * rate, **latencies(4), **fields)
    for step in (1, 3, 2):
        rows += rounds(name, min(rate, step * 8000), offered_rate=step * 8000, **latencies(step ** 2), **fields)
    return rows


def check_texts(browser: Browser) -> None:
    for selector, wanted in [(".median", "40,000 ops/s"), (".system", "2.00× etcd"), ("td", "1 ms"),
                             (".guarantees", "etcd 3.4: fsync at a majority"), (".alert", "7 failed operations"),
                             (".alert", "incomplete: timeout"), (".alert", "generator was the limit (98 % CPU)"),
                             (".warnings", "differ in commit"), (".run", "2 × CPU"), (".run", "clients: 16"),
                             *((place, NAME) for place in ("h2", "h3", ".label", ".legend", "circle title", "dd"))]:
        check(any(wanted in text for text in browser.texts(selector)), f"{selector} shows {wanted}")
    check(not browser.texts("img, script"), "names stay text")


def check_plots(browser: Browser, width: int) -> None:
    def boxes(selector: str) -> list[dict[str, float]]:
        return list(browser.value(f"[...document.querySelectorAll('{selector}')]"
                                  ".map(one => one.getBoundingClientRect().toJSON())"))
    ours, theirs = (box["width"] for box in boxes(".bar rect")[:2])
    check(ours > 200 and abs(ours / theirs - 2) < 0.02, f"bars of {ours} and {theirs} pixels show the ratio 2")
    a, b, c = boxes(".curve circle")[:3]
    check(a["x"] < b["x"] < c["x"] and a["y"] > b["y"] > c["y"], "the curve rises to the right")
    check(browser.value("document.documentElement.scrollWidth") <= width, f"the page fits {width} pixels")


with tempfile.TemporaryDirectory() as folder, Browser() as browser:
    os.chdir(folder)
    save("a.json", system("artillery", 40000, guarantees="fsync at all", generator_limited=True, generator_cpu=0.98)
         + system("etcd", 20000, version="3.4", guarantees="fsync at a majority", generator_limited=False)
         + rounds("Valkey", 90000, failed=7, error_message="timeout"), settings={"clients": 16})
    save("b.json", system(NAME, 100, group=NAME, measure=NAME, unit=NAME, note=NAME, guarantees=NAME)
         + rounds("zero", 0, group=NAME, percentiles={50: 0}), commit=NAME)
    run(PROGRAM, "bench", "report", "a.json", "b.json", "--html", "report.html")
    address = Path("report.html").resolve().as_uri()
    browser.call("Page.navigate", url=address)
    wait_until("the page has loaded",
               lambda: browser.value("location.protocol === 'file:' && document.readyState === 'complete'"),
               START_SECONDS, ignoring=(Failure,))
    check_texts(browser)
    for width, scheme, background in [(1200, "light", 245), (1200, "dark", 18), (375, "light", 245)]:
        browser.emulate(width, 800, scheme)
        wait_until(f"the page is {scheme} and {width} pixels wide", lambda: browser.value(
            f"document.documentElement.clientWidth === {width} && "
            f"getComputedStyle(document.body).backgroundColor.startsWith('rgb({background},')"), START_SECONDS)
        check_plots(browser, width)
        if "PICTURES" in os.environ:
            browser.picture(f"{os.environ['PICTURES']}/{scheme}-{width}.png")
    check(not browser.problems, f"the browser reports {browser.problems}")
    check(set(browser.requests) <= {address}, f"the page loads {browser.requests}")
