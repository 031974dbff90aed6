#!/usr/bin/env bash
# An agent behind a router that translates addresses (NAT) joins through a seed, without a configured address. It stays
# a member at the router's address. Its log and its status say what to do.
. "$(dirname "$0")/lab.sh"
needs nft
for i in 1 2 9; do host "h$i" "10.9.0.$i/24"; done
space inner
ip -n "$prefix-inner" link add eth0 type veth peer name in0 netns "$prefix-h9"
ip -n "$prefix-inner" link set eth0 up
ip -n "$prefix-h9" link set in0 up
ip -n "$prefix-h9" addr add 192.168.7.1/24 brd + dev in0
ip -n "$prefix-inner" addr add 192.168.7.2/24 brd + dev eth0
ip -n "$prefix-inner" route add default via 192.168.7.1
at h9 sysctl -qw net.ipv4.ip_forward=1
filter h9 <<'RULES'
table ip n {
  chain p { type nat hook postrouting priority 100; oifname "eth0" masquerade; }
}
RULES
for i in 1 2; do agent "h$i" "n$i" --bind "10.9.0.$i:7946"; done
agent inner behind --bind 0.0.0.0:7946 --seed 10.9.0.1:7946
translated() { members n1 | grep -q '^behind .*10\.9\.0\.9:7946 *alive'; }
within 60 translated || wrong "n1 does not list the agent at the address of the router"
within 20 grep -q 'a router translates addresses.*advertise' "$lab/behind.log" || wrong "its log does not say what to do"
call status --name behind | grep -q 'Forward port 7946' || wrong "its status does not say what to do"
[ "$(grep -c 'a router translates' "$lab/behind.log")" = 1 ] || wrong "its log repeats the problem"
right "the agent is a member at the router's address, and says what to do"
