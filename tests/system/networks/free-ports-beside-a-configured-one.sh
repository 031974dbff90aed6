#!/usr/bin/env bash
# The port in --bind is also one of the few that the system gives away as free ports. The other parts of an agent do not
# take it.
. "$(dirname "$0")/lab.sh"
is_up() { grep -q 'node: up: ' "$lab/$1.log"; }
for i in 1 2 3; do
  host "h$i" "10.9.0.$i/24"
  at "h$i" sysctl -qw net.ipv4.ip_local_port_range='40000 40005' || skip "cannot limit the free ports"
  agent "h$i" "n$i" --bind "10.9.0.$i:40001" --no-discovery --start-timeout 0s --log-level info
done
for i in 1 2 3; do within 20 is_up "n$i" || wrong "n$i does not start"; done
right "the agents start"
