#!/usr/bin/env bash
# Checks the installed systemd unit. Usage: unit.sh <prefix>
set -euo pipefail
type systemd-analyze >/dev/null 2>&1 || { echo "skipped: this machine has no systemd-analyze"; exit 77; }
unit=$1/lib/systemd/system/artillery.service

# systemd only warns about a setting that it does not know. It looks for the manual page, too.
remarks=$(MANPATH=$1/share/man systemd-analyze verify "$unit" 2>&1 | grep -F artillery || true)
[[ -z $remarks ]] || { printf '%s\n' "$remarks"; exit 1; }
# In tenths: how much of the system the service could reach if it were taken over. Ordinary services have above 90.
systemd-analyze security --offline=yes --no-pager --threshold=15 "$unit"
