#!/usr/bin/env bash
# A program looks for services by a DNS name and by SRV records. It finds the addresses that the records have, loses
# those that they no longer have, and keeps all while the name server is down.
. "$(dirname "$0")/lab.sh"
[ -x "${DNS_PEERS:-}" ] || skip "has no examples"
needs dnsmasq
host dns 10.9.0.9/24
host h1 10.9.0.1/24
# The hosts in SRV records are whole names, so they must not be completed with the search domain.
resolves_at h1 'nameserver 10.9.0.9' 'search other.test' 'options ndots:5 timeout:1 attempts:1'
kv=(srv-host=_kv._tcp.test,kv.test,9009 address=/kv.test/fd00::9 address=/kv.test.other.test/fd00::66)
names dns host-record=peers.test,10.9.0.2,1 host-record=peers.test,10.9.0.3,1 "${kv[@]}"
ip netns exec "$prefix-h1" "$DNS_PEERS" peers.test _kv._tcp.test >"$lab/found" 2>"$lab/dns_peers.log" &
processes+=("$!")
disown "$!"
is_told() { grep -qxF "$1" "$lab/found"; }
for address in 10.9.0.2:9000 10.9.0.3:9000 '[fd00::9]:9009'; do
  within 20 is_told "found $address" || wrong "$address was not found"
done

names dns host-record=peers.test,10.9.0.3,1 host-record=peers.test,10.9.0.4,1 "${kv[@]}"
within 20 is_told 'found 10.9.0.4:9000' || wrong "the new address was not found"
within 20 is_told 'lost 10.9.0.2:9000' || wrong "the old address was not removed"

end "$name_server"
is_logged() { grep -q 'peers.test cannot be looked up' "$lab/dns_peers.log"; }
within 20 is_logged || wrong "the log does not mention the name server"
[ "$(grep -c lost "$lab/found")" = 1 ] || wrong "addresses were removed because the name server was down"
right "the program follows the records"
