#!/usr/bin/env bash
# A host has more networks of containers than discovery uses. The one with the default route is used all the same, although
# its interface came last.
. "$(dirname "$0")/lab.sh"
space h1
for i in {1..70}; do
  printf '%s\n' "link add net$i type veth peer name port$i" "addr add 172.16.$i.1/24 brd + dev net$i" \
    "link set net$i up" "link set port$i up"
done >"$lab/networks"
ip -n "$prefix-h1" -batch "$lab/networks"
plug h1
ip -n "$prefix-h1" addr add 10.9.0.1/24 brd + dev eth0
ip -n "$prefix-h1" route add default via 10.9.0.9
host h2 10.9.0.2/24
agent h1 n1 --bind 10.9.0.1:7946
agent h2 n2 --bind 10.9.0.2:7946
within 20 all_see 2 n1 n2 && right "the two found each other"
wrong "each agent is alone"
