#!/usr/bin/env bash
# A host has two addresses in different subnets on one interface, and no default route. One other host is in each subnet.
# Discovery finds both.
. "$(dirname "$0")/lab.sh"
host h1 10.9.0.1/24
ip -n "$prefix-h1" addr add 10.8.0.1/24 brd + dev eth0
ip -n "$prefix-h1" addr add 10.8.0.7/24 brd + dev eth0
host h2 10.9.0.2/24
host h3 10.8.0.3/24
for i in 1 2 3; do
  at "h$i" sh -c 'echo 1 >/proc/sys/net/ipv6/conf/all/disable_ipv6' 2>/dev/null # otherwise h2 and h3 find each other
  agent "h$i" "n$i" --bind 0.0.0.0:7946 --preset local
done
finds() { grep '"event":"service_found"' "$lab/$1.events" | grep -q "\"name\":\"$2\""; }
within 20 finds n1 n2 && within 20 finds n1 n3 || wrong "n1 did not find both"
finds n2 n3 && wrong "n2 found n3, which is in another subnet"
right "n1 found the hosts of both subnets"
