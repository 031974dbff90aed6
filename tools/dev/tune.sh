# shellcheck shell=bash disable=SC2154  # ./dev sets the variables
# ./dev tune: the command with profile-guided and link-time optimization. ./dev reads this file.

tuned_command=build/tuned/tools/artillery/artillery

# Both builds use one tree, since g++ names the functions in a profile by the paths of their files.
build_tuned_with() {
  configured=${configured/ tuned/}
  # ccache does not see all that such an object depends on.
  # With a profile, g++ gives false warnings.
  CCACHE_DISABLE=1 ARTILLERY_WERROR=OFF configure tuned "-DCMAKE_CXX_FLAGS=$*"
  CCACHE_DISABLE=1 build tuned artillery
}

# Prints all that the tuned command depends on. Its version names the commit.
tuned_from() {
  git rev-parse HEAD 2>/dev/null || true
  g++ --version 2>/dev/null || true
  find CMake* cmake include src tools -type f -print0 | sort -z | xargs -0 sha256sum
}

# Does nothing if the command was already tuned from the same sources.
tune() {
  local sources scratch
  sources="$(tuned_from | sha256sum)"
  [[ ! -x $tuned_command || "$(cat build/tuned/sources 2>/dev/null)" != "$sources" ]] || return 0
  rm -rf build/tuned
  build_tuned_with -fprofile-generate
  find build/tuned -name '*.gcda' -delete
  say "dev: training the command for about two minutes"
  # The path of a socket must be short.
  scratch="$(mktemp -d)"
  tools/dev/training.py "$root/$tuned_command" "$scratch" 2>build/tuned/training.log || {
    tail -n 20 build/tuned/training.log >&2
    rm -rf "$scratch"
    fail "the training failed; its whole output is in build/tuned/training.log"
  }
  rm -rf "$scratch"
  # Threads count without locks, so the profile needs correction. Code that the training has not reached, or seldom, must
  # not be optimized for size.
  build_tuned_with -fprofile-use -fprofile-correction -fprofile-partial-training --param=hot-bb-count-ws-permille=999 \
    -flto="$job_count" -w
  echo "$sources" >build/tuned/sources
}

command_tune() {
  (($# == 0)) || wrong_use "tune takes no arguments"
  tune
  echo "$tuned_command"
}
