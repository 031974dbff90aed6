#!/usr/bin/env bash
# The hosts of a link have only the IPv6 addresses that each interface gives itself (fe80::). One of them has a second
# network card, on an empty link. The agents form a chain, and an agent that is started again returns.
. "$(dirname "$0")/lab.sh"
needs awk
for i in 1 2 3; do
  space "h$i"
  plug "h$i"
done
ip -n "$prefix-h1" link add other type veth peer name other-end netns "$prefix-h1" &&
  ip -n "$prefix-h1" link set other up && ip -n "$prefix-h1" link set other-end up
start() { agent "h$1" "n$1" --bind '[::]:7946' --expect 3 --log-level info; }
for i in 1 2 3; do start "$i"; done
within 40 all_see 3 n1 n2 n3 || wrong "the agents do not find each other"
members n1 | grep -q 'fe80::' || skip "gives interfaces other addresses"
is_written() { call put key "value" --name n3 >/dev/null 2>&1; }
within 40 is_written || wrong "no write is answered"
is_read() { [ "$(call get key --raw --name "n$1" 2>/dev/null)" = value ]; }
within 20 is_read 1 || wrong "n1 does not read what n3 wrote"
end "$last"
start 3
within 40 all_see 3 n1 n2 n3 || wrong "the agent that was started again stays alone"
within 40 is_read 3 || wrong "the agent that was started again does not read"
right "link-local addresses are enough"
