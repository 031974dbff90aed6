#!/usr/bin/env bash
# Checks the installed shared library: its SONAME, its exports, and a C program built with pkg-config's flags.
# Usage: c-library.sh <prefix of the installed library> <folder for the program>
set -euo pipefail
for program in pkg-config cc nm objdump; do
  type "$program" >/dev/null 2>&1 || { echo "skipped: this machine has no $program"; exit 77; }
done
library=$(find "$1" -name libartillery_c.so)
[[ $(objdump -p "$library") =~ SONAME\ +libartillery_c\.so\.0$'\n' ]] || { echo "the SONAME has changed"; exit 1; }

declared=$(sed -nE 's/^[a-z].*[ *](artillery_[a-z_]+)\(.*/\1/p' "$1/include/artillery.h" | sort)
exported=$(nm -D --defined-only "$library" | awk '$2 != "A" { sub(/@.*/, "", $3); print $3 }' | sort)
diff <(echo "$declared") <(echo "$exported") || { echo "the header (<) and the exports (>) differ"; exit 1; }

mkdir -p "$2"
read -ra flags <<<"$(PKG_CONFIG_PATH=$(dirname "$library")/pkgconfig pkg-config --cflags --libs artillery-c)"
cc -std=c99 -pedantic-errors "$(dirname "${BASH_SOURCE[0]}")/installed/c.c" "${flags[@]}" -o "$2/c"
LD_LIBRARY_PATH=$(dirname "$library") timeout 60 "$2/c"
