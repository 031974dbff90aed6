#!/usr/bin/env bash
# At one of three members, a firewall drops TCP but passes UDP. The logs name the blocked path and the remedy. A large
# event cannot reach this member, and soon the topic goes on with a gap.
. "$(dirname "$0")/lab.sh"
needs nft
for i in 1 2 3; do
  host "h$i" "10.9.0.$i/24"
  agent "h$i" "n$i" --bind "10.9.0.$i:7946" --seed 10.9.0.1:7946 --expect 0
done
within 30 all_see 3 n1 n2 n3 || wrong "the three are not together"
filter h3 <<'RULES'
table ip f {
  chain i { type filter hook input priority 0; tcp dport 7946 drop; }
  chain o { type filter hook output priority 0; tcp dport 7946 drop; }
}
RULES
call event --listen --name n3 --timeout 100s -o json >"$lab/heard3" 2>/dev/null &
processes+=("$!")
disown "$!"
# The first events may be sent before anybody listens.
listens() { call event news early --name n1 && grep -q early "$lab/heard3"; }
within 20 listens || wrong "small events do not arrive"
head -c 5000 /dev/zero | tr '\0' x | call event news - --name n1
call event news later --name n1
goes_on() { grep -q '"gap"' "$lab/heard3" && grep -q later "$lab/heard3"; }
within 40 goes_on || wrong "the topic does not go on"
named() { grep -q 'no TCP connections open .*UDP passes.* Allow TCP' "$lab/n3.log"; }
within 60 named || wrong "no log line names the blocked path"
right "the topic goes on, and the log says that TCP does not pass"
