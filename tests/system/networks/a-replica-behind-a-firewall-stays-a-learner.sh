#!/usr/bin/env bash
# One of three machines is replaced by one whose firewall drops TCP to the port of the replicas. The chain works without
# that machine, and does not admit it again and again: each attempt would stop the writes. The log names the cause. When
# the port is open, the machine becomes a replica.
. "$(dirname "$0")/lab.sh"
needs nft
for i in 1 2 3 4; do host "h$i" "10.9.0.$i/24"; done
filter h4 <<'RULES'
table ip f {
  chain i { type filter hook input priority 0; tcp dport 7947 drop; }
}
RULES
start() { agent "h$1" "n$1" --bind "10.9.0.$1:7946" --replication-port 7947 --expect 3 --seed 10.9.0.1:7946; }
for i in 1 2 3; do start "$i"; done
is_written() { call put key "value" --name n1 >/dev/null 2>&1; }
within 60 is_written || wrong "no write is answered"
end "$last"
start 4
is_named() { cat "$lab/n1.log" "$lab/n2.log" | grep -q 'does not accept connections at 10\.9\.0\.4:7947'; }
within 60 is_named || wrong "no log names the blocked port"
has_vote() { call chain status --name n1 | grep -q '^voters .*n4'; }
within 60 has_vote || wrong "the vote of the lost machine does not move"
epoch() { call chain status --name n1 | awk '$1 == "epoch" {print $2}'; }
before=$(epoch)
has_changed() { [ "$(epoch)" != "$before" ]; }
within 5 has_changed && wrong "the chain changes although nothing happens"
at h4 nft delete table ip f
is_complete() { call chain status --name n1 | grep -q '^tail *n4 '; }
within 60 is_complete || wrong "the machine does not become a replica after its port was opened"
right "the chain works without the blocked machine"
