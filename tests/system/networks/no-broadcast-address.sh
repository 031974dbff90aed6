#!/usr/bin/env bash
# The hosts' addresses are configured without a broadcast address (no `brd +`), as many scripts and container networks
# do. Discovery computes the broadcast address, so the agents find each other.
. "$(dirname "$0")/lab.sh"
for i in 1 2; do
  space "h$i"
  plug "h$i"
  ip -n "$prefix-h$i" addr add "10.9.0.$i/24" dev eth0
  agent "h$i" "n$i" --bind 0.0.0.0:7946
done
within 20 all_see 2 n1 n2 && right "the two found each other"
wrong "each agent is alone"
