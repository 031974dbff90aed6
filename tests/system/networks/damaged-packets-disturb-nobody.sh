#!/usr/bin/env bash
# A host floods its link with damaged packets. The agent there counts and drops them, and the others still find it. It
# answers a simple resolver only on the link, since that answer is larger than its question.
. "$(dirname "$0")/lab.sh"
needs awk
guard=(--insecure) # with a key, the packets would be refused before they are read
[ -x /usr/bin/python3 ] || skip "has no python3"
for i in 1 2 3; do host "h$i" "10.9.0.$i/24"; done
ip -n "$prefix-h3" addr add 198.51.100.7/32 dev eth0
sender=$(dirname "$0")/../../peers/bad_packets.py

agent h1 n1 --bind 10.9.0.1:7946 --provider links --provider mdns
sought() { [ "$(at h2 "$ARTILLERY" seek artillery-node --cluster lab --provider "$1")" = 10.9.0.1:7946 ]; }
within 20 sought links || wrong "the agent is not found"
ip netns exec "$prefix-h3" /usr/bin/python3 "$sender" flood 10.9.0.3 10.9.0.255 90 2>"$lab/flood.log" &
flood=$!
processes+=("$flood")
disown "$flood"
dropped() {
  call metrics --name n1 |
    awk -v reason="reason=$1" '$1 == "discovery.dropped" && $2 == reason {count = $3} END {exit count < 100}'
}
within 20 dropped malformed || wrong "damaged packets are not counted"
within 20 dropped checksum || wrong "packets with a wrong checksum are not counted"
within 10 sought links || wrong "during the flood, the agent is not found by broadcast"
within 10 sought mdns || wrong "during the flood, the agent is not found by multicast DNS"
kill -0 "$flood" || wrong "the flood has ended too early"
end "$flood"

answered() { [ "$(at h3 /usr/bin/python3 "$sender" ask "$1" "$2")" -gt 0 ]; }
within 20 answered 10.9.0.3 224.0.0.251 || wrong "a simple resolver gets no answer"
answered 198.51.100.7 224.0.0.251 && wrong "an address outside the link got an answer"
answered 10.9.0.3 10.9.0.1 && wrong "a question that was not multicast got an answer"
right "damaged packets were dropped, and nothing else suffered"
