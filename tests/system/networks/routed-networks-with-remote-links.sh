#!/usr/bin/env bash
# Two hosts are in different subnets, as over a VPN without broadcast. Each agent names the other host as a remote link,
# with one list for both. They find each other. An agent that nobody names stays alone. The commands announce and seek do
# the same with a service.
. "$(dirname "$0")/lab.sh"
space router
for i in 1 2 3; do
  space "h$i"
  ip -n "$prefix-h$i" link add eth0 type veth peer name "to-h$i" netns "$prefix-router"
  ip -n "$prefix-h$i" link set eth0 up
  ip -n "$prefix-router" link set "to-h$i" up
  ip -n "$prefix-router" addr add "10.$i.0.254/24" brd + dev "to-h$i"
  ip -n "$prefix-h$i" addr add "10.$i.0.1/24" brd + dev eth0
  ip -n "$prefix-h$i" route add default via "10.$i.0.254"
done
at router sh -c 'echo 1 >/proc/sys/net/ipv4/ip_forward'
for i in 1 2 3; do agent "h$i" "n$i" --bind 0.0.0.0:7946 --remote-link 10.1.0.1 --remote-link 10.2.0.1; done
within 20 all_see 2 n1 n2 || wrong "n1 and n2 did not find each other"
within 20 all_see 1 n3 || wrong "n3 does not run alone"
! within 3 grep -q '"event":"joined"' "$lab/n3.events" || wrong "n3 was found, although no agent names it"
at h1 "$ARTILLERY" announce printer --port 631 --remote-link 10.2.0.1 >"$lab/announce.log" 2>&1 &
processes+=("$!")
disown "$!"
sought() { [ "$(at h2 "$ARTILLERY" seek printer --remote-link 10.1.0.1 --timeout 5s)" = 10.1.0.1:631 ]; }
within 20 sought || wrong "the service in the other network is not found"
right "the two that name each other found each other"
