# Programs with mDNS for the tests in this folder, which source this file after lab.sh has made the network. MDNS_PEER is
# the program tests/discovery/mdns_peer.cpp. AVAHI is the directory of Avahi, which `./dev test --tier system` prepares.
. "$(dirname "$0")/lab.sh"
: "${MDNS_PEER:?the program mdns_peer}"
peers=$(cd "$(dirname "$0")/../../peers" && pwd)
avahi_at=${AVAHI:-$(cd "$(dirname "$0")/../../.." && pwd)/build/avahi}

now_ms() { date +%s%3N; }

needs_avahi() {
  needs unshare dbus-daemon
  [ -x "$avahi_at/usr/sbin/avahi-daemon" ] || skip "has no Avahi in $avahi_at (./dev test --tier system prepares it)"
}

# avahi_daemon <host>: runs Avahi on a host, which has this name in .local, too.
avahi_daemon() {
  ip netns exec "$prefix-$1" "$peers/avahi.sh" daemon "$avahi_at" "$lab/avahi-$1" "$1" >"$lab/avahi-$1.log" 2>&1 &
  processes+=("$!")
  disown "$!"
}
# avahi <host> <program…>: runs a client of the host's daemon.
avahi() {
  local where=$1
  shift
  exec ip netns exec "$prefix-$where" "$peers/avahi.sh" call "$avahi_at" "$lab/avahi-$where" "$@"
}
avahi_runs() { (avahi "$1" avahi-browse -at) >/dev/null 2>&1; }

# peer <host> <name> <argument…>: starts mdns_peer, until `end_peer`. Its output is in $lab/<name>.log.
peer() {
  local where=$1 name=$2
  shift 2
  mkfifo "$lab/$name.in"
  ip netns exec "$prefix-$where" "$MDNS_PEER" "$@" <"$lab/$name.in" >>"$lab/$name.log" 2>&1 &
  last=$!
  processes+=("$last")
  disown "$last"
  exec {input[$name]}>"$lab/$name.in"
}
declare -A input

# end_peer <name> <process>: lets it withdraw its service and exit.
end_peer() {
  echo >&"${input[$1]}"
  while kill -0 "$2" 2>/dev/null; do sleep 0.05; done
}

# seen <pattern>: succeeds if the peer "seen" has found a service, as <type>|<protocol>|<name>|<endpoints>|<txt entries>.
seen() { grep -Eq "^(found|updated)\|$1" "$lab/seen.log"; }
