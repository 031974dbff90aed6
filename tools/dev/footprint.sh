# shellcheck shell=bash
# ./dev footprint: the size and the compile time of a small program with each component. ./dev reads this file.

command_footprint() {
  local components=("$@") component
  (($#)) || components=(discovery membership replication node chains sim)
  local programs=tests/system/consumer/installed tree=build/release
  for component in "${components[@]}"; do
    [[ " discovery membership replication node chains sim " == *" $component "* ]] ||
      wrong_use "footprint knows discovery, membership, replication, node, chains and sim, not '$component'"
  done
  build release "${components[@]/#/artillery_}"
  mkdir -p "$tree/footprint"
  local TIMEFORMAT='%U %S' program times
  printf '%-12s %14s %18s\n' component 'stripped, KiB' 'compile + link, s'
  for component in "${components[@]}"; do
    program="$tree/footprint/$component"
    # The linker takes only the libraries that the program needs.
    times="$({ time g++ -std=c++20 -O2 -s -Iinclude -DASIO_STANDALONE -DASIO_HAS_STD_ALIGNED_ALLOC=1 "$programs/$component.cpp" \
      -Wl,--start-group "$tree"/src/*/*.a -Wl,--end-group -pthread -o "$program"; } 2>&1)" || fail "$times"
    printf '%-12s %14d %18s\n' "$component" $(($(stat -c %s "$program") / 1024)) \
      "$(tail -n 1 <<<"$times" | awk '{ printf "%.1f", $1 + $2 }')"
  done
}
