#!/bin/bash
# An agent without a replica reaches two of three replicas, but not the head. The other replicas still reach the head.
# The agent writes through one of them.
. "$(dirname "$0")/lab.sh"
needs nft

writes() { call put k "$1" --name d --timeout 5s >/dev/null 2>&1; }
is_head() { call status --name "$1" 2>/dev/null | grep -qE '^role +head'; }
has_head() { for head in a b c; do is_head $head && return; done; return 1; }

address=10
for name in a b c d; do
  host $name 10.9.0.$((address += 1))/24
  expect=3
  [ $name = d ] && expect=0
  agent $name $name --expect $expect --bind 10.9.0.$address:7946
done
within 40 writes 0 || wrong "the chain takes no write"
within 20 has_head || wrong "no agent is the head"
filter d <<<"add table inet f; add chain inet f o { type filter hook output priority 0; }
  add rule inet f o ip daddr $(at $head ip -4 -o addr show dev eth0 | grep -oE '10\.9\.0\.[0-9]+' | head -1) drop"
within 30 writes 1 || wrong "no write gets around the blocked path: $(call chain status --name d)"
for value in 2 3 4 5; do writes $value || wrong "write $value fails: $(call chain status --name d)"; done
is_head $head || wrong "the head was replaced, so the path was not used"
[ "$(call get k --raw --name a)" = 5 ] || wrong "the last write is missing"
right "writes get around the blocked path to $head"
