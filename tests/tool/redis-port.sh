#!/usr/bin/env bash
# Prints the Redis port of an agent, once it stands in the agent's events. That may be after `status` has answered.
# Usage: redis-port.sh <file with the events, as JSON lines>
set -euo pipefail
until port=$(sed -n '/"redis":/{s/.*"redis":"127.0.0.1:\([0-9]*\)".*/\1/p;q}' "$1") && [[ -n $port ]]; do
  ((SECONDS < 30)) || { echo "$1 names no Redis port" >&2; exit 1; }
  sleep 0.02
done
echo "$port"
