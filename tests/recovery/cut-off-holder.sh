#!/usr/bin/env bash
# The machine of a lock's holder is cut off. Its program ignores SIGTERM, and another machine waits for the lock. The
# first program must have ended when the second one begins. The kernel's lock on a file shows whether it still runs.
# shellcheck disable=SC1091,SC2154,SC2317 # lab.sh sets $lab and $prefix, and `within` calls the functions
. "$(dirname "$0")/../system/networks/lab.sh"
needs flock
host near 10.9.0.1/24
host far 10.9.0.2/24
options=(--expect 3 --preset local --no-discovery --seed 10.9.0.1:7001)
agent near a "${options[@]}" --bind 10.9.0.1:7001
agent near b "${options[@]}" --bind 10.9.0.1:7002
agent far c "${options[@]}" --bind 10.9.0.2:7003
is_whole() { call can-stop --name c >/dev/null 2>&1; }
within 40 is_whole || wrong "no chain was formed"

is_working() { ! flock --nonblock "$lab/work" true; }
"$ARTILLERY" lock job --ttl 4s --cluster lab --name c -- \
  env --ignore-signal=TERM flock "$lab/work" tail -f /dev/null 2>"$lab/first.log" &
first=$!
processes+=("$first")
within 20 is_working || wrong "the first program did not start"
ip -n "$prefix-switch" link set port-far nomaster

"$ARTILLERY" lock job --ttl 1m --wait 40s --timeout 40s --cluster lab --name a -- \
  flock --nonblock --conflict-exit-code 99 "$lab/work" true 2>"$lab/second.log"
code=$?
[ "$code" != 99 ] || wrong "the second program began while the first one still ran"
[ "$code" = 0 ] || wrong "the second command ended with $code"
wait "$first"
code=$?
[ "$code" = 10 ] || wrong "the first command ended with $code, and not with 10"
grep -q 'could not be renewed' "$lab/first.log" || wrong "the first command does not name the cause"
right "the first program had ended before the second one began"
