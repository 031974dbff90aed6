# shellcheck shell=bash disable=SC2034  # ./dev uses the lists
# Installs what the commands of ./dev need: by apt, or else from conda-forge. ./dev reads this file.

# Packages of Debian and Ubuntu. Of the names in "a|b", the first one that the system offers is installed.
packages_compiler="g++ cmake"
packages_demo="ninja-build ccache libasio-dev libcereal-dev libcli11-dev nlohmann-json3-dev"
packages_test="$packages_demo mold pkgconf libcatch2-dev|catch2 libssl-dev liblmdb-dev libnghttp2-dev"
packages_test+=" libsqlite3-dev librocksdb-dev libtorrent-rasterbar-dev libcurl4-openssl-dev libboost-dev python3 iproute2"
packages_bench="$packages_test libbenchmark-dev"
packages_clang="clang-22 libclang-rt-22-dev"
packages_aarch64="g++-aarch64-linux-gnu qemu-user"
packages_format="clang-format-22"
packages_tidy="clang-tidy-22"
packages_script_lint="flake8 mypy shellcheck"
packages_plot="gnuplot-nox"
packages_namespaces="iproute2 iptables nftables dnsmasq-base procps curl"
packages_clusters="python3 iproute2 strace"
packages_mdns="libavahi-client3 libavahi-core7 libdaemon0 dbus-daemon python3-zeroconf"
packages_redis="libatomic1 libjemalloc2 liblzf1 libssl3t64|libssl3 libsystemd0"
packages_raft="libraft-dev libuv1-dev"
packages_zeromq="libzmq3-dev"
packages_pip="python3-pip python3-setuptools python3-wheel"
packages_pages="zsh fish mandoc"
packages_site="mkdocs python3-pymdownx python3-yaml doxygen"
packages_site_colours="python3-pygments" # the tests build the site without it, too
packages_released="libcpp-httplib-dev" # for --http of release 0.3
packages_browser="python3 chromium"
packages_confinement="systemd libseccomp2"
packages_debian="dpkg-dev file"
packages_clean_root="mmdebstrap debian-archive-keyring systemd-container"
packages_peers="golang-go golang-github-hashicorp-memberlist-dev golang-github-hashicorp-serf-dev $packages_namespaces"

conda_prefix="$PWD/build/conda"

# ---- where packages come from ----------------------------------------------------------------------------------------

# Whether apt has the libraries: from Debian 12 and Ubuntu 24.04 on, and in systems that build on these.
has_current_apt() {
  command -v apt-get >/dev/null && command -v dpkg-query >/dev/null &&
    ! grep -qsE '^(VERSION|UBUNTU)_CODENAME="?(stretch|buster|bullseye|bionic|focal|jammy)' /etc/os-release
}

# is_at_least <version> <text that contains a version>
is_at_least() { [[ "$2" =~ [0-9]+(\.[0-9]+)* ]] && sort -VC <<<"$1"$'\n'"${BASH_REMATCH[0]}"; }

is_current_gxx() { is_at_least 16 "$("$1" -dumpversion 2>/dev/null)"; }
has_current_gxx() { is_current_gxx g++; }
has_current_cmake() { is_at_least 4.4 "$(cmake --version 2>/dev/null)"; }

# In a shell, `micromamba` and `conda` are often functions. The variables then name the programs.
conda_program() {
  local program
  for program in micromamba "${MAMBA_EXE:-}" mamba conda "${CONDA_EXE:-}"; do
    [[ -z "$program" ]] || ! command -v "$program" || return 0
  done
  return 1
}

# Prints apt, conda, or system if ./dev can only use what is installed.
package_source() {
  case "${ARTILLERY_PACKAGES:-}" in
    apt | conda | system) echo "$ARTILLERY_PACKAGES" ;;
    "")
      if [[ -f "$conda_prefix/requested-packages" ]]; then
        echo conda
      elif has_current_apt && has_current_gxx && has_current_cmake; then
        echo apt
      elif conda_program >/dev/null; then
        echo conda
      elif has_current_apt; then
        echo apt
      else
        echo system
      fi
      ;;
    *) wrong_use "ARTILLERY_PACKAGES must be apt, conda or system, not '$ARTILLERY_PACKAGES'" ;;
  esac
}

may_use_apt() { has_current_apt && [[ "$(package_source)" != system ]]; }

# need_toolchain <demo|test|bench>: the compiler and the libraries for that command. Each includes those before it.
need_toolchain() {
  local list="packages_$1"
  case "$(package_source)" in
    apt) need_apt_compiler && need "${!list}" ;;
    conda) need_conda_toolchain "$1" ;;
    system) need_system_toolchain "$1" ;;
  esac
}

# ---- apt -------------------------------------------------------------------------------------------------------------

is_installed() { [[ "$(dpkg-query -W -f='${db:Status-Status}\n' "$1" 2>/dev/null)" == installed* ]]; }

# missing_packages <entry…>: those entries of which no name is installed, one on a line.
missing_packages() {
  local entry name
  for entry in "$@"; do
    for name in ${entry//|/ }; do
      if is_installed "$name"; then continue 2; fi
    done
    echo "$entry"
  done
}

# offered_packages <entry…>: for each entry the first name that apt offers, or else the last one.
offered_packages() {
  local entry name
  for entry in "$@"; do
    for name in ${entry//|/ }; do
      [[ "$entry" == *"|"* && "$(LC_ALL=C apt-cache policy "$name")" != *"Candidate: "[0-9]* ]] || break
    done
    echo "$name"
  done
}

# need <list of packages…>: makes sure they are there. No apt command runs when they are.
need() {
  local wanted missing names
  read -ra wanted <<<"$*"
  if ! may_use_apt; then
    say "dev: without apt, these packages are not installed; what needs them may be skipped or fail: ${wanted[*]}"
    return
  fi
  mapfile -t missing < <(missing_packages "${wanted[@]}")
  ((${#missing[@]})) || return 0
  mapfile -t names < <(offered_packages "${missing[@]}")
  [[ -z "${ARTILLERY_NO_INSTALL:-}" ]] ||
    fail "packages are missing, and ARTILLERY_NO_INSTALL is set; as root: apt-get install ${names[*]}"
  local as_root=()
  if ((EUID != 0)); then
    command -v sudo >/dev/null || fail "packages are missing, and there is no sudo; as root: apt-get install ${names[*]}"
    as_root=(sudo)
  fi
  local apt=("${as_root[@]}" env DEBIAN_FRONTEND=noninteractive apt-get -q -o DPkg::Lock::Timeout=300)
  if compgen -G '/var/lib/apt/lists/*_Packages*' >/dev/null; then
    say "dev: installing ${names[*]}"
    if "${apt[@]}" install -y --no-install-recommends "${names[@]}" >&2; then return; fi
    say "dev: the package lists may be old; updating them and trying once more"
  fi
  "${apt[@]}" update >&2 || fail "apt-get update failed; see above (network? /etc/apt/sources.list?)"
  mapfile -t names < <(offered_packages "${missing[@]}")
  say "dev: installing ${names[*]}"
  "${apt[@]}" install -y --no-install-recommends "${names[@]}" >&2 || fail "apt-get could not install: ${names[*]}"
}

# Only the newest systems have these versions in apt. Elsewhere they come from another source, and are on the PATH.
need_apt_compiler() {
  if has_current_gxx && has_current_cmake; then return; fi
  need "$packages_compiler"
  if has_current_gxx && has_current_cmake; then return; fi
  fail "artillery needs g++ 16 and CMake 4.4, and this system's apt has older ones. Put newer ones on the PATH." \
    "Or install micromamba or conda: ./dev then takes everything from conda-forge."
}

# unpack <folder> <package…>: for packages that would start a daemon if they were installed.
unpack() {
  [[ -d "$1" ]] || { may_use_apt && [[ -z "${ARTILLERY_NO_INSTALL:-}" ]] && tests/peers/unpack.sh "$@"; }
}

need_avahi() { (need "$packages_mdns") && may_use_apt && tests/peers/avahi.sh prepare build/avahi; }

unpack_storage_peers() { unpack build/storage-peers redis-server redis-tools etcd-server etcd-client; }

need_storage_peers() { (need "$packages_namespaces" "$packages_redis") && unpack_storage_peers; }

# need_for_tier <system|long>: the outside programs that these tests use. A test whose program is missing is skipped.
need_for_tier() {
  (need "$packages_browser") || true
  if [[ "$1" == long ]]; then
    (need "$packages_released") || true # this tier builds the released commands, which other checks reuse
    return
  fi
  local packages=("$packages_redis" "$packages_pip" "$packages_pages" "$packages_site" "$packages_confinement" openssl xz-utils)
  # Without root, the tests that make network namespaces are skipped.
  if ((EUID == 0)); then packages+=("$packages_namespaces" "$packages_mdns"); fi
  (need "${packages[@]}") || true
  (need "$packages_clang") || true # builds a released command faster than g++
  if ((EUID == 0)); then need_avahi || true; fi
  unpack build/prometheus prometheus || say "dev: promtool is missing, so its test is skipped"
  unpack_storage_peers || say "dev: etcd is missing, so its tests are skipped"
  if conda_program >/dev/null; then (conda_install "$PWD/build/kubernetes" kubernetes-helm) || true; fi
  unpack build/redis-clients redis-tools python3-redis python3-async-timeout python3-deprecated python3-packaging \
    python3-wrapt || true
}

# ---- conda-forge -----------------------------------------------------------------------------------------------------

# conda_install <prefix> <package…>: creates that environment, or adds the packages that were not asked for before.
conda_install() {
  local prefix="$1" record="$1/requested-packages" program verb=create package missing=()
  shift
  for package in "$@"; do grep -qsxF "$package" "$record" || missing+=("$package"); done
  ((${#missing[@]})) || return 0
  [[ -z "${ARTILLERY_NO_INSTALL:-}" ]] ||
    fail "packages of conda-forge are missing in $prefix, and ARTILLERY_NO_INSTALL is set: ${missing[*]}"
  program="$(conda_program)" || fail "packages of conda-forge are missing, and there is neither micromamba nor conda"
  [[ ! -d "$prefix/conda-meta" ]] || verb=install
  say "dev: installing from conda-forge into $prefix: ${missing[*]}"
  "$program" "$verb" --yes --quiet --prefix "$prefix" --override-channels --channel conda-forge "${missing[@]}" >&2 ||
    fail "${program##*/} could not install these packages; see above"
  printf '%s\n' "${missing[@]}" >>"$record"
}

# Each command has a section in environment.yml, and needs the sections before its own, too.
need_conda_toolchain() {
  local packages
  mapfile -t packages < <(awk -v last="$1" '
    /^dependencies:/ { inside = 1 }
    inside && /^  # \.\/dev / { if (done) exit; done = $3 == last }
    inside && /^  - / { print $2 $3 }' environment.yml)
  conda_install "$conda_prefix" "${packages[@]}"
  [[ "$PATH" == "$conda_prefix/bin:"* ]] || export PATH="$conda_prefix/bin:$PATH"
  export CMAKE_PREFIX_PATH="$conda_prefix" PKG_CONFIG_LIBDIR="$conda_prefix/lib/pkgconfig:$conda_prefix/share/pkgconfig"
}

# ---- neither ---------------------------------------------------------------------------------------------------------

has_header() {
  local folder
  for folder in ${CMAKE_PREFIX_PATH:+${CMAKE_PREFIX_PATH//:/ }}; do
    if [[ -e "$folder/include/$1" ]]; then return 0; fi
  done
  g++ -E -x c++ - >/dev/null 2>&1 <<<"#if !__has_include(<$1>)"$'\n#error\n#endif'
}

# Looks only for what is required. The configuration names the optional libraries that it lacks.
need_system_toolchain() {
  local missing=()
  has_current_gxx || missing+=("g++ 16")
  has_current_cmake || missing+=("CMake 4.4")
  command -v ninja >/dev/null || missing+=(Ninja)
  has_header asio/version.hpp || missing+=("standalone Asio 1.22")
  has_header cereal/cereal.hpp || missing+=("cereal 1.3")
  has_header CLI/App.hpp || missing+=("CLI11 2.1")
  has_header nlohmann/json.hpp || missing+=("nlohmann-json 3.10")
  [[ "$1" == demo ]] || has_header catch2/catch.hpp || has_header catch2/catch_all.hpp || missing+=("Catch2 2.13")
  ((${#missing[@]})) || return 0
  local list
  list="$(printf '%s, ' "${missing[@]}")"
  fail "missing or too old: ${list%, }. Install these or later versions with the system's package manager." \
    "Or install micromamba or conda: ./dev then takes everything from conda-forge."
}

# ---- the command -----------------------------------------------------------------------------------------------------

command_setup() {
  (($# == 0)) || wrong_use "setup takes no arguments"
  need_toolchain bench
  need "$packages_clang" "$packages_format" "$packages_tidy" "$packages_script_lint" "$packages_plot" "$packages_peers" \
    "$packages_pip" "$packages_pages" "$packages_site" "$packages_debian" "$packages_clean_root" "$packages_browser" \
    "$packages_mdns" "$packages_redis" "$packages_raft" "$packages_zeromq" "$packages_aarch64" "$packages_released" \
    "$packages_site_colours"
  say "dev: everything is installed"
}
