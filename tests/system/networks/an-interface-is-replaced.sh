#!/usr/bin/env bash
# An agent starts before its machine has a network. Then an interface comes, and later it is replaced by one with another
# address, as when a cable or a VPN is changed. Each time the other agent finds the service at its new address at once.
. "$(dirname "$0")/lab.sh"
host h1 10.9.0.1/24
agent h1 n1 --bind 0.0.0.0:7946
space h2
agent h2 n2 --bind 0.0.0.0:7946
within 20 members n2 >/dev/null || wrong "n2 did not start without a network"
finds_at() { grep -q "\"10\.9\.0\.$1:7946.*\"event\":\"service_.*\"name\":\"n2\"" "$lab/n1.events"; }
for i in 2 3; do
  ip -n "$prefix-h2" link del eth0 2>/dev/null
  plug h2
  ip -n "$prefix-h2" addr add "10.9.0.$i/24" brd + dev eth0
  # The next regular announcement comes only after 10 s.
  within 9 finds_at "$i" || wrong "n1 did not find n2 at its address $i: $(grep service "$lab/n1.events")"
done
right "n1 found n2 at each address"
