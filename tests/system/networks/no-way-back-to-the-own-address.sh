#!/usr/bin/env bash
# Three machines advertise addresses at which they do not reach themselves, as behind many routers. The chain is founded,
# and each agent reaches its own replica directly: no other replica has to pass its writes on.
. "$(dirname "$0")/lab.sh"
needs nft
for i in 1 2 3; do
  host "h$i" "10.9.0.$i/24"
  filter "h$i" <<RULES
table ip f {
  chain o { type filter hook output priority 0; oifname "lo" ip daddr 10.9.0.$i drop; }
}
RULES
  agent "h$i" "n$i" --bind 0.0.0.0:7946 --advertise "10.9.0.$i:7946" --replication-port 7947 --expect 3 \
    --seed 10.9.0.1:7946
done
is_written() { call put key "value" --name "$1" >/dev/null 2>&1; }
for i in 1 2 3; do within 60 is_written "n$i" || wrong "no write of n$i is answered"; done
forwarded() { for i in 1 2 3; do call metrics --name "n$i"; done | awk '/forwarded_writes/ {sum += $2} END {print sum}'; }
are_direct() {
  local before i
  before=$(forwarded)
  for i in 1 2 3; do is_written "n$i" || return 1; done
  [ -n "$before" ] && [ "$(forwarded)" = "$before" ]
}
within 20 are_direct || wrong "another replica passes writes on"
right "each agent reaches its own replica"
