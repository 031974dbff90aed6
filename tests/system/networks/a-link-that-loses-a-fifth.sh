#!/usr/bin/env bash
# Each of four hosts loses a fifth of all datagrams that it receives. Their agents find each other all the same.
. "$(dirname "$0")/lab.sh"
needs nft
for i in 1 2 3 4; do
  host "h$i" "10.9.0.$i/24"
  filter "h$i" <<'RULES'
table inet f {
  chain i {
    type filter hook input priority 0
    meta l4proto udp numgen random mod 100 < 20 drop
  }
}
RULES
  agent "h$i" "n$i" --bind 0.0.0.0:7946
done
within 40 all_see 4 n1 n2 n3 n4 && right "the four found each other"
wrong "not all found each other"
