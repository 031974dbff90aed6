#!/usr/bin/env bash
# The network of four agents splits into halves, neither with a majority. Both write their shared state, and each has
# its own owner of a key. In each half an agent is killed and starts again: one with a directory, one without. After the
# split, all have the same maps and the same owners.
# shellcheck source=tests/system/networks/lab.sh disable=SC2317  # `within` calls the functions
. "$(dirname "$0")/lab.sh"
start() {
  agent "h$1" "n$1" --bind "10.9.0.$1:7946" --no-discovery --seed 10.9.0.1:7946 --seed 10.9.0.3:7946 --expect 0 \
    --preset local "${@:2}"
  process[$1]=$last
}
# change <agent> <option of `state write`…>
change() { call state write "${@:2}" --name "$1" || wrong "$1 cannot write"; }
# hold <entries> <agent…>: succeeds if each of these agents lists exactly these entries, as member:state:key=value.
hold() {
  local name
  for name in "${@:2}"; do
    call state list k/ --name "$name" 2>&1 | awk 'NR > 1 {sub("/.*", "", $1); print $1 ":" $2 ":" $3 "=" $NF}' |
      LC_ALL=C sort | xargs >"$lab/list.log"
    [ "$(cat "$lab/list.log")" = "$1" ] || return 1
  done
}
owners() { call owners leader 4 --name "$1" | grep -oE '^n[1-4]' | xargs; }
# agree <pattern> <agent> <agent>: succeeds if both name the same owners, and these match.
agree() { [[ $(owners "$2") =~ ^$1$ && $(owners "$2") == "$(owners "$3")" ]]; }
move_second_half() { for i in 3 4; do ip -n "$prefix-switch" link set "port-h$i" master "$1"; done; }

for i in 1 2 3 4; do host "h$i" "10.9.0.$i/24"; done
ip -n "$prefix-switch" link add bridge1 up type bridge
for i in 1 3 4; do start "$i"; done
start 2 --dir "$lab/kept"
within 30 all_see 4 n1 n2 n3 n4 || wrong "the four did not find each other"
for i in 1 2 3 4; do change "n$i" --put k/a "$i"; done
within 30 hold "n1:alive:k/a=1 n2:alive:k/a=2 n3:alive:k/a=3 n4:alive:k/a=4" n1 n2 n3 n4 || wrong "writes do not arrive"

move_second_half bridge1
within 30 all_see 2 n1 n2 n3 n4 || wrong "the halves do not notice the split"
head -c 200000 /dev/urandom >"$lab/large"
change n1 --del k/a --put k/b left
change n3 --put k/a right --put-file large "$lab/large"
change n2 --put k/b saved
end "${process[2]}"
end "${process[4]}"
start 2 --dir "$lab/kept"
start 4
within 30 all_see 2 n2 n4 || wrong "the restarted agents did not join their halves"
change n2 --put k/c again
change n4 --put k/c anew
left="n1:alive:k/b=left n2:alive:k/a=2 n2:alive:k/b=saved n2:alive:k/c=again"
right="n3:alive:k/a=right n4:alive:k/c=anew"
within 30 hold "$left n3:failed:k/a=3 n4:failed:k/a=4" n1 || wrong "the first half has other maps"
within 30 hold "n1:failed:k/a=1 n2:failed:k/a=2 $right n4:failed:k/a=4" n3 || wrong "the second half has other maps"
within 30 agree 'n[12] n[12]' n1 n2 || wrong "the first half has no owners of its own"
within 30 agree 'n[34] n[34]' n3 n4 || wrong "the second half has no owners of its own"

move_second_half bridge0
within 60 all_see 4 n1 n2 n3 n4 || wrong "the halves did not join again"
within 30 hold "$left $right n4:failed:k/a=4" n1 n3 || wrong "the maps do not converge"
call forget n4 --name n3 >/dev/null || wrong "the first process of n4 cannot be forgotten"
within 30 hold "$left $right" n1 n2 n3 n4 || wrong "the maps differ after a member was forgotten"
call state get large --member n3 --raw --name n2 | cmp - "$lab/large" || wrong "the large value differs"
within 30 agree 'n. n. n. n.' n1 n4 || wrong "the owners differ"
right "both halves wrote, and all agents have the same maps and owners"
