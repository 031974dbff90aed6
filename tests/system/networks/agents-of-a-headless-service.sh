#!/usr/bin/env bash
# Each agent has the same seed: the name of a headless service, as in Kubernetes. At first the name does not exist. Then
# it has the addresses of the agents, one of which is replaced by an agent at another address. All agents find each
# other.
. "$(dirname "$0")/lab.sh"
needs dnsmasq
host dns 10.9.0.9/24
for i in 1 2 3; do
  host "h$i" "10.9.0.$i/24"
  resolves_at "h$i" 'nameserver 10.9.0.9' 'search default.svc.test svc.test test' 'options ndots:5 timeout:1'
done
names dns
pod() { agent "h$1" "n$1" --bind "10.9.0.$1:7946" --no-discovery --seed peers; }
pod 1
first=$last
pod 2
has_no_peers() { grep -q 'cannot resolve the seed peers' "$lab/n1.log"; }
within 20 has_no_peers || wrong "the missing name was not logged"

service() { names dns "${@/#/host-record=peers.default.svc.test,}"; }
service 10.9.0.1,5 10.9.0.2,5
within 30 all_see 2 n1 n2 || wrong "the agents did not find each other by the name"

end "$first"
service 10.9.0.2,5 10.9.0.3,5
pod 3
within 30 all_see 2 n2 n3 || wrong "the new agent did not find the other one"
right "the agents of the service found each other when its name had their addresses"
