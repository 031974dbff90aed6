# shellcheck shell=bash disable=SC2154  # ./dev sets the variables
# ./dev endurance and ./dev chaos: long runs with real processes. ./dev reads this file.

command_endurance() {
  (($#)) || wrong_use "endurance needs the kind: chain, members, split, failover or model"
  case "$1" in
    chain | members | split | failover | model) ;;
    *) wrong_use "endurance knows chain, members, split, failover and model, not '$1'" ;;
  esac
  local program="${1%s}_endurance"
  shift
  # Where they cannot be installed the program says what it misses.
  [[ "$program" != split_endurance || "$(id -u)" != 0 ]] || (need "$packages_namespaces") || true
  build release "$program"
  "build/release/tests/system/endurance/$program" "$@"
}

command_chaos() {
  # Without root, the program says that it is skipped.
  if ((EUID == 0)); then need "$packages_namespaces"; fi
  build release artillery_chaos
  build fail-points artillery
  exec build/release/tests/system/endurance/artillery_chaos --artillery build/fail-points/tools/artillery/artillery "$@"
}
