#pragma once

#include <optional>
#include <variant>

#include "artillery/membership/types.hpp"
#include "artillery/replication/types.hpp"

// Do not use this header directly. It is public only because `forward_hint` needs it.

namespace artillery::detail {

struct hint_about {
  node_id about;
  replication::peer_hint what;
};

/// Returns what an event of membership means for a replica. No value if it means nothing.
[[nodiscard]] inline std::optional<hint_about> hint_of(const membership::event& what) noexcept {
  using replication::peer_hint;
  if (const auto* joined = std::get_if<membership::joined>(&what)) return {{joined->member.id, peer_hint::present}};
  if (const auto* back = std::get_if<membership::recovered>(&what)) return {{back->member.id, peer_hint::present}};
  if (const auto* doubted = std::get_if<membership::suspected>(&what))
    return {{doubted->member.id, peer_hint::doubted}};
  if (const auto* failed = std::get_if<membership::failed>(&what)) return {{failed->member.id, peer_hint::missed}};
  if (const auto* left = std::get_if<membership::left>(&what)) return {{left->member.id, peer_hint::left}};
  return std::nullopt;
}

}  // namespace artillery::detail
