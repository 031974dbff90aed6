# shellcheck shell=bash disable=SC2154  # ./dev and bench.sh set the variables
# ./dev bench --publish and --tables: the published run (bench/published/README.md). ./dev reads this file.

write_published_tables() {
  build release results_tool
  "$results_tool" write bench/published bench/RESULTS.md README.md ||
    fail "no table was changed; after a correction, run ./dev bench --tables"
  say "dev: bench/RESULTS.md and README.md match bench/published"
}

# measure_published <commit> <folder> <line of run.txt…>: measures the lines that have no result in the folder.
measure_published() {
  local commit="$1" folder="$2" line words file started code outcome summary=() failed=()
  for line in "${@:3}"; do
    read -ra words <<<"$line"
    file="$folder/${words[0]}" started=$SECONDS code=0 outcome='kept from an earlier attempt'
    if [[ ! -e "$file.json" ]]; then
      run_bench "$file.unfinished" "${words[@]:1}" || code=$?
      [[ "$(bench_commit)" == "$commit" ]] || fail "the tree changed while ${words[0]} ran; return to $commit to resume"
      case "$code" in
        0) outcome=measured ;;
        3) outcome='measured; missed a target' ;;
        *) outcome=FAILED failed+=("${words[0]}") ;;
      esac
      [[ "$outcome" == FAILED ]] || mv "$file.unfinished" "$file.json"
    fi
    summary+=("$(printf '%-24s %5d s  %s' "${words[0]}" $((SECONDS - started)) "$outcome")")
    say "dev: ${summary[-1]}"
  done
  printf '%s\n' '' "${summary[@]}"
  ((${#failed[@]} == 0)) || fail "nothing was published, since these failed: ${failed[*]}. Run it again to repeat only them"
}

# All published benchmarks keep their files in /var/tmp.
use_disk() {
  export TMPDIR=/var/tmp
  [[ ! "$(stat -f -c %T "$TMPDIR")" =~ ^(tmpfs|ramfs)$ ]] ||
    fail "$TMPDIR is in memory, where fsync does nothing: mount a disk there"
}

publish_benchmarks() {
  local commit folder lines repeated
  commit="$(bench_commit)"
  [[ -n "$commit" && "$commit" != *-dirty ]] ||
    fail "published results must belong to a commit: commit or remove what git status lists"
  mapfile -t lines < <(grep -vE '^\s*(#|$)' bench/published/run.txt)
  repeated="$(printf '%s\n' "${lines[@]}" | awk 'seen[$1]++ { print $1 }')"
  [[ -z "$repeated" ]] || fail "bench/published/run.txt has several lines for: $repeated"
  use_disk
  build_benchmarks "${lines[@]#* }"
  [[ "$(bench_optimization)" == -O2 ]] ||
    fail "build/release uses '$(bench_optimization)', not plain -O2: unset CXXFLAGS, and run ./dev clean release"

  folder="build/results/$commit"
  measure_published "$commit" "$folder" "${lines[@]}"
  rm -f bench/published/*.json
  cp "$folder"/*.json bench/published/
  write_published_tables
}
