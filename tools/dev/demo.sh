# shellcheck shell=bash disable=SC2154  # ./dev sets the variables
# ./dev demo: builds no more than the demo needs, and runs it. ./dev reads this file.

command_demo() {
  need_toolchain demo
  local option options=()
  prepare_tree quick
  if [[ ! -f build/quick/build.ninja ]]; then
    for option in "${beyond_demo[@]}"; do options+=("-DARTILLERY_$option=OFF"); done
  fi
  run_cmake quick "${options[@]}"
  has_target quick artillery_demo || fail "there is no demo without the artillery command; a line above says what it lacks"
  [[ -x build/quick/tools/demo/artillery_demo ]] || say "dev: building the demo; on two cores, that takes three to four minutes, and twice that on a slow host"
  build quick artillery_demo
  exec build/quick/tools/demo/artillery_demo "$@"
}
