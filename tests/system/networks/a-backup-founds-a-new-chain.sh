#!/usr/bin/env bash
# Three agents are backed up while a client writes, and end. Three others, of which one was restored from the backup,
# found a new chain. It has every write that was acknowledged before the backup, and takes new ones.
. "$(dirname "$0")/lab.sh"
space h
file=$lab/shop.backup
write() {
  local i=0
  while [ ! -e "$lab/enough" ]; do
    call put "key$i" "$i" --name a >/dev/null 2>&1 && echo "$i" >>"$lab/acknowledged"
    i=$((i + 1))
  done
}
restore() { "$ARTILLERY" restore "$@" 2>&1; }
has() { [ "$(call get "$1" --raw --name "$3" 2>/dev/null)" = "$2" ]; }

old=()
for name in a b c; do
  agent h "$name" --expect 3 --dir "$lab/old-$name"
  old+=("$last")
done
within 30 call put first 1 --name a >/dev/null 2>&1 || wrong "no write is answered"
write &
writer=$!
within 10 test -s "$lab/acknowledged" || wrong "no write is acknowledged"
cp "$lab/acknowledged" "$lab/before"
call backup "$file" --name b >/dev/null || wrong "no backup was made"
touch "$lab/enough"
wait "$writer"
call backup - --name c | cat >"$lab/piped.backup" || wrong "no backup was written to standard output"
for process in "${old[@]}"; do end "$process"; done

restore "$file" --check | grep -q "cluster *lab" || wrong "the backup is not described"
restore - --check <"$lab/piped.backup" >/dev/null || wrong "the backup from standard output is not read"
restore "$file" --dir "$lab/old-a" | grep -q "already holds data" || wrong "a used directory is not refused"
head -c -1 "$file" >"$lab/cut.backup"
restore "$lab/cut.backup" --dir "$lab/b" | grep -q "is incomplete" || wrong "a cut backup is not refused"
restore "$file" --dir "$lab/b" >/dev/null || wrong "the backup is not restored"

for name in a b c; do agent h "$name" --expect 3 --dir "$lab/$name"; done
within 40 has first 1 a || wrong "the new chain does not have the data"
while read -r i; do has "key$i" "$i" c || wrong "key$i is not in the new chain"; done <"$lab/before"
call put last 2 --name c >/dev/null || wrong "the new chain takes no writes"
is_complete() { call status --name a | grep -q "^replicas.* → .* → "; }
within 20 is_complete || wrong "the others do not become replicas"
right "the new chain has all $(wc -l <"$lab/before") acknowledged writes and more"
