#pragma once

#include <array>
#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

namespace peers {

/// The libraries whose nodes are measured. Those with `_20ms` gossip every 20 ms instead of every 200 ms.
enum class library : std::uint8_t { ours, memberlist, serf, memberlist_20ms, serf_20ms };

inline constexpr std::array all_libraries{library::ours, library::memberlist, library::serf, library::memberlist_20ms,
                                          library::serf_20ms};

/// The name in messages and file names.
[[nodiscard]] std::string_view to_string(library of) noexcept;

/// The name in results.
[[nodiscard]] std::string system_of(library of);

/// The program that runs a node of that library.
[[nodiscard]] std::string program_of(library of);

/// The command line that starts a node. `place` is its address and port.
[[nodiscard]] std::vector<std::string> command_of(library of, const std::string& name, const std::string& place);

/// Returns the same library with its default settings.
[[nodiscard]] library with_defaults(library of) noexcept;

/// The event that nodes report when a member leaves. memberlist does not distinguish a leave from a failure.
[[nodiscard]] std::string_view word_for_leaving(library of) noexcept;

}  // namespace peers
