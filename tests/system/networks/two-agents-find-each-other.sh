#!/usr/bin/env bash
# Two agents on one link, without any configuration, find each other by broadcast. Each lists both.
. "$(dirname "$0")/lab.sh"
for i in 1 2; do
  host "h$i" "10.9.0.$i/24"
  agent "h$i" "n$i" --bind "10.9.0.$i:7946"
done
within 20 all_see 2 n1 n2 && right "the two found each other"
wrong "each agent is alone"
