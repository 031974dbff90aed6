#!/usr/bin/env bash
# Agents are bound to the wildcard address and advertise a second address of their machine. They answer from the address
# that was asked, so members and voters accept the answers. No log blames a firewall.
. "$(dirname "$0")/lab.sh"
for i in 1 2 3; do
  host "h$i" "10.9.0.2$i/24"
  ip -n "$prefix-h$i" addr add "10.77.0.$i/32" dev lo
  for j in 1 2 3; do
    [ "$i" = "$j" ] || ip -n "$prefix-h$i" route add "10.77.0.$j/32" via "10.9.0.2$j"
  done
done
for i in 1 2 3; do
  agent "h$i" "n$i" --bind 0.0.0.0:7946 --replication-port 7947 --advertise "10.77.0.$i" --expect 3 --no-discovery \
    --seed 10.77.0.1:7946
done
within 60 all_see 3 n1 n2 n3 || wrong "the agents do not find each other"
within 60 call put k v --timeout 5s --name n1 >/dev/null || wrong "the chain takes no write"
# Five probes without an answer by UDP are reported. Each agent sends one each second. Votes are reported after 10 s.
! within 15 grep -q 'UDP does not pass' "$lab"/n*.log || wrong "answers by UDP are ignored"
right "answers leave from the address that was asked"
