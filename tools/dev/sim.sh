# shellcheck shell=bash disable=SC2154  # ./dev sets the variables
# ./dev sim and ./dev scenarios: the programs of the simulator. ./dev reads this file.

sim_commands="chain views objects membership maps discovery relays register nodes chains operations shrink expected explore scale study nightly judge mutants"

# sim_measurement <preset> <scale|study> [args…]: this function handles --plot FILE; the program handles the rest.
sim_measurement() {
  local preset="$1" name="$2" image='' args=()
  shift 2
  while (($#)); do
    case "$1" in
      --plot)
        [[ -n "${2:-}" ]] || wrong_use "--plot takes a file: ./dev sim $name --plot $name.svg"
        image="$2"
        shift 2
        ;;
      *)
        args+=("$1")
        shift
        ;;
    esac
  done
  [[ -z "$image" ]] || need "$packages_plot"
  build "$preset" artillery_study
  local program="build/$preset/tests/sim/study/artillery_study"
  if [[ -z "$image" ]]; then
    "$program" "$name" "${args[@]}"
    return
  fi
  command -v gnuplot >/dev/null || fail "there is no gnuplot to draw with (Debian: apt-get install $packages_plot)"
  local columns
  columns="$(mktemp)"
  # shellcheck disable=SC2064  # the name as it is now
  trap "rm -f '$columns'" EXIT
  "$program" "$name" "${args[@]}" --columns "$columns"
  gnuplot -e "columns='$columns'" -e "image='$image'" "tests/sim/study/$name.gp" || fail "gnuplot could not draw $image"
  say "dev: wrote $image"
}

command_sim() {
  local preset=release
  if [[ "${1:-}" == --preset ]]; then
    is_preset "${2:-}" || wrong_use "--preset takes one of: $presets"
    preset="$2"
    shift 2
  fi
  (($#)) || wrong_use "sim needs to know what: one of $sim_commands"
  [[ " $sim_commands --help " == *" $1 "* ]] || wrong_use "sim knows $sim_commands, not '$1'"
  local program=command/artillery_simulator
  case "$1" in
    explore)
      program=artillery_explorer
      shift
      ;;
    mutants) program=command/artillery_mutants ;;
    judge)
      shift
      build "$preset" artillery_judge
      "build/$preset/tests/histories/artillery_judge" "$@"
      return
      ;;
    scale | study)
      sim_measurement "$preset" "$@"
      return
      ;;
    nightly)
      shift
      build "$preset" artillery_simulator artillery_mutants artillery_explorer
      tests/sim/nightly "build/$preset/tests/sim" "$@"
      return
      ;;
  esac
  # Only this build has mutants, and knobs that a seed can turn.
  [[ " $* " =~ \ (--mutant|operations|expected)\  ]] && program=command/artillery_mutants
  build "$preset" "${program##*/}"
  without_randomized_addresses "$preset" "build/$preset/tests/sim/$program" "$@"
}

command_scenarios() {
  build release artillery_scenarios
  build/release/tests/scenarios/artillery_scenarios "$@"
}
