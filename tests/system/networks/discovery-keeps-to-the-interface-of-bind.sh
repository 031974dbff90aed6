#!/usr/bin/env bash
# A machine has a private network and an uplink. An agent that is bound to its private address is not announced on the
# uplink, unless --discovery-interface names that.
# shellcheck source=/dev/null disable=SC2154
. "$(dirname "$0")/lab.sh"
host h1 10.9.0.1/24
host h2 10.9.0.2/24
space out
ip -n "$prefix-h1" link add wan0 type veth peer name eth0 netns "$prefix-out"
ip -n "$prefix-h1" addr add 100.64.0.1/24 brd + dev wan0
ip -n "$prefix-out" addr add 100.64.0.2/24 brd + dev eth0
ip -n "$prefix-h1" link set wan0 up
ip -n "$prefix-out" link set eth0 up
ways=(--provider links --provider mdns)
agent h1 private --bind 10.9.0.1:7946 --expect 0 "${ways[@]}"
agent h1 public --bind 10.9.0.1:7947 --expect 0 "${ways[@]}" --discovery-interface wan0
keys=()
[ -f "$lab/key" ] && keys=(--key "$lab/key")
list() { at "$1" "$ARTILLERY" discover --cluster lab "${keys[@]}" --once "${@:2}" >"$lab/list.log" 2>&1; }
for way in links mdns; do
  list h2 --provider "$way" --count 1 --timeout 20s
  grep -q private "$lab/list.log" || wrong "$way does not announce the agent in its own network"
done
list out "${ways[@]}" --count 1 --timeout 20s || wrong "--discovery-interface has no effect"
list out "${ways[@]}"
grep -q private "$lab/list.log" && wrong "the agent is announced on the uplink"
right "each agent is announced on its own interface"
