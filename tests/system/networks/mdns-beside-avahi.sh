#!/usr/bin/env bash
# Two hosts run Avahi. A program on one of them announces a service by mDNS: Avahi on the other host lists it, with all
# its data, and until its goodbye. Services of Avahi are found, and services of the same name get different names.
. "$(dirname "$0")/mdns.sh"
needs_avahi
for i in 1 2; do
  host "h$i" "10.9.0.$i/24"
  avahi_daemon "h$i"
done
within 20 avahi_runs h1 && within 20 avahi_runs h2 || wrong "Avahi does not start"

name="Büro 1.OG, rechts"
avahi h2 avahi-browse -rp _lab-kv._tcp >"$lab/browse.log" 2>&1 &
processes+=("$!")
peer h1 ours 30001 announce lab-kv tcp "$name" 8080 "path=/a=b c" "first=$(printf '%0190d' 1)" "second=$(printf '%0180d' 2)"
ours=$last
began=$(now_ms)
lists() { grep -qF -- "$1" "$lab/browse.log"; }
within 20 lists '=;eth0;IPv4;B\195\188ro\0321\.OG\044\032rechts;_lab-kv._tcp;local;' || wrong "Avahi does not list our service"
echo "Avahi lists our service after $(($(now_ms) - began)) ms"
for entry in ';10.9.0.1;8080;' '"path=/a=b c"' "\"second=$(printf '%0180d' 2)\""; do
  lists "$entry" || wrong "Avahi does not list $entry"
done

peer h1 seen 30002 browse lab-kv _http._tcp
within 20 seen "lab-kv\|tcp\|$name\|10.9.0.1:8080 " || wrong "our service is not found on its own host"
avahi h2 avahi-publish -s "Their.Büro 2" _http._tcp 81 "k=v w" >"$lab/publish.log" 2>&1 &
processes+=("$!")
began=$(now_ms)
within 20 seen '_http._tcp\|tcp\|Their.Büro 2\|10.9.0.2:81 .*\|k=v w ' || wrong "the service of Avahi is not found"
echo "the service of Avahi is found after $(($(now_ms) - began)) ms"

peer h1 second 30003 announce http tcp "Their.Büro 2" 82
within 20 seen '_http._tcp\|tcp\|Their.Büro 2 \(2\)\|10.9.0.1:82 ' || wrong "a service has the name of another one"
avahi h2 avahi-publish -s "$name" _lab-kv._tcp 83 >"$lab/publish2.log" 2>&1 &
processes+=("$!")
within 20 seen "lab-kv\|tcp\|$name #2\|10.9.0.2:83 " || wrong "Avahi does not yield to our name"

end_peer ours "$ours"
within 20 lists '-;eth0;IPv4;B\195\188ro\0321\.OG\044\032rechts;_lab-kv._tcp;local' || wrong "Avahi ignores our goodbye"
right "both find the services of the other, under different names"
