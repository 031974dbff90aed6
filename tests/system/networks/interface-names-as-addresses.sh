#!/usr/bin/env bash
# --bind and --advertise take the name of an interface. An agent waits for an interface that does not exist yet, or that
# has no address, and says so. `artillery advertise` changes the address of a running agent.
. "$(dirname "$0")/lab.sh"
space h1
agent h1 n1 --bind eth0:7946 --start-timeout 60s
names_interfaces() { grep -q 'no network interface eth0 (there are lo)' "$lab/n1.log"; }
within 10 names_interfaces || wrong "n1 does not say which interface is missing"
plug h1
host h2 10.9.0.2/24
ip -n "$prefix-h2" addr add 10.8.0.2/24 brd + dev eth0
ip -n "$prefix-h2" link add eth1 type bridge
ip -n "$prefix-h2" addr add 10.7.0.2/24 dev eth1
ip -n "$prefix-h2" link set eth1 up
ip -n "$prefix-h1" addr add 10.9.0.1/24 brd + dev eth0
ip -n "$prefix-h1" route add 10.7.0.0/24 via 10.9.0.2
agent h2 n2 --bind 0.0.0.0:7946 --advertise eth1 --seed 10.9.0.1:7946
is_at() { members n1 | grep -q "^n2 .*$1 *alive"; }
within 30 is_at '10\.7\.0\.2:7946' || wrong "n2 is not listed at the address of eth1"
call advertise 10.9.0.2 --name n2 || wrong "the address of n2 cannot be changed"
within 30 is_at '10\.9\.0\.2:7946' || wrong "n2 is not listed at its new address"
ip -n "$prefix-h1" addr del 10.9.0.1/24 dev eth0
names_loss() { grep -q 'this node listens at 10\.9\.0\.1:7946, but this host no longer has that address' "$lab/n1.log"; }
within 10 names_loss || wrong "n1 does not say that its machine has lost its address"
# A misspelt interface may come later, so the log lists those that exist.
agent h2 n3 --bind 0.0.0.0:7950 --advertise eht0
lists_interfaces() { grep -q 'no network interface eht0 (there are lo, eth0, eth1)' "$lab/n3.log"; }
within 10 lists_interfaces || wrong "n3 does not say which interfaces there are"
right "interface names work, and the address can be changed"
