#!/usr/bin/env bash
# Three agents with directories are killed at the same moment, while a client writes, and are started again: once in each
# order. Every acknowledged write must still be there.
. "$(dirname "$0")/lab.sh"
space h
declare -A process
start() {
  agent h "$1" --expect 3 --dir "$lab/$1" --start-timeout 30s
  process[$1]=$last
}
write() {
  local i=$1
  while [ ! -e "$lab/enough" ]; do
    call put "key$i" "$i" --name a --timeout 2s >/dev/null 2>&1 && echo "$i" >>"$lab/acknowledged"
    i=$((i + 1))
  done
}
is_written() { call put "first$1" 1 --name "$2" >/dev/null 2>&1; }
for name in a b c; do start "$name"; done
within 30 is_written 0 a || wrong "no write is answered"
from=0
for order in "a b c" "a c b" "b a c" "b c a" "c a b" "c b a"; do
  rm -f "$lab/enough" "$lab/acknowledged"
  write "$from" &
  writer=$!
  within 10 test -s "$lab/acknowledged" || wrong "no write is acknowledged before the restart in the order $order"
  sleep 0.3
  for name in a b c; do kill -9 "${process[$name]}"; done
  touch "$lab/enough"
  wait "$writer"
  for name in $order; do start "$name"; done
  within 40 is_written "$order" a || wrong "the chain does not return after the restart in the order $order"
  while read -r i; do
    [ "$(call get "key$i" --raw --name b)" = "$i" ] || wrong "the write of key$i is lost after the restart in the order $order"
  done <"$lab/acknowledged"
  from=$((from + 10000))
done
right "the chain returned six times, and no acknowledged write was lost"
