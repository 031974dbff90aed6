#!/usr/bin/env bash
# An agent runs out of file descriptors while its host gets another address. Its log reports the shortage once for
# commands and once for discovery. The agent does not treat the network as lost. When descriptors are free again, it
# answers commands.
. "$(dirname "$0")/lab.sh"
needs prlimit
host h1 10.9.0.1/24
agent h1 n1 --bind 10.9.0.1:7946
within 20 all_see 1 n1 || wrong "the agent has not started"
# With any higher limit, a descriptor could become free: the agent may not have closed the last command's connection yet.
prlimit --pid "$last" --nofile=0:
call status --name n1 --timeout 1s >/dev/null 2>&1 && wrong "the agent still has descriptors"
ip -n "$prefix-h1" addr add 10.9.0.2/24 brd + dev eth0
logs() { [ "$(grep -c "$1" "$lab/n1.log")" = 1 ]; }
within 20 logs 'cannot accept commands: Too many open files' || wrong "the log does not name the shortage of commands"
within 20 logs 'cannot read the network interfaces: Too many open files' || wrong "the log does not name that of discovery"
prlimit --pid "$last" --nofile=1024:
within 20 all_see 1 n1 || wrong "the agent does not recover"
grep -q discovery_isolated "$lab/n1.events" && wrong "discovery took the network for lost"
right "the log names both, and the agent recovers"
