#!/usr/bin/env bash
# An interface has several addresses. `--bind` with its name takes the first one that was configured. It takes no second
# address that may move to another machine, and no link-local, temporary or deprecated one if there is another.
. "$(dirname "$0")/lab.sh"
count=0
# takes <address> <option of ip addr add>…: an agent on a new host whose eth0 has these addresses listens at <address>.
takes() {
  local wanted=$1 each
  shift
  count=$((count + 1))
  space "h$count"
  plug "h$count"
  for each; do
    # shellcheck disable=SC2086 # several options
    ip -n "$prefix-h$count" addr add $each dev eth0 || skip "cannot add the address $each"
  done
  agent "h$count" "n$count" --bind eth0:7946 --no-discovery --log-level info
  within 30 grep -qF "listening at $wanted:7946" "$lab/n$count.log" || wrong "the agent does not listen at $wanted"
}
takes 10.9.0.20 10.9.0.20/24 10.9.0.5/32
takes 10.9.0.21 '169.254.7.7/16 scope link' 10.9.0.21/24
takes 10.9.0.22 '10.9.0.22/24 label eth0:web'
if [ -e /proc/sys/net/ipv6 ]; then
  takes '[2001:db8:1::9]' '2001:db8:1::9/64 nodad' '2001:db8:1::5/64 nodad preferred_lft 0'
fi
right "the agents take the lasting addresses"
