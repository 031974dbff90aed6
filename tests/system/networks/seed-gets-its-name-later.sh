#!/usr/bin/env bash
# The name of a seed has no address when the agent starts, as in a StatefulSet or while a name server restarts. The
# agent joins when the name has an address. Until then, the agent can be ended at once, although the name server does
# not answer.
. "$(dirname "$0")/lab.sh"
for i in 1 2; do host "h$i" "10.9.0.$i/24"; done
agent h1 n1 --bind 10.9.0.1:7946 --no-discovery

# The agent gets its own /etc/hosts and /etc/resolv.conf, since `ip netns exec` gives it its own mounts.
echo '127.0.0.1 localhost' >"$lab/hosts"
# Requests to this name server are lost, so each look-up takes ten seconds.
printf '%s\n' 'nameserver 10.9.0.9' 'options timeout:10 attempts:1' >"$lab/resolv.conf"
ip -n "$prefix-h2" neigh add 10.9.0.9 lladdr 02:00:00:00:00:09 dev eth0
seeking() { # <name> <port>: starts an agent on h2 with a seed that has no address yet
  ip netns exec "$prefix-h2" bash -c '
    mount --bind "$lab/hosts" /etc/hosts && mount --bind "$lab/resolv.conf" /etc/resolv.conf &&
    exec "$ARTILLERY" agent --name "$0" --cluster lab $guard_words -o jsonl --bind "10.9.0.2:$1" --no-discovery \
      --seed seed.example:7946 --seed seed.example:7946' "$1" "$2" >>"$lab/$1.events" 2>>"$lab/$1.log" &
  last=$!
  processes+=("$last")
  disown "$last"
}
guard_words=${guard[*]}
export lab ARTILLERY guard_words

seeking n2 7946
second=$last
seeking n3 7947
within 20 all_see 1 n2 n3 || wrong "the agents did not start without an address of their seed"
kill -TERM "$last"
is_over() { ! kill -0 "$last" 2>/dev/null; }
within 6 is_over || wrong "the look-up of the name delays the end of the agent"
echo '10.9.0.1 seed.example' >>"$lab/hosts"
within 60 all_see 2 n1 n2 && right "the agent joined when the name of its seed had an address"
kill -0 "$second" || wrong "the agent has ended"
wrong "the agent is still alone"
