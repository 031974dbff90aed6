#pragma once

#include <string>
#include <vector>

#include "arguments.hpp"
#include "console.hpp"
#include "room.hpp"

namespace simulator {

/// Exit codes: no violation; a violation, or too little work done.
constexpr int sound = 0;
constexpr int unsound = 1;

/// Runs a command line, and returns the exit code.
[[nodiscard]] int run_command(const std::vector<std::string>& words, const std::vector<room>& rooms,
                              const console& where);

[[nodiscard]] int run(const seeds_arguments& given, const std::vector<room>& rooms, const console& where);
[[nodiscard]] int run(const shrink_arguments& given, const std::vector<room>& rooms, const console& where);
[[nodiscard]] int run(const expected_arguments& given, const std::vector<room>& rooms, const console& where);
[[nodiscard]] int run(const mutants_arguments& given, const std::vector<room>& rooms, const console& where);

/// The command that runs this seed again.
[[nodiscard]] std::string replay_command(const std::string& room, std::uint64_t seed,
                                         const artillery::sim::run_options& fixed, const std::string& mutant);

/// The command that shrinks it. `expected`: the name of an expected failure; empty for a violation.
[[nodiscard]] std::string shrink_command(const std::string& room, std::uint64_t seed,
                                         const artillery::sim::run_options& fixed, const std::string& mutant,
                                         const std::string& expected = {});

/// Activates a mutant for the rest of the process, or none if `mutant` is empty.
void plant(const room& where, const std::string& mutant);

}  // namespace simulator
