#!/usr/bin/env bash
# The disk of one of three agents becomes full while it runs. Reads go on, writes wait, and the agent says why. When there
# is space again, writes go on by themselves.
. "$(dirname "$0")/disks.sh"
space h
small_disk b 8m
for name in a b c; do agent h "$name" --expect 3 --dir "$lab/$name"; done
page=$(printf '%04096d' 1)  # more than the last page of a file still takes
is_written() { call put "$1" "$page" --name "$2" --timeout 2s >/dev/null 2>&1; }
within 30 is_written before a || wrong "no write is answered"
dd if=/dev/zero of="$lab/b/filler" bs=4096 2>/dev/null
is_waiting() { ! is_written "during$RANDOM" a; }
within 60 is_waiting || wrong "writes are acknowledged without space on a disk"
[ "$(call get before --raw --name b)" = "$page" ] || wrong "the agent with the full disk does not read"
call status --name b | grep -q 'No space left on device.*free space' || wrong "the status does not say what to do"
rm "$lab/b/filler"
within 20 is_written after b || wrong "writes do not go on when there is space"
within 20 grep -q disk_free "$lab/b.events" || wrong "no event reports the end"
[ "$(grep -c 'No space left on device' "$lab/b.log")" -le 2 ] || wrong "the log repeats the problem"
right "reads went on, and writes when there was space again"
