#!/usr/bin/env bash
# An agent starts before its machine has an address, as at boot. It joins when the network is there, and the others list
# it at its new address. When the address changes, they list it at the next one, and its own data stays in use.
. "$(dirname "$0")/lab.sh"
host h1 10.9.0.1/24
space h2
agent h1 n1 --bind 0.0.0.0:7946
agent h2 n2 --bind 0.0.0.0:7946 --seed 10.9.0.1:7946
within 20 members n2 >/dev/null || wrong "n2 did not start without a network"
is_at() { members n1 | grep -q "^n2 .*$1:7946 *alive"; }
plug h2
ip -n "$prefix-h2" addr add 10.9.0.2/24 brd + dev eth0
within 60 is_at '10\.9\.0\.2' || wrong "n1 does not list n2 at the address that it got"
ip -n "$prefix-h2" addr del 10.9.0.2/24 dev eth0
ip -n "$prefix-h2" addr add 10.9.0.3/24 brd + dev eth0
within 60 is_at '10\.9\.0\.3' || wrong "n1 does not list n2 at its next address"
replica_is_there() { call chain status --name n2 | grep -q '10\.9\.0\.3:'; }
within 20 replica_is_there || wrong "the replica of n2 is listed at a former address: $(call chain status --name n2)"
call put k v --name n2 >/dev/null || wrong "n2 does not write after its address changed"
right "n2 is known at each address that it got"
