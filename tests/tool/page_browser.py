"""Drives headless Chromium with its DevTools protocol, over two pipes."""

import base64
import fcntl
import json
import os
import select
import shutil
import signal
import tempfile

from harness import check, skip, wait_until

# The browser must not use the network for itself.
FLAGS = ["--headless", "--remote-debugging-pipe", "--disable-gpu", "--disable-quic", "--no-first-run", "--disable-sync",
         "--disable-background-networking", "--disable-component-update", "--disable-extensions", "--no-proxy-server",
         "--disable-dev-shm-usage", "--host-resolver-rules=MAP * ~NOTFOUND, EXCLUDE 127.0.0.1", "--hide-scrollbars"]
START_SECONDS = 90


class Browser:
    """A context with one tab. `problems` collects exceptions and errors of the console, `requests` all addresses."""

    def __enter__(self):
        program = shutil.which(os.environ.get("CHROMIUM", "chromium"))
        if not program:
            skip("there is no chromium (Debian: apt-get install chromium); $CHROMIUM names another one")
        self.problems, self.requests, self._input, self._number, self._session = [], [], b"", 0, None
        self._profile = tempfile.mkdtemp()
        (commands, self._commands), (self._replies, replies) = os.pipe(), os.pipe()
        # Chromium expects the pipes as 3 and 4, which they may be in another order.
        ends = [fcntl.fcntl(end, fcntl.F_DUPFD_CLOEXEC, 10) for end in (commands, replies)]
        words = [program, *FLAGS, f"--user-data-dir={self._profile}", *(["--no-sandbox"] if os.geteuid() == 0 else [])]
        actions = [(os.POSIX_SPAWN_DUP2, ends[0], 3), (os.POSIX_SPAWN_DUP2, ends[1], 4),
                   (os.POSIX_SPAWN_OPEN, 2, f"{self._profile}/log", os.O_WRONLY | os.O_CREAT, 0o600)]
        self._pid = os.posix_spawn(program, words, {**os.environ, "TMPDIR": self._profile}, file_actions=actions, setpgroup=0)
        for end in (commands, replies, *ends):
            os.close(end)
        tab = self.call("Target.createTarget", url="about:blank")["targetId"]
        self._session = self.call("Target.attachToTarget", targetId=tab, flatten=True)["sessionId"]
        for domain in ("Runtime", "Log", "Network"):
            self.call(f"{domain}.enable")
        return self

    def __exit__(self, *_):
        os.killpg(self._pid, signal.SIGKILL)
        os.waitpid(self._pid, 0)
        shutil.rmtree(self._profile, ignore_errors=True)

    def _next_message(self):
        while b"\0" not in self._input:
            piece = select.select([self._replies], [], [], START_SECONDS)[0] and os.read(self._replies, 1 << 20)
            if not piece:
                with open(f"{self._profile}/log") as log:
                    check(False, f"Chromium does not answer. Its log:\n{log.read()}")
            self._input += piece
        message, self._input = self._input.split(b"\0", 1)
        return json.loads(message)

    def call(self, method, **parameters):
        self._number += 1
        command = {"id": self._number, "method": method, "params": parameters}
        if self._session:
            command["sessionId"] = self._session
        os.write(self._commands, json.dumps(command).encode() + b"\0")
        while (message := self._next_message()).get("id") != self._number:
            kind, details = message.get("method"), message.get("params")
            if kind == "Runtime.exceptionThrown" or (kind == "Log.entryAdded" and details["entry"]["level"] == "error"):
                self.problems.append(details)
            elif kind == "Network.requestWillBeSent":
                self.requests.append(details["request"]["url"])
        check("error" not in message, f"{method}: {message.get('error')}")
        return message["result"]

    def value(self, expression):
        result = self.call("Runtime.evaluate", expression=expression, returnByValue=True, awaitPromise=True)
        check("exceptionDetails" not in result, f"{expression}: {result.get('exceptionDetails')}")
        return result["result"].get("value")

    def texts(self, selector):
        return self.value(f"[...document.querySelectorAll({json.dumps(selector)})].map(one => one.textContent)")

    def open(self, agent):
        self.call("Page.navigate", url=f"http://127.0.0.1:{agent.http_port}/")
        wait_until("the page shows members", lambda: self.texts("#members tr"))

    def emulate(self, width, height, scheme, scale=1):
        self.call("Emulation.setDeviceMetricsOverride", width=width, height=height, deviceScaleFactor=scale, mobile=width < 600)
        self.call("Emulation.setEmulatedMedia", features=[{"name": "prefers-color-scheme", "value": scheme}])

    def press(self, key):
        code, text = {"Tab": (9, ""), "Enter": (13, "\r")}[key]
        self.call("Input.dispatchKeyEvent", type="keyDown", key=key, windowsVirtualKeyCode=code, text=text)
        self.call("Input.dispatchKeyEvent", type="keyUp", key=key, windowsVirtualKeyCode=code)

    def picture(self, path):
        """Writes the whole page as PNG."""
        width, height = self.value("[innerWidth, document.documentElement.scrollHeight]")
        clip = {"x": 0, "y": 0, "width": width, "height": height, "scale": 1}
        with open(path, "wb") as file:
            file.write(base64.b64decode(self.call("Page.captureScreenshot", clip=clip, captureBeyondViewport=True)["data"]))
