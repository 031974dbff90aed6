#!/usr/bin/env bash
# An agent with an empty disk replaces a failed one. Its link is slower than the writes, until 30 MB are written or the
# writer has been slowed for a while. Its copy is never given up, and ends while the writes go on.
# shellcheck source=tests/system/networks/lab.sh
. "$(dirname "$0")/lab.sh"
needs tc
host old 10.9.0.1/24
host new 10.9.0.2/24
at old tc qdisc add dev eth0 root tbf rate 16mbit burst 256k latency 20ms || skip "cannot limit the rate of a link"
for i in 1 2 3; do agent old "n$i" --expect 3 --dir "$lab/n$i" --bind "10.9.0.1:700$i"; done
within 30 call can-stop --name n1 --timeout 2s >/dev/null 2>&1 || wrong "no chain forms"
end "$last"
head -c 1000000 /dev/urandom >"$lab/value"
write() { call put "$1" --file "$lab/value" --name n1 --timeout 30s >/dev/null || wrong "a write fails"; }
for i in {1..30}; do write "k$i"; done
agent new n4 --expect 3 --dir "$lab/n4" --bind 10.9.0.2:7001 --seed 10.9.0.1:7001
within 30 grep -q replica_learning "$lab/n4.events" || wrong "the new agent is not admitted"
deadline=$((SECONDS + 12))
for ((i = 0; i < 30 && SECONDS < deadline; ++i)); do write hot; done
at old tc qdisc del dev eth0 root
deadline=$((SECONDS + 60))
until grep -q '"role":"tail"' "$lab/n4.events"; do
  ((SECONDS < deadline)) || wrong "the new agent does not become a replica"
  write hot
done
for name in n1 n2; do
  call metrics -o prometheus --name "$name" | grep -q '^artillery_replication_learners_expelled.* 0$' ||
    wrong "$name has given up a copy"
  grep '"event":"copy_abandoned"' "$lab/$name.events" && wrong "$name has given up a copy"
done
for key in k1 k30 hot; do
  call get "$key" --raw --name n4 | cmp -s - "$lab/value" || wrong "the new replica lacks $key"
done
right "the new agent became a replica under writes"
