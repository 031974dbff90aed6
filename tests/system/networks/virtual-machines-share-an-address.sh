#!/usr/bin/env bash
# Virtual machines as Vagrant and VirtualBox make them: all have the address 10.0.2.15 on the network of the default
# route, and reach each other only on a second network. The agents join, each at its own address, and none is reported
# as failed.
. "$(dirname "$0")/lab.sh"
for i in 1 2 3; do
  space "h$i"
  ip -n "$prefix-h$i" link add nat0 type bridge
  ip -n "$prefix-h$i" addr add 10.0.2.15/24 brd + dev nat0
  ip -n "$prefix-h$i" link set nat0 up
  ip -n "$prefix-h$i" route add default via 10.0.2.2
  plug "h$i"
  ip -n "$prefix-h$i" addr add "192.168.56.1$i/24" brd + dev eth0
done
for i in 1 2 3; do agent "h$i" "n$i" --bind 0.0.0.0:7946; done
within 30 all_see 3 n1 n2 n3 || wrong "they are not together"
members n1 | grep -q '10\.0\.2\.15' && wrong "a member is listed at the address that all machines have"
within 15 grep -q '"event":"failed"' "$lab"/*.events && wrong "a member was reported as failed"
right "the three are together"
