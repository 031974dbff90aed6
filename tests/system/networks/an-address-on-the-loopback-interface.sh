#!/usr/bin/env bash
# A host with dynamic routing has its lasting address on the loopback interface, and uses it for traffic to others. A
# service is announced at this address.
. "$(dirname "$0")/lab.sh"
mkdir "$lab/shared"
host h1 10.9.0.1/24
for i in {2..6}; do ip -n "$prefix-h1" addr add "10.9.0.$i/24" dev eth0; done
ip -n "$prefix-h1" addr add fd00:9::1/64 dev eth0 nodad || skip "has no IPv6"
ip -n "$prefix-h1" addr add fd00::1/128 dev lo
ip -n "$prefix-h1" -6 route add default via fd00:9::9 src fd00::1
ip netns exec "$prefix-h1" "$ARTILLERY" announce db --port 5432 --provider "directory:$lab/shared" >"$lab/announce.log" 2>&1 &
processes+=("$!")
disown "$!"
found() { at h1 "$ARTILLERY" discover db --once --provider "directory:$lab/shared" 2>/dev/null | grep -qF '[fd00::1]:5432'; }
within 20 found && right "the service is announced at the address"
wrong "the service is not announced at the address"
