
"use strict";
// Text from the cluster only ever becomes text nodes. The page's policy forbids the parsing of strings as HTML.

const HISTORY_MS = 60000;
const REQUEST_INTERVAL_MS = 150;
const REQUEST_TIMEOUT_MS = 5000;
const RETRY_MS = 500;
const ROWS_MAX = 200;
const STATE_TONES = {alive: "good", slow: "warn", suspect: "warn", failed: "bad", left: "plain", present: "good", absent: "bad",
                     leaving: "info", draining: "info", complete: "good", incomplete: "warn", moving: "info", "lacks copies": "warn", "no replica": "bad"};

const byId = id => document.getElementById(id);

// ---- text ----

/** `kind` is a tag with classes, such as "p.fact". Children that are null, false or empty are left out. */
function make(kind, ...children) {
  const [tag, ...classes] = kind.split(".");
  const made = document.createElement(tag);
  made.classList.add(...classes);
  made.append(...children.flat(Infinity).filter(child => child));
  return made;
}

/** Replaces only the children that differ, so that a selection in the others stays. */
function fill(parent, ...children) {
  const wanted = [...make("div", children).childNodes];
  const present = [...parent.childNodes];
  wanted.forEach((child, i) => {
    if (i >= present.length) parent.append(child);
    else if (child.isEqualNode(present[i])) return;
    else if (child.hasChildNodes() && child.cloneNode().isEqualNode(present[i].cloneNode())) fill(present[i], [...child.childNodes]);
    else present[i].replaceWith(child);
  });
  present.slice(wanted.length).forEach(child => child.remove());
}

/** Shows bytes that are not UTF-8, control characters, and characters that set the direction of text, as escapes. */
function printable(value) {
  const hex = (character, digits) => character.charCodeAt(0).toString(16).padStart(digits, "0");
  if (value?.base64 !== undefined) return atob(value.base64).replace(/[^ -~]/g, byte => "\\x" + hex(byte, 2));
  return String(value ?? "").replace(/[\x00-\x1f\x7f-\x9f\u2028-\u202e\u2066-\u2069]/g, one => "\\u" + hex(one, 4));
}

/** Right-to-left text stays within this element. */
const isolated = value => make("bdi", printable(value));
const whole = number => Math.round(number).toLocaleString("en");
const counted = (number, noun) => `${whole(number)} ${noun}${number === 1 ? "" : "s"}`;
const pill = state => make(`span.pill.${STATE_TONES[state] ?? "plain"}`, state);

/** Returns the number and the unit. */
function duration(microseconds) {
  const [divisor, unit] = microseconds < 995 ? [1, "µs"] : microseconds < 995e3 ? [1e3, "ms"] : [1e6, "s"];
  return [String(Number((microseconds / divisor).toPrecision(2))), unit];
}

function sizeText(bytes) {
  const power = Math.min(Math.floor(Math.log2(bytes || 1) / 10), 4);
  return `${(bytes / 1024 ** power).toFixed(power ? 1 : 0)} ${["B", "KiB", "MiB", "GiB", "TiB"][power]}`;
}

// ---- the cluster ----

const memberOf = (state, id) => state.member_list.find(member => member.id === id);
const nameOf = (state, id) => isolated(memberOf(state, id)?.name || id.slice(0, 8));
const lists = (nodes, id) => (nodes ?? []).some(node => node.id === id);

function roleOf(state, id) {
  const replicas = state.chain.replicas ?? [];
  const place = replicas.findIndex(replica => replica.id === id);
  if (place < 0) return lists(state.chain.learners, id) ? "learner" : "";
  if (replicas.length === 1) return "head and tail";
  return place === 0 ? "head" : place === replicas.length - 1 ? "tail" : "middle";
}

function showVerdict(tone, text) {
  byId("verdict").className = "pill " + tone;
  fill(byId("verdict"), text);
}

const notice = (tone, title, text) => text && make(`li.${tone}`, make("strong", title), " ", printable(text));

function showHeader(state) {
  const isFormed = state.chain.state === "formed";
  const isWaiting = !isFormed && state.chain.state !== "conflict";
  const fragile = !state.not_ready && Math.max(state.size, state.root_size) > 1 && state.stop_remark;
  // `not_ready` has the text of the first finding that stops calls. Findings about several chains share one text.
  const cause = state.findings.find(one => one.stops_writes || one.stops_reads);
  const problems = state.findings.filter(one => one.severity !== "notice" && one.text !== cause?.text);
  const warnings = [...new Map(problems.map(one => [one.text, one])).values()];
  const [tone, verdict] = state.not_ready ? (isWaiting ? ["warn", "Waiting"] : ["bad", "Not serving"])
      : fragile ? ["warn", "Degraded"] : warnings.length ? ["warn", "Needs attention"] : ["good", "Healthy"];
  showVerdict(tone, verdict);
  document.title = `${verdict} · ${printable(state.cluster)} · artillery`;
  fill(byId("cluster"), printable(state.cluster));
  const logEnd = state.log && state.log.committed >= state.log.applied ? ` of ${state.log.committed}` : "";
  fill(byId("agent"), "as seen by ", isolated(state.name), state.advertised && ` at ${state.advertised}`,
       state.log && ` · log ${state.log.state}, ${state.log.applied}${logEnd} entries applied`);
  fill(byId("version"), `artillery ${state.version}`);
  fill(byId("notices"), notice(tone, "Not ready", state.not_ready), notice("warn", "Do not stop any agent", fragile),
       notice("warn", "Pending", !state.not_ready && state.pending_changes),
       warnings.map(one => notice(one.severity === "critical" ? "bad" : "warn", one.code, one.text)));
}

const fact = (name, value) => make("p.fact", make("span", name), make("span", value));

function leaseText(state) {
  const {lease_ms: left, tail, opens_in_ms: opens} = state.replica;
  if (tail === "gated") return `waits ${whole(opens)} ms for older ones`;
  if (state.chain.without_leases) return "not used";
  if (state.replica.lease_renewing) return "on demand";
  return left === null ? "endless" : left === 0 ? "none" : `${duration(left * 1000).join(" ")} left`;
}

/** An agent knows the log and the lease of its own replica. Only the tail knows the progress of learners. */
function replicaFacts(state, id, role) {
  const {replica} = state;
  const learner = replica.learners.find(one => one.id === id);
  if (learner && !learner.reachable) return fact("Copy", "the tail cannot connect");
  if (learner?.has_checkpoint) return fact("Lag", counted(learner.lag, "record"));
  if (learner) {
    const bar = Object.assign(make("progress"), {max: 100, value: learner.copied_percent, ariaLabel: "Copied"});
    return [fact("Copied", `${learner.copied_percent} %`), bar];
  }
  if (id === state.id && role === "learner") return fact("Copied", counted(replica.objects_received, "key"));
  if (id === state.id) {
    return [fact("Committed", counted(replica.commit, "record")),
            fact("Commit lag", counted(replica.last - replica.commit, "record")), fact("Lease", leaseText(state))];
  }
  const member = memberOf(state, id);
  const roundTrip = member?.state === "alive" && member.round_trip_us;
  const task = {head: "orders writes", middle: "passes writes on", tail: "commits writes", learner: "copies the data"}[role];
  return [fact("Task", task ?? "orders and commits writes"), fact("Votes", lists(state.chain.voters, id) ? "yes" : "no"),
          roundTrip && fact("Round trip", duration(roundTrip).join(" "))];
}

/** What a node has reported in the latest survey. */
function surveyFacts({lag, sync_us: sync, disk_bytes: bytes}) {
  return [lag !== undefined && fact("Not stored yet", counted(lag, "record")),
          sync && fact("Sync", duration(sync).join(" ")), bytes && fact("On disk", sizeText(bytes))];
}

function showChain(state) {
  const {replicas = [], learners = [], epoch, storage} = state.chain;
  byId("chain-panel").hidden = Boolean(state.chains) && !epoch;  // the views are in etcd, or the root is not founded
  fill(byId("chain-heading"), state.chains ? "Root" : "Chain");
  const cards = [...replicas, ...learners].map(({id, address}) => {
    const role = roleOf(state, id);
    const health = memberOf(state, id)?.state ?? "unknown";
    const figures = state.figures.find(one => one.id === id) ?? {};
    const card = make(`li.${health}.${role === "learner" ? "learner" : "replica"}`,
                      make("p.top", make("span.role", role), pill(health === "alive" && figures.slow ? "slow" : health)),
                      make("p.name", nameOf(state, id), id === state.id && make("span.here", "this agent")),
                      make("p.code", address), replicaFacts(state, id, role), surveyFacts(figures));
    card.classList.toggle("self", id === state.id);
    return card;
  });
  const size = state.chains ? state.root_size : state.size;
  while (cards.length < Math.max(size, 1)) cards.push(make("li.vacant", epoch ? "replica missing" : "no chain yet"));
  fill(byId("chain"), cards);
  const copies = size ? `${replicas.length} of ${counted(size, "replica")}` : counted(replicas.length, "replica");
  const place = {memory: "in memory", syncing: "moving to disk", disk: "on disk"}[storage];
  fill(byId("chain-summary"), epoch ? `${copies} · ${place} · epoch ${epoch}` : state.chain.state);
}

function showMembers(state) {
  const members = [...state.member_list].sort((a, b) => printable(a.name).localeCompare(printable(b.name), "en", {numeric: true}));
  fill(byId("members"), members.map(member => {
    const tags = Object.entries(member.tags).map(([key, value]) => [" ", make("span.tag", isolated(key), "=", isolated(value))]);
    const role = roleOf(state, member.id) || (lists(state.chain.voters, member.id) ? "voter" : "–");
    const isMeasured = member.round_trip_us && member.state === "alive";
    return make("tr", Object.assign(make("th", nameOf(state, member.id), tags), {scope: "row", title: member.id}),
                make("td", pill(member.state)), make("td", state.chains && role !== "–" ? `root ${role}` : role), make("td.wide.code", member.address),
                make("td.wide.number", member.self ? "this agent" : isMeasured ? duration(member.round_trip_us).join(" ") : "–"));
  }));
  const hidden = state.members_known - members.length;
  fill(byId("members-summary"), `${state.members} of ${state.members_known} present`, hidden > 0 && ` · ${hidden} not shown`);
}

// ---- many chains ----

/** The agent makes these addresses from numbers. The page still accepts no other scheme. */
function hostName(host, id) {
  const name = isolated(host?.name || id.slice(0, 8));
  return host?.page?.startsWith("http://") ? Object.assign(make("a", name), {href: host.page}) : name;
}

function usageCells({objects, memory_bytes: memory, disk_bytes: disk}, isKnown) {
  return [make("td.number", isKnown ? whole(objects) : "–"),
          [memory, disk].map(bytes => make("td.wide.number", isKnown ? sizeText(bytes) : "–"))];
}

const isMoving = chain => chain.moving && (chain.learners.length > 0 || chain.wanted.every(id => chain.replicas.includes(id)));
const hostState = host => host.leaving ? "leaving" : !host.present ? "absent" : !host.draining ? "present" : host.replicas ? "draining" : "drained";
const chainState = (chain, copies) =>
  !chain.epoch ? "no view known" : !chain.copies ? "no replica" : chain.copies < copies ? "lacks copies" : chain.moving ? "moving" : "complete";
const sum = (rows, key) => rows.reduce((total, row) => total + row[key], 0);
const hiddenRows = rows => rows.length > ROWS_MAX && ` · ${rows.length - ROWS_MAX} not shown`;
/** Of too many rows, those that need attention stay. */
const shownRows = (rows, isUsual) => rows.length <= ROWS_MAX ? rows : [...rows].sort((a, b) => isUsual(a) - isUsual(b)).slice(0, ROWS_MAX);

function showNodes(state) {
  byId("nodes-panel").hidden = !state.chains;
  if (!state.chains) return;
  const hosts = [...state.chains.nodes].sort((a, b) => printable(a.name).localeCompare(printable(b.name), "en", {numeric: true}));
  fill(byId("nodes"), shownRows(hosts, host => hostState(host) === "present").map(host => make(
    "tr", Object.assign(make("th", hostName(host, host.id), host.id === state.id && make("span.here", "this agent")), {scope: "row", title: host.id}),
    make("td", pill(hostState(host))), make("td.wide", isolated(host.zone || "–")), make("td.number", whole(host.replicas)),
    make("td.wide.number", whole(host.heads)), usageCells(host, host.answered))));
  fill(byId("nodes-summary"), `${hosts.filter(host => host.present).length} of ${hosts.length} present · `,
       `${sizeText(sum(hosts, "memory_bytes"))} in memory · ${sizeText(sum(hosts, "disk_bytes"))} on disk`, hiddenRows(hosts));
}

function showChains(state) {
  byId("chains-panel").hidden = !state.chains;
  if (!state.chains) return;
  const {chains, nodes, copies} = state.chains;
  const hosts = new Map(nodes.map(host => [host.id, host]));
  const names = (ids, between) => ids.map((id, i) => [i > 0 && between, hostName(hosts.get(id), id)]);
  const isSurveyed = nodes.some(host => host.answered);
  fill(byId("chains"), shownRows(chains, chain => chainState(chain, copies) === "complete").map(chain => {
    const from = chain.replicas.filter(id => !chain.wanted.includes(id));
    const to = chain.wanted.filter(id => !chain.replicas.includes(id));
    const move = [from.length > 0 && ["from ", names(from, ", "), " "], to.length > 0 && ["to ", names(to, ", ")],
                  chain.learners.length > 0 && " (copying)"];
    return make("tr", Object.assign(make("th", String(chain.index)), {scope: "row"}), make("td", pill(chainState(chain, copies))),
                make("td", names(chain.replicas, " → ")), make("td.wide", from.length + to.length > 0 ? move : "–"),
                usageCells(chain, isSurveyed && chain.copies > 0));
  }));
  fill(byId("chains-summary"), `${counted(chains.length, "shard")} of ${copies} · ${chains.filter(isMoving).length} moving`,
       isSurveyed && ` · ${counted(sum(chains, "objects"), "key")}`, hiddenRows(chains));
}

// ---- shared state ----

function showMaps(state) {
  const {maps, known, has_contents: hasContents} = state.shared_state;
  byId("maps-panel").hidden = known === 0;
  fill(byId("maps"), maps.map(map => {
    const owner = make("th", isolated(map.name || map.id.slice(0, 8)), " ", pill(map.state),
                       map.status !== "complete" && [" ", pill(map.status)]);
    const entries = map.entries.map(({key, value}) => make("p.entry", isolated(key), " = ", isolated(value)));
    const omitted = map.keys - entries.length;
    return make("tr", Object.assign(owner, {scope: "row", title: map.id}),
                make("td.code", entries, omitted > 0 && make("p.omitted", `${counted(omitted, "key")} not shown: see artillery state list`)),
                make("td.wide.number", whole(map.keys)), make("td.wide.number", sizeText(map.size)));
  }));
  fill(byId("maps-summary"), counted(known, "map"), known > maps.length && ` · ${known - maps.length} not shown`,
       !hasContents && " · keys and values are shown only on a loopback address");
}

// ---- events ----

const MEMBER_EVENTS = {
  joined: ["good", "joined"], suspected: ["warn", "is suspected"], recovered: ["good", "answers again"],
  failed: ["bad", "failed"], left: ["plain", "left"], conflict: ["bad", "has the name, address or id of another member"],
};
const OTHER_EVENTS = {
  started: ["info", "This agent started"],
  replica_learning: ["info", "This replica copies the data"], replica_not_serving: ["warn", "This replica does not serve"],
  replica_removed: ["warn", "This replica was removed from the chain"], chain_stopped: ["bad", "The chain stopped"],
  chain_resumed: ["good", "The chain resumed"], disk_full: ["bad", "The disk is full"], disk_failed: ["bad", "The disk failed"],
  disk_free: ["good", "The disk has room again"], disk_slow: ["warn", "The disk is slow"], overflow: ["warn", "Events were lost"],
};

/** Returns the tone and the content. */
function describe(state, event) {
  const kind = event.event;
  if (event.member) {
    const [tone, text] = MEMBER_EVENTS[kind] ?? ["plain", kind];
    return [tone, [isolated(event.member.name), ` ${text}`, event.reason && [": ", isolated(event.reason)]]];
  }
  if (event.replicas) {
    const names = (nodes, between) => nodes.map((node, i) => [i > 0 && between, nameOf(state, node.id)]);
    return ["info", [state.chains && state.chain.epoch ? "Root" : "Chain", kind === "chain_formed" ? " formed: " : " is ", names(event.replicas, " → "),
                     event.learners.length > 0 && [", learner ", names(event.learners, ", ")]]];
  }
  if (["user", "message", "query"].includes(kind)) {
    return ["plain", [nameOf(state, event.origin), ` sent ${kind === "user" ? "an event" : "a " + kind} `,
                      "topic" in event && make("span.code", isolated(event.topic), " ", isolated(event.payload))]];
  }
  if (kind === "replica_slow") return ["warn", [nameOf(state, event.other), " fell behind"]];
  if (kind === "replica_lagging") return ["warn", [nameOf(state, event.other), " keeps answering late"]];
  if (kind === "chain_conflict") return ["bad", printable(event.explanation)];
  if (kind === "paused") return ["warn", `This agent was paused for ${whole(event.ms)} ms`];
  return OTHER_EVENTS[kind] ?? ["warn", kind[0].toUpperCase() + kind.slice(1).replaceAll("_", " ")];
}

function showEvents(state) {
  fill(byId("events"), [...state.events].sort((a, b) => b.serial - a.serial).map(event => {
    const [tone, content] = describe(state, event);
    const time = make("time.code", new Date(event.time).toLocaleTimeString("en-GB"));
    return make(`li.${tone}`, Object.assign(time, {dateTime: event.time, title: event.time}), make("span.dot"), make("span", content));
  }));
}

// ---- load ----

let baseline = null;  // the state at the start of the present interval
let samples = [];

/** Estimates a quantile from two readings of a histogram, as Prometheus does. Returns null if nothing was counted. */
function quantile(share, bounds, before, after) {
  const upTo = after.map((count, i) => count - before[i]);
  const rank = share * upTo.at(-1);
  if (!(rank > 0)) return null;
  const i = upTo.findIndex(count => count >= rank);
  if (i >= bounds.length) return bounds.at(-1);
  const [low, below] = i === 0 ? [0, 0] : [bounds[i - 1], upTo[i - 1]];
  return low + (bounds[i] - low) * (rank - below) / (upTo[i] - below);
}

function addSample(state) {
  if (baseline?.started !== state.started) [baseline, samples] = [state, []];
  const seconds = (state.clock_ms - baseline.clock_ms) / 1000;
  if (seconds < 0.9) return;
  // The position in the log jumps when a replica gets a copy of the data.
  const isCopying = one => !one.chains && (one.chain.role === "learner" || !one.chain.epoch);
  const isComparable = baseline.operations.counted_at === state.operations.counted_at && !isCopying(baseline) && !isCopying(state);
  const rate = kind => isComparable ? Math.max(0, state.operations[kind] - baseline.operations[kind]) / seconds : null;
  const latency = (kind, share) => quantile(share, state.latency.bounds_us, baseline.latency[kind], state.latency[kind]);
  samples = samples.filter(sample => sample.at >= state.clock_ms - HISTORY_MS);
  samples.push({at: state.clock_ms, writes: rate("writes"), reads: rate("reads"), write: latency("write", .5), read: latency("read", .5),
                write99: latency("write", .99), read99: latency("read", .99)});
  baseline = state;
}

function showTile(id, key, [figure, unit], detail) {
  const tile = byId(id);
  fill(tile.querySelector(".figure"), figure, unit && make("small", unit));
  fill(tile.querySelector(".detail"), detail);
  const known = samples.filter(sample => sample[key] !== null);
  const most = Math.max(1, ...known.map(sample => sample[key]));
  const x = sample => 60 * (sample.at - samples[0].at) / (samples.at(-1).at - samples[0].at);
  const line = known.length < 2 ? "" : "M" + known.map(sample => `${x(sample)} ${19.5 - 17 * sample[key] / most}`).join("L");
  tile.querySelector(".line").setAttribute("d", line);
  tile.querySelector(".area").setAttribute("d", line && `${line}V20H${x(known[0])}Z`);
}

function showLoad(state) {
  addSample(state);
  const newest = samples.at(-1) ?? {};
  const hasReplica = state.operations.counted_at === "replica";
  for (const kind of ["write", "read"]) {
    const [rate, median] = [newest[kind + "s"] ?? null, newest[kind] ?? null];
    showTile(kind + "s", kind + "s", rate === null ? ["–"] : [whole(rate), "per second"],
             state.chains ? (kind === "write" ? "at the heads of this agent" : "at the replicas of this agent")
             : !hasReplica ? "through this agent" : kind === "write" ? "committed by the chain" : "answered by this replica");
    showTile(kind + "-latency", kind, median === null ? ["–"] : [duration(median)[0], duration(median)[1] + " median"],
             median === null ? `no ${kind}s through this agent` : `99 % within ${duration(newest[kind + "99"]).join(" ")}`);
  }
}

// ---- updates ----

const wait = milliseconds => new Promise(resume => setTimeout(resume, milliseconds));
const isPressed = id => byId(id).getAttribute("aria-pressed") === "true";

/** The agent answers when the cluster changes, and at the latest after a second. The address is relative, for proxies. */
async function fetchState(revision) {
  const answer = await fetch(`state?after=${revision}`, {signal: AbortSignal.timeout(REQUEST_TIMEOUT_MS)});
  if (!answer.ok) throw new Error(`status ${answer.status}`);
  return answer.json();
}

async function follow() {
  let revision = 0;
  let answered = new Date();
  for (;; await wait(REQUEST_INTERVAL_MS)) {
    if (isPressed("pause") || document.hidden) continue;
    try {
      const state = await fetchState(revision);
      [revision, answered] = [state.revision, new Date()];
      if (isPressed("pause")) continue;
      for (const show of [showHeader, showNodes, showChains, showChain, showMembers, showMaps, showEvents, showLoad]) show(state);
      document.body.classList.remove("stale");
    } catch (error) {
      if (isPressed("pause")) continue;
      revision = 0;
      document.body.classList.add("stale");
      document.title = "No answer · artillery";
      showVerdict("bad", "No answer");
      fill(byId("notices"), notice("bad", "The agent does not answer", `This is the state of ${answered.toLocaleTimeString("en-GB")}. ` +
                                   `The page keeps trying; another agent may answer at its own address. (${error.message})`));
      await wait(RETRY_MS);
    }
  }
}

function setDark(isDark) {
  document.documentElement.classList.toggle("dark", isDark);
  byId("theme").setAttribute("aria-pressed", isDark);
}

const prefersDark = matchMedia("(prefers-color-scheme: dark)");
setDark(prefersDark.matches);
prefersDark.addEventListener("change", () => setDark(prefersDark.matches));
byId("theme").addEventListener("click", () => setDark(!isPressed("theme")));
byId("pause").addEventListener("click", () => {
  byId("pause").setAttribute("aria-pressed", !isPressed("pause"));
  if (isPressed("pause")) showVerdict("plain", "Paused");
});
follow();
