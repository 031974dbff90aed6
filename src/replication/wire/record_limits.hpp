#pragma once

#include <cstddef>
#include <cstdint>
#include <string>

#include "replication/chain/sessions.hpp"
#include "replication/wire/record.hpp"

// What replicas of older releases take in one record. They close a stream that brings more.

namespace artillery::replication {

/// Returns how many effects a peer that speaks this version takes in one record.
[[nodiscard]] std::size_t effects_of_version(std::uint8_t speaks) noexcept;
/// Drops the outcomes that a peer which takes `effects_taken` effects cannot read. If a client repeats such a write, it
/// gets `outcome_unknown`.
void drop_large_outcomes(std::size_t effects_taken, session_row& of) noexcept;
/// Whether such a peer can decode this record.
[[nodiscard]] bool takes_record(std::size_t effects_taken, const record& next) noexcept;
/// Returns why a chain must not get this new record. Empty if it may.
[[nodiscard]] std::string objection_of_older(std::size_t effects_taken, std::size_t value_size_max, const record& next);

}  // namespace artillery::replication
