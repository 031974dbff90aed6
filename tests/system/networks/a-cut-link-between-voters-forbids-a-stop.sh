#!/usr/bin/env bash
# Two of three voters lose the link between them, in an idle cluster. It goes on working, but only through the third
# one. So `can-stop` refuses, and `status` names the link, until that is repaired.
# shellcheck source=tests/system/networks/lab.sh disable=SC2317  # `within` calls the functions
. "$(dirname "$0")/lab.sh"
needs nft
for i in 1 2 3; do host "h$i" "10.9.0.$i/24"; done
for i in 1 2 3; do agent "h$i" "n$i" --bind "10.9.0.$i:7946" --expect 3 --seed 10.9.0.1:7946; done
can_stop() { call can-stop --name n3 >/dev/null 2>&1; }
within 60 can_stop || wrong "the chain is not founded"
filter h1 <<'RULES'
table ip f {
  chain i { type filter hook input priority 0; ip saddr 10.9.0.2 drop; }
  chain o { type filter hook output priority 0; ip daddr 10.9.0.2 drop; }
}
RULES
names_link() { call status --name n3 >"$lab/status"; grep -q 'the voters n[12] .* and n[12] .* do not reach each other' "$lab/status"; }
within 20 names_link || wrong "the status does not name the link"
grep -q '^tolerates *no failure' "$lab/status" || wrong "the status says that a node may fail"
! can_stop || wrong "can-stop succeeds"
filter h1 <<<'flush ruleset'
within 90 can_stop || wrong "can-stop does not succeed after the repair"
right "no voter may stop while two of them do not reach each other"
