#!/usr/bin/env bash
# Objects fill the disks of all agents. Reads, a backup and a restart still work. After an erase, writes work again.
# shellcheck source=tests/system/networks/lab.sh  # disks.sh includes it
. "$(dirname "$0")/disks.sh"
space h
start_all() { for name in a b c; do agent h "$name" --expect 3 --dir "$lab/$name" --preset lan; done; }
for name in a b c; do small_disk "$name" 24m; done
start_all
within 30 call can-stop --name a --timeout 2s >/dev/null 2>&1 || wrong "no chain forms"
head -c 500000 /dev/urandom >"$lab/value"
for i in {1..60}; do said=$(call put "k$i" --file "$lab/value" --name a --timeout 20s 2>&1) || break; done
[[ $said == *"disks are full"* ]] || wrong "the last write does not name the disks: $said"
# shellcheck disable=SC2317  # `within` calls it
is_limited() { call status --name b | grep -qE '^writes +limited'; }
within 20 is_limited || wrong "the status does not say that writes are refused: $(call status --name b)"
call get k1 --raw --name b | cmp -s - "$lab/value" || wrong "a read fails"
call backup "$lab/backup" --name a --timeout 30s || wrong "a backup fails"
kill -STOP "${processes[@]}"
for each in "${processes[@]}"; do end "$each"; done
processes=()
start_all
within 40 call get "k$((i - 1))" --name a >/dev/null 2>&1 || wrong "the last object is missing after a restart"
call del --prefix k --name a --timeout 30s || wrong "the objects cannot be erased"
within 40 call put new --file "$lab/value" --name a || wrong "no write works after the erase"
within 40 call can-stop --name a --timeout 2s >/dev/null 2>&1 || wrong "the chain does not get all its copies back"
right "full disks were read, saved and emptied"
