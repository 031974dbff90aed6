#!/usr/bin/env bash
# A server keeps the data alone (--expect 1). Two laptops that keep none (--expect 0) use it, also after its restart.
. "$(dirname "$0")/lab.sh"
for i in 1 2 3; do host "h$i" "10.9.0.$i/24"; done
serve() { agent h1 server --bind 0.0.0.0:7946 --replication-port 7947; }
passes() { call put k "$1" --name anna >/dev/null 2>&1 && [ "$(call get k --raw --name ben 2>/dev/null)" = "$1" ]; }
serve
server=$last
agent h2 anna --bind 0.0.0.0:7946 --expect 0
agent h3 ben --bind 0.0.0.0:7946 --expect 0
within 30 passes before || wrong "the laptops do not use the server"
end "$server"
serve
within 60 passes after && right "the laptops share the server's data"
wrong "the laptops do not use the restarted server"
