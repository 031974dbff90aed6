#!/usr/bin/env bash
# Two hosts have only IPv6, and share a distributed hash table. The one with a service gets another address.
# shellcheck source=/dev/null disable=SC2154
. "$(dirname "$0")/lab.sh"
"$ARTILLERY" discover --help | grep -q 'dht:' || skip "has an artillery command without libtorrent"
for i in 1 2; do
  space "h$i"
  plug "h$i"
  ip -n "$prefix-h$i" addr add "fd00::$i/64" dev eth0 nodad || skip "has no IPv6"
done
table=(--provider 'dht:[fd00::1]:27947')
at h1 "$ARTILLERY" discover -o jsonl "${table[@]}" >"$lab/list.log" 2>&1 &
processes+=("$!")
at h2 "$ARTILLERY" announce web --port 80 "${table[@]}" >"$lab/web.log" 2>&1 &
processes+=("$!")
within 30 grep -qF '"endpoints":["[fd00::2]:80"]' "$lab/list.log" || wrong "the service is not found over IPv6"
ip -n "$prefix-h2" addr del fd00::2/64 dev eth0
ip -n "$prefix-h2" addr add fd00::22/64 dev eth0 nodad
within 75 grep -qF '[fd00::22]:80' "$lab/list.log" || wrong "the new address is not listed"
right "the service is found over IPv6, also at its new address"
