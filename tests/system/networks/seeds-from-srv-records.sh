#!/usr/bin/env bash
# The seed of an agent is the name of SRV records, which contain the hosts of other agents and their ports. The name
# server does not answer when the agents start. An agent can be ended at once then. The others join when the name
# server answers.
. "$(dirname "$0")/lab.sh"
needs dnsmasq
host dns 10.9.0.9/24
for i in 1 2; do
  host "h$i" "10.9.0.$i/24"
  resolves_at "h$i" 'nameserver 10.9.0.9' 'options timeout:10 attempts:1'
done
# Nothing answers on the port of the name server, not even with an error.
at dns iptables -A INPUT -p udp --dport 53 -j DROP || skip "has no iptables"
agent h1 n1 --bind 10.9.0.1:9001 --no-discovery
agent h2 n2 --bind 10.9.0.2:9002 --no-discovery --seed _artillery._udp.test
agent h2 n3 --bind 10.9.0.2:9003 --no-discovery --seed _artillery._udp.test
within 20 all_see 1 n2 n3 || wrong "the agents did not start without a name server"
kill -TERM "$last"
is_over() { ! kill -0 "$last" 2>/dev/null; }
within 6 is_over || wrong "the look-up of the name delays the end of the agent"

names dns host-record=one.test,10.9.0.1,5 srv-host=_artillery._udp.test,one.test,9001
at dns iptables -F INPUT
within 60 all_see 2 n1 n2 && right "the agent joined through the port of the SRV record"
wrong "the agent is still alone"
