#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <system_error>
#include <vector>

#include "artillery/replication/types.hpp"
#include "base/state_hash.hpp"
#include "replication/chain/log.hpp"

namespace artillery::sim {

/// The object that the operations of a small chain use.
inline constexpr std::string_view explore_object = "k";

/// Records the history of a small chain, as far as the checks need it. It records nothing else, so that runs without a
/// relevant difference reach the same state. There is one object, and every put has a unique value.
///
/// Linearizability is checked step by step. The log determines the order of the writes. An operation must come at or
/// after every log position that earlier answers had reported when it was asked for; a write must come after them. With
/// one object and unique values, this is equivalent to searching for an order of the finished history. It also shows
/// where the fault occurred.
class explore_chain_monitor {
public:
  explicit explore_chain_monitor(std::size_t operations) : operations_(operations) {}

  void asked(std::size_t operation);
  /// To be called when nobody waits for the operation any more. It may still take effect.
  void abandoned(std::size_t operation);

  /// Reads what the head has added to its log since the last call.
  [[nodiscard]] std::optional<std::string> observe(const replication::log& head);
  /// Checks an answer. `held_by_all`: every member of the chain holds the log up to this position.
  [[nodiscard]] std::optional<std::string> read_answered(std::size_t operation, const replication::read_result& result,
                                                         std::uint64_t held_by_all);
  [[nodiscard]] std::optional<std::string> write_answered(std::size_t operation, const replication::write& what,
                                                          const replication::write_result& result,
                                                          std::uint64_t held_by_all);

  [[nodiscard]] bool waits_for(std::size_t operation) const noexcept {
    return operations_[operation].state == phase::asked;
  }
  [[nodiscard]] bool waits() const noexcept;
  void hash(detail::state_hash& into) const;

private:
  enum class phase : std::uint8_t { unasked, asked, over };
  struct watched_operation {
    phase state = phase::unasked;
    std::uint64_t known = 0;  // highest log position reported by any answer when it was asked for
  };
  /// A write in the head's log.
  struct placed_write {
    std::uint64_t seq = 0;
    std::uint64_t session = 0;
    std::uint64_t number = 0;
    bool changes = false;
    std::optional<bytes> value;  // none: erased
  };

  [[nodiscard]] const placed_write* change_at(std::uint64_t seq) const noexcept;
  [[nodiscard]] std::optional<std::string> told(watched_operation& by, std::uint64_t place, std::uint64_t held_by_all);

  std::vector<watched_operation> operations_;
  std::vector<placed_write> log_;
  std::uint64_t seen_to_ = 0;
  std::uint64_t known_ = 0;
};

}  // namespace artillery::sim
