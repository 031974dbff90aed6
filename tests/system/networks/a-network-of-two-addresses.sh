#!/usr/bin/env bash
# The network of two hosts has only two addresses (/31), so it has no broadcast address. The agents find each other by
# multicast.
. "$(dirname "$0")/lab.sh"
for i in 0 1; do
  space "h$i"
  plug "h$i"
  ip -n "$prefix-h$i" addr add "10.9.0.$i/31" dev eth0
  agent "h$i" "n$i" --bind 0.0.0.0:7946
done
within 20 all_see 2 n0 n1 && right "the two found each other"
wrong "each agent is alone"
