#!/usr/bin/env bash
# The hosts of a link have only IPv6. Agents that are bound to [::] find each other by multicast.
. "$(dirname "$0")/lab.sh"
for i in 1 2; do
  space "h$i"
  plug "h$i"
  ip -n "$prefix-h$i" addr add "fd00::$i/64" dev eth0 nodad || skip "has no IPv6"
  agent "h$i" "n$i" --bind '[::]:7946' --log-level info
done
within 20 all_see 2 n1 n2 && right "the two found each other"
wrong "each agent is alone"
