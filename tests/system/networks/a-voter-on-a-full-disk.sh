#!/usr/bin/env bash
# Another program fills the disk of an agent, and takes each block that becomes free. The agent still restarts, and its vote
# lets the chain drop a crashed replica.
# shellcheck source=/dev/null disable=SC2154
. "$(dirname "$0")/disks.sh"
space h
small_disk b 1m
declare -A pid
start() { agent h "$1" --expect 3 --dir "$lab/$1" --in-memory && pid[$1]=$last; }
is_whole() { call can-stop --name b --timeout 2s >/dev/null 2>&1; }
is_written() { call put key value --name a --timeout 2s >/dev/null 2>&1; }
for name in a b c; do start "$name"; done
within 30 is_whole || wrong "no chain forms"
end "${pid[b]}"
cat /dev/zero >"$lab/b/filler" 2>/dev/null
while sleep 0.05; do cat /dev/zero; done >>"$lab/b/filler" 2>/dev/null &
processes+=("$!")
disown "$!"
start b
within 30 is_whole || wrong "the agent does not return on a full disk"
end "${pid[c]}"
within 30 is_written || wrong "the agent does not vote on a full disk"
! grep 'voter of this node cannot write' "$lab/b.log" || wrong "a write of the vote failed"
right "the agent restarted and voted on a full disk"
