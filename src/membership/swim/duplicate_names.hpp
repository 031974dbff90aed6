#pragma once

#include <cstdint>
#include <map>
#include <vector>

#include "membership/step_context.hpp"

namespace artillery::membership {

/// Reports two members with one name, once both have answered a ping. A member that has crashed stays present for some
/// seconds, and may return under a new id meanwhile. That is no conflict.
class duplicate_names {
public:
  /// Returns the members to ping. If a ping is lost, a regular probe replaces it.
  [[nodiscard]] std::vector<const member_row*> on_joined(const member_row& row, const step_context& step);
  /// `addressee`: that of the ping.
  void on_ack(const node_id& from, std::uint32_t addressee, const step_context& step);
  void hash(detail::state_hash& into) const;

private:
  /// What is known since a member has joined under a name in use.
  struct evidence {
    bool has_answered = false;
    node_id namesake{};  ///< one that has answered, or this node
  };

  std::map<node_id, evidence> open_;
};

}  // namespace artillery::membership
