#!/usr/bin/env bash
# seek prefers the SRV record with the lowest priority, and names a file that it cannot read and a service that looks
# outdated. announce names the name that multicast DNS has given its service.
# shellcheck source=/dev/null disable=SC2154
. "$(dirname "$0")/lab.sh"
needs dnsmasq setpriv
host h1 10.9.0.1/24
host h2 10.9.0.2/24
mkdir "$lab/shared" "$lab/old"
for i in 1 2; do
  at "h$i" "$ARTILLERY" announce web --port 80 --name shop --provider mdns --provider "directory:$lab/shared" \
    >>"$lab/shops.log" 2>&1 &
  processes+=("$!")
done
within 20 grep -qF "uses 'shop (2)' instead" "$lab/shops.log" || wrong "the new name is not reported"

resolves_at h2 'nameserver 10.9.0.1'
names h1 host-record=main.test,10.9.1.1 host-record=standby.test,10.9.1.2 \
  srv-host=_db._tcp.test,main.test,5432,10,0 srv-host=_db._tcp.test,standby.test,5432,20,100
for i in {1..12}; do
  [ "$(at h2 "$ARTILLERY" seek db --timeout 20s --provider dns:_db._tcp.test)" = 10.9.1.1:5432 ] ||
    wrong "seek $i does not return the server with the lowest priority"
done

# Without its capabilities, root cannot read a file of mode 0.
cp "$lab"/shared/*.services "$lab/old"
chmod 0 "$lab"/old/*
says() { # <text> <directory>
  setpriv --bounding-set -all "$ARTILLERY" seek web --timeout 500ms --provider "directory:$2" >"$lab/seek.log" 2>&1
  grep -q "$1" "$lab/seek.log"
}
within 10 says 'cannot read .*\.services: Permission denied' "$lab/old" || wrong "the unreadable file is not named"
chmod 644 "$lab"/old/*
within 30 says "'shop' is ignored .* clock is behind" "$lab/old" || wrong "the outdated service is not named"
right "the commands give their reasons"
