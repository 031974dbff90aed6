#!/usr/bin/env bash
# Uses an agent with redis-cli, redis-benchmark and Python's redis. Usage: redis-clients.sh <artillery> <folder with the
# clients, as ./dev unpacks them> [options of the agent]
set -euo pipefail
artillery=$1 clients=$2/usr
[[ -x $clients/bin/redis-cli ]] || { echo "skipped: there are no clients in $2"; exit 77; }

agent= other= scratch=$(mktemp -d)
trap 'kill $agent $other 2>/dev/null || true; wait; rm -rf "$scratch"' EXIT
ulimit -Sn 1024 # the usual limit, which the agent raises
export ARTILLERY_SOCKET=$scratch/socket
"$artillery" agent --no-discovery --redis 127.0.0.1:0 -o jsonl "${@:3}" >"$scratch/events" &
agent=$!
ulimit -Sn "$(ulimit -Hn)"
"$artillery" status --wait >/dev/null
port_in() { "$(dirname "$0")/redis-port.sh" "$1"; }
port=$(port_in "$scratch/events")

# expect <text> <command…>: the output of the command contains the text.
expect() {
  local output
  output=$("${@:2}" 2>&1) && [[ $output == *"$1"* ]] || { printf 'expected "%s" from %s, not: %s\n' "$1" "${*:2}" "$output"; exit 1; }
}
cli=("$clients/bin/redis-cli" -p "$port")
expect OK "${cli[@]}" set greeting hello
expect hello "${cli[@]}" -3 get greeting
expect role:master "${cli[@]}" info
expect 'SELECT has failed' "${cli[@]}" -n 1 flushdb
expect hello "$artillery" get greeting --raw
printf 'set a 1\r\nset b 2\r\n' >"$scratch/requests"
expect 'errors: 0, replies: 2' "${cli[@]}" --pipe <"$scratch/requests"
expect 'requests per second' "$clients/bin/redis-benchmark" -p "$port" -t set,get -n 2000 -P 16 -r 1000 -q

# More clients than open files are refused, also by threads that have not had a client yet.
if command -v prlimit >/dev/null; then
  limited=(prlimit --nofile=128:128 "$artillery" agent --socket "$scratch/limited" --no-discovery --redis 127.0.0.1:0 -o jsonl)
  expect 'lower --threads' bash -c '! "$@"' - "${limited[@]}" --threads 32
  "${limited[@]}" --threads 22 >"$scratch/few" 2>/dev/null &
  other=$!
  "$artillery" status --wait --socket "$scratch/limited" >/dev/null
  few=$(port_in "$scratch/few")
  (for _ in {1..100}; do exec {link}<>"/dev/tcp/127.0.0.1/$few"; done; expect 'max number of clients' head -n 1 <&"$link")
  kill "$other"
  wait "$other"
fi

PYTHONPATH=$clients/lib/python3/dist-packages python3 -B "$(dirname "$0")/redis_clients.py" "$port" "$agent"
