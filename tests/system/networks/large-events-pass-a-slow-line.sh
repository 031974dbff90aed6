#!/usr/bin/env bash
# One of two members is behind a line of 64 kbit/s. An event that takes longer than the timeout of a stream without
# progress still arrives, at the first attempt.
. "$(dirname "$0")/lab.sh"
needs tc
for i in 1 2; do host "h$i" "10.9.0.$i/24"; done
slow() { ip netns exec "$prefix-$1" tc qdisc add dev "$2" root tbf rate 64kbit burst 3000 latency 2s 2>/dev/null; }
{ slow h2 eth0 && slow switch port-h2; } || skip "cannot limit the rate of an interface"
for i in 1 2; do agent "h$i" "n$i" --bind "10.9.0.$i:7946" --seed 10.9.0.1:7946 --no-discovery --expect 0; done
within 30 all_see 2 n1 n2 || wrong "the two are not together"
call event --listen --name n2 --timeout 100s -o json >"$lab/heard" 2>/dev/null &
processes+=("$!")
disown "$!"
# The first events may be sent before anybody listens.
listens() { call event news early --name n1 && grep -q early "$lab/heard"; }
within 20 listens || wrong "small events do not arrive"
head -c 100000 /dev/zero | tr '\0' x | call event large - --name n1
arrives() { grep -q '"topic":"large"' "$lab/heard"; }
within 80 arrives || wrong "the large event does not arrive"
right "the large event has arrived"
