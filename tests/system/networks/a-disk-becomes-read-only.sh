#!/usr/bin/env bash
# The file system of one of three agents becomes read-only, as after an error of its disk. Only the replica of this agent
# ends: the agent goes on, and uses the others. It does not start again before the file system can be written to. Then it
# has a replica again.
. "$(dirname "$0")/disks.sh"
space h
breaking_disk b
for name in a b c; do
  agent h "$name" --expect 3 --dir "$lab/$name/data"
  [ "$name" = b ] && broken=$last
done
is_written() { call put "$1" 1 --name "$2" --timeout 2s >/dev/null 2>&1; }
within 30 is_written before b || wrong "no write is answered"
break_disk b
within 20 is_written during b || wrong "the chain does not go on without the broken disk"
within 20 grep -q disk_failed "$lab/b.events" || wrong "no event reports the broken disk"
[ "$(call get before --raw --name b)" = 1 ] || wrong "the agent does not read at the others"
call status --name b | grep -q 'Read-only file system' || wrong "the status does not say why the agent has no replica"

end "$broken" TERM
"$ARTILLERY" agent --name b --cluster lab --insecure --expect 3 --dir "$lab/b/data" >/dev/null 2>"$lab/refused.log" &&
  wrong "an agent runs without being able to write"
grep -q 'Read-only file system.*mount it' "$lab/refused.log" || wrong "the agent does not say what to do"

umount "$lab/b"
mount -o loop "$lab/b.image" "$lab/b"
agent h b --expect 3 --dir "$lab/b/data"
has_three() { [ "$(call chain status --name b 2>/dev/null | grep -cE "^(head|middle|tail) .* alive")" = 3 ]; }
within 30 has_three || wrong "the agent has no replica again"
right "the chain went on, and the agent returned to it"
