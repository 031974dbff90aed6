#!/usr/bin/env bash
# Five agents get another key while they are read and written, and while one of them is down. No operation fails. The one
# that was down follows when it returns. An agent that has only the old key stays out.
. "$(dirname "$0")/lab.sh"
two_keys
with_old_key a b c d e
within 40 all_see 5 a b c d e || wrong "the five did not find each other"
works() { call put k "$1" --name a >/dev/null 2>>"$lab/load.log" && call get k --name d >/dev/null 2>>"$lab/load.log"; }
within 40 works 0 || wrong "the chain takes no write"
: >"$lab/load.log"
(
  for ((i = 1; ; ++i)); do works "$i" || echo "operation $i failed" >>"$lab/load.log"; done
) &
load=$!
processes+=("$load")
disown "$load"

keys_are() { # <keys> <agent…>: whether each of these agents uses and has these keys
  local keys=$1 name
  shift
  for name; do [ "$("$ARTILLERY" key show "$lab/$name.key" | cut -c 1-2 | paste -sd ' ')" = "$keys" ] || return 1; done
}
for name in a b c d e; do call key install "$lab/new.key" --name "$name" >/dev/null || wrong "$name did not take the key"; done
knows() { call key list --name "$1" -o json | grep -o "\"$new\"" | wc -l | grep -qx "$2"; }
within 20 knows a 6 || wrong "a does not know that all have the key: $(call key list --name a)"
# A spare that has failed needs no key, so a replica goes down. At least one of these is a replica.
declare -A number_of=([b]=12 [c]=13 [e]=15)
for down in b c e; do
  if call status --name "$down" | grep -E '^role +(head|middle|tail)' >/dev/null; then break; fi
done
mapfile -t others < <(printf '%s\n' a b c d e | grep -vx "$down")
end "${process[$down]}"
call key use "$new" --name a >/dev/null || wrong "the key cannot be used"
within 20 keys_are "$new $old" "${others[@]}" || wrong "not all use the key: $(call key list --name a)"
call key retire "$old" --name a 2>/dev/null && wrong "$down, which is down, was cut off"

start_with_key "$down" "${number_of[$down]}"
within 40 keys_are "$new $old" "$down" || wrong "$down did not follow: $(call key list --name a)"
retired() { call key retire "$old" --name "$1" >/dev/null 2>&1; }
for name in a b c d e; do within 30 retired "$name" || wrong "$name keeps the old key: $(call key list --name "$name")"; done
keys_are "$new" a b c d e || wrong "a key file has the old key"

# An agent that was away all the time has only the old key.
host f 10.9.0.16/24
cp -p "$lab/old.key" "$lab/f.key"
changes() { cat "$lab"/[a-e].events | grep -cE '"event":"(joined|suspected|failed|left)"'; }
before=$(changes)
start_with_key f 16
lacks() { grep -qs "uses the key $2, which this node does not have" "$lab/$1.log"; }
within 20 lacks f "$new" || wrong "f does not say why it stays out"
within 20 lacks a "$old" || wrong "a does not say why f stays out"
all_see 1 f || wrong "f joined with a retired key"
all_see 5 a b c d e || wrong "f disturbs the others: $(members a)"
[ "$(changes)" = "$before" ] || wrong "members changed when f came"
call key install "$lab/new.key" --name f >/dev/null || wrong "f did not take the key"
within 40 all_see 6 a b c d e f || wrong "f has the key, but did not join: $(members f)"
within 20 keys_are "$new $old" f || wrong "f does not use the new key"

end "$load"
[ -s "$lab/load.log" ] && wrong "operations failed: $(head -n 5 "$lab/load.log")"

right "all use the new key, and $(call get k --raw --name a) writes succeeded"
