#pragma once

#include <array>
#include <cstdint>
#include <string_view>

#include "worlds/membership/membership_study.hpp"

namespace study {

/// The active parts of the protocol.
enum class protocol : std::uint8_t {
  swim,       ///< SWIM: probes, indirect probes, and suspicions of fixed length
  lifeguard,  ///< also Lifeguard: local health, and suspicions that get shorter when confirmed
  whole       ///< also the detection of pauses of the own process
};

inline constexpr std::array all_protocols{protocol::swim, protocol::lifeguard, protocol::whole};

[[nodiscard]] std::string_view to_string(protocol which) noexcept;

/// Runs a plan with these parts. Only for programs built with mutants.
[[nodiscard]] artillery::sim::study_figures run_protocol(protocol which, std::uint64_t seed,
                                                         artillery::sim::study_plan plan);

}  // namespace study
