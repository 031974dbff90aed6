#!/usr/bin/env bash
# At one of three members, a firewall drops UDP but passes TCP. Events still reach this member and leave
# it. The log names the blocked path and the remedy.
. "$(dirname "$0")/lab.sh"
needs nft
for i in 1 2 3; do host "h$i" "10.9.0.$i/24"; done
filter h3 <<'RULES'
table ip f {
  chain i { type filter hook input priority 0; meta l4proto udp drop; }
  chain o { type filter hook output priority 0; meta l4proto udp drop; }
}
RULES
for i in 1 2 3; do agent "h$i" "n$i" --bind "10.9.0.$i:7946" --seed 10.9.0.1:7946; done
within 30 all_see 3 n1 n2 n3 || wrong "the three are not together"
logged() { grep -q 'UDP does not pass' "$lab/n3.log" && grep -q 'UDP does not pass.* n3 ' "$lab/n1.log"; }
within 60 logged || wrong "no log line names the blocked path"

for i in 1 3; do
  call event --listen --name "n$i" --timeout 60s -o json >"$lab/heard$i" 2>/dev/null &
  processes+=("$!")
  disown "$!"
done
# The first events may be sent before anybody listens, so each is repeated until it arrives.
heard() {
  call event news from-n1 --name n1
  call event news from-n3 --name n3
  grep -q from-n1 "$lab/heard3" && grep -q from-n3 "$lab/heard1"
}
within 20 heard || wrong "events do not reach the member behind the firewall, or do not leave it"
right "events pass, and the log says that UDP does not"
