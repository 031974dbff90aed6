# Runs in a new Debian as root: /packages has artillery's packages, /programs the project of a user.
set -euo pipefail
export DEBIAN_FRONTEND=noninteractive LC_ALL=C.UTF-8

step() { printf '%4d s  %s\n' "$SECONDS" "$*"; }
wrong() {
  echo "WRONG: $*"
  journalctl --unit artillery --no-pager --lines 20
  exit 1
}
apt() {
  apt-get -q -y --no-install-recommends "$@" >/apt.log 2>&1 && return
  cat /apt.log
  wrong "apt-get $*"
}

step "the command installs, with what it needs"
apt install /packages/artillery_*.deb
grep -q 'University of Cincinnati' /usr/share/doc/artillery/copyright || wrong "the notice of CLI11 is missing"
! systemctl --quiet is-active artillery || wrong "the service runs without being asked"

step "the service starts, and its agent keeps an object"
systemctl enable --now artillery
export ARTILLERY_SOCKET=/run/artillery/agent.sock
artillery status --wait --timeout 30s
hint=$(env --unset ARTILLERY_SOCKET artillery status 2>&1 || true)
[[ $hint == */run/artillery/agent.sock* ]] || wrong "no hint names the agent's socket: $hint"
artillery put greeting hello
[[ $(artillery get greeting --raw) == hello ]] || wrong "the object is not there"

step "a reload applies the configuration file, unless it has a mistake"
echo 'tag = "zone=a"' >>/etc/artillery/agent.toml
echo 'on-event = "user:ping=artillery put script ran"' >>/etc/artillery/agent.toml
systemctl reload artillery
[[ $(artillery tags) == *zone* ]] || wrong "the tag is not set"
artillery event ping
artillery changes script --after 0 --count 1 --timeout 30s || wrong "the event script did not run"
echo 'tga = "zone=b"' >>/etc/artillery/agent.toml
! systemctl reload artillery || wrong "a mistake is accepted"
sed -i '$d' /etc/artillery/agent.toml

step "a new version keeps the options, and the agent runs on"
echo 'ARTILLERY_CLUSTER=shop' >>/etc/default/artillery
apt install --reinstall /packages/artillery_*.deb
[[ $(artillery get greeting --raw) == hello ]] || wrong "the agent was restarted"
systemctl restart artillery
artillery status --wait --timeout 30s | grep -q shop || wrong "the options are gone"

step "programs build against the library"
apt install /packages/libartillery-dev_*.deb g++ cmake make pkgconf
cd /programs
read -ra flags <<<"$(pkg-config --cflags --libs artillery-node)"
g++ -std=c++20 node.cpp "${flags[@]}" -o node
./node
cmake -S . -B build -DCOMPONENT=base >/cmake.log || { cat /cmake.log; wrong "cmake does not find the package"; }
cmake --build build
build/consumer
read -ra flags <<<"$(pkg-config --cflags --libs artillery-c)"
gcc -std=c99 c.c "${flags[@]}" -o c
./c

step "nothing is left after removal"
apt purge artillery libartillery-dev
left=$(find / -xdev \( -path /packages -o -path /programs \) -prune -o -name '*artillery*' -print)
[[ -z $left ]] || wrong "these files are left: $left"
step "done"
