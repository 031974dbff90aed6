#!/usr/bin/env bash
# Checks that an ordinary build has no fail points: neither the installed files nor a program that uses the macros.
# Usage: no-fail-points.sh <prefix of the installed library> <compiler command…>
set -euo pipefail
prefix=$1
shift
mapfile -t files < <(find "$prefix" -name 'libartillery_*.a' -o -path '*/bin/artillery')
((${#files[@]} > 3))
found=$(nm -AC "${files[@]}" 2>/dev/null | grep -F fail_p || true)
found+=$("$@" -std=c++20 -Wall -Wextra -Wpedantic -Werror -I "$prefix/include" -x c++ -S -o - - <<'CODE' | grep -E 'fail_p|shop\.' || true
#include <artillery/fail_point.hpp>
int sync_orders(int file) {
  ARTILLERY_FAIL_POINT("shop.crash");
  ARTILLERY_FAIL_POINT("shop.sync", return -1);
  ARTILLERY_TORN_WRITE("shop.append", 5, [&](unsigned long part) { sync_orders(int(part)); });
  return file;
}
CODE
)
[[ -z $found ]] || { printf 'left of the fail points:\n%s\n' "$found" | head -n 20; exit 1; }
