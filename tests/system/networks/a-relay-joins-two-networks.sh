#!/usr/bin/env bash
# Broadcasts do not pass the router between two networks. An agent with --relay on the router forwards discovery, so that
# the agents in both networks find each other without a seed.
. "$(dirname "$0")/lab.sh"
host h1 10.9.0.1/24
host router 10.9.0.9/24
space h2
ip -n "$prefix-h2" link add eth0 type veth peer name eth1 netns "$prefix-router"
ip -n "$prefix-h2" addr add 10.8.0.2/24 brd + dev eth0
ip -n "$prefix-router" addr add 10.8.0.9/24 brd + dev eth1
ip -n "$prefix-h2" link set eth0 up
ip -n "$prefix-router" link set eth1 up
ip -n "$prefix-h1" route add default via 10.9.0.9
ip -n "$prefix-h2" route add default via 10.8.0.9
at router sysctl -qw net.ipv4.ip_forward=1
agent h1 n1 --bind 10.9.0.1:7946
agent h2 n2 --bind 10.8.0.2:7946
agent router n9 --bind 10.9.0.9:7946 --relay
found() { grep '"service_found"' "$lab/$1.events" | grep '"n'"$2"'"' | grep -q "$3"; }
within 30 found n1 2 10.8.0.2:7946 || wrong "the agent in the first network has not found the one in the second"
within 30 found n2 1 10.9.0.1:7946 || wrong "the agent in the second network has not found the one in the first"
within 30 all_see 3 n1 n2 n9 && right "the agents in both networks found each other"
wrong "the agents have not formed a cluster"
