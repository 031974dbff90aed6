#!/usr/bin/env bash
# Connects many idle and some faulty clients to an agent's replica. Usage: replica-clients.sh <artillery> <threads>
set -euo pipefail
artillery=$1
command -v python3 >/dev/null || { echo "skipped: there is no python3"; exit 77; }

agent= scratch=$(mktemp -d)
trap 'kill "$agent" 2>/dev/null; wait; rm -rf "$scratch"' EXIT
ulimit -Sn 1024 # the usual limit, which the agent raises
export ARTILLERY_SOCKET=$scratch/socket
"$artillery" agent --no-discovery --threads "$2" >/dev/null &
agent=$!
ulimit -Sn "$(ulimit -Hn)"
"$artillery" status --wait >/dev/null
python3 -B "$(dirname "$0")/replica_clients.py" "$artillery" "$agent"
