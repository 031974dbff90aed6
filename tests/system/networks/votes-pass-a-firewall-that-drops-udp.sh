#!/usr/bin/env bash
# A firewall of one of three machines drops UDP to the port of the votes. The chain is founded all the same, and each
# machine answers strong reads. The log names the machine.
. "$(dirname "$0")/lab.sh"
needs nft
for i in 1 2 3; do host "h$i" "10.9.0.$i/24"; done
filter h3 <<'RULES'
table ip f {
  chain i { type filter hook input priority 0; udp dport 7947 drop; }
}
RULES
for i in 1 2 3; do
  agent "h$i" "n$i" --bind "10.9.0.$i:7946" --replication-port 7947 --expect 3 --seed 10.9.0.1:7946
done
is_written() { call put key "value" --name n3 >/dev/null 2>&1; }
within 60 is_written || wrong "the chain is not founded"
is_read() { call get key --name "$1" | grep -q value; }
for i in 1 2 3; do within 20 is_read "n$i" || wrong "n$i does not answer strong reads"; done
has_lease() { call chain status --name n3 | grep -q '^lease here *[1-9]'; }
within 20 has_lease || wrong "n3 has no lease"
is_named() { grep -q 'UDP does not pass between this node and n3 ' "$lab/n1.log"; }
within 60 is_named || wrong "the log of n1 does not name the machine"
right "the votes pass the firewall"
