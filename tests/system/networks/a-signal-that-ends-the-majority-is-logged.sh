#!/usr/bin/env bash
# An agent that no other one can replace does not wait. After SIGTERM, only its log can say what the cluster lacks.
# shellcheck source=tests/system/networks/lab.sh disable=SC2317  # `within` calls the functions
. "$(dirname "$0")/lab.sh"
host h 10.9.0.1/24
agents=()
for i in 1 2 3; do
  agent h "n$i" --bind "10.9.0.1:795$i" --expect 3 --seed 10.9.0.1:7951 --dir "$lab/n$i"
  agents+=("$last")
done
can_stop() { call can-stop --name n3 >/dev/null 2>&1; }
within 60 can_stop || wrong "the chain is not founded"
end "${agents[0]}" TERM
! grep -q 'without this node' "$lab/n1.log" || wrong "the first agent warns, although the chain needs only two"
end "${agents[1]}" TERM
grep -q 'without this node, .*lacks a majority' "$lab/n2.log" || wrong "the second agent does not warn"
right "the log says that the majority is gone"
