#!/usr/bin/env bash
# Another program has taken all inodes of a disk. Erasing still frees its space, and writes go on.
# shellcheck source=tests/system/networks/lab.sh  # disks.sh includes it
. "$(dirname "$0")/disks.sh"
space h
small_disk a 64m,nr_inodes=100
agent h a --expect 1 --dir "$lab/a/node"
within 30 call put first 1 --name a 2>/dev/null || wrong "no chain forms"
head -c 1000000 /dev/urandom >"$lab/value"
for i in {1..10}; do call put "k$i" --file "$lab/value" --name a || wrong "a write fails"; done
touch "$lab/a/other-"{1..100} 2>/dev/null && wrong "the disk has inodes left"
call del --prefix k --name a || wrong "the objects cannot be erased"
# shellcheck disable=SC2317  # `within` calls it
is_compacted() { (($(du -sk --exclude=reserve "$lab/a/node" | cut -f1) < 5000)); }
within 40 is_compacted || wrong "the log is not compacted"
call put last 1 --name a || wrong "no write works after the compaction"
right "the log was compacted without a free inode"
