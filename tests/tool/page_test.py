"""Uses the agent's live page in Chromium. Argument: the command."""

import pathlib
import sys

sys.path.append(str(pathlib.Path(__file__).resolve().parents[2] / "tools"))
from harness import check, wait_until  # noqa: E402
from http_agents import HttpCluster  # noqa: E402
from page_browser import Browser  # noqa: E402

HOSTILE = '<img src=x onerror="hit=1">\'\x1b\u202eאב'
SHOWN = '<img src=x onerror="hit=1">\'\\u001b\\u202eאב'
CHAIN = "#chain .replica .name bdi"


def shows(selector, *wanted):
    wait_until(f"{selector} shows {wanted}", lambda: sorted(browser.texts(selector)) == sorted(wanted))


def failure_and_healing():
    c.kill()
    wait_until("the page shows the failure", lambda: browser.value("""[...document.querySelectorAll("#members tr")]
        .some(row => row.cells[0].textContent === "c" && row.cells[1].textContent === "failed")"""))
    shows(CHAIN, "a", "b")
    shows("#verdict", "Degraded")
    check("c failed" in "".join(browser.texts("#events li")), "the events show the failure")
    cluster.start("d", "--expect", "3")
    shows(CHAIN, "a", "b", "d")
    check(browser.texts("#chain .role") == ["head", "middle", "tail"] and browser.texts(CHAIN)[2] == "d", "d is the tail")


def learners():
    """A real learner is complete too soon, so the paused page gets a state with two of them."""
    browser.value("""document.getElementById("pause").click(); fetchState(0).then(state => {
        state.chain.learners = [{id: "1111", address: ""}, {id: "2222", address: ""}];
        state.replica.learners = [{id: "1111", reachable: true, has_checkpoint: false, copied_percent: 40},
                                  {id: "2222", reachable: true, has_checkpoint: true, lag: 1200}];
        state.figures = [{id: "2222", sync_us: 250000, disk_bytes: 2048}];
        showChain(state);
    })""")
    shows("#chain .learner .fact", "Copied40 %", "Lag1,200 records", "Sync250 ms", "On disk2.0 KiB")
    browser.value('document.getElementById("pause").click()')


def load():
    def is_measured():
        a.run("put", "k", "v")
        return "median" in browser.texts("#write-latency .figure")[0] and browser.texts("#writes .figure")[0][0] in "123456789"
    wait_until("the page shows rate and latency of writes", is_measured)


def hostile_text():
    other = cluster.start(HOSTILE, "--expect", "0", "--tag", b"<i>=\xff</i>" + b"w" * 100)
    wait_until("the name shows as text", lambda: SHOWN in browser.texts("#members th > bdi"))
    check(browser.texts("#members .tag")[0].startswith("<i>=\\xff</i>"), "the tag shows as text")
    other.run("event", "<u>", "</script><script>hit=1</script>")
    shows("#events span.code", "<u> </script><script>hit=1</script>")
    other.run("state", "put", "<u>", b"<img src=x onerror=hit=1>\xff" + b"w" * 500)
    shows("#maps th bdi", SHOWN)
    check(browser.texts("#maps .entry")[0].startswith("<u> = <img src=x onerror=hit=1>\\xffw"), "shared state shows as text")
    check(browser.value("!window.hit && !document.querySelector('img, i, u') && document.scripts.length === 1"), "nothing is HTML")


def shared_state():
    a.run("state", "write", *(word for key in range(25) for word in ("--put", f"job/{key:02}", "open")))
    shows("#maps .omitted", "5 keys not shown: see artillery state list")
    a.run("state", "put", "job/00", "done")
    wait_until("the page shows the new value", lambda: "job/00 = done" in browser.texts("#maps .entry"))


def phone_and_schemes():
    def brightness():
        return browser.value("+getComputedStyle(document.body).backgroundColor.match(/\\d+/)[0]")
    browser.emulate(320, 640, "dark")
    wait_until("the page is dark", lambda: brightness() < 50)
    check(browser.value("document.documentElement.scrollWidth") <= 320, "the page fits a phone")
    check(browser.value("[...document.querySelectorAll('.scrolls')].every(one => one.scrollWidth <= one.clientWidth)"), "so do its lists")
    browser.emulate(1200, 800, "light")
    wait_until("the page is light", lambda: brightness() > 200)


def keyboard():
    def tab():
        browser.press("Tab")
        check(browser.value("getComputedStyle(document.activeElement).outlineStyle") == "solid", "the focus is visible")
        return browser.value("(one => one.id || one.getAttribute('aria-labelledby') || one.textContent)(document.activeElement)")
    check(tab() == "pause", "the first stop is the button that pauses")
    browser.press("Enter")
    shows("#verdict", "Paused")
    browser.press("Enter")
    wait_until("the page goes on", lambda: browser.texts("#verdict") != ["Paused"])
    check(tab() == "theme", "the focus stays during updates")
    browser.press("Enter")
    check(browser.value("document.documentElement.classList.contains('dark')"), "the button makes the page dark")
    check([tab() for _ in range(4)] == ["members-heading", "events-heading", "maps-heading", "/metrics"],
          "lists and links can be reached")


def restart_of_the_agent():
    port = a.http_port
    a.kill()
    shows("#verdict", "No answer")
    cluster.start("again", http=f"127.0.0.1:{port}")
    shows("#agent bdi", "again")


def many_chains():
    with HttpCluster(sys.argv[1], "many") as many:
        first, second = (many.start(name, "--chains", "2", "--expect", "2", "--dir", f"{many.folder}/{number}")
                         for number, name in enumerate(("first", HOSTILE)))
        first.run("put", "k", "v", "--timeout", "25s")
        browser.open(first)
        shows("#nodes th bdi", "first", SHOWN)
        shows("#chains .pill", "complete", "complete")
        shows("#chains-summary", "2 shards of 2 · 0 moving · 1 key")
        links = browser.value('[...document.querySelectorAll("#nodes a")].map(one => one.href)')
        check(sorted(links) == sorted(f"http://127.0.0.1:{one.http_port}/" for one in (first, second)), "each node has a link")
        check(browser.value("window.hit") is None, "names stay text")
        second.kill()
        shows("#nodes .pill", "present", "absent")


with Browser() as browser, HttpCluster(sys.argv[1]) as cluster:
    a = cluster.start("a", "--expect", "3")
    browser.emulate(1200, 800, "light")
    browser.open(a)
    shows("#verdict", "Waiting")
    cluster.start("b", "--expect", "3")
    c = cluster.start("c", "--expect", "3")
    shows(CHAIN, "a", "b", "c")
    shows("#verdict", "Healthy")
    for part in (failure_and_healing, learners, load, hostile_text, shared_state, phone_and_schemes, keyboard):
        part()
    check(not browser.problems, f"the console has no errors: {browser.problems}")
    check(all(url.startswith((f"http://127.0.0.1:{a.http_port}/", "data:")) for url in browser.requests), "nothing else is loaded")
    restart_of_the_agent()
    many_chains()
