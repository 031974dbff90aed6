#!/usr/bin/env bash
# Two agents should form a chain, but have different cluster names. The status of both names the cause, and so does the
# log of the one that was given a seed.
. "$(dirname "$0")/lab.sh"
for i in 1 2; do host "h$i" "10.9.0.$i/24"; done
agent h1 n1 --bind 10.9.0.1:7946 --expect 2
ip netns exec "$prefix-h2" "$ARTILLERY" agent --name n2 --cluster lba --socket "$lab/n2.sock" "${guard[@]}" --expect 2 \
  --bind 10.9.0.2:7946 --seed 10.9.0.1:7946 >"$lab/n2.events" 2>"$lab/n2.log" &
processes+=("$!")
disown "$!"
status_of() { "$ARTILLERY" status --socket "$1" 2>/dev/null; }
both_say_so() {
  call status --name n1 2>/dev/null | grep -q 'another cluster were found at 10.9.0.2' &&
    status_of "$lab/n2.sock" | grep -q 'another cluster were found at 10.9.0.1'
}
within 40 both_say_so || wrong "the status does not name the cause"
logs_seed() { grep -q '10.9.0.1:7946.* belongs to another cluster' "$lab/n2.log"; }
within 20 logs_seed || wrong "the log does not name the seed"
right "both name the other cluster"
