# Hosts and agents for the tests in this folder, which source this file. ARTILLERY is the command to test.
#
# Each host is a network namespace, connected to one switch. Nothing outside these namespaces is changed. The control
# sockets of the agents are in the directory $lab, so `call` reaches them from everywhere.
: "${ARTILLERY:?the artillery command to test}"
lab=$(mktemp -d "${TMPDIR:-/tmp}/artillery-lab.XXXXXX")
prefix=lab$$
export XDG_RUNTIME_DIR=$lab
export TMPDIR=$lab  # a killed agent cannot remove its temporary directory
unset ARTILLERY_SOCKET ARTILLERY_NAME ARTILLERY_CLUSTER
processes=()

clean_up() {
  trap - EXIT
  local process space
  for process in "${processes[@]}"; do kill -9 "$process" 2>/dev/null; done
  wait 2>/dev/null
  for space in $(ip netns list 2>/dev/null | awk '{print $1}' | grep "^$prefix-"); do
    # What `at` started in the background outlives its subshell.
    ip netns pids "$space" | xargs -r kill -9 2>/dev/null
    ip netns del "$space"
    rm -rf "/etc/netns/$space"
  done
  rm -rf "$lab"
}
trap clean_up EXIT
trap 'exit 1' INT TERM

right() {
  echo "right: $*"
  exit 0
}

# Ends the test as failed, with the log of each agent.
wrong() {
  echo "WRONG: $*"
  tail -n 20 "$lab"/*.log 2>/dev/null
  exit 1
}

skip() {
  echo "skipped: this machine $*"
  exit 77
}

# needs <program…>: skips the test if one of them is missing.
needs() {
  local program
  for program; do type "$program" >/dev/null 2>&1 || skip "has no $program"; done
}

# space <host>: makes a host without a network.
space() {
  ip netns add "$prefix-$1" 2>/dev/null && ip -n "$prefix-$1" link set lo up || skip "cannot make network namespaces"
}

# plug <host>: connects the host's interface eth0 to the switch. The interface has no address yet.
plug() {
  ip -n "$prefix-$1" link add eth0 type veth peer name "port-$1" netns "$prefix-switch"
  ip -n "$prefix-switch" link set "port-$1" master bridge0 up
  ip -n "$prefix-$1" link set eth0 up
}

# host <host> <address>/<length>: makes a host with one address on the switch.
host() {
  space "$1"
  plug "$1"
  ip -n "$prefix-$1" addr add "$2" brd + dev eth0
}

# at <host> <command…>: runs a command on a host.
at() {
  local where=$1
  shift
  ip netns exec "$prefix-$where" "$@"
}

# filter <host>: gives a host the nftables rules from standard input.
filter() { at "$1" nft -f - || skip "has no nftables"; }

# How the agents are guarded: with a key of this test, unless the command was built without OpenSSL.
guard=(--key "$lab/key")
"$ARTILLERY" key generate "$lab/key" >/dev/null 2>&1 || guard=(--insecure)

# two_keys: makes the files $lab/old.key and $lab/new.key. Their ids are $old and $new.
two_keys() {
  "$ARTILLERY" key generate "$lab/old.key" >/dev/null || skip "has an artillery command without OpenSSL"
  old=$("$ARTILLERY" key show "$lab/old.key" | cut -c 1-2)
  new=$old
  while [ "$new" = "$old" ]; do # one of 255 keys has the same id
    rm -f "$lab/new.key"
    "$ARTILLERY" key generate "$lab/new.key" >/dev/null
    new=$("$ARTILLERY" key show "$lab/new.key" | cut -c 1-2)
  done
}

# start_with_key <name> <last byte of its address>: starts an agent with the key file $lab/<name>.key. Its process is
# ${process[<name>]}.
start_with_key() {
  guard=(--key "$lab/$1.key")
  agent "$1" "$1" --expect 3 --bind "10.9.0.$2:7946" --dir "$lab/$1" --preset local
  process[$1]=$last
}

# with_old_key <name…>: makes hosts from 10.9.0.11 on, and starts an agent with the old key at each.
with_old_key() {
  local name number=10
  declare -gA process
  for name; do
    host "$name" "10.9.0.$((++number))/24"
    cp -p "$lab/old.key" "$lab/$name.key"
    start_with_key "$name" "$number"
  done
}

# agent <host> <name> <option…>: starts an agent. Its process is $last, its events are in $lab/<name>.events, and its
# log in $lab/<name>.log.
agent() {
  local where=$1 name=$2
  shift 2
  ip netns exec "$prefix-$where" "$ARTILLERY" agent --name "$name" --cluster lab "${guard[@]}" -o jsonl "$@" \
    >>"$lab/$name.events" 2>>"$lab/$name.log" &
  last=$!
  processes+=("$last")
  disown "$last"
}

# resolves_at <host> <line…>: gives a host its own /etc/resolv.conf, for programs that start later.
resolves_at() {
  local where=$1
  shift
  mkdir -p "/etc/netns/$prefix-$where" || skip "has no /etc/netns"
  printf '%s\n' "$@" >"/etc/netns/$prefix-$where/resolv.conf"
}

# names <host> <record…>: starts a name server on a host, or replaces its records. Each record is an option of dnsmasq
# without the dashes, such as host-record=a.test,10.9.0.1,5
name_server=
names() {
  local where=$1
  shift
  [ -z "$name_server" ] || end "$name_server"
  ip netns exec "$prefix-$where" dnsmasq --keep-in-foreground --user=root --pid-file= --conf-file=/dev/null \
    --no-resolv --no-hosts --bind-dynamic --local=/test/ "${@/#/--}" 2>>"$lab/names.log" &
  name_server=$!
  processes+=("$name_server")
  disown "$name_server"
}

# end <process> [<signal>]: ends a process, and returns when it is gone.
end() {
  kill "-${2:-KILL}" "$1" 2>/dev/null
  while kill -0 "$1" 2>/dev/null; do sleep 0.05; done
}

# call <command…> --name <agent>: runs an artillery command for an agent of this test.
call() { "$ARTILLERY" "$@" --cluster lab; }

# members <agent>: prints all members as the agent lists them.
members() { call members --all --name "$1" 2>/dev/null; }

# all_see <count> <agent…>: succeeds if each of these agents lists <count> members as alive, including itself.
all_see() {
  local count=$1 name
  shift
  for name; do [ "$(members "$name" | grep -c ' alive')" = "$count" ] || return 1; done
}

# within <seconds> <command…>: repeats a command until it succeeds, for at most that time.
within() {
  local until=$((SECONDS + $1))
  shift
  until "$@"; do
    ((SECONDS < until)) || return 1
    sleep 0.2
  done
}

needs ip
[ "$(id -u)" = 0 ] || skip "runs this test without root"
space switch
ip -n "$prefix-switch" link add bridge0 type bridge
ip -n "$prefix-switch" link set bridge0 up
