# shellcheck shell=bash disable=SC2154  # ./dev sets the variables
# ./dev wheel: the Python package with the library in it. ./dev reads this file.

command_wheel() {
  (($# == 0)) || wrong_use "wheel takes no arguments"
  need python3 "$packages_pip"
  build release artillery_c
  local python=python3
  if may_use_apt; then python=/usr/bin/python3; fi
  rm -rf build/wheel
  SOURCE_DATE_EPOCH="$(git log -1 --format=%ct 2>/dev/null || date +%s)" \
    "$python" tools/wheel/build.py build/release/src/c/libartillery_c.so build/wheel
}
