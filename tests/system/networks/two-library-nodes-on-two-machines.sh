#!/usr/bin/env bash
# The example two_machines runs on two hosts, each with its own address. The two nodes form a chain, and both read what
# they wrote.
. "$(dirname "$0")/lab.sh"
[ -x "${TWO_MACHINES:-}" ] || skip "has no examples"
for i in 1 2; do
  host "h$i" "10.9.0.$i/24"
  ip netns exec "$prefix-h$i" "$TWO_MACHINES" "10.9.0.$i" >"$lab/n$i.log" 2>&1 &
  processes+=("$!")
  disown "$!"
done
both_read() { [ "$(cat "$lab"/n?.log | grep -c 'limit = 100 in a chain of 2 replicas')" = 2 ]; }
within 40 both_read && right "both nodes read the value"
wrong "the nodes did not form a chain"
