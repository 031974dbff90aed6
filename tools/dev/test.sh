# shellcheck shell=bash disable=SC2154  # ./dev sets the variables
# ./dev test: builds a tier of tests, and runs it. ./dev reads this file.

command_test() {
  local preset=quick tier=all excluded='' arguments=()
  if (($#)) && is_preset "$1"; then
    preset="$1"
    shift
  fi
  [[ "$preset" != quick ]] || tier=fast
  while (($#)); do
    case "$1" in
      --tier)
        [[ "${2:-}" =~ ^(fast|system|long|all)$ ]] || wrong_use "--tier takes fast, system, long or all, not '${2:-}'"
        tier="$2"
        shift
        ;;
      # Given twice, this option would exclude only the tests that have both labels.
      -LE | --label-exclude)
        [[ -n "${2:-}" ]] || wrong_use "$1 takes a regular expression"
        excluded+="|$2"
        shift
        ;;
      *) arguments+=("$1") ;;
    esac
    shift
  done

  local targets=("artillery_${tier}_tests")
  case "$tier" in
    fast) excluded+='|^(system|long)$' ;;
    # These tests also use the command, the examples, and all libraries that are installed.
    system | long) targets+=(artillery_products) arguments+=(-L "^$tier\$") ;;
    all) targets=() ;;
  esac
  [[ "$tier" != system ]] || excluded+='|^long$' # a test also has the label of its folder
  if [[ "$preset" == tsan* ]]; then
    targets=(artillery_tsan_tests)
    arguments+=(-L '^tsan$')
  else
    if [[ "$tier" == system || "$tier" == all ]]; then need_for_tier system; fi
    if [[ "$tier" == long || "$tier" == all ]]; then need_for_tier long; fi
  fi
  [[ -z "$excluded" ]] || arguments+=(-LE "${excluded:1}")
  configure "$preset"
  has_target "$preset" artillery_fast_tests || fail "there are no tests without Catch2; a line above says what is wrong with it"
  [[ "$preset" != quick || -x build/quick/tests/base/base_tests ]] ||
    say "dev: building and running the tests; on two cores, that takes seven to nine minutes after the demo, and twice that on a slow host"
  build "$preset" "${targets[@]}"
  run_tests "$preset" "${arguments[@]}"
}

# run_tests <preset> [ctest argument…]
run_tests() {
  local preset="$1"
  shift
  # Tests that compute share the processors. Twice as many tests that mostly wait run beside them.
  # Under the thread sanitizer, those compute much, too, and nodes that lack processor time are reported as failed.
  local at_once=$((3 * job_count))
  if [[ "$preset" == tsan ]]; then at_once=$((2 * job_count)); fi
  if [[ "$preset" == *-short ]]; then at_once=$job_count; fi # without optimization, all of them compute
  local ctest=(ctest)
  if [[ "$preset" == aarch64 ]]; then
    at_once=$job_count
    # qemu drops the interface of multicast options. What the tests send to loopback would leave the machine.
    # And the leak sanitizer cannot stop the threads of a program in qemu.
    ctest=(env LSAN_OPTIONS=detect_leaks=0 unshare --map-root-user --net sh -c
      'ip link set lo up && ip route add 224.0.0.0/4 dev lo src 127.0.0.1 && exec ctest "$@"' ctest)
  fi
  local processors="$root/build/$preset/processors.json"  # ctest changes its folder
  printf '{"version": {"major": 1, "minor": 0}, "local": [{"processors": [{"id": "0", "slots": %d}]}]}\n' "$job_count" >"$processors"
  # The consumer tests build programs of their own and must find the same compiler cache.
  ASAN_OPTIONS="${ASAN_OPTIONS:-detect_stack_use_after_return=1:strict_string_checks=1:handle_sigill=1}" \
    UBSAN_OPTIONS="${UBSAN_OPTIONS:-print_stacktrace=1}" \
    TSAN_OPTIONS="${TSAN_OPTIONS:-halt_on_error=1:second_deadlock_stack=1}" \
    for_compilers without_randomized_addresses "$preset" "${ctest[@]}" --test-dir "build/$preset" --output-on-failure --progress \
    --no-tests=error --timeout 300 -j "$at_once" --resource-spec-file "$processors" "$@" </dev/null ||
    fail "tests of $preset failed, or none of this tier matched (--tier all has the others); see above"
}
