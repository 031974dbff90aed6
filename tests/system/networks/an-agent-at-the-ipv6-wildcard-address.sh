#!/usr/bin/env bash
# An agent that is bound to [::] takes IPv4 and IPv6. It forms a chain with agents that are bound to IPv4 addresses,
# which it finds without a seed, and one with agents that have only IPv6.
. "$(dirname "$0")/lab.sh"
can_stop() { call can-stop --name "$1" >/dev/null 2>&1; }
for i in 1 2 3 4 5 6; do
  space "h$i"
  plug "h$i"
  ip -n "$prefix-h$i" addr add "fd00::$i/64" dev eth0 nodad || skip "has no IPv6"
done
for i in 1 2 3; do ip -n "$prefix-h$i" addr add "10.9.0.$i/24" brd + dev eth0; done
agent h1 n1 --bind 10.9.0.1:7946 --expect 3
agent h2 n2 --bind 0.0.0.0:7946 --expect 3
agent h3 n3 --bind '[::]:7946' --expect 3
for i in 4 5 6; do
  agent "h$i" "n$i" --bind '[::]:7946' --expect 3 --no-discovery --seed '[fd00::4]:7946'
done
within 40 can_stop n1 || wrong "no chain with the IPv4 agents: $(members n1; call status --name n3)"
within 40 can_stop n4 || wrong "no chain over IPv6: $(members n4; call status --name n4)"
call put k 4 --name n3 >/dev/null && [ "$(call get k --raw --name n1)" = 4 ] || wrong "n1 lacks what n3 wrote"
call put k 6 --name n6 >/dev/null && [ "$(call get k --raw --name n4)" = 6 ] || wrong "n4 lacks what n6 wrote"
grep -h '::ffff' "$lab"/*.log "$lab"/*.events && wrong "an IPv4 address is written as an IPv6 address"
within 12 grep -q 'UDP does not pass' "$lab"/*.log && wrong "a path is blocked"
agent h4 n7 --bind 0.0.0.0:7950 --no-discovery
says_to_bind() { grep -q 'only IPv6 addresses.*set `bind` to \[::\]' "$lab/n7.log"; }
within 10 says_to_bind || wrong "an agent that uses only IPv4 on an IPv6 machine does not say so"
right "[::] takes IPv4 and IPv6"
