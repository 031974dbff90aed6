#!/usr/bin/env bash
# Two hosts run containers, so both have the address 172.17.0.1, too. Each announces all its addresses in a shared
# directory. The agents join at the addresses of their own, and no warning says that they have the same one. Services are
# sought at their own address, too.
. "$(dirname "$0")/lab.sh"
mkdir "$lab/shared"
for i in 1 2; do
  space "h$i"
  ip -n "$prefix-h$i" link add docker0 type bridge
  ip -n "$prefix-h$i" link add port0 type veth peer name container
  ip -n "$prefix-h$i" link set port0 master docker0 up
  ip -n "$prefix-h$i" link set container up
  ip -n "$prefix-h$i" link set docker0 up
  ip -n "$prefix-h$i" addr add 172.17.0.1/16 brd + dev docker0
  plug "h$i"
  ip -n "$prefix-h$i" addr add "10.9.0.$i/24" brd + dev eth0
  agent "h$i" "n$i" --bind 0.0.0.0:7946 --provider "directory:$lab/shared"
done
within 30 all_see 2 n1 n2 || wrong "the agents did not find each other"
grep -q 'announces the address of this node' "$lab"/*.log && wrong "an agent warns of a common address"
found=$(at h1 "$ARTILLERY" seek artillery-node --cluster lab --timeout 20s --provider "directory:$lab/shared")
case $found in
  10.9.0.?:7946) right "the two are together" ;;
  *) wrong "a service was found at the address $found" ;;
esac
