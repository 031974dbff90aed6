#pragma once

#include <cstddef>
#include <functional>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "artillery/clock.hpp"
#include "artillery/membership/types.hpp"

namespace artillery::detail {

/// Returns the number of chains in the member's table. 0 if it uses no table.
[[nodiscard]] std::size_t chain_count_of(const membership::member& one);
/// Returns whether the member is present, and waits to found a shared chain or a table of chains.
[[nodiscard]] bool wants_to_found(const membership::member& one);
/// Returns whether the member is present, and has restored data for a table with this number of chains.
[[nodiscard]] bool brings_restored_chains(const membership::member& one, std::size_t chains);

/// The members that hold data under other settings than this node's. No empty chain is founded beside them.
///
/// A holder still counts after it has left or failed, since it may only be restarting.
class data_holders {
public:
  using filter = std::function<bool(const membership::member&)>;

  /// Replaces what is known of these members. `brings_backup`: the new chain would begin with restored data, so absent
  /// holders do not count.
  void observe(const std::vector<membership::member>& members, const filter& has_other_settings, bool brings_backup,
               time_point now);

  [[nodiscard]] bool empty() const noexcept { return holders_.empty(); }
  /// Returns why no chain is founded, and what to do. Empty if there are no holders. With `expect`, it advises a resize
  /// of a lone holder that has this number of `chains`.
  [[nodiscard]] std::string explain(std::size_t expect = 0, std::size_t chains = 0) const;

private:
  struct holder {
    time_point remembered_from;
    std::string description{};
    std::string name{};
    std::optional<std::size_t> private_chains{};  ///< its number of chains, if it is a lone node
    bool is_present = true;
  };

  std::map<node_id, holder> holders_;
};

}  // namespace artillery::detail
