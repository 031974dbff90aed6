#pragma once

#include <cstdint>
#include <map>
#include <string>
#include <string_view>
#include <vector>

#include "artillery/bytes.hpp"
#include "artillery/node_id.hpp"
#include "artillery/replication/types.hpp"
#include "node/chain_lives.hpp"

namespace artillery::detail {

/// The answers to the question whether any node still holds objects of a chain, after all its replicas have restarted.
/// If none does, the chain can begin again without losing anything. Pure.
class copy_answers {
public:
  /// Payload of the question. Its topic is `node_config::copy_topic`.
  static constexpr std::string_view question = "epoch";
  /// Returns the answer of a node: "none" and the epoch of its newest view, or the newest committed record and the
  /// newest record that it holds. Older releases answer only if they hold a copy.
  [[nodiscard]] static std::string answer_of(const replication::replica_status& here, std::string_view asked = {});

  /// `chain` is the view whose replicas are gone.
  copy_answers(const replication::view& chain, const chain_lives& lives);

  [[nodiscard]] std::uint64_t epoch() const noexcept { return epoch_; }
  /// Returns the nodes that may hold objects of the chain, and so must answer.
  [[nodiscard]] const std::vector<node_id>& nodes() const noexcept { return nodes_; }
  /// Adds the nodes that may have a copy according to `earlier`, and that membership has forgotten since.
  void keep_forgotten(const copy_answers& earlier, const chain_lives& lives);
  void take(const node_id& from, std::string_view answer);

  [[nodiscard]] bool show_no_copy() const;
  [[nodiscard]] std::vector<node_id> with_copy() const;
  /// Returns the nodes whose answers are missing. A node that has just started cannot answer yet.
  [[nodiscard]] std::vector<node_id> missing() const;

private:
  std::uint64_t epoch_;
  std::vector<node_id> nodes_;
  std::map<node_id, bool> has_copy_;
};

}  // namespace artillery::detail
