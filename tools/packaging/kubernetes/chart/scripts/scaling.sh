# shellcheck shell=bash disable=SC2154  # pod.sh sources this file
# Makes the cluster follow the StatefulSet. Only pod 0 resizes, so no two pods act on different goals. A surplus pod
# hands over what it holds. A step that is not complete prints the reason and fails, and its caller retries.

drained_mark=$volume/drained-by-scaling

fail_with() { echo "$*" && return 1; }

has_enough_pods() { [[ -n $pods ]] && ((pods >= pods_min)); }
is_scaled_away() { has_enough_pods && ((ordinal >= pods)); }
explain_too_few_pods() { echo "$pods pods cannot hold all copies and votes: keep all volumes, and scale to $pods_min"; }

has_goal_size() {
  local size
  read_status || return
  if [[ -n $HAS_TABLE ]]; then
    size=$(capture "$status" '"copies":([0-9]+),"count"')
  else
    size=$(capture "$status" '"size":([0-9]+)' || capture "$status" '"expect":([0-9]+)') # 0.3 has no size
  fi
  ((size == copies && (voters == 0 || $(chain_ids voters | wc -l) == voters))) ||
    fail_with "the cluster is not yet resized (copies $copies, voters $voters); see the log of $set_name-0"
}

# An image of 0.3 lacks the command, and exits with code 2.
is_settled() { artillery chain wait --timeout 10s || (($? == 2)); }

# ---- pod 0 -----------------------------------------------------------------------------------------------------------

resize() {
  local options=() id
  read_status || return
  if [[ -n $HAS_TABLE ]] && ((voters > 0)); then options+=("--root=$voters"); fi
  if (($(chain_ids voters | wc -l) > pods)); then
    for id in $(pod_ids 0 "$voters"); do options+=("--keep=$id"); done
  fi
  artillery chain resize "$copies" "${options[@]}" # images of 0.4 lack the name `artillery resize`
}

follow_goal() {
  local applied='' remark
  until artillery status --wait >/dev/null 2>&1 && read_goal; do sleep 3; done
  if has_goal_size >/dev/null 2>&1; then applied="$copies $voters"; fi
  while sleep 3; do
    read_goal || continue
    if ! has_enough_pods; then
      say_once "$(explain_too_few_pods)"
    elif [[ $applied != "$copies $voters" ]]; then
      applied= # a call that fails may still take effect
      if remark=$(resize 2>&1); then applied="$copies $voters"; fi
      say_once "resizing (copies $copies, voters $voters): $remark"
    fi
  done
}

# ---- a surplus pod ---------------------------------------------------------------------------------------------------

drain() { touch "$drained_mark" && artillery drain --timeout 10s; }

undo_drain() {
  say "this pod was drained when it was scaled away; it takes replicas again as soon as the cluster answers"
  until artillery drain --undo >/dev/null 2>&1; do sleep 1; done
  rm "$drained_mark"
}

can_drain_one_chain() { [[ $(artillery --version) != "artillery 0."[34].* ]]; }

# pass_vote <own id>: for one chain.
pass_vote() {
  if can_drain_one_chain; then
    drain && return
    (($? == 1)) || return 1 # only a refusal needs another way, for example during an upgrade from 0.4
  fi
  replace_voter "$1"
}

# replace_voter <own id>: prefers a successor that has the data.
replace_voter() {
  local id staying
  staying=$(pod_ids 0 "$pods") || return
  for id in $(chain_ids replicas) $staying; do
    if [[ $staying == *$id* && $(chain_ids voters) != *$id* ]]; then
      artillery chain replace "$1" "$id" --timeout 1m
      return
    fi
  done
  echo "none of the remaining pods can take the vote"
}

# Kubernetes stops all surplus pods at once. Those in the voters' chain leave one after the other. Spares of one chain
# are not drained, since a view lists only a few drained nodes.
leave_chain() {
  local own later
  has_goal_size && own=$(pod_ids "$ordinal" $((ordinal + 1))) || return
  if [[ $(chain_ids voters && chain_ids replicas) == *$own* ]]; then
    later=$(pod_ids $((ordinal + 1)) 1000) || return
    [[ -z $later ]] || fail_with "later pods leave first" || return
    if [[ $(chain_ids voters) == *$own* ]]; then
      [[ -n $HAS_TABLE ]] || pass_vote "$own" # with a table, this pod is already drained
      fail_with "this pod still votes" || return
    fi
    artillery can-stop || return
  fi
  is_settled && read_status && [[ $(chain_ids voters) != *$own* ]]
}

has_never_joined() {
  ((voters > 0)) && [[ ! -e $volume/register/joined ]] && read_status && [[ -z $(chain_ids replicas) ]]
}

# repeat <step>: until it succeeds, or the pod is to stay after all.
repeat() {
  local remark
  while is_scaled_away && ! has_never_joined && ! remark=$("$1" 2>&1); do
    ((SECONDS <= hook_seconds)) || die "the hand-over is incomplete: $remark. Keep this pod's volume, and scale up again"
    say_once "waiting: $remark"
    sleep 1
    read_goal || true
  done
}

hand_over() {
  say "scaling down to $pods: handing over the data"
  [[ -z $HAS_TABLE ]] || repeat drain
  ((voters == 0)) || repeat leave_chain
}

# ---- the operator ----------------------------------------------------------------------------------------------------

is_scaled() {
  local id staying
  read_goal || fail_with "this pod cannot read the StatefulSet" || return
  has_enough_pods || fail_with "$(explain_too_few_pods)" || return
  staying=$(pod_ids 0 "$pods") || return
  ((pods_now == pods && $(wc -w <<<"$staying") == pods)) || fail_with "pods are starting, terminating or down" || return
  has_goal_size && is_settled >/dev/null && artillery status --wait >/dev/null && read_status || return
  for id in $(chain_ids voters && chain_ids replicas && data_holder_ids); do
    [[ $staying == *$id* ]] || fail_with "the absent node $id still has a vote or a replica: keep all volumes" || return
  done
}

# wait_until_scaled [seconds]
wait_until_scaled() {
  local remark last='' seconds=${1:-$GRACE_SECONDS}
  [[ $seconds =~ ^(0|[1-9][0-9]*)$ ]] || die "invalid timeout '$seconds': expected a number of seconds"
  until remark=$(is_scaled 2>&1); do
    ((SECONDS < seconds)) || die "scaling is incomplete: $remark"
    [[ $remark == "$last" ]] || echo "waiting: $remark"
    last=$remark
    sleep 2
  done
  echo "the running pods hold all copies and votes"
}
