#!/usr/bin/env bash
# The life cycle of a pod: `prepare` is its init container, `run` its agent, and `stop` its preStop hook. Operators call
# `restore` and `wait`. templates/_helpers.tpl sets the variables in capitals.
#
# Kubernetes updates these files in running pods. So they must work with the variables and images of earlier releases.
# shellcheck source-path=SCRIPTDIR
set -eu

scripts=${0%/*}
set_name=${ARTILLERY_NAME%-*}
ordinal=${ARTILLERY_NAME##*-}
volume=/var/lib/artillery
alone_mark=$volume/started-alone
zone_file=/run/artillery/zone
pid_file=/run/artillery/agent.pid
# The grace period includes the hook. After SIGTERM, the agent may wait a minute for another pod to take over.
hook_seconds=$((GRACE_SECONDS - 90))

# Kubernetes drops the output of a hook. So this writes to that of the container.
say() { echo "pod.sh: $*" >>/proc/1/fd/2 || true; }

said=
say_once() {
  [[ $* == "$said" ]] || say "$*"
  said=$*
}

# Kubernetes reports a hook that fails as the event FailedPreStopHook.
die() {
  (($$ == 1)) || say "$*"
  echo "pod.sh: $*" >&2
  exit 1
}

# shellcheck source=queries.sh
source "$scripts/queries.sh"
# shellcheck source=prepare.sh
source "$scripts/prepare.sh"
# shellcheck source=scaling.sh
source "$scripts/scaling.sh"

# The agent is a child, since no process in a container can kill the first one.
run() {
  local any=0.0.0.0 agent
  [[ $POD_IP != *:* ]] || any='[::]'
  [[ $ZONES == none ]] || set -- "$@" "--tag=zone=$(<$zone_file)"
  if [[ -e $alone_mark ]]; then # after a resize, the stored size overrides these options
    set -- "${@/#--expect=*/--expect=1}"
    set -- "${@/#--copies=*/--copies=1}"
  fi
  artillery agent "--bind=$(in_brackets "$POD_IP"):7946" "--http=$any:7980" "$@" &
  agent=$!
  trap 'kill $agent || true' TERM INT
  echo $agent >$pid_file
  if [[ -e $drained_mark ]]; then undo_drain & fi
  if ((ordinal == 0)); then follow_goal & fi
  while [[ -e /proc/$agent ]]; do wait $agent || true; done # a signal interrupts `wait`
  wait $agent
}

# Kubernetes does not probe a pod that terminates. A hung agent would stay for the whole grace period.
kill_agent_if_hung() {
  local alive_at=$SECONDS
  while ((SECONDS - alive_at < 30)); do
    sleep 2
    if ask_agent "$(in_brackets "$POD_IP")" /healthz; then alive_at=$SECONDS; fi
  done
  say "killing the agent, since /healthz has failed for 30 s. Keep this pod's volume"
  kill -KILL "$(<$pid_file)"
}

# A rollout goes on even if another pod is down. The agent itself waits only if it has the last copy, or the quorum needs
# it. This waits for all copies, but with a limit, since the restart may be the remedy.
wait_for_other_pods() {
  local remark seconds=$((hook_seconds - SECONDS))
  ((seconds > 0)) || return 0
  remark=$(artillery can-stop --wait --timeout "$((seconds < 60 ? seconds : 60))s" 2>&1) || say "stopping all the same: $remark"
}

stop() {
  if [[ -e $pid_file ]]; then (exec >/dev/null 2>&1 && kill_agent_if_hung) & fi
  read_goal || true
  if is_scaled_away; then hand_over; fi
  if is_scaled_away; then
    say "handed over"
  elif [[ $pods == 0 ]]; then
    say "all pods stop: the data stays on the volumes"
  elif [[ -n $pods ]] && ((ordinal >= pods)); then
    die "nothing was handed over, since $(explain_too_few_pods)"
  elif [[ $pods != 1 ]] && [[ -n $pods || ! -e $scripts/one-pod ]]; then
    wait_for_other_pods
  fi
  [[ -n $pods ]] || die "nothing was handed over, since the API server gave no answer. After scaling down, keep this pod's volume"
}

case ${1:-} in
  prepare | run | stop | restore) "$@" ;;
  wait) wait_until_scaled "${2:-}" ;;
  *) die "unknown step '${1:-}': expected prepare, run, stop, restore or wait" ;;
esac
