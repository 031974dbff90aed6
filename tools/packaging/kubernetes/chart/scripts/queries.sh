# shellcheck shell=bash disable=SC2034,SC2153,SC2154  # pod.sh sources this file
# Reads the state of Kubernetes, of this pod's agent, and of other pods. The image has no JSON parser.
# Long texts go through pipes: a here-string above 64 KiB needs a temporary file, and /tmp is read-only.

in_brackets() { if [[ $1 == *:* ]]; then echo "[$1]"; else echo "$1"; fi; }

# capture <text> <pattern>: prints the pattern's first group.
capture() { [[ $1 =~ $2 ]] && echo "${BASH_REMATCH[1]}"; }

# ask_kubernetes <path>: the token is passed on standard input, so that lists of processes do not show it.
ask_kubernetes() {
  local account=/var/run/secrets/kubernetes.io/serviceaccount
  curl --silent --show-error --fail --noproxy '*' --max-time 5 --retry 3 --retry-connrefused \
    --cacert $account/ca.crt --header @- "https://$(in_brackets "$KUBERNETES_SERVICE_HOST"):$KUBERNETES_SERVICE_PORT$1" \
    <<<"Authorization: Bearer $(<$account/token)" 2>&1
}

# ask_agent <host> <path>
ask_agent() { curl --silent --fail --noproxy '*' --max-time 5 "http://$1:7980$2"; }

host_of() { echo "$set_name-$1.$set_name.$NAMESPACE.svc"; }

# any_pod_answers <path> <pattern>: asks the pods that every cluster of full size has.
any_pod_answers() {
  local each answer
  for ((each = 0; each < PODS_MIN; each++)); do
    if answer=$(ask_agent "$(host_of $each)" "$1") && echo "$answer" | grep -E "$2" >/dev/null; then return 0; fi
  done
  return 1
}

# Reads the goal from the StatefulSet, since the environment of a running pod is out of date. After a failure, the
# last goal stays. `pods` is the wanted number, and `pods_now` includes those that terminate.
pods='' pods_now='' pods_min='' copies='' voters=''
read_goal() {
  local set sizes may_be_alone
  if ! set=$(ask_kubernetes "/apis/apps/v1/namespaces/$NAMESPACE/statefulsets/$set_name?pretty=false") ||
    ! sizes=$(capture "$set" '"artillery/sizes":"([^"]+)"'); then
    say_once "cannot read the StatefulSet (${set:0:40}): scaling works only if the pods reach the API server"
    return 1
  fi
  read -r copies voters pods_min may_be_alone <<<"${sizes//[a-zA-Z=]/}"
  pods=$(capture "$set" '"spec":\{"replicas":([0-9]+)')
  pods_now=$(capture "$set" '"status":\{[^{}]*"replicas":([0-9]+)')
  if ((pods == 1 && may_be_alone)); then copies=1 voters=$((voters > 0)) pods_min=1; fi
}

status=
read_status() { status=$(artillery status --format jsonl); }

# chain_ids <voters|replicas>: of the only chain, or of the root.
chain_ids() { capture "${status#*\"chain\":\{}" "\"$1\":\\[([^]]*)" | grep -oE '[0-9a-f]{32}' || true; }

# Prints the ids of the replicas of all data chains, if there is a table of views.
data_holder_ids() { echo "$status" | grep -oE '"replicas":\["[^]]*' | grep -oE '[0-9a-f]{32}' || true; }

# pod_ids <first> <end>: prints the ids of the present members in this range of ordinals.
pod_ids() {
  local members member number
  members=$(artillery members --format jsonl) || return
  echo "$members" | while read -r member; do
    number=$(capture "$member" "\"name\":\"$set_name-([0-9]+)\"") || continue
    if (($1 <= number && number < $2)); then capture "$member" '"id":"([0-9a-f]{32})"'; fi
  done
}
