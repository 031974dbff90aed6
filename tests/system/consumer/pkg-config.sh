#!/usr/bin/env bash
# Builds and runs programs with nothing but pkg-config's flags, in which static libraries must be in the right order.
# Usage: pkg-config.sh <prefix of the installed library> <folder for the programs> <compiler command…>
set -euo pipefail
type pkg-config >/dev/null 2>&1 || { echo "skipped: this machine has no pkg-config"; exit 77; }
PKG_CONFIG_PATH=$(dirname "$(find "$1" -name artillery.pc)")
export PKG_CONFIG_PATH
output=$2
shift 2
sources=$(dirname "${BASH_SOURCE[0]}")/installed

rm -rf "$output"
mkdir -p "$output"
pkg-config --exists --print-errors artillery-{base,net,discovery,membership,replication,node,chains,sim,sim_driver,sim_protocols}
# node uses all modules but chains and sim. artillery stands for all but the optional ones.
packages=(artillery-base artillery-node artillery-chains artillery-sim_protocols artillery)
for optional in admin discovery_dht etcd rocksdb_store; do
  [[ ! -f $PKG_CONFIG_PATH/artillery-$optional.pc ]] || packages+=("artillery-$optional")
done
for package in "${packages[@]}"; do
  component=${package#artillery-}
  read -ra compiling <<<"$(pkg-config --cflags "$package")"
  read -ra linking <<<"$(pkg-config --libs "$package")"
  "$@" -std=c++20 -c "$sources/$component.cpp" "${compiling[@]}" -o "$output/$component.o"
  "$@" "$output/$component.o" "${linking[@]}" -o "$output/$component"
  TMPDIR=$output timeout 60 "$output/$component" >"$output/$component.txt"
  echo "$package: $(head -n 1 "$output/$component.txt")"
done

# A program with one chain has no code of the component chains, even if it links all modules.
read -ra linking <<<"$(pkg-config --libs artillery)"
"$@" "$output/node.o" "${linking[@]}" -o "$output/one_chain"
has_chains() { grep -q ' artillery::chains::' < <(nm -C --defined-only "$1"); }
has_chains "$output/chains" || { echo "the check does not find the code of chains where it is"; exit 1; }
! has_chains "$output/one_chain" || { echo "a program with one chain links code of chains"; exit 1; }
