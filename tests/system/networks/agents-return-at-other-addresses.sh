#!/bin/bash
# Three agents, bound to all addresses, are restarted one after the other, as containers are: each with its directory,
# but at another address. The chain keeps its data, and every agent keeps its vote.
. "$(dirname "$0")/lab.sh"

declare -A process
start() { # <name> <last byte of its address>
  at "$1" ip addr flush dev eth0
  at "$1" ip addr add "10.9.0.$2/24" brd + dev eth0
  at "$1" ip route add default dev eth0
  agent "$1" "$1" --expect 3 --bind 0.0.0.0:7946 --dir "$lab/$1" --preset local
  process[$1]=$last
}
can_stop() { call can-stop --name "$1" >/dev/null 2>&1; }
writes() { call put "$2" "$2" --name "$1" --timeout 2s >/dev/null 2>&1; }

address=10
for name in a b c; do
  host $name 10.9.0.$((address += 1))/24
  start $name $address
done
within 40 can_stop a || wrong "the chain is not complete: $(call status --name a)"
writes a first || wrong "the chain takes no write"
for name in a b c; do
  end "${process[$name]}" TERM
  start $name $((address += 1))
  within 40 can_stop $name || wrong "the chain is not complete after $name moved: $(call chain status --name $name)"
done
within 10 writes a second || wrong "the chain takes no write after all agents moved"
[ "$(call get first --raw --name b)" = first ] || wrong "an object is lost"
end "${process[c]}"
within 20 writes a third || wrong "the chain does not continue without c, so votes were lost"
right "three agents moved, and the chain continues"
