#!/usr/bin/env bash
# Three agents run without broadcasts, as in a cloud. The machine that is the seed of the others is lost for good, and a
# power failure ends the other two agents. They start again with the same options and directories, and find each other.
. "$(dirname "$0")/lab.sh"
for i in 1 2 3; do host "h$i" "10.9.0.$i/24"; done
start() { agent "h$1" "n$1" --bind "10.9.0.$1:7946" --no-discovery --seed 10.9.0.1:7946 --dir "$lab/kept$1"; }
start 1
first=$last
start 2
second=$last
start 3
third=$last
within 30 all_see 3 n1 n2 n3 || wrong "the three did not find each other"
remember() { grep -q 10.9.0.3:7946 "$lab/kept2/members" && grep -q 10.9.0.2:7946 "$lab/kept3/members"; }
within 20 remember || wrong "the agents do not keep the addresses of the others"
end "$first"
end "$second"
end "$third"
start 2
start 3
within 60 all_see 2 n2 n3 && right "the two that are left found each other"
wrong "each agent is alone, though both knew the address of the other"
