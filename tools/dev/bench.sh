# shellcheck shell=bash disable=SC2154  # ./dev sets the variables
# ./dev bench: the benchmarks and their peers. ./dev reads this file.

# bench_help [name…]: what they measure and take, as their sources say at the top.
bench_help() {
  local name
  if (($# == 0)); then
    echo './dev bench [name…] [-- arguments]   builds and runs all benchmarks, or those named:'
    for name in $(bench_names); do set -- "$@" "$name"; done
  fi
  for name in "$@"; do
    [[ -e "bench/$name.cpp" || -e "bench/$name.py" ]] || wrong_use "there is no benchmark '$name'; there are: $(bench_names)"
    printf '\n%s\n' "$name"
    if [[ -e "bench/$name.py" ]]; then
      "bench/$name.py" --help | sed 's/^/  /'
      continue
    fi
    sed -n '/^\/\//!q; s/^\/\/ \{0,1\}/  /p' "bench/$name.cpp"
  done
}

bench_names() { find bench -maxdepth 1 \( -name '*.cpp' -o -name '*.py' \) -printf '%f\n' | sed 's/\..*//' | sort | xargs; }

# The benchmarks look on the path, and then in this folder.
need_valkey() {
  command -v valkey-server >/dev/null || [[ -x build/valkey/bin/valkey-server ]] ||
    { conda_program >/dev/null && (conda_install "$PWD/build/valkey" valkey-server); }
}

command_bench() {
  local names=() targets=() name program
  while (($#)) && [[ "$1" != -* ]]; do
    names+=("$1")
    shift
  done
  if [[ "${1:-}" == -- ]]; then shift; fi
  if [[ " $* " == *" --help "* || " $* " == *" -h "* ]]; then
    bench_help "${names[@]}"
    return
  fi
  if [[ " $* " == *" --peers "* ]]; then
    for name in "${names[@]}"; do
      case "$name" in
        membership | shared_state) need "$packages_peers" ;;
        counts | state_machine) need "$packages_raft" ;;
        discovery)
          need "$packages_namespaces"
          need_avahi || fail "Avahi and python-zeroconf are missing; see above"
          ;;
        failover) need_storage_peers || fail "Redis and etcd are missing; see above" ;;
        replication | storage)
          need_storage_peers || fail "Redis and etcd are missing; see above"
          need_valkey || say "dev: Valkey is missing, so the peer is Debian's Redis"
          ;;
      esac
    done
  fi
  if [[ " ${names[*]} " == *" state_machine "* && " $* " =~ [\ ,=](database|resume)[\ ,] ]]; then
    need "$packages_test"
    targets+=(bench_rocksdb_fill)
  fi
  configure release
  ((${#names[@]})) || read -ra names <<<"$(bench_names)"
  if [[ " ${names[*]} " == *" scale "* && " $* " != *" --no-peers "* ]]; then
    need_storage_peers || fail "Redis and etcd are missing; see above. --no-peers does without them"
  fi
  for name in "${names[@]}"; do
    if [[ -e "bench/$name.py" ]]; then
      need "$packages_clusters"
      if has_target release "bench_$name"; then targets+=("bench_$name"); else targets+=(artillery); fi
    else
      has_target release "bench_$name" || wrong_use "there is no benchmark '$name'; there are: $(bench_names)"
      targets+=("bench_$name")
    fi
  done
  build release "${targets[@]}"
  ARTILLERY_COMMIT="$(git describe --always --dirty --exclude='*' 2>/dev/null || true)"
  export ARTILLERY_COMMIT
  for name in "${names[@]}"; do
    say "dev: bench $name"
    local code=0
    program="bench/$name.py"
    [[ -e "$program" ]] || program="build/release/bench/bench_$name"
    "$program" "$@" || code=$?
    ((code != 2)) || exit 2  # it has said what is wrong with the command line
    ((code == 0)) || fail "the benchmark $name failed"
  done
}
