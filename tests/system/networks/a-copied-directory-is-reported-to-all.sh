#!/usr/bin/env bash
# A machine is copied with its agent's directory, and both agents run. All members report the conflict, and the log
# names both addresses. A third member soon lists the same one of the two all the time.
. "$(dirname "$0")/lab.sh"
for i in 1 2 3; do host "h$i" "10.9.0.$i/24"; done
agent h1 n1 --bind 10.9.0.1:7946
agent h2 image --bind 10.9.0.2:7946 --seed 10.9.0.1:7946 --dir "$lab/image"
within 20 all_see 2 n1 image || wrong "the two are not together"
end "$last"
cp -r "$lab/image" "$lab/copy"
rm -f "$lab/copy/address" # as in a directory of 0.3; with that file, the copy would not start
agent h2 image --bind 10.9.0.2:7946 --seed 10.9.0.1:7946 --dir "$lab/image"
agent h3 copy --bind 10.9.0.3:7946 --seed 10.9.0.1:7946 --dir "$lab/copy"
reported() {
  local name line='two running processes have the node id.*10\.9\.0\.[23]:7946 and 10\.9\.0\.[23]:7946'
  for name in n1 image copy; do grep -q "$line" "$lab/$name.log" || return 1; done
  grep -q '"event":"conflict"' "$lab/n1.events"
}
within 30 reported || wrong "not all members report the conflict"
failures() { grep -c '"event":"failed"' "$lab/n1.events"; }
before=$(failures)
goes_on() { [ "$(failures)" != "$before" ]; }
within 8 goes_on && wrong "n1 still sees the member come and go"
[ "$before" -le 3 ] || wrong "n1 saw the member fail $before times"
right "all reported the conflict, after $before failures"
