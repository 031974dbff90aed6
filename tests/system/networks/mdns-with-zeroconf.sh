#!/usr/bin/env bash
# A program announces a service by mDNS, and browses for others. python-zeroconf on another host lists the service, with
# all its data, and until its goodbye. Its own service is found.
. "$(dirname "$0")/mdns.sh"
/usr/bin/python3 -c 'import zeroconf' 2>/dev/null || skip "has no python3-zeroconf"
for i in 1 2; do host "h$i" "10.9.0.$i/24"; done

zeroconf() { # <log> <argument…>
  ip netns exec "$prefix-h2" /usr/bin/python3 "$peers/zeroconf_peer.py" "${@:2}" >>"$lab/$1.log" 2>&1 &
  processes+=("$!")
  disown "$!"
}
zeroconf browse browse _lab-kv._udp
lists() { grep -qF -- "$1" "$lab/browse.log"; }
peer h1 seen 30002 browse http lab-kv
peer h1 ours 30001 announce lab-kv udp "Büro 1.OG, rechts" 8080 "path=/a=b c" "first=$(printf '%0190d' 1)" \
  "second=$(printf '%0180d' 2)"
ours=$last
began=$(now_ms)
within 20 lists "found|Büro 1.OG, rechts|10.9.0.1:8080|path=/a=b c first=$(printf '%0190d' 1) second=$(printf '%0180d' 2)" ||
  wrong "python-zeroconf does not list our service"
echo "python-zeroconf lists our service after $(($(now_ms) - began)) ms, including its own start"

zeroconf announce announce _http._tcp "Their.Büro 2" 10.9.0.2 81 "k=v w"
within 20 seen 'http\|tcp\|Their.Büro 2\|10.9.0.2:81 \|k=v w ' || wrong "the service of python-zeroconf is not found"

end_peer ours "$ours"
within 20 lists 'lost|Büro 1.OG, rechts' || wrong "python-zeroconf ignores our goodbye"
right "both find the service of the other"
