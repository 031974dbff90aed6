# shellcheck shell=bash
# Runs the parts of ./dev check, and reports on them. Every part runs, also after one failed, so that one run tells all.
# ./dev reads this file.

logs=build/check
failed_parts=()
part_table=()

# Tests and parts that may report themselves as skipped, each with a reason: patterns of ctest's names or of the parts'
# names. Any other skip fails.
allowed_skips=(
  "cluster_tests: over IPv6 members join, hear events of any size, send, ask, leave and come back" # needs ::1
  "cluster_tests: a node that starts before there is a network joins its multicast group later"    # needs root
  "chaos_tests: a process finds what it had synced after a power cut, and perhaps more"            # needs root
  "consumer: the systemd unit is valid, and confines the agent"                                    # needs systemd-analyze
  "network: *"                                       # needs root, iproute2, nftables and network namespaces
  guarantees "guarantees: */*"                       # need root, and namespaces
  split packages bare-debian debian-13 kubernetes    # need root, and namespaces
  newer-headers newest-asio ports newest libcxx aarch64 workflow # need micromamba or conda
)

is_allowed_skip() {
  local entry
  # shellcheck disable=SC2053  # entries are patterns
  for entry in "${allowed_skips[@]}"; do [[ "$1" != $entry ]] || return 0; done
  return 1
}

# only_allowed_skips <log of ctest>
only_allowed_skips() {
  local line name status=0
  while IFS= read -r line; do
    name="$(sed -E 's/^ *[0-9]+\/[0-9]+ Test +#[0-9]+: (.*[^. ]) *\.*\**(Skipped|Not Run).*$/\1/' <<<"$line")"
    if ! is_allowed_skip "$name"; then
      printf 'skipped, and not on the list in tools/dev/parts.sh: %s\n' "$line"
      status=1
    fi
  done < <(grep -aE '\*\*\*(Skipped|Not Run)|\(Disabled\)' "$1")
  return "$status"
}

# nothing_left_out <part>: a component that the build leaves out takes its tests with it, so that fails a part. Only other
# toolchains lack libraries, and only `./dev bench --peers` needs the peers.
nothing_left_out() {
  [[ "$(package_source)" == apt && ! "$1" =~ ^(newest|libcxx|aarch64)$ ]] || return 0
  ! grep -a '^-- artillery:' "$logs/$1.log" | grep -av '^-- artillery: [a-z_]* lacks the peer '
}

# Leaves out the lines about steps that went well. The log has them all.
without_progress() {
  grep -avE --line-buffered '^\[[0-9]+/[0-9]+, [0-9.]+ s\] |^ +Start +[0-9]+: |^ *[0-9]+/[0-9]+ Test +#[0-9]+: .* Passed ' || true
}

# Prints the commit, or nothing if the checkout differs from it.
checked_commit() { [[ -n "$(git status --porcelain 2>&1)" ]] || git rev-parse HEAD; }

# run_part <name>: runs the function check_<name>, keeps its output in a log, and notes its times.
run_part() {
  local name="$1" log="$logs/$1.log" verdict=ok status real user system commit TIMEFORMAT='%0R %0U %0S'
  printf '\n==== %s\n' "$name"
  commit="$(checked_commit)"
  rm -f "$logs/$name.passed"
  # The first command that fails ends a part. In a condition, bash would ignore `set -e`.
  set +e
  { time { (set -e && "check_${name//-/_}") 2>&1; }; } 2>"$logs/time" | tee "$log" | without_progress
  status=${PIPESTATUS[0]}
  set -e
  if ((status == 77)) && is_allowed_skip "$name"; then
    verdict=skipped
  elif ((status != 0)) || ! only_allowed_skips "$log" || ! nothing_left_out "$name"; then
    verdict=FAILED
    failed_parts+=("$name")
    printf '==== %s failed; its whole output is in %s\n' "$name" "$log"
  fi
  read -r real user system <"$logs/time" || true
  part_table+=("$(printf '%6d s %9d s  %-7s  %s' "${real:-0}" $((${user:-0} + ${system:-0})) "$verdict" "$name")")
  if [[ "$verdict" == ok && -n "$commit" && "$commit" == "$(checked_commit)" ]]; then
    printf '%s\n' "$commit" "${part_table[-1]}" >"$logs/$name.passed"
  fi
}

# resume_part <name>: runs a part unless it has passed at this commit.
resume_part() {
  local record="$logs/$1.passed"
  if [[ -s "$record" && "$(head -n 1 "$record")" == "$(checked_commit)" ]]; then
    part_table+=("$(tail -n 1 "$record") (in an earlier run)")
  else
    run_part "$1"
  fi
}

report_parts() {
  printf '\n==== %d s in all\n%8s %11s\n' "$SECONDS" time processor
  printf '%s\n' "${part_table[@]}"
  if ((${#failed_parts[@]})); then printf '\n==== FAILED: %s\n' "${failed_parts[*]}"; else printf '\n==== no part failed\n'; fi
}
