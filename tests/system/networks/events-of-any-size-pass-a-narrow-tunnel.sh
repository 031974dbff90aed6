#!/usr/bin/env bash
# Two hosts are connected by a tunnel with an MTU of 1280 that drops fragments, as several VPNs do. Events of all sizes
# arrive.
. "$(dirname "$0")/lab.sh"
needs nft
for i in 1 2; do
  host "h$i" "10.9.0.$i/24"
  ip -n "$prefix-h$i" link set eth0 mtu 1280
  filter "h$i" <<'RULES'
table ip f {
  chain p { type filter hook prerouting priority -450; ip frag-off & 0x3fff != 0 drop; }
}
RULES
  agent "h$i" "n$i" --bind "10.9.0.$i:7946" --seed 10.9.0.1:7946
done
within 20 all_see 2 n1 n2 || wrong "the two are not together"
call event --listen --name n2 --timeout 60s -o json >"$lab/heard" 2>/dev/null &
processes+=("$!")
disown "$!"
listens() { call event ready x --name n1 && grep -q ready "$lab/heard"; }
within 20 listens || wrong "the listener hears nothing"
sizes="1000 1200 1260 1300 1500 3000"
for size in $sizes; do head -c "$size" /dev/zero | tr '\0' x | call event "size-$size" - --name n1; done
all_heard() { for size in $sizes; do grep -q "size-$size\"" "$lab/heard" || return 1; done; }
within 20 all_heard || wrong "of the events of $sizes bytes came only: $(grep -o 'size-[0-9]*' "$lab/heard" | xargs)"
grep -q '"event":"gap"' "$lab/heard" && wrong "a gap was reported"
right "events of $sizes bytes came"
