#!/usr/bin/env bash
# Two agents in different networks, which no broadcast connects, share a directory. They find each other through it and
# form a chain.
. "$(dirname "$0")/lab.sh"
mkdir "$lab/shared"
for i in 1 2; do
  host "h$i" "10.$i.0.1/16"
  ip -n "$prefix-h$i" route add default dev eth0
  agent "h$i" "n$i" --bind "10.$i.0.1:7946" --expect 2 --provider "directory:$lab/shared"
done
within 30 all_see 2 n1 n2 || wrong "the agents did not find each other through the directory"
call status --name n1 --wait --timeout 30s >/dev/null || wrong "they form no chain"
right "the two found each other through the directory, and form a chain"
