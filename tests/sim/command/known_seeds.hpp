#pragma once

#include <cstdint>
#include <map>
#include <string>

#include "room.hpp"

/// The seeds that last found the mutants: a file for each kind of simulation, with a line for each
/// mutant: its name, a seed, and an optional comment after `#`. These seeds are tried first, which saves the search
/// through thousands of seeds.
namespace simulator {

using known_seeds = std::map<std::string, std::uint64_t>;

/// `<folder>/<room>.mutants.txt`
[[nodiscard]] std::string known_seeds_file(const std::string& folder, const std::string& room);
/// Returns nothing if the file does not exist. Throws `tool::failure` if a line is invalid or names an unknown mutant.
[[nodiscard]] known_seeds read_known_seeds(const std::string& file, const room& where);
[[nodiscard]] std::string known_seed_text(const std::string& mutant, std::uint64_t seed);
/// Writes `found` to the file. Replaces the lines of these mutants, or appends them, and keeps all other lines.
void write_known_seeds(const std::string& file, const room& where, const known_seeds& found);

}  // namespace simulator
