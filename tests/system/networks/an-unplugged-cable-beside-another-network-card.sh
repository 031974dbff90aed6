#!/usr/bin/env bash
# A host has two interfaces in one network, and the cable of the first one is unplugged. Its address stays, so the routes
# still prefer it. Discovery sends over the other interface, and another host finds a service there.
. "$(dirname "$0")/lab.sh"
host h1 10.9.0.1/24
host h2 10.9.0.2/24
for i in 1 2; do at "h$i" sysctl -qw net.ipv6.conf.all.disable_ipv6=1 2>/dev/null; done
ip -n "$prefix-h1" link add eth1 type veth peer name second-h1 netns "$prefix-switch"
ip -n "$prefix-switch" link set second-h1 master bridge0 up
ip -n "$prefix-h1" link set eth1 up
ip -n "$prefix-h1" addr add 10.9.0.11/24 brd + dev eth1
ip -n "$prefix-switch" link set port-h1 down
at h1 "$ARTILLERY" announce printer --port 631 --cluster lab >"$lab/announce.log" 2>&1 &
processes+=($!)
finds() { [ "$(at h2 "$ARTILLERY" seek printer --cluster lab --timeout 2s)" = 10.9.0.11:631 ]; }
within 20 finds && right "the service was found over the second interface"
wrong "the service was not found"
