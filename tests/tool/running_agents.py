"""Reload, stored tags, limits, event scripts, the live log, shared state and unusual input of real agents.

Arguments: the command, the command of release 27cdf93, and the classes of tests to run.
"""

import base64
import itertools
import json
import os
import pathlib
import queue
import re
import resource
import signal
import socket
import subprocess
import sys
import threading
import time
import unittest

sys.path.append(str(pathlib.Path(__file__).resolve().parents[2] / "tools"))
from harness import TIMEOUT, Agent, Processes, run, skip, wait_until  # noqa: E402

ARTILLERY, RELEASED = map(os.path.abspath, sys.argv[1:3])
SOURCE = pathlib.Path(__file__).resolve().parents[2]
PIPES = {"stdout": subprocess.PIPE, "stderr": subprocess.PIPE, "text": True}


class Lines:
    """The lines of a stream, as they arrive."""

    def __init__(self, stream):
        self.arrived, self.seen = queue.Queue(), []
        own = open(os.dup(stream.fileno()))  # closing a stream would wait for its reader
        threading.Thread(target=self.read, args=[own], daemon=True).start()

    def read(self, stream):
        with stream:
            for line in stream:
                self.arrived.put(line.rstrip("\n"))

    def until(self, pattern):
        """Returns the match in the next line that has one."""
        deadline = time.monotonic() + TIMEOUT
        while True:
            try:
                self.seen.append(self.arrived.get(timeout=max(0, deadline - time.monotonic())))
            except queue.Empty:
                raise AssertionError(f"no line has {pattern!r}; the last ones: {self.seen[-10:]}") from None
            if found := re.search(pattern, self.seen[-1]):
                return found


class PipedAgent(Agent):
    """Starts at once, and has its output as `Lines`. Commands are always those of today, and may fail."""

    def __init__(self, test, name, *options, file=None, program=ARTILLERY, is_awaited=True, **how):
        super().__init__(test.processes, name, program, ["--no-discovery", "-o", "jsonl", *options],
                         has_directory=False, cwd=test.scratch, **PIPES, **how)
        self.file = test.scratch / f"{name}.toml"
        if file is not None:
            self.file.write_text(file)
            self.options += ["--config", self.file]
        self.launch()
        self.program = ARTILLERY
        self.stdout, self.stderr = Lines(self.popen.stdout), Lines(self.popen.stderr)
        if is_awaited:
            self.ready = json.loads(self.stdout.until('"ready"').string)
            self.host, self.port = self.ready["membership"].split(":")

    def run(self, *words, codes=None):
        return super().run(*words, codes=codes)

    def answer(self, *words):
        return self.run_json(*words, codes=[0])

    def reload(self, text):
        self.file.write_text(text)
        return self.answer("reload")

    def open(self):
        """Returns a function that sends a request and returns the reply, and the connection's stream."""
        connection = self.connect()
        return connection.ask, connection.stream


class WithAgents(unittest.TestCase):
    def setUp(self):
        self.processes = self.enterContext(Processes())
        self.scratch = self.processes.folder

    def start(self, *words, **how):
        return self.processes.start("command", *words, cwd=self.scratch, **PIPES, **how).popen

    def assert_fails(self, done, code, text):
        self.assertEqual(done.returncode, code, done.stderr)
        self.assertIn(text, done.stderr)


class Reload(WithAgents):
    def test_changes_are_applied_or_named(self):
        other = PipedAgent(self, "b", "--expect", "0")
        agent = PipedAgent(self, "a", file="tag = [kept=1, changed=1, removed=1]\n")
        agent.answer("tags", "own=1")
        text = f"tag = [kept=1, changed=2]\nseed = {other.address}\nthreads = 2\nexpect = 1\nname = x\n"
        reply = agent.reload(text + "on-event = 'user=echo hello'\nlog-level = info\n")
        self.assertEqual(reply["applied"], ["log-level", "on-event", "seed", "tag"])
        self.assertEqual((reply["needs_restart"], reply["overridden"]), (["threads"], ["name"]))
        self.assertEqual(agent.ask("tags")["tags"], {"kept": "1", "changed": "2", "own": "1"})
        other.stdout.until('"joined".*"name":"a"')
        agent.answer("event", "topic")
        agent.stderr.until("info  on-event: output: hello")
        self.assertEqual(agent.reload(text)["needs_restart"], ["threads"])
        self.assertEqual(agent.reload("")["needs_restart"], ["seed"])

    def test_the_advertised_address_changes(self):
        agent = PipedAgent(self, "a", file="")
        self.assertEqual(agent.reload("advertise = 127.0.0.2")["applied"], ["advertise"])
        self.assertIn("127.0.0.2", agent.run("members").stdout)

    def test_a_wrong_file_changes_nothing(self):
        agent = PipedAgent(self, "a", file="tag = a=1\n")
        agent.answer("tags", "own=" + "x" * 100)
        for wrong in ("log-levl = info", "tag = a=" + "x" * 2000, "seed = " + "x" * 300, "key = missing",
                      "advertise = 0.0.0.0:1"):
            agent.file.write_text(f"on-event = true\n{wrong}\n")
            self.assert_fails(agent.run("reload"), 2, f"nothing was changed: {agent.file}:2: ")
        agent.file.write_text("on-event = true\ntag = a=" + "x" * 100)
        self.assert_fails(agent.run("reload"), 2, "together with those of `artillery tags`")
        agent.file.unlink()
        self.assert_fails(agent.run("reload"), 2, "No such file")
        os.mkfifo(agent.file)
        self.assert_fails(agent.run("reload"), 2, "expected a regular file")
        agent.file.unlink()
        self.assertEqual(agent.reload("tag = a=1")["applied"], [])
        self.assertEqual(agent.ask("tags")["tags"]["a"], "1")

    def test_sighup_reloads_also_under_nohup_and_during_the_start(self):
        with socket.create_server(("127.0.0.1", 0)) as taken:
            agent = PipedAgent(self, "a", file=f"bind = 127.0.0.1:{taken.getsockname()[1]}\n", is_awaited=False,
                               preexec_fn=lambda: signal.signal(signal.SIGHUP, signal.SIG_IGN))
            agent.stderr.until("cannot start")
            agent.file.write_text(agent.file.read_text() + "tag = a=1")
            agent.popen.send_signal(signal.SIGHUP)
        agent.stderr.until("Applied: tag")
        agent.file.write_text("tga = a=2")
        agent.popen.send_signal(signal.SIGHUP)
        agent.stderr.until("error  config: nothing was changed: .*did you mean 'tag'")
        agent.popen.terminate()
        self.assertEqual(agent.wait(), 0)

    def test_an_agent_without_a_file_says_so(self):
        self.assert_fails(PipedAgent(self, "a").run("reload"), 1, "start it with --config FILE")

    def test_the_file_wins_over_the_environment(self):
        (self.scratch / "file").write_text("cluster = shop")
        agent = PipedAgent(self, "a", environment={"ARTILLERY_CLUSTER": "other", "ARTILLERY_CONFIG": "file"})
        self.assertEqual(agent.answer("status")["cluster"], "shop")

    def test_the_sample_is_valid_with_and_without_its_settings(self):
        sample = (SOURCE / "tools/packaging/agent.toml").read_text()
        filled = re.sub(r"(?m)^#(?!key)(?=\w)", "", sample)
        for text, options in ((sample, []), (filled, ["--", "--insecure"])):
            (self.scratch / "file").write_text(text)
            shown = subprocess.check_output([ARTILLERY, "config", "check", "-o", "json", self.scratch / "file", *options])
            self.assertEqual(len(json.loads(shown)["settings"]), len(re.findall(r"(?m)^\w", text)))


class StoredTags(WithAgents):
    def restart(self, agent, *tags):
        if agent:
            agent.answer("leave")
        return PipedAgent(self, "a", "--dir", "data", "--expect", "0", file=f"tag = [{', '.join(tags)}]\n")

    def assert_tags(self, agent, **wanted):
        published = agent.answer("members")[0]["tags"]
        self.assertEqual({key: value for key, value in published.items() if len(key) == 1}, wanted)

    def test_the_later_change_of_each_key_wins(self):
        agent = self.restart(None, "a=1", "b=1", "c=1")
        agent.answer("tags", "a=own", "b=own", "d=own", "--remove", "c")
        agent.kill()
        agent = self.restart(None, "a=1", "b=1", "c=1")
        self.assert_tags(agent, a="own", b="own", d="own")
        agent = self.restart(agent, "a=1", "b=2", "c=1", "e=1")
        self.assert_tags(agent, a="own", b="2", d="own", e="1")
        agent = self.restart(agent, "a=1", "b=1", "c=1")
        self.assert_tags(agent, a="own", b="1", d="own")
        agent.reload("tag = [a=2, b=1, c=1]")
        self.assert_tags(self.restart(agent, "a=1", "b=1", "c=1"), a="1", b="1", d="own")

    def test_an_unusable_file_is_named_and_the_agent_starts(self):
        agent = self.restart(None, "a=1")
        agent.answer("tags", "b=" + "x" * 150)
        agent = self.restart(agent, "a=" + "y" * 150)
        agent.stderr.until("data/tags cannot be used .together with --tag")
        for text, reason in (('{"format":1,"conf', "damaged"), ('{"format":2}', "newer release")):
            (self.scratch / "data/tags").write_text(text)
            agent = self.restart(agent, "a=1")
            agent.stderr.until("data/tags cannot be used .*" + reason)
            self.assert_tags(agent, a="1")
        (self.scratch / "data/tags.new").mkdir()
        self.assert_fails(agent.run("tags", "b=1"), 1, "the tags are in force, but a restart may undo the change")


class Limits(WithAgents):
    def test_a_full_socket_refuses_all_but_status_and_leave(self):
        agent = PipedAgent(self, "a", "--commands-max", "2")
        held = [agent.open() for _ in range(2 + 100)]  # more than the reserve takes
        self.assertEqual(json.loads(held[2][1].readline())["error"]["code"], "too_many_connections")
        for words in (["put", "k", "v"], ["put", "k", "v" * 100_000], ["lock", "k"], ["members"]):
            self.assert_fails(agent.run(*words), 1, "nothing was changed: the agent has reached its limit of 2 ")
        self.assertIn("--commands-max", agent.stderr.until("commands are refused").string)
        agent.answer("status")
        agent.answer("status", "--wait")
        held[0][1].close()
        held[1][0](op="status")  # the agent has now seen that end
        self.assertFalse(held[-1][0](op="get", key="k")["found"])
        agent.answer("leave")

    def test_the_limit_follows_the_open_files(self):
        files = resource.getrlimit(resource.RLIMIT_NOFILE)[1]
        if files < 4096:
            self.skipTest("too few open files")
        resource.setrlimit(resource.RLIMIT_NOFILE, (files, files))
        for limit, commands in ((4096, 2172), (1024, 256)):
            agent = PipedAgent(self, str(limit),
                               preexec_fn=lambda: resource.setrlimit(resource.RLIMIT_NOFILE, (limit, limit)))
            held = [agent.open() for _ in range(commands)]
            self.assertTrue(held[-1][0](op="members")["ok"])
            self.assert_fails(agent.run("members"), 1, "ulimit -Hn")
            agent.answer("leave")
            held.clear()

    def test_a_listener_that_does_not_read_gets_the_newest_16_mib(self):
        agent = PipedAgent(self, "a")
        watch, events = agent.open()
        watch(op="watch", kinds=["user"])
        # Every listener also gets the agent's own events, such as `paused` on a busy host. This one counts them.
        watch_last, until_last = agent.open()
        watch_last(op="watch", kinds=["user"], topic="19")
        for number in range(20):
            self.assertTrue(agent.ask("event", b"x" * 1_000_000, topic=str(number))["ok"])
        got, own = (list(itertools.takewhile(lambda event: event.get("topic") != "19", map(json.loads, stream)))
                    for stream in (events, until_last))
        self.assertEqual([event.get("topic", "lost") for event in got if event not in own],
                         ["0", "lost", *map(str, range(4, 19))])
        self.assertEqual(sum(event.get("lost", 1) for event in got), 19 + len(own))

    def redis(self, agent):
        with socket.create_connection(agent.ready["redis"].split(":"), TIMEOUT) as link:
            stream = link.makefile("rwb")
        self.addCleanup(stream.close)

        def say(request):
            stream.write(request + b"\r\n")
            stream.flush()
            return stream.readline().decode()

        return say

    def test_each_interface_names_the_memory_limit_and_can_free_memory(self):
        agent = PipedAgent(self, "a", "--memory-max", "10K", "--redis", "127.0.0.1:0")
        agent.answer("put", "a", "x" * 9000, "--timeout", "30s")
        (self.scratch / "large").write_bytes(bytes(3 << 20))
        more = "x" * 2000
        for words in (["put", "b", more], ["append", "a", more], ["txn", "--put", "b", more],
                      ["put", "b", "--file", self.scratch / "large"]):
            done = agent.run(*words, "--timeout", "1h")
            self.assertNotEqual(done.returncode, 0)
            self.assertIn("--memory-max", done.stderr)
        say = self.redis(agent)
        self.assertRegex(say(b"SET b " + more.encode()), "^-OOM .*--memory-max")
        self.assertEqual(say(b"EXISTS b"), ":0\r\n")
        agent.answer("put", "a", "x" * 8999)
        self.assertEqual(say(b"DEL a"), ":1\r\n")
        agent.answer("put", "b", more)

    def test_a_watch_above_the_limit_is_refused_with_the_option(self):
        agent = PipedAgent(self, "a", "--watches-max", "1")
        agent.answer("put", "k", "v", "--timeout", "30s")
        complaints = Lines(self.start("sh", "-c", '"$@" & "$@"', "sh", ARTILLERY, "changes", "k",
                                      "--socket", agent.socket).stderr)
        self.assertIn("watches_max", complaints.until("--watches-max").string)

    def test_requests_far_above_the_limits_take_no_memory(self):
        agent = PipedAgent(self, "a", "--redis", "127.0.0.1:0")
        agent.answer("put", "k", "v", "--timeout", "30s")
        pages = int(pathlib.Path(f"/proc/{agent.pid}/statm").read_text().split()[0])
        cap = pages * resource.getpagesize() + (200 << 20)
        resource.prlimit(agent.pid, resource.RLIMIT_AS, (cap, cap))
        self.assertIn("--value-size-max", self.redis(agent)(b"*3\r\n$3\r\nSET\r\n$1\r\nk\r\n$500000000"))
        self.assertRegex(self.redis(agent)(b"*2000000000"), "^-ERR")
        with open(self.scratch / "huge", "wb") as huge:
            huge.truncate(2 << 30)
        self.assertIn("--large-value-size-max", agent.run("put", "k", "--file", huge.name).stderr)
        self.assertEqual(agent.run("get", "k", "--raw").stdout, "v")


class Scripts(WithAgents):
    def test_scripts_receive_their_events_in_order(self):
        agent = PipedAgent(self, "a", "--log-level", "info", "--on-event", "user:one,joined=cat >>events",
                           "--on-event", f"user:last='{ARTILLERY}' members >members; echo $ARTILLERY_EVENT_KIND is done")
        PipedAgent(self, "b", "--expect", "0", "--seed", agent.address)
        agent.stdout.until('"joined".*"name":"b"')
        payloads = ["$(touch bad)", "'\"\n\u202e", *map(str, range(5))]
        for payload in payloads:
            agent.answer("event", "one", payload)
            agent.answer("event", "two", payload)
        agent.answer("event", "last")
        agent.stderr.until("output: user is done")
        events = [json.loads(line) for line in (self.scratch / "events").read_text().splitlines()]
        self.assertEqual([event["payload"] for event in events if event["event"] != "joined"], payloads)
        self.assertEqual(events[-len(payloads) - 1]["member"]["name"], "b")
        self.assertIn(agent.address, (self.scratch / "members").read_text())

    def test_a_script_inherits_nothing(self):
        def disturb():
            signal.pthread_sigmask(signal.SIG_BLOCK, [signal.SIGUSR1])
            signal.signal(signal.SIGCHLD, signal.SIG_IGN)
            resource.setrlimit(resource.RLIMIT_NOFILE, (1000, resource.getrlimit(resource.RLIMIT_NOFILE)[1]))

        with open(os.devnull) as inherited:
            agent = PipedAgent(self, "a", "--on-event", "started=echo files $(ls /proc/self/fd) of $(ulimit -Sn); exit 3",
                               "--on-event", "started=exec grep ^Sig /proc/self/status", "--log-level", "info",
                               preexec_fn=disturb, pass_fds=[inherited.fileno()])
        agent.stderr.until("warning  on-event: output: files 0 1 2 3 of 1000$")  # ls opens the fourth
        agent.stderr.until("for the event started failed with exit code 3")
        for mask in ("SigBlk", "SigIgn"):
            self.assertEqual(int(agent.stderr.until(mask + ".*([0-9a-f]{16})")[1], 16) & 0x7FFFFFFF, 0)

    def test_the_time_limit_ends_a_script_and_its_children(self):
        os.mkfifo(self.scratch / "held")
        agent = PipedAgent(self, "a", "--on-event-timeout", "1s", "--on-event", "user=trap '' TERM; sleep 100 >held & wait",
                           "--on-event", "user=no-such-program")
        agent.answer("event", "topic")
        self.assertEqual((self.scratch / "held").read_text(), "")  # ends with the child
        agent.stderr.until("was ended after 1s")
        agent.stderr.until("failed with exit code 127")
        tasks = pathlib.Path(f"/proc/{agent.pid}/task")
        self.assertEqual("".join(children.read_text() for children in tasks.glob("*/children")), "")

    def test_a_background_program_and_much_output_delay_nothing(self):
        os.mkfifo(self.scratch / "held")
        agent = PipedAgent(self, "a", "--on-event", "started=cat held & head -c 5000000 /dev/zero; echo; echo last; exit 1")
        agent.stderr.until("output: last")
        agent.stderr.until("failed with exit code 1")
        (self.scratch / "held").write_text("")

    def test_a_blocked_script_loses_the_oldest_events_and_not_the_node(self):
        os.mkfifo(self.scratch / "held")
        agent = PipedAgent(self, "a", "--on-event", "started=cat held", "--on-event", "overflow=cat; exit 1",
                           "--on-event", "message=sleep 100", "--on-event-timeout", "100s")
        request, _ = PipedAgent(self, "b", "--expect", "0", "--seed", agent.address).open()
        agent.stdout.until('"joined".*"name":"b"')
        with open(self.scratch / "held", "w"):
            for _ in range(1030):
                self.assertTrue(request(op="send", to="a", topic="t")["ok"])
                agent.stdout.until('"message"')
        agent.stderr.until("6 events were dropped")
        agent.stderr.until('output: .*"lost":6')
        agent.popen.terminate()
        agent.stderr.until("was ended, since the agent has ended")
        agent.stderr.until("1023 events were not passed")
        self.assertEqual(agent.wait(), 0)

    def test_each_documented_event_is_a_filter(self):
        page = (SOURCE / "docs/reference/control-protocol.md").read_text()
        rows = re.findall(r"(?m)^\| `(\w+)` \| (`.*?) \|", page.split("## Events")[1])
        names = {kind for kind, _ in rows} | {name for _, cell in rows for name in re.findall(r"`(\w+)`", cell)}
        self.assertIn("disk_full", names)
        PipedAgent(self, "a", "--on-event", ",".join(names) + "=true")


class Locks(WithAgents):
    def setUp(self):
        super().setUp()
        self.agent = PipedAgent(self, "a", "--expect", "1")
        self.agent.answer("put", "other", "value", "--timeout", "30s")

    def ask_for_lock(self, **fields):
        """Returns a function that sends a request, and one that waits for a reply with a field."""
        _, stream = self.agent.open()
        self.addCleanup(stream.close)

        def send(**head):
            stream.write(json.dumps(head).encode() + b"\n")
            stream.flush()

        def until(field):
            deadline = time.monotonic() + TIMEOUT
            while field not in (reply := json.loads(stream.readline())):
                self.assertTrue(reply["ok"] and time.monotonic() < deadline, reply)
                if "offer" in reply:
                    send(op="accept")
            return reply

        send(op="lock", key="job", **fields)
        return send, until

    def wait_for_waiters(self, count):
        queue = {"base64": base64.b64encode(b"\xff\xffartillery0\0").decode()}
        wait_until(f"{count} commands wait", lambda: self.agent.ask("count", prefix=queue).get("count") == count)

    def test_a_waiter_that_is_stopped_lets_the_lock_pass_and_gets_it_later(self):
        send, until = self.ask_for_lock(offer=True)
        until("offer")
        other = self.agent.run("lock", "job", "--", "printenv", "ARTILLERY_LOCK_TOKEN")
        self.assertEqual(other.returncode, 0, other.stderr)
        send(op="accept")
        tokens = [[int(part) for part in each.split(".")] for each in (other.stdout, until("token")["token"])]
        self.assertLess(*tokens)

    def test_the_lock_lasts_until_the_children_of_a_terminated_shell_have_ended(self):
        os.mkfifo(self.scratch / "held")
        (self.scratch / "child").write_text("trap 'echo stops; cat held; exit' TERM; echo works; sleep 100 & wait")
        holder = self.start(ARTILLERY, "lock", "job", "--socket", self.agent.socket, "--", "sh", "-c", "sh child; true")
        printed = Lines(holder.stdout)
        printed.until("works")
        holder.terminate()
        printed.until("stops")
        with open(self.scratch / "held", "w"):
            self.assert_fails(self.agent.run("lock", "job", "--wait", "0s", "--", "true"), 4, "is held by another")
        self.assertEqual(holder.wait(TIMEOUT), 128 + signal.SIGTERM)

    def test_a_waiter_outlasts_the_end_of_its_session(self):
        release, until_held = self.ask_for_lock(ttl_ms=600_000)
        until_held("token")
        _, until = self.ask_for_lock(ttl_ms=1000)
        self.wait_for_waiters(1)
        self.agent.pause()
        time.sleep(1.1)  # the outage
        self.agent.resume()
        release(op="unlock")
        self.assertGreater(until("token")["held_ms"], 0)

    def test_a_limited_wait_takes_a_free_lock_behind_waiters_that_have_failed(self):
        release, until_held = self.ask_for_lock()
        until_held("token")
        other = PipedAgent(self, "b", "--expect", "0", "--seed", self.agent.address)
        other.answer("get", "job", "--timeout", "30s")
        for _ in range(40):
            _, stream = other.open()
            self.addCleanup(stream.close)
            stream.write(b'{"op":"lock","key":"job","ttl_ms":600000}\n')
            stream.flush()
        self.wait_for_waiters(40)
        other.kill()
        release(op="unlock")
        waiter = self.start(ARTILLERY, "lock", "job", "--wait", "3s", "--socket", self.agent.socket, "--", "true")
        self.assertEqual(waiter.wait(TIMEOUT), 0)  # the queue alone takes 46 s


class Monitor(WithAgents):
    def test_a_monitor_has_its_own_level_and_ends_with_the_agent(self):
        agent = PipedAgent(self, "a", "--on-event", r"user=printf 'a\033b'")
        monitor = self.start(ARTILLERY, "monitor", "--socket", agent.socket)
        lines = Lines(monitor.stdout)
        wait_until("the monitor is connected", lambda: agent.run("event", "topic", codes=[0]) and lines.arrived.qsize())
        lines.until(r"Z  info  on-event: output: a\\x1bb$")
        agent.popen.terminate()
        self.assertEqual(monitor.wait(TIMEOUT), 3)
        self.assertIn("has ended", monitor.stderr.read())
        self.assertEqual([line for line in lines.seen if "debug" in line], [])
        agent.stderr.until("  warning  membership: ")  # its events have reached no other member
        self.assertEqual(len(agent.stderr.seen), 1)

    def test_a_slow_monitor_learns_how_many_messages_it_lost(self):
        agent = PipedAgent(self, "a")
        subscribe, messages = agent.open()
        self.assertTrue(subscribe(op="monitor", level="debug")["ok"])
        request, _ = agent.open()
        sent = 3000
        for _ in range(sent):
            request(op="x" * 200)
        request(op="limits")
        received = lost = 0
        while (event := json.loads(messages.readline())).get("message") != "request limits":
            received += event.get("component") == "control"
            lost += event.get("lost", 0)
        self.assertGreater(lost, 0)
        self.assertIn(received + lost - sent, range(5))  # the node may have logged, too
        self.assertEqual(agent.ask("monitor", level=3)["error"]["code"], "bad_request")


class Input(WithAgents):
    def test_config_check_refuses_what_the_agent_cannot_use(self):
        file = self.scratch / "agent.toml"
        for wrong in ("dir = ''", f"dir = '{file}'", f"dir = '{file}/a'", "seed = '127.000.000.010'", "seed = 'a;b'",
                      "seed = '${SEED}'", "seed = '224.0.0.1'", "redis = 'localhost:7'\nhttp = '127.0.0.1:7'"):
            file.write_text(wrong)
            for words in (["config", "check"], ["agent", "--no-discovery", "--socket", self.scratch / "s", "--config"]):
                done = subprocess.run([ARTILLERY, *words, file], capture_output=True, text=True, timeout=TIMEOUT)
                self.assert_fails(done, 2, f"{file}:")

    def test_a_misspelled_zone_gets_a_warning(self):
        agent = PipedAgent(self, "a", file='tag = "zone=a,rack=1"')
        self.assertIn("warning: the tag 'zone' has another tag", run(ARTILLERY, "config", "check", agent.file).stderr)

    def test_the_name_of_a_member_cannot_control_the_terminal(self):
        agent = PipedAgent(self, "a", "--expect", "3")
        for name in ("b", "c\x1b[31m\u009b\nline"):
            PipedAgent(self, name, "--expect", "3", "--seed", agent.address)
        agent.answer("status", "--wait", "--timeout", f"{TIMEOUT}s")
        self.assertIn(r"c\x1b[31m\xc2\x9b\x0aline", agent.run("can-stop", "--wait", "--timeout", f"{TIMEOUT}s").stdout)
        for words in (["members"], ["members", "-o", "json"], ["status"], ["chain", "status"], ["reachability"],
                      ["can-stop", "-o", "jsonl"], ["send", "d\x1b\nline", "topic"], ["--\x1b"]):
            done = agent.run(*words)
            self.assertNotRegex(done.stdout + done.stderr, "[\x1b\u009b]|\nline", words)


class Backup(WithAgents):
    def setUp(self):
        super().setUp()
        self.agent = PipedAgent(self, "a", "--dir", "dir")
        self.agent.answer("put", "k", "secret")
        self.file, self.part, self.other = (self.scratch / name for name in ("backup", "backup.part", "other"))

    def test_a_file_under_the_name_of_the_incomplete_backup_is_not_reused(self):
        for leave in (os.symlink, os.link):
            self.other.write_text("of another user")
            self.other.chmod(0o666)
            leave(self.other, self.part)
            self.agent.answer("backup", self.file)
            self.assertEqual(self.other.read_text(), "of another user")
            self.assertEqual(self.file.lstat().st_mode, 0o100600)

    def test_an_interrupted_backup_of_a_directory_leaves_no_file(self):
        self.agent.kill()
        for number in (signal.SIGINT, signal.SIGTERM, signal.SIGHUP):
            def interrupt():
                """Leaves the signal pending, so that the command receives it without a race."""
                signal.signal(number, signal.SIG_DFL)
                signal.pthread_sigmask(signal.SIG_BLOCK, [number])
                os.kill(os.getpid(), number)

            process = self.start(ARTILLERY, "backup", self.file, "--dir", "dir", "--yes", preexec_fn=interrupt)
            self.assertIn("interrupted", process.communicate(timeout=TIMEOUT)[1])
            self.assertFalse(self.file.exists() or self.part.exists())


class State(WithAgents):
    def watch(self, agent, *words):
        watcher = self.start(ARTILLERY, "state", "watch", *words, "--socket", agent.socket, "-o", "jsonl")
        return Lines(watcher.stdout)

    def entries(self, agent, *words):
        return [(row["name"], row["key"], row.get("value")) for row in agent.answer("state", "list", *words)["entries"]]

    def test_members_share_their_maps_while_no_chain_can_form(self):
        a = PipedAgent(self, "a", "--expect", "5", "--preset", "lan")
        a.answer("state", "write", "--put", "job/1", "open", "--put", "load", "7")
        b = PipedAgent(self, "b", "--expect", "5", "--preset", "lan", "--seed", a.address)
        changes = self.watch(b, "job/")
        changes.until('"job/1".*"put"')
        a.answer("state", "write", "--del", "job/1", "--put", "job/2", "")
        changes.until('"job/1","kind":"del","last":false.*"version":2')
        changes.until('"job/2","kind":"put","last":true.*"value":"","version":2')
        b.answer("state", "put", "load", "1")
        self.assertEqual(self.entries(b, "lo"), [("a", "load", "7"), ("b", "load", "1")])
        self.assertEqual(self.entries(b, "--member", b.ready["id"][:8], "--keys-only"), [("b", "load", None)])
        self.assertRegex(b.run("state", "watch", "--member", "b", "--count", "1").stdout, "^put +b +alive +load")
        self.assert_fails(b.run("state", "get", "job/2"), 6, "--member names another")
        b.answer("state", "del", "load", "absent")
        self.assertEqual(self.entries(b, "--member", "b"), [])
        a.answer("leave")
        changes.until('"kind":"map".*"state":"left"')
        self.assertRegex(b.run("state", "get", "load", "--member", "a").stdout, r"a/\w{8} +left +load +1 B +7")
        b.answer("forget", "a")
        changes.until('"job/2","kind":"del".*"forgotten"')

    def test_a_watch_waits_for_its_member_and_sees_a_key_expire(self):
        a = PipedAgent(self, "a", "--expect", "0", "--preset", "lan")
        a.answer("state", "put", "own", "1")
        watcher = self.start(*a.command("state", "watch", "--member", "late", "-o", "jsonl"))
        Lines(watcher.stderr).until("waiting for the member 'late'")
        late = PipedAgent(self, "late", "--expect", "0", "--preset", "lan", "--seed", a.address)
        changes = Lines(watcher.stdout)
        late.answer("state", "write", "--put", "k", "v", "--ttl", "7D")
        self.assertIn('"k","kind":"put"', changes.until("kind").string)
        late.answer("state", "put", "k", "v", "--ttl", "50MS")
        changes.until('"k","kind":"del"')

    def test_join_waits_for_the_state_of_the_others(self):
        a, b = (PipedAgent(self, name, "--expect", "0", "--preset", "lan") for name in "ab")
        a.answer("state", "put", "k", "v")
        self.assert_fails(b.run("join"), 2, "SEED")
        self.assert_fails(b.run("join", "--wait", "--timeout", "50ms"), 4, "has no seed")
        b.answer("join", a.address, "--wait", "--timeout", f"{TIMEOUT}s")
        self.assertEqual(self.entries(b), [("a", "k", "v")])

    def test_an_unsafe_retention_time_is_refused(self):
        file = self.scratch / "agent.toml"
        file.write_text("forget-after = 7d")
        run(ARTILLERY, "config", "check", file)
        file.write_text("forget-after = 5ms")
        self.assertRegex(run(ARTILLERY, "config", "check", file, codes=[2]).stderr, ":1: forget_after is 5 ms.* to 365")

    def test_commands_find_an_agent_by_a_long_name_in_any_script(self):
        prefix, name = ["env", f"XDG_RUNTIME_DIR={self.scratch}", ARTILLERY], ["--name", "я" * 32]
        agent = self.start(*prefix, "agent", *name, "--no-discovery", "-o", "jsonl")
        ready = json.loads(Lines(agent.stdout).until('"ready"').string)
        self.assertEqual(run(*prefix, "id", *name).stdout, ready["id"] + "\n")

    def test_keys_and_values_stay_as_they_are(self):
        agent = PipedAgent(self, "a", "--expect", "0", "--value-size-max", "1")
        words = sorted(["[a,b]", "[[aa]]", "++", "list", "state", " a\n", "-5"])
        agent.answer("state", "write", *(each for word in words for each in ("--put", word, word)))
        self.assertEqual(self.entries(agent), [("a", word, word) for word in words])
        self.assertEqual(agent.run("state", "del", "--", *words).returncode, 0)
        self.assertEqual(self.entries(agent), [])
        for key, *value in (["list", "get"], ["[a,b]", "++"], ["empty", ""], ["k", "--", "--x"]):
            self.assertEqual(agent.run("state", "put", key, *value).returncode, 0)
            self.assertEqual(agent.run("state", "get", key, "--raw").stdout, value[-1])
        content = bytes(range(256)) * 1024
        subprocess.run([ARTILLERY, "state", "put", b"\xff\x1b", "-", "--socket", agent.socket], input=content,
                       check=True, timeout=TIMEOUT)
        agent.answer("state", "get", b"\xff\x1b", "--output", self.scratch / "copy")
        self.assertEqual((self.scratch / "copy").read_bytes(), content)
        self.assertEqual(self.entries(agent, b"\xff"),
                         [("a", {"base64": "/xs="}, {"base64": base64.b64encode(content).decode()})])
        self.assertIn(r"\xff\x1b", agent.run("state", "list").stdout)

    def test_a_wrong_write_changes_nothing(self):
        agent = PipedAgent(self, "a", "--expect", "0")
        largest, larger = self.scratch / "largest", self.scratch / "larger"
        largest.write_bytes(bytes(256 << 10))
        larger.write_bytes(bytes((256 << 10) + 1))
        for words, code, text in (
                (["put", "k" * 257, "v"], 2, "1 to 256 bytes"), (["del", ""], 2, "1 to 256 bytes"),
                (["put", "k"], 2, "VALUE"), (["write"], 2, "--put"), (["write", "--put-file", "k", ""], 2, "empty"),
                (["write", "--put", "k", "v", "--del", "k"], 2, "give each key once"),
                (["write", "--put-file", "k", "-", "--put-file", "l", "-"], 2, "give - once"),
                (["put", "k", "--file", larger], 1, "at most 262144 bytes"),
                (["write", *(each for key in "12345678" for each in ("--put-file", key, largest))], 1, "of 2097152"),
                (["put", "k", "v", "--ttl", "0"], 2, "1ms to"),
                (["list", "--member", "nobody"], 1, "there is no member 'nobody'")):
            self.assert_fails(agent.run("state", *words), code, text)
        self.assertEqual(self.entries(agent), [])

    def test_a_long_list_is_whole(self):
        agent = PipedAgent(self, "a", "--expect", "0")
        keys = [f"{number:04}" for number in range(1100)]
        self.write(agent, dict.fromkeys(keys, b"v"))
        self.assertEqual([line.split()[2] for line in agent.run("state", "list").stdout.splitlines()], ["KEY", *keys])

    def write(self, agent, entries):
        body = b"".join(json.dumps({"do": "put", "key": key, "body": len(value)}).encode() + b"\n" + value
                        for key, value in entries.items())
        self.assertEqual(agent.ask("state_write", body), {"ok": True, "value": b""})

    def test_a_watcher_that_does_not_read_skips_to_the_newest_value(self):
        agent = PipedAgent(self, "a", "--expect", "0")
        request, stream = agent.open()
        self.addCleanup(stream.close)
        request(op="state_watch")
        for number in range(50):
            self.write(agent, {"k": bytes([number]) * (256 << 10)})
        seen = []
        while 49 not in seen:
            seen.append(stream.read(json.loads(stream.readline())["body"])[0])
        self.assertEqual(seen, sorted(set(seen)))
        self.assertLess(len(seen), 25)
        agent.answer("leave")
        self.assertEqual(agent.wait(), 0)

    def test_a_map_above_the_memory_limit_is_marked(self):
        a = PipedAgent(self, "a", "--expect", "0")
        b = PipedAgent(self, "b", "--expect", "0", "--seed", a.address, file="state-memory-max = 4K")
        changes = self.watch(b)
        a.answer("state", "put", "small", "1")
        changes.until('"small"')
        a.answer("state", "put", "large", "x" * 5000)
        changes.until('"incomplete"')
        self.assertIn("incomplete", b.run("state", "maps").stdout)
        self.assertRegex(b.run("status").stdout, r"warning .*\s.*--state-memory-max")
        self.assertEqual(b.answer("state", "list", "large"),
                         {"entries": [], "incomplete": [{"id": a.ready["id"], "name": "a"}]})
        self.assert_fails(b.run("state", "get", "small", "--member", "a"), 0, "is incomplete")
        self.assert_fails(b.run("state", "get", "large", "--member", "a"), 1, "--state-memory-max")
        a.answer("state", "del", "large")
        changes.until('"complete"')
        self.assertNotIn("incomplete", b.run("status").stdout)


class Groups(WithAgents):
    def setUp(self):
        super().setUp()
        self.a = PipedAgent(self, "a", "--expect", "0", "--preset", "lan", "--tag", "role=web")
        self.b = PipedAgent(self, "b", "--expect", "0", "--preset", "lan", "--tag", "role=cache", "--seed", self.a.address)
        for agent in (self.a, self.b):
            request, stream = agent.open()
            with stream:
                request(op="owners_watch", key="k", count=2)
                while len(json.loads(stream.readline())["owners"]) < 2:
                    pass

    def test_owners_follow_the_members_and_their_tags(self):
        def names(agent, *words):
            return [row["name"] for row in agent.answer("owners", *words)]

        both = names(self.a, "k", "5")
        self.assertEqual((sorted(both), names(self.b, "k", "2"), names(self.b, "k")), (["a", "b"], both, both[:1]))
        self.assertEqual(names(self.a, "--tag", "role=cache", "k", "2"), ["b"])
        self.assert_fails(self.a.run("owners", "k", "--tag", "role=db"), 1, "none is present with role=db")
        self.assert_fails(self.a.run("owners", "k", "0"), 2, "at least 1")
        watcher = self.start(ARTILLERY, "owners", "k", "--tag", "role=cache", "--watch", "--socket", self.a.socket)
        lines = Lines(watcher.stdout)
        lines.until("b at 127")
        self.a.answer("tags", "unrelated=1")
        self.b.answer("tags", "weight=0")
        lines.until("no member matches")
        self.assertEqual(len(lines.seen), 2)
        self.assertEqual(names(self.a, "k", "2", "--weight-tag", "other"), both)
        self.a.answer("leave")
        Lines(watcher.stderr).until("closed the connection")
        self.assertEqual(watcher.wait(TIMEOUT), 3)

    def test_only_members_with_the_tags_receive_an_event(self):
        listeners = {"web": self.a.open(), "cache": self.b.open()}
        for request, stream in listeners.values():
            self.addCleanup(stream.close)
            request(op="watch", kinds=["user"])
        self.assert_fails(self.a.run("event", "t", "--tag", "role"), 2, "expected key=value")
        self.assert_fails(self.a.run("event", "t", "--tag", "role=" + "x" * 300), 1, "the tags have")
        self.assertFalse(self.a.ask("group_event", topic="t")["ok"])
        for role in ("web", "cache", "db"):
            self.a.answer("event", "t", "--tag", f"role={role}", role)
        self.a.answer("event", "t", "all")
        for role, (_, stream) in listeners.items():
            payloads = (event["payload"] for event in map(json.loads, stream) if event["event"] == "user")
            self.assertEqual([next(payloads), next(payloads)], [role, "all"])


class OlderAgent(WithAgents):
    def test_what_an_older_agent_cannot_do_is_explained(self):
        old = PipedAgent(self, "old", program=RELEASED)
        (self.scratch / "large").write_bytes(bytes(2 << 20))
        for words in (["monitor"], ["reload"], ["put", "k", "--file", self.scratch / "large"],
                      ["chain", "resize", "1"], ["chain", "wait"]):
            self.assert_fails(old.run(*words), 1, "of an older release")

    def test_what_an_older_head_cannot_do_is_explained(self):
        old = PipedAgent(self, "old", "--expect", "2", program=RELEASED)
        PipedAgent(self, "other", "--expect", "2", "--seed", old.address, program=RELEASED)
        new = PipedAgent(self, "new", "--expect", "0", "--seed", old.address)
        new.answer("status", "--wait", "--timeout", f"{TIMEOUT}s")
        new.answer("put", "k", "v")
        self.assert_fails(new.run("add", "counter"), 1, "older release")

    def test_an_older_agent_does_not_return_the_descriptor_of_a_large_value(self):
        new = PipedAgent(self, "new", "--expect", "2")
        other = PipedAgent(self, "other", "--expect", "2", "--seed", new.address)
        old = PipedAgent(self, "old", "--expect", "0", "--seed", other.address, program=RELEASED)
        (self.scratch / "large").write_bytes(bytes(2 << 20))
        new.answer("status", "--wait", "--timeout", f"{TIMEOUT}s")
        new.answer("put", "k", "--file", self.scratch / "large", "--timeout", f"{TIMEOUT}s")
        self.assert_fails(old.run("get", "k", "--timeout", f"{TIMEOUT}s"), 1, "of an older release")


if __name__ == "__main__":
    if sys.argv[3:] == ["OlderAgent"] and not os.path.exists(RELEASED):
        skip(f"there is no {RELEASED}")
    unittest.main(argv=[sys.argv[0], *sys.argv[3:]])
