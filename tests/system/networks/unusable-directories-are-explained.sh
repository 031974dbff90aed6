#!/usr/bin/env bash
# An agent is given a directory that it cannot use. It ends at once, or after --start-timeout if another agent uses the
# directory, and says what to do.
. "$(dirname "$0")/disks.sh"
needs setpriv
space h
chmod 755 "$lab"
# refuses <pattern> <user> <directory> [<option…>]: an agent of this user must end with this message.
refuses() {
  local pattern=$1 user=$2 directory=$3
  shift 3
  at h setpriv --reuid="$user" --clear-groups "$ARTILLERY" agent --name x --cluster lab --insecure --dir "$directory" \
    --socket "/tmp/$prefix.sock" --start-timeout 300ms "$@" >/dev/null 2>"$lab/x.log" &&
    wrong "an agent runs with $directory"
  grep -q "$pattern" "$lab/x.log" || wrong "the agent does not say '$pattern' about $directory"
}
touch "$lab/file"
refuses 'Not a directory; name a directory, not a file' 0 "$lab/file"
mkdir -m 755 "$lab/others"
refuses 'Permission denied; give this process the right to write there' 65534 "$lab/others"
small_disk old 1m
mount -o remount,ro "$lab/old"
refuses 'Read-only file system; mount it so that it can be written to' 0 "$lab/old"
refuses 'Read-only file system; mount it so that it can be written to' 0 "$lab/old/new"
ln -s "$lab/unmounted" "$lab/link"
refuses 'symbolic link to something that does not exist' 0 "$lab/link"
mkdir "$lab/after-sudo"
agent h root --dir "$lab/after-sudo"
has_written() { call put k 1 --name root >/dev/null 2>&1; }
within 20 has_written || wrong "an agent does not write"
end "$last"
chown -R 65534 "$lab/after-sudo"
chown 0 "$lab"/after-sudo/chain/log-*
refuses 'Permission denied; give this process the right.*chown' 65534 "$lab/after-sudo"
agent h first --dir "$lab/missing/parent"
is_up() { call status --name first >/dev/null 2>&1; }
within 20 is_up || wrong "an agent does not create its directory"
refuses 'in use by another process.*its own directory' 0 "$lab/missing/parent"
refuses 'in use by another process.*its own directory' 0 "$lab/missing/parent" --expect 3
small_disk full 1m
mkdir "$lab/full/agent"
dd if=/dev/zero of="$lab/full/filler" bs=4096 2>/dev/null
agent h full --dir "$lab/full/agent"
within 20 grep -q 'cannot start yet.*No space left on device.*free space' "$lab/full.log" ||
  wrong "an agent does not say that its disk is full"
(ulimit -f 100 && exec ip netns exec "$prefix-h" "$ARTILLERY" agent --name small --cluster lab --dir "$lab/small") \
  >/dev/null 2>"$lab/small.log" &
processes+=("$!")
fills() {
  call put k "$(printf '%0100000d' 1)" --name small --timeout 1s >/dev/null 2>&1
  grep -q 'ulimit -f' "$lab/small.log"
}
within 20 fills || wrong "an agent does not say that the size of its files is limited"
right "each message says what to do"
