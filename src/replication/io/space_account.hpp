#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <string>

#include "net/strand.hpp"
#include "replication/chain/disk_usage.hpp"

namespace artillery::replication {

/// An account in the `space_budget` of a file system. The budgets belong to the execution context, so all replicas and
/// logs of a node share them. Thread safety: any thread.
class space_account {
public:
  explicit space_account(const net::strand& of);
  space_account(const space_account&) = delete;
  space_account& operator=(const space_account&) = delete;
  ~space_account() { close(); }

  /// Sets the function that reports news of the budget. It runs on any thread under a lock, so it may only post.
  void on_news(std::function<void()> notify);
  /// Joins the budget of the file system with this path. It may block. Without it, the account shares nothing.
  void open(const std::string& path);
  /// Leaves the budget for good. No notification follows.
  void close() noexcept;

  [[nodiscard]] bool is_on(std::uint64_t device) const;
  void claim(const space_claim& what);
  /// Shares a measurement, and returns `usage()`.
  [[nodiscard]] disk_usage share(const disk_usage& measured);
  /// See `space_budget::usage_of`.
  [[nodiscard]] disk_usage usage() const;

private:
  struct budgets;
  class service;

  void announce() const;

  const std::shared_ptr<budgets> all_;
  // The mutex of `all_` guards these.
  std::uint64_t number_ = 0;
  std::optional<std::uint64_t> device_;
  std::function<void()> notify_;
  bool is_closed_ = false;
};

}  // namespace artillery::replication
