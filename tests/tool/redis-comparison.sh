#!/usr/bin/env bash
# Sends the same requests to an agent and to redis-server, and compares the replies. Usage: redis-comparison.sh
# <artillery> <folder with Debian's redis-tools, as ./dev unpacks it> [first seed] [number of seeds]
set -euo pipefail
# Debian's redis-server is a link to this program of redis-tools, which behaves according to its name.
artillery=$1 program=$2/usr/bin/redis-check-rdb
[[ -x $program ]] || { echo "skipped: there is no Redis in $2"; exit 77; }

agent= server= scratch=$(mktemp -d)
trap 'kill $agent $server 2>/dev/null || true; wait; rm -rf "$scratch"' EXIT
ln -s "$(realpath "$program")" "$scratch/redis-server"
mkfifo "$scratch/log"
"$scratch/redis-server" --port 0 --unixsocket "$scratch/redis" --dir "$scratch" --save '' --hz 100 >"$scratch/log" &
server=$!
exec {log}<"$scratch/log"
timeout 30 grep -qi 'ready to accept connections' <&"$log" || { echo "redis-server did not start"; exit 1; }

export ARTILLERY_SOCKET=$scratch/socket
"$artillery" agent --no-discovery --redis 127.0.0.1:0 --threads 2 -o jsonl >"$scratch/events" &
agent=$!
"$artillery" status --wait >/dev/null
port=$("$(dirname "$0")/redis-port.sh" "$scratch/events")

python3 -B "$(dirname "$0")/redis_comparison.py" "$port" "$scratch/redis" "${3:-1}" "${4:-12}"
