# shellcheck shell=bash disable=SC2154  # ./dev sets the variables
# The parts of ./dev check. CONTRIBUTING.md says which change needs which. ./dev reads this file.

# In the order in which they run. The function check_<name> is the part.
check_parts=(
  "demo           ./dev demo"
  "test           ./dev test: the fast tier"
  "system         the system tier: installed package, released programs and data, networks, guides, crashes, six cells of guarantees"
  "seeds          the first tenth of the simulator's fixed seeds, a short run of the generator, its expected failures and its mutants"
  "format         ./dev format --check"
  "lint           ./dev lint"
  "compile-alone  every source compiles without a unity build; lint tries only those that changed"
  "sanitizers     the short form of asan and tsan: the decoders, and whole nodes that start, work and end"
  "node-mutants   the short form of mutants: those of whole nodes, many chains and shared state"
  "guarantees     every fault scenario in every configuration, with real processes"
  "asan           the fast tier with clang++ and the address and undefined behaviour sanitizers"
  "tsan           the tests with threads under the thread sanitizer"
  "newer-headers  the files that depend most on a library, with conda-forge's newest version of it"
  "newest-asio    the tests of embedding, with conda-forge's newest Asio and the address sanitizer"
  "release        the fast and the system tier, optimized"
  "long           the long tier: explorer, histories, tools of the simulator, the live page; also with sanitizers"
  "upgrades       rolling upgrades from each release"
  "more-seeds     all fixed seeds, and seeds that never ran before"
  "mutants        the simulator finds every mutant"
  "traces         g++ and clang++ give the same traces"
  "split          a cluster that is split for two minutes"
  "failovers      watches over 100 failovers of real processes"
  "kubernetes     the Helm chart with a real control plane, and agents in namespaces"
  "packages       the Debian packages in a clean Debian"
  "tuned          the same with the command of ./dev tune"
  "bare-debian    README's program from the package and by FetchContent, and the wheel, in a bare Debian 12 and 13"
  "ports          the port for vcpkg and the recipe for Conan"
  "debian-13      README's two commands in a bare Debian 13"
  "newest         README's two commands with conda-forge's newest compiler and libraries"
  "libcxx         the fast tier with conda-forge's newest clang++ and libc++"
  "aarch64        the fast tier for aarch64, under qemu-user"
  "workflow       actionlint"
)

# ---- tests -----------------------------------------------------------------------------------------------------------

check_demo() { ./dev demo; }
check_test() { ./dev test; }
check_system() { ./dev test --tier system; }
check_asan() { ./dev test asan --tier fast; }
check_tsan() { ./dev test tsan; }
check_format() { ./dev format --check; }
check_compile_alone() { compile_alone; }
check_upgrades() { ./dev test release --tier long -L upgrade; }
check_split() { ./dev endurance split; }
check_failovers() { ./dev endurance model failovers 100; }
check_packages() { ./dev package --test; }
check_tuned() { ./dev package --tuned --test; }

# test_programs <preset> <program…>
test_programs() {
  build "$@"
  run_tests "$1" -R "^($(IFS='|' && echo "${*:2}")): "
}

check_sanitizers() {
  test_programs asan-short fuzz_tests start_and_end_tests chains_tests admin_tests
  test_programs tsan-short start_and_end_tests chains_tests admin_tests
}

check_guarantees() {
  ((EUID == 0)) || skip "runs this check without root"
  need_storage_peers
  ./dev build quick embedded_node
  python3 -B tests/system/guarantees/run.py
}

check_kubernetes() {
  ((EUID == 0)) || skip "runs this check without root"
  skip_without_conda
  need "$packages_namespaces" "$packages_released" python3-yaml openssl
  need_storage_peers
  conda_install "$root/build/kubernetes" kubernetes-helm kubernetes-server kubernetes-client
  ./dev build release artillery
  tests/system/released/build-agent.sh 0a508c66 build/released/0a508c66
  rm -rf "$logs/kubernetes" # the pods of an earlier run had the same names
  tests/system/kubernetes/run.py --artillery build/release/tools/artillery/artillery \
    --released build/released/0a508c66/artillery --logs "$logs/kubernetes"
}

check_lint() {
  ./dev lint
  tests/dependencies/planted-lint.sh
}

check_release() {
  ./dev test release -LE '^long$'
  ./dev build release artillery_benchmarks
}

check_long() {
  ./dev test release --tier long -LE upgrade
  ./dev test asan -L '^(system|long)$'
}

# ---- the simulator ---------------------------------------------------------------------------------------------------

# A chain with views that change takes ten times as long for a seed as one without.
sim_kinds=(membership maps chain discovery relays register views objects nodes chains)
# These numbers are the floors of testing depth, not targets.
declare -A fixed_seeds=([membership]=2000 [chain]=2000 [discovery]=2000 [relays]=1000 [register]=1000 [views]=1000 [objects]=300
  [nodes]=1200 [chains]=120 [maps]=1000)
declare -A fresh_seeds=([membership]=500 [chain]=500 [discovery]=500 [relays]=250 [register]=250 [views]=250 [objects]=100
  [nodes]=250 [chains]=100 [maps]=250)
# A build with sanitizers takes far longer for a seed. These are also its only seeds, since its tests leave seeds out.
declare -A compared_seeds=([membership]=100 [chain]=100 [discovery]=100 [relays]=40 [register]=40 [views]=40 [objects]=10
  [nodes]=20 [chains]=3 [maps]=40)
# Each mutant is found within this many seeds. The seeds that are noted for them are tried first.
mutant_seeds_max=12000

simulator=tests/sim/command/artillery_simulator
simulator_with_knobs=tests/sim/command/artillery_mutants

# finds_mutant <simulator> <mutant of the world operations> <seed>
finds_mutant() {
  [[ "$("$1" operations --mutant "$2" --seed "$3")" != *" is broken: "* ]] || return 0
  echo "seed $3 no longer finds $2. Look for another: ./dev sim mutants operations --mutant $2 --record"
  return 1
}

check_seeds() {
  local kind status=0
  ./dev build quick artillery_simulator artillery_mutants
  for kind in "${sim_kinds[@]}"; do "build/quick/$simulator" "$kind" --first 1 --seeds $((fixed_seeds[$kind] / 10)) || status=1; done
  "build/quick/$simulator_with_knobs" operations --seeds 30 || status=1
  "build/quick/$simulator_with_knobs" expected || status=1
  export -f finds_mutant
  grep -v '^#' tests/sim/corpus/operations.mutants.txt |
    xargs -P "$job_count" -L 1 bash -c 'finds_mutant "$@"' - "build/quick/$simulator_with_knobs" || status=1
  return "$status"
}

check_node_mutants() {
  local kind status=0
  ./dev build quick artillery_mutants
  for kind in nodes maps chains; do
    "build/quick/$simulator_with_knobs" mutants "$kind" --seeds-max "$mutant_seeds_max" || status=1
  done
  "build/quick/$simulator_with_knobs" mutants views --mutant lease_ignores_slew --seeds-max 30 || status=1
  return "$status"
}

check_more_seeds() {
  local kind status=0 first=$((1000000 + RANDOM * 32768 + RANDOM))
  for kind in "${sim_kinds[@]}"; do ./dev sim "$kind" --first 1 --seeds "${fixed_seeds[$kind]}" || status=1; done
  ./dev sim operations --seeds 1000 || status=1
  echo "fresh seeds from $first on"
  for kind in "${sim_kinds[@]}"; do ./dev sim "$kind" --first "$first" --seeds "${fresh_seeds[$kind]}" || status=1; done
  ./dev sim operations --first "$first" --seeds 250 || status=1
  return "$status"
}

check_mutants() {
  local kind status=0
  for kind in "${sim_kinds[@]}" operations; do ./dev sim mutants "$kind" --seeds-max "$mutant_seeds_max" || status=1; done
  return "$status"
}

# The same seeds must give the same traces with g++ and optimization, and with clang++ and sanitizers.
check_traces() {
  local kind preset seeds
  for kind in "${sim_kinds[@]}"; do
    seeds=${compared_seeds[$kind]}
    for preset in release asan; do
      ./dev sim --preset "$preset" "$kind" --seeds "$seeds" --hashes >"$logs/$kind.$preset.out"
      grep -E '^seed [0-9]+ trace ' "$logs/$kind.$preset.out" >"$logs/$kind.$preset.hashes"
      (($(wc -l <"$logs/$kind.$preset.hashes") == seeds)) || fail "$kind, $preset: not $seeds hashes were printed"
    done
    diff "$logs/$kind.release.hashes" "$logs/$kind.asan.hashes" || fail "$kind: g++ and clang++ disagree on the seeds above"
    echo "$kind: $seeds seeds give the same trace with g++ and with clang++"
  done
}

# ---- other toolchains ------------------------------------------------------------------------------------------------

skip() {
  echo "skipped: this machine $*"
  exit 77
}

skip_without_conda() { conda_program >/dev/null || skip "has neither micromamba nor conda"; }

# copy_checkout <new folder>: the files of this checkout as they are now, without its build trees.
copy_checkout() {
  rm -rf "$1"
  mkdir -p "$1"
  git ls-files -z --cached --others --exclude-standard | tar --null --ignore-failed-read -T - -c | tar -x -C "$1"
}

check_newer_headers() {
  skip_without_conda
  # RocksDB needs OpenSSL 3, so one environment cannot hold the newest of both.
  conda_install "$root/$logs/newer-libraries" asio catch2 cli11 libcurl rocksdb
  conda_install "$root/$logs/newer-openssl" 'openssl>=4'
  ./dev build quick artillery_base
  tests/dependencies/newer-headers.sh build/quick "$logs/newer-libraries/include" "$logs/newer-openssl/include"
}

check_newest_asio() {
  skip_without_conda
  conda_install "$root/$logs/newest-asio" asio
  local tree="$logs/newest-asio/tree"
  need_for_preset asan-short
  cmake --preset asan-short -B "$tree" -DAsio_INCLUDE_DIR="$root/$logs/newest-asio/include"
  cmake --build "$tree" -j "$job_count" --target contract_tests embedding_tests
  ctest --test-dir "$tree" --tests-regex '^(contract|embedding)_tests' --no-tests=error --output-on-failure \
    -j "$job_count"
}

check_bare_debian() {
  ((EUID == 0)) || skip "runs this check without root"
  need mmdebstrap debian-archive-keyring
  ./dev package
  ./dev wheel
  tests/system/packages/bare-debian.sh bookworm build/wheel/*.whl build/packages/libartillery-dev_*.deb
  tests/system/packages/bare-debian.sh trixie build/wheel/*.whl
}

check_ports() {
  skip_without_conda
  local tool
  for tool in vcpkg conan; do
    conda_install "$root/$logs/$tool" "$tool"
    tests/system/packages/package-managers.sh "$tool" "$logs/$tool" discovery tls
  done
}

check_debian_13() {
  ((EUID == 0)) || skip "runs this check without root"
  need mmdebstrap debian-archive-keyring
  local system="$logs/debian-13"
  rm -rf "$system"
  apt-config dump Acquire >"$logs/apt.conf"
  mmdebstrap --quiet --mode=root --variant=minbase --dpkgopt=force-unsafe-io --aptopt="$logs/apt.conf" trixie "$system"
  copy_checkout "$system/artillery"
  tests/system/packages/add-toolchain.sh "$system"
  tools/dev/in-root "$system" sh -c 'apt-get -q update && apt-get -q -y install g++ && cd /artillery && ./dev demo && ./dev test'
}

check_newest() {
  skip_without_conda
  copy_checkout "$logs/newest"
  export ARTILLERY_PACKAGES=conda ARTILLERY_WERROR=ON
  "$logs/newest/dev" demo
  "$logs/newest/dev" test
  ! grep -v libtorrent "$logs/newest/build/quick/configure.log" | grep '^-- artillery:' ||
    fail "conda-forge has all libraries but libtorrent, so nothing else may be left out"
}

check_libcxx() {
  skip_without_conda
  copy_checkout "$logs/libcxx"
  # conda-forge's Catch2 3 is a library for libstdc++. Version 2 is one header.
  sed -i 's/^  - catch2 .*/  - catch2 <3\n  - clangxx\n  - libcxx-devel/' "$logs/libcxx/environment.yml"
  ARTILLERY_PACKAGES=conda ARTILLERY_WERROR=ON "$logs/libcxx/dev" test libcxx --tier fast
}

check_aarch64() {
  skip_without_conda
  need "$packages_aarch64"
  is_current_gxx aarch64-linux-gnu-g++ || skip "has no g++ 16 for aarch64"
  # The qemu of Debian 12 lacks options of multicast.
  conda_install "$root/$logs/qemu" qemu-execve-aarch64
  mkdir -p "$logs/qemu/path"
  ln -sf ../bin/qemu-execve-aarch64 "$logs/qemu/path/qemu-aarch64"
  # The system cannot run the programs of this build by itself, so tests that start one are left out.
  local start_programs='^(tool|tool_process_tests|python): |^example: .*[.]py$|^discovery_beacon_tests: .*process'
  start_programs+='|^fail_point_tests: the variable'
  # qemu has neither SO_RXQ_OVFL nor IPV6_MULTICAST_IF.
  local need_options='^net_tests: datagrams that arrive (while the receive buffer|faster than)|a link-local group without an interface is joined'
  PATH="$root/$logs/qemu/path:$PATH" ./dev test aarch64 --tier fast -E "$start_programs|$need_options"
}

check_workflow() {
  skip_without_conda
  conda_install "$root/$logs/actionlint" actionlint
  "$logs/actionlint/bin/actionlint"
  echo "actionlint found nothing"
}

# ---- the command -----------------------------------------------------------------------------------------------------

command_check() {
  local names=("${check_parts[@]%% *}") name runner=run_part
  if [[ "$*" == --list ]]; then
    printf '%s\n' "${check_parts[@]}"
    return
  fi
  if [[ "${1:-}" == --resume ]]; then
    runner=resume_part
    shift
    [[ -n "$(checked_commit)" ]] || fail "--resume needs a git checkout without changes: commit or stash them"
  fi
  for name in "$@"; do
    [[ " ${names[*]} " == *" $name "* ]] || wrong_use "check has no part '$name'; it has: ${names[*]}"
  done
  local wanted=" ${*:-${names[*]}} "
  exec </dev/null
  mkdir -p "$logs"
  for name in "${names[@]}"; do
    [[ "$wanted" != *" $name "* ]] || "$runner" "$name"
  done
  report_parts
  # Last, the closing lines of the main test run.
  [[ "$wanted" != *" test "* ]] || sed -n '/^[0-9]*% tests passed/,$p' "$logs/test.log"
  ((${#failed_parts[@]} == 0))
}
