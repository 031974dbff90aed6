# shellcheck shell=bash disable=SC2154  # ./dev sets the variables
# ./dev fuzz: libFuzzer for all decoders. ./dev reads this file.

# fuzz_target <program> <target> <minutes>: runs one fuzz target, and prints one line about it.
fuzz_target() {
  local program="$1" name="$2" inputs="build/fuzz/inputs/$2" log="build/fuzz/inputs/$2.log" verdict='no finding' count place=/tmp
  mkdir -p "$inputs" build/fuzz/findings
  [[ ! -w /dev/shm ]] || place=/dev/shm  # some decoders read files, which should not wait for a disk
  TMPDIR="$place" "$program" --target="$name" "$inputs" -max_total_time="$(($3 * 60))" -timeout=10 -max_len=16384 \
    -print_final_stats=1 -artifact_prefix="build/fuzz/findings/$name-" >"$log" 2>&1 || verdict="FAILED: see $log"
  count="$(sed -n 's/^stat::number_of_executed_units: *//p' "$log")"
  printf '%-22s %12s inputs in %d min: %s\n' "$name" "${count:-0}" "$3" "$verdict"
  [[ "$verdict" == 'no finding' ]]
}

command_fuzz() {
  local minutes=2 names=() known=() name failed=''
  while (($#)); do
    case "$1" in
      --minutes)
        [[ "${2:-}" =~ ^[1-9][0-9]*$ ]] || wrong_use "--minutes takes a number from 1 on, not '${2:-}'"
        minutes="$2"
        shift 2
        ;;
      -*) wrong_use "fuzz takes targets and --minutes, not '$1'" ;;
      *)
        names+=("$1")
        shift
        ;;
    esac
  done
  build fuzz artillery_fuzz
  local program=build/fuzz/tests/fuzz/artillery_fuzz
  mapfile -t known < <("$program" --list)
  for name in "${names[@]}"; do
    [[ " ${known[*]} " == *" $name "* ]] || wrong_use "there is no fuzz target '$name'; there are: ${known[*]}"
  done
  ((${#names[@]})) || names=("${known[@]}")
  for name in "${names[@]}"; do fuzz_target "$program" "$name" "$minutes" || failed=yes; done
  [[ -z "$failed" ]] || fail "a decoder failed; tests/fuzz/README.md says what to do"
}
