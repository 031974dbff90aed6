#!/bin/bash
# The machine of the head gets another address while its agent runs. The head keeps its place in the chain, and the
# others reach it at the new address.
. "$(dirname "$0")/lab.sh"

can_stop() { call can-stop --name "$1" >/dev/null 2>&1; }
is_head() { call status --name "$1" 2>/dev/null | grep -qE '^role +head'; }
is_head_at() { call chain status --name "$1" 2>/dev/null | grep -qE "^head .* $2:"; }

address=10
for name in a b c; do
  host $name 10.9.0.$((address += 1))/24
  at $name ip route add default dev eth0
  agent $name $name --expect 3 --bind 0.0.0.0:7946 --preset local
done
within 40 can_stop a || wrong "the chain is not complete: $(call status --name a)"
call put k 1 --name a >/dev/null || wrong "the chain takes no write"
head=a other=b
is_head b && head=b other=c
is_head c && head=c other=a

# One process makes all changes. A head that has no address for a second is dropped.
at $head ip -batch - <<CHANGES
addr flush dev eth0
addr add 10.9.0.50/24 brd + dev eth0
route add default dev eth0
CHANGES
within 40 is_head_at $other 10.9.0.50 || wrong "$head is not the head at its new address: $(call chain status --name $other)"
within 40 can_stop $other || wrong "the chain is not complete: $(call chain status --name $other)"
call put k 2 --name $other >/dev/null || wrong "the chain takes no write after $head moved"
[ "$(call get k --raw --name $head)" = 2 ] || wrong "$head lacks the last write"
right "$head moved and stayed the head"
