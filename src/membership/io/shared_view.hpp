#pragma once

#include <memory>
#include <mutex>
#include <string>
#include <string_view>
#include <vector>

#include "artillery/membership/owners.hpp"
#include "membership/core.hpp"

namespace artillery::membership {

/// Copy of the core's state for calls from any thread. It is updated after each input. Thread-safe.
class shared_view {
public:
  explicit shared_view(const core& from) { post(from, true); }

  void post(const core& from, bool all);
  void bound_to(const endpoint& at);
  void remark_on_address(std::string remark);
  void remark_on_join(std::string remark);
  [[nodiscard]] std::vector<member> members() const;
  [[nodiscard]] std::vector<member> owners(std::string_view key, std::size_t count, const owner_options& options) const;
  [[nodiscard]] member self() const;
  [[nodiscard]] endpoint bound() const;
  [[nodiscard]] endpoint observed() const;
  [[nodiscard]] std::string address_remark() const;
  [[nodiscard]] std::string join_remark() const;
  [[nodiscard]] counters counted() const;
  [[nodiscard]] std::size_t present() const;
  [[nodiscard]] std::size_t maps_weight() const;
  void foreign(std::vector<endpoint> nodes);
  [[nodiscard]] std::vector<endpoint> foreign() const;

private:
  /// Facts are shared and immutable, so copying a row only adds a reference.
  using rows = std::vector<member_row>;

  mutable std::mutex mutex_;
  member self_;
  std::shared_ptr<const rows> rows_;
  std::uint64_t revision_ = 0;
  mutable std::shared_ptr<const std::vector<member>> listed_;  // `members()` at this revision, once `owners` needs it
  std::size_t maps_weight_ = 0;
  std::size_t present_ = 0;
  endpoint bound_;
  endpoint observed_;
  std::string address_remark_;
  std::string join_remark_;
  counters counters_;
  std::vector<endpoint> foreign_;
};

}  // namespace artillery::membership
