# shellcheck shell=bash disable=SC2154  # ./dev sets the variables
# ./dev bench: the benchmarks and their peers. ./dev reads this file.

results_tool=build/release/tools/results/results_tool

# bench_help [name…]: what they measure and take, as their sources say at the top.
bench_help() {
  local name
  if (($# == 0)); then
    echo './dev bench [name…] [-- arguments]   builds and runs all benchmarks, or those named:'
    for name in $(bench_names); do set -- "$@" "$name"; done
  fi
  for name in "$@"; do
    require_bench "$name"
    printf '\n%s\n' "$name"
    if [[ -e "bench/$name.py" ]]; then
      "bench/$name.py" --help | sed 's/^/  /'
      continue
    fi
    sed -n '/^\/\//!q; s/^\/\/ \{0,1\}/  /p' "bench/$name.cpp"
  done
}

bench_names() { find bench -maxdepth 1 \( -name '*.cpp' -o -name '*.py' \) -printf '%f\n' | sed 's/\..*//' | sort | xargs; }

require_bench() {
  [[ -e "bench/$1.cpp" || -e "bench/$1.py" ]] || wrong_use "there is no benchmark '$1'; there are: $(bench_names)"
}

# The benchmarks look on the path, and then in this folder.
need_valkey() {
  command -v valkey-server >/dev/null || [[ -x build/valkey/bin/valkey-server ]] ||
    { conda_program >/dev/null && (conda_install "$PWD/build/valkey" valkey-server); }
}

# need_for_bench <name> [argument…]: installs what the benchmark needs with these arguments.
need_for_bench() {
  [[ ! -e "bench/$1.py" ]] || need "$packages_clusters"
  if fills_rocksdb "$@"; then need "$packages_test"; fi
  [[ "$1" != messages ]] || need "$packages_zeromq $packages_namespaces"
  [[ "$1" != call_cost ]] || need valgrind
  [[ "$1" != overload ]] || need_storage_peers || fail "etcd is missing; see above"
  if [[ "$1" == ycsb || "$1" == catch_up ]]; then
    need_storage_peers || fail "Redis and etcd are missing; see above"
    need_valkey || say "dev: Valkey is missing, so the peer is Debian's Redis"
  elif [[ "$1" == scale && " $* " != *" --no-peers "* ]]; then
    need_storage_peers || fail "Redis and etcd are missing; see above. --no-peers does without them"
    need_valkey || say "dev: Valkey is missing, so the peer is Debian's Redis"
  fi
  [[ " $* " == *" --peers "* ]] || return 0
  case "$1" in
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
}

fills_rocksdb() { [[ "$1" == state_machine && " $* " =~ [\ ,=](database|resume)[\ ,] ]]; }

# build_benchmarks <"name argument…">…: installs and builds all that they need, so that nothing compiles between them.
build_benchmarks() {
  local line words targets=(results_tool)
  for line in "$@"; do
    read -ra words <<<"$line"
    require_bench "${words[0]}"
    need_for_bench "${words[@]}"
  done
  configure release # finds the peers that were just installed
  for line in "$@"; do
    read -ra words <<<"$line"
    if fills_rocksdb "${words[@]}"; then targets+=(bench_rocksdb_fill); fi
    if has_target release "bench_${words[0]}"; then
      targets+=("bench_${words[0]}")
    elif [[ -e "bench/${words[0]}.py" ]]; then
      targets+=(artillery)
    else
      fail "the benchmark ${words[0]} lacks a library; build/release/configure.log says which"
    fi
  done
  build release "${targets[@]}"
}

# Prints the commit, with "-dirty" if the tree differs from it. What the published run itself writes does not count.
bench_commit() {
  local commit changes
  commit="$(git rev-parse --short=8 HEAD 2>/dev/null)" || return 0
  changes="$(git status --porcelain -- . ':!README.md' ':!bench/RESULTS.md' ':!bench/published/*.json')"
  echo "$commit${changes:+-dirty}"
}

release_setting() { sed -nE "s/^($1):[A-Z]+=//p" build/release/CMakeCache.txt; }

# bench_optimization [argument…]: prints the flags and options that decide the speed of the measured code.
bench_optimization() {
  if [[ " $* " == *" --artillery"[\ =]* ]]; then
    echo 'unknown (--artillery)'
    return
  fi
  {
    release_setting 'CMAKE_CXX_FLAGS|CMAKE_CXX_FLAGS_RELWITHDEBINFO' | sed 's/ -g1 -DNDEBUG//'
    sed -nE '/^ARTILLERY_(SANITIZE:.*=.|(SHORT_BUILD|FAIL_POINTS):.*=ON)/p' build/release/CMakeCache.txt
  } | xargs
}

# run_bench <file> <name> [argument…]: saves the rows of a benchmark in the file, and prints its tables. Returns 1 if it
# has failed, 2 for wrong arguments, and 3 if it has missed a target.
run_bench() {
  local file="$1" name="$2" program="bench/$2.py" commit rows code=0
  shift 2
  [[ -e "$program" ]] || program="build/release/bench/bench_$name"
  commit="$(bench_commit)"
  say "dev: bench $name $*"
  rows="$("$program" "$@")" || code=$?
  ((code != 2)) || return 2
  [[ -n "$rows" ]] || { say "dev: $name printed no rows, and exited with code $code" && return 1; }
  mkdir -p "${file%/*}"
  printf '%s\n' "$rows" >"$file"
  "$results_tool" record "$file" "./dev bench $name${*:+ -- $*}" "$commit" \
    "$("$(release_setting CMAKE_CXX_COMPILER)" --version | sed -n 1p)" "$(bench_optimization "$@")" "$code"
}

command_bench() {
  local names=() lines=() missed=() name code
  while (($#)) && [[ "$1" != -* ]]; do
    names+=("${1//-/_}")
    shift
  done
  if [[ "${1:-}" == -- ]]; then shift; fi
  if [[ " $* " == *" --help "* || " $* " == *" -h "* ]]; then
    bench_help "${names[@]}"
    return
  fi
  if [[ " $* " =~ \ --(publish|tables)\  ]]; then
    (($# + ${#names[@]} == 1)) || wrong_use "--publish and --tables take no other arguments"
    if [[ "$1" == --publish ]]; then publish_benchmarks; else write_published_tables; fi
    return
  fi
  ((${#names[@]})) || read -ra names <<<"$(bench_names)"
  for name in "${names[@]}"; do lines+=("$name $*"); done
  build_benchmarks "${lines[@]}"
  for name in "${names[@]}"; do
    code=0
    run_bench "build/results/$name.json" "$name" "$@" || code=$?
    case "$code" in
      0) ;;
      2) exit 2 ;; # it has said what is wrong with the command line
      3) missed+=("$name") ;;
      *) fail "the benchmark $name failed" ;;
    esac
    say "dev: saved build/results/$name.json"
  done
  ((${#missed[@]} == 0)) || fail "a target was missed in: ${missed[*]}"
}
