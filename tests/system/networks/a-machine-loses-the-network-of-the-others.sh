#!/usr/bin/env bash
# Three machines are in two networks, and their agents advertise addresses in the first one. One machine loses that
# network. Its agent reaches the others in the second network, and still uses the chain. When the first network is back,
# it uses that again.
. "$(dirname "$0")/lab.sh"
ip -n "$prefix-switch" link add bridge1 type bridge
ip -n "$prefix-switch" link set bridge1 up
for i in 1 2 3; do
  host "h$i" "10.1.0.$i/24"
  ip -n "$prefix-h$i" link add eth1 type veth peer name "second-h$i" netns "$prefix-switch"
  ip -n "$prefix-switch" link set "second-h$i" master bridge1 up
  ip -n "$prefix-h$i" link set eth1 up
  ip -n "$prefix-h$i" addr add "10.2.0.$i/24" brd + dev eth1
done
for i in 1 2 3; do
  # The address of the machine that loses a network may change, those of the others do not.
  advertise=(--advertise "10.1.0.$i:7946")
  [ "$i" != 3 ] || advertise=()
  agent "h$i" "n$i" --bind 0.0.0.0:7946 "${advertise[@]}" --expect 3 --preset local --log-level info --no-discovery \
    --seed 10.1.0.1:7946
done
can_stop() { call can-stop --name "$1" >/dev/null 2>&1; }
writes() { call put "$2" "$2" --name "$1" --timeout 2s >/dev/null 2>&1; }
within 40 can_stop n1 || wrong "the chain is not complete: $(call status --name n1)"
members n1 | grep -q '10\.2\.' && wrong "an agent advertises its address in the second network"

ip -n "$prefix-h3" link set eth0 down
call join 10.2.0.1:7946 --name n3
within 60 writes n3 apart || wrong "n3 does not write: $(members n3; call status --name n3)"
within 40 can_stop n1 || wrong "n3 is not in the chain again: $(call chain status --name n1)"
grep -q 'does not answer at 10\.1\.0\.1:7946, .* but at 10\.2\.0\.1:7946' "$lab/n3.log" ||
  wrong "the log of n3 does not name the address that it uses"

ip -n "$prefix-h3" link set eth0 up
answers_again() { grep -q 'n1 answers at 10\.1\.0\.1:7946 again' "$lab/n3.log"; }
within 40 answers_again || wrong "n3 does not use the advertised address again"
within 20 writes n3 together || wrong "n3 does not write any more"
right "n3 uses the network that it has"
