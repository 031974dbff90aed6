#!/usr/bin/env bash
# An agent advertises an address of its machine that the others cannot reach. Its log names the address at which they see
# it.
. "$(dirname "$0")/lab.sh"
for i in 1 2 3; do host "h$i" "10.9.0.$i/24"; done
ip -n "$prefix-h3" addr add 10.7.0.3/32 dev lo
for i in 1 2; do agent "h$i" "n$i" --bind "10.9.0.$i:7946" --no-discovery --seed 10.9.0.1:7946; done
agent h3 n3 --bind 0.0.0.0:7946 --advertise 10.7.0.3 --no-discovery --seed 10.9.0.1:7946
is_named() { grep -q 'They see it at 10\.9\.0\.3:7946.*Correct .advertise' "$lab/n3.log"; }
within 60 is_named || wrong "its log does not name the address"
right "the log says which address is right"
