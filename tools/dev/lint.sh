# shellcheck shell=bash disable=SC2154  # ./dev sets the variables
# ./dev lint: clang-tidy for C++, flake8 and mypy for Python, shellcheck for shell scripts. ./dev reads this file.

# lint_sources <file…>: the sources that clang-tidy has to read for these files, one on a line. For a header that is the
# source of the same name, or else the first one that includes it.
lint_sources() {
  local file name source
  for file in "$@"; do
    if [[ "$file" == *.cpp ]]; then
      echo "$file"
      continue
    fi
    source="${file%.hpp}.cpp"
    if [[ ! -e "$source" ]]; then
      name="${file#*/}"  # as it is included: without include/, src/ or tests/
      source="$(git grep -lF -e "\"$name\"" -e "\"${file##*/}\"" -- '*.cpp' ':!tests/system/released' ':!tests/system/consumer' |
        sed -n 1p)" || true  # none includes it
    fi
    [[ -z "$source" ]] || echo "$source"
  done | sort -u
}

# Prints the C++ code of the input without comments, blank space and includes.
bare_code() { g++ -fpreprocessed -dD -E -P -x c++ - 2>/dev/null | sed '/^#include /d' | tr -d ' \n'; }

# changed_code <commit>: the C++ files whose code changed since the commit. A file that has only moved is not among them.
changed_code() {
  local change before file
  git diff --name-status --find-renames -l0 --diff-filter=d "$1" -- '*.cpp' '*.hpp' | while read -r change before file; do
    file="${file:-$before}"
    if [[ "$change" == A ]] || ! cmp -s <(git show "$1:$before" | bare_code) <(bare_code <"$file"); then echo "$file"; fi
  done
  git ls-files --others --exclude-standard -- '*.cpp' '*.hpp'
}

# compile_alone [source…]: the default is all sources.
compile_alone() {
  configure dev
  tools/dev/compile-alone.py --jobs "$job_count" build/dev "$@"
}

# lint_cpp <commit>: the C++ files that changed since that commit.
lint_cpp() {
  local base="$1" files=() sources=() units=() unit
  need "$packages_tidy"
  # Programs written against released commits stay as they are, and the consumer tests are projects of their own.
  mapfile -t files < <(changed_code "$base" | grep -vE '^tests/system/(released/[0-9a-f]+|consumer)/' | sort -u)
  if ((${#files[@]} == 0)); then
    say "dev: no C++ code changed since ${base:0:10}"
    return
  fi
  mapfile -t sources < <(lint_sources "${files[@]}")
  ((${#sources[@]} == 0)) || compile_alone "${sources[@]}"
  local list
  list="$(printf ";$root/%s" "${sources[@]}")"
  configure lint "-DARTILLERY_LINT_SOURCES=${list:1}"
  # What to read: the translation units that combine these sources, and the sources that are compiled alone.
  mapfile -t units < <(sed -n 's/^ *"file": "\(.*\)",\{0,1\}$/\1/p' build/lint/compile_commands.json | sort -u |
    grep -v /artillery_mutated_ | grep -E -e /Unity/unity_ -e "^$root/($(IFS='|' && echo "${sources[*]}"))\$")
  # Some targets always combine their sources, whether or not one of them has changed.
  mapfile -t units < <(for unit in "${units[@]}"; do
    if [[ "$unit" != */Unity/unity_* ]] || grep -qF -f <(printf "$root/%s\n" "${sources[@]}") "$unit"; then echo "$unit"; fi
  done)
  say "dev: clang-tidy reads ${#files[@]} files that changed since ${base:0:10}, in ${#units[@]} translation units"
  local only
  only="$(printf ',{"name":"%s"}' "${files[@]}")"
  printf '%s\0' "${units[@]}" | xargs -0 -P "$job_count" -n 1 clang-tidy-22 -p build/lint --quiet \
    --checks=-bugprone-suspicious-include --header-filter=. --line-filter="[${only:1}]" --warnings-as-errors='*' ||
    fail "clang-tidy found something; see above"
}

command_lint() {
  local base="${ARTILLERY_LINT_BASE:-}"
  if [[ "${1:-}" == --base ]]; then
    base="${2:-}"
    git cat-file -e "$base^{commit}" 2>/dev/null || wrong_use "--base takes a commit, not '$base'"
    shift 2
  fi
  (($# == 0)) || wrong_use "lint takes --base <commit> or nothing, not '$1'"
  # GitHub names a commit that does not exist if a branch is new or was rewritten.
  git cat-file -e "$base^{commit}" 2>/dev/null || base="$(git rev-list -1 --before='4 hours ago' HEAD)"
  # A new or shallow repository has no such commit; then the oldest one that it has.
  [[ -n "$base" ]] || base="$(git rev-list --max-parents=0 HEAD | tail -n 1)"
  need "$packages_script_lint"
  # These tools use one core each, and clang-tidy often has few units.
  tools/dev/lint-scripts &
  local scripts=$! status=0
  lint_cpp "$base" &
  wait "$!" || status=$?
  wait "$scripts" || fail "flake8, mypy or shellcheck found something; see above"
  return "$status"
}
