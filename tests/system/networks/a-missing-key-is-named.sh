#!/usr/bin/env bash
# Three agents form a chain, and a change of the key is forced that one of them cannot follow. Until it gets the key, no
# agent may be stopped, all say what is missing where, and nobody founds a second chain.
. "$(dirname "$0")/lab.sh"
two_keys
with_old_key a b c
can_stop() { call can-stop --name "$1" 2>&1; }
within 40 can_stop a >/dev/null || wrong "no chain of three: $(can_stop a)"

# Afterwards only b connects a and c.
for name in a b; do call key install "$lab/new.key" --name "$name" >/dev/null || wrong "$name did not take the key"; done
call key use "$new" --force --name a >/dev/null || wrong "a does not use the key"
uses_new() { "$ARTILLERY" key show "$lab/b.key" | head -n 1 | grep -q "^$new"; }
within 20 uses_new || wrong "b does not follow"
call key retire "$old" --force --name a >/dev/null || wrong "a keeps the old key"

says() { # <text> <command…>: whether the output has the text, and no advice to force a new chain
  local text=$1 output
  shift
  output=$("$@" 2>&1)
  [[ $output == *"$text"* && $output != *"repair --force"* ]]
}
lacks="does not have the key $new, which other nodes use"
for name in a b; do
  within 20 says "$lacks" can_stop "$name" || wrong "$name does not say why no agent can be stopped: $(can_stop "$name")"
  says "run there: artillery key install" call status --name "$name" || wrong "no remedy: $(call status --name "$name")"
done
within 20 says "this node $lacks" call status --name c || wrong "c does not know what it lacks: $(call status --name c)"

# One of a and c is no replica any more, and does not come and go.
two_replicas() { [ "$(call chain status --name b | grep -cE '^(head|middle|tail) .* alive$')" = 2 ]; }
within 30 two_replicas || wrong "the chain keeps replicas that cannot talk to each other: $(call chain status --name b)"
# The status may count a suspect less, or be ahead of the events.
change_is_reported() { grep '"event":"chain' "$lab/b.events" | tail -n 1 | grep -qE '"replicas":\[\{[^}]*\},\{[^}]*\}\]'; }
within 30 change_is_reported || wrong "b reports no chain of two: $(tail -n 1 "$lab/b.events")"
changes() { timeout 12 tail -n 0 -f "$lab/b.events" | grep -m 1 '"event":"chain'; }
changes && wrong "a replica comes and goes"

# Without b, a and c are alone.
end "${process[b]}"
alone="this node reaches no majority of the chain's voters"
for name in a c; do
  within 30 says "$alone" call status --name "$name" || wrong "$name does not say what it lacks: $(call status --name "$name")"
  says "artillery key install" call status --name "$name" || wrong "no remedy: $(call status --name "$name")"
  forced=$(call chain repair --force --yes --name "$name" 2>&1) && wrong "$name founded a second chain"
  [[ $forced == *"nodes with other keys run, and could be the missing agents"* ]] || wrong "no reason: $forced"
done

# After a restart, c knows only addresses.
end "${process[c]}"
start_with_key c 13
within 30 says "uses the key $new, which this node does not have" call status --name c ||
  wrong "c does not say what it lacks after a restart: $(call status --name c)"

call key install "$lab/new.key" --name c >/dev/null || wrong "c did not take the key"
start_with_key b 12
within 60 can_stop a >/dev/null || wrong "the chain is not complete again: $(can_stop a)"
right "all name the missing key, and the chain is complete once it is installed"
