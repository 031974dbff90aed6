#!/bin/bash
# Two of three agents are lost together with their directories, and the last one forces a new chain with one voter. The
# lost machine b returns as another node, and a new one joins. Both become voters automatically. Then the chain
# continues without the agent that forced it.
. "$(dirname "$0")/lab.sh"

declare -A process
start() { # <name> <last byte of its address>
  agent "m$2" "$1" --expect 3 --bind "10.9.0.$2" --dir "$lab/$1" --preset local
  process[$1]=$last
}
can_stop() { call can-stop --name "$1" >/dev/null 2>&1; }
writes() { call put "$2" "$2" --name "$1" --timeout 2s >/dev/null 2>&1; }

for one in 1 2 3 4; do host "m$one" "10.9.0.$one/24"; done
start a 1
start b 2
start c 3
within 40 can_stop a || wrong "the chain is not complete: $(call status --name a)"
writes a first || wrong "the chain takes no write"
end "${process[b]}"
end "${process[c]}"
rm -rf "${lab:?}/b" "${lab:?}/c"
call chain repair --force --yes --name a >/dev/null 2>&1 || wrong "no chain was forced: $(call chain status --name a)"

start b 2
start d 4
within 40 can_stop a || wrong "the chain is not complete: $(call chain status --name a)"
end "${process[a]}"
within 40 writes b second || wrong "the chain does not continue without a: $(call chain status --name b)"
[ "$(call get first --raw --name d)" = first ] || wrong "an object is lost"
right "the forced chain has three voters again"
