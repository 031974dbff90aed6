#!/usr/bin/env bash
# Another program fills the disk of one of three agents. That costs its replica, and not the writes. It returns when
# there is space. Then objects fill all disks, and at last the other program does. Erasing is the way out of both.
. "$(dirname "$0")/disks.sh"
space h
for name in a b c; do
  small_disk "$name" 16m
  agent h "$name" --expect 3 --dir "$lab/$name"
done
head -c 400000 /dev/urandom >"$lab/value"
is_written() { call put "$1" --file "$lab/value" --name a --timeout 20s >"$lab/answer" 2>&1; }
is_whole() { call can-stop --name a --timeout 2s >/dev/null 2>&1; }
fill() { dd if=/dev/zero of="$lab/$1/filler" bs=4096 2>/dev/null; }
write_until_refused() {
  for i in $(seq 50); do is_written "$1$i" || break; done
  grep -q 'disks are full.*delete keys' "$lab/answer" || wrong "no refusal names the remedy: $(cat "$lab/answer")"
  call get k-first --name b >/dev/null || wrong "full disks stop reads"
  call backup "$lab/backup-$1" --name a --timeout 20s >/dev/null 2>&1 || wrong "full disks stop a backup"
}
within 30 is_whole || wrong "no chain forms"
is_written k-first || wrong "no write is answered"

fill b
for i in 1 2 3 4; do is_written "k-some$i" || wrong "one full disk stops the writes: $(cat "$lab/answer")"; done
call get k-some4 --name b >/dev/null || wrong "the agent with the full disk does not read"
call status --name b | grep -A1 'is full' | grep -q 'add space' || wrong "the status does not say what to do"
rm "$lab/b/filler"
within 30 is_whole || wrong "the replica does not return when there is space"
within 20 grep -q disk_free "$lab/b.events" || wrong "no event reports the end"
[ "$(grep -c 'is full' "$lab/b.log")" -le 2 ] || wrong "the log repeats the problem"

write_until_refused k-many
call status --name a | grep -q '^replicas.* → .* → ' || wrong "equal disks that are full cost a replica"
call del --prefix k-some --name a >/dev/null || wrong "full disks stop an erasure"
within 20 is_written k-again || wrong "writes do not go on after a part was erased"

for name in a b c; do fill "$name"; done
write_until_refused k-more
call del --prefix k --name a >/dev/null || wrong "the reserve does not take an erasure"
within 20 is_written last || wrong "writes do not go on after all was erased"
within 30 is_whole || wrong "not all replicas return"
right "one full disk cost its replica, and erasing emptied three"
