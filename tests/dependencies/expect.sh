# shellcheck shell=bash
# What the scripts of this folder share: the checkout, a scratch folder, and checks of a command's output.
set -euo pipefail

# shellcheck disable=SC2034
source_tree="$(realpath "$(dirname "${BASH_SOURCE[0]}")/../..")"
scratch="$(mktemp -d)"
trap 'rm -rf "$scratch"' EXIT
CXX="${CXX:-g++}"

wrong() {
  cat "$scratch/output"
  echo "wrong: $*"
  exit 1
}

succeeds() { "$@" >"$scratch/output" 2>&1 || wrong "this failed: $*"; }
fails() { ! "$@" >"$scratch/output" 2>&1 || wrong "this succeeded: $*"; }

# says <text…>: the output of the last command has each text. CMake breaks long lines, so line ends count as blanks.
says() {
  local text all
  all="$(tr -s ' \n' ' ' <"$scratch/output")"
  for text in "$@"; do [[ "$all" == *"$text"* ]] || wrong "the output lacks '$text'"; done
}

# fake_asio <folder> <ASIO_VERSION>: an Asio that has only its version.
fake_asio() {
  mkdir -p "$1/asio"
  printf '#ifndef ASIO_VERSION_HPP\n#define ASIO_VERSION_HPP\n#define ASIO_VERSION %s\n#endif\n' "$2" >"$1/asio/version.hpp"
}
