#pragma once

#include <cstdint>
#include <optional>
#include <string>

#include "sim/protocols/history.hpp"

namespace artillery::sim {

/// Returns the piece of an upload that the users of a run send at this offset.
[[nodiscard]] std::string simulated_piece(std::uint64_t offset, std::uint64_t piece_size, std::uint64_t whole_size);

/// Checks that after each record, every large value has all its pieces with the bytes that were sent.
[[nodiscard]] std::optional<std::string> check_pieces(const journal& committed);

}  // namespace artillery::sim
