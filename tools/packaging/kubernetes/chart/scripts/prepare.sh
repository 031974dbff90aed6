# shellcheck shell=bash disable=SC2154  # pod.sh sources this file
# The init container. It decides how a pod with an empty volume starts: alone, from a backup, or with the others.

restore_mark=$volume/awaits-backup
upload=$volume/upload

find_zone() {
  local zone=${POD_ZONE:-} node label='"topology\.kubernetes\.io/zone": *"([^"]+)"'
  local problem="this pod has no label topology.kubernetes.io/zone: before Kubernetes 1.35, set zones to nodeLabel"
  if [[ $ZONES == nodeLabel ]]; then
    problem="the node $NODE_NAME has no label topology.kubernetes.io/zone: add it, or set zones to none"
    node=$(ask_kubernetes "/api/v1/nodes/$NODE_NAME") ||
      problem="cannot read the node $NODE_NAME ($node): let the pod reach the API server, or set zones to none"
    if [[ $node =~ $label ]]; then zone=${BASH_REMATCH[1]}; fi
  fi
  [[ -n $zone ]] || die "$problem"
  echo "$zone" >"$zone_file"
}

# A pod that has lost its volume must not start an empty chain beside others. So the values and the API server must
# both show that it is the only one: `kubectl scale` does not change the values.
decide_whether_alone() {
  rm -f "$alone_mark"
  [[ $ordinal == 0 && -e $scripts/one-pod ]] || return 0
  until read_goal; do sleep 1; done
  if ((pods == 1 && pods_now <= 1)); then touch "$alone_mark" && sync "$volume"; fi
}

cluster_serves() { any_pod_answers /readyz ''; }

# The chart keeps no backup, so it can never restore an old one in place of newer data.
wait_for_backup() {
  if ((ordinal >= RESTORE_PARTS)); then
    say "waiting until $set_name-0 has restored the backup"
    until ask_agent "$(host_of 0)" /healthz >/dev/null || cluster_serves; do sleep 1; done
    return
  fi
  touch "$restore_mark" && sync "$volume"
  say "waiting for a backup, or for a cluster that serves. To restore, run:
  kubectl cp -n $NAMESPACE -c prepare BACKUP $ARTILLERY_NAME:$upload
  kubectl exec -n $NAMESPACE -c prepare $ARTILLERY_NAME -- bash $scripts/pod.sh restore"
  until [[ ! -e $restore_mark ]] || cluster_serves; do sleep 1; done
}

restore() {
  local options=()
  [[ -e $restore_mark ]] || die "this pod does not wait for a backup: install a release with restore=true and new volumes"
  [[ -e $upload ]] || die "$upload does not exist: copy the backup there with 'kubectl cp -c prepare'"
  [[ -z $HAS_TABLE ]] || options=("--chains=$CHAINS" "--part=$((ordinal + 1))/$RESTORE_PARTS")
  [[ -n $HAS_TABLE || ! -d $upload ]] ||
    die "$upload is a folder, but this release has one chain: remove it and copy one file, or install with more shards"
  artillery restore "$upload" "--dir=$volume" "${options[@]}" ||
    die "nothing was restored. Remove $upload before you copy another backup"
  rm "$restore_mark"
}

# Only the first pods may bootstrap, and only all of them together. Others could bootstrap a second chain, for example
# beside a single pod that is restarting.
wait_for_founders() {
  ((VOTERS > 0 && ordinal >= VOTERS)) || return 0
  say "waiting until the first $VOTERS pods have formed the cluster; if this lasts, run 'artillery status' in $set_name-0"
  until any_pod_answers /metrics '^artillery_chain_voters\{.*\} [2-9]'; do sleep 1; done
}

prepare() {
  trap 'exit 1' TERM # the first process of a container ignores it otherwise
  [[ $ZONES == none ]] || find_zone
  [[ ! -s $volume/node || -e $restore_mark ]] || return 0
  decide_whether_alone
  if ((${RESTORE_PARTS:-0} > 0)); then
    wait_for_backup
    sleep 1 # the end of this container would kill `restore` before it reports its success
  fi
  rm -rf "$restore_mark" "$upload"
  sync "$volume"
  wait_for_founders
}
