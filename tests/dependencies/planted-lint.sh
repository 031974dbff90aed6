#!/usr/bin/env bash
# Shows that each check of ./dev lint but clang-tidy finds a fault in a new file, and that older files are left alone.
# shellcheck source=tests/dependencies/expect.sh
source "$(dirname "${BASH_SOURCE[0]}")/expect.sh"
lint="$source_tree/tools/dev/lint-scripts"

git init --quiet "$scratch/checkout"
cd "$scratch/checkout"
mkdir tests
echo build >.gitignore

older="$(grep -m 1 '\.py$' "$source_tree/tools/dev/unlinted.txt")"
mkdir -p "$(dirname "$older")"
echo 'import os' >"$older"
printf 'def untyped(a):\n    return a\n' >tests/new.py
succeeds "$lint"

# refused <file> <its text> <what the check says>
refused() {
  echo "$2" >"$1"
  fails "$lint"
  says "$1" "$3"
  rm "$1"
}

refused tests/unused.py 'import os' F401
refused untyped.py "$(cat tests/new.py)" no-untyped-def
refused unquoted $'#!/bin/sh\nrm $1' SC2086

printf '[{"file": "%s", "command": "g++ -o alone.o -c %s"}]' "$PWD/alone.cpp" "$PWD/alone.cpp" >compile_commands.json
echo 'std::size_t size;' >alone.cpp
fails "$source_tree/tools/dev/compile-alone.py" . alone.cpp
says 'do not compile alone' alone.cpp
sed -i '1i #include <cstddef>' alone.cpp
succeeds "$source_tree/tools/dev/compile-alone.py" .
echo "flake8, mypy, shellcheck and the compiler each found a planted fault"
