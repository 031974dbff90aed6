#!/bin/bash
# Three agents form a chain. One of them is lost together with its directory, and a fourth agent replaces it, also as a
# voter. Then another one of the first three is lost, and the two that are left still change the view.
. "$(dirname "$0")/lab.sh"

declare -A process
start() { # <name> <last byte of its address>
  host "$1" "10.9.0.$2/24"
  agent "$1" "$1" --expect 3 --bind "10.9.0.$2" --dir "$lab/$1" --preset local
  process[$1]=$last
}
can_stop() { call can-stop --name "$1" >/dev/null 2>&1; }
writes() { call put "$2" "$2" --name "$1" --timeout 2s >/dev/null 2>&1; }
advises() { call chain status --name "$1" 2>&1 | grep -q "artillery chain replace"; }
votes() { call chain status --name a 2>&1 | grep -q "^voters .* $1 ("; }

start a 11
start b 12
start c 13
within 40 can_stop a || wrong "the chain is not complete: $(call status --name a)"
writes a first || wrong "the chain takes no write"

start d 14
end "${process[c]}"
rm -rf "${lab:?}/c"
within 30 votes d || wrong "the vote does not follow the replica to d: $(call chain status --name a)"
call chain replace c d --name a || wrong "the command of earlier releases fails"
advises a && wrong "the status still says that c is gone: $(call chain status --name a)"
call chain replace c d --name b || wrong "the command cannot be repeated"
within 40 can_stop a || wrong "the chain is not complete with d: $(call chain status --name a)"

end "${process[b]}"
within 40 writes a second || wrong "the chain does not continue without b: $(call chain status --name a)"
[ "$(call get first --raw --name d)" = first ] || wrong "an object is lost"
right "the chain survived the loss of two of its three first voters, one after the other"
