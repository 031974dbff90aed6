#pragma once

#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <vector>

#include "artillery/discovery/provider.hpp"
#include "net/mailbox.hpp"
#include "net/strand.hpp"

namespace artillery::discovery {

/// The user's providers of one beacon. Runs on the beacon's strand. An exception of a provider is logged, and affects
/// no other provider.
class providers {
public:
  /// Makes the context of the provider at this position. Its reports, which may come from any thread, go through the
  /// mailbox.
  using context_of = std::function<provider_context(std::size_t position, std::shared_ptr<net::mailbox> reports)>;

  explicit providers(std::vector<std::shared_ptr<provider>> all) : all_{std::move(all)} {}
  providers(const providers&) = delete;
  providers& operator=(const providers&) = delete;
  ~providers() { stop(); }

  /// Starts all providers. They receive the calls that came before.
  void start(const net::strand& on, const context_of& make_context, log_sink log);
  void stop() noexcept;

  void announce(const service& what);
  /// Calls `done` when all providers have finished, or after `withdraw_max`.
  void withdraw(const node_id& instance, std::function<void()> done);
  void browse(std::string_view type);
  void stop_browse(std::string_view type);
  /// Finds services of `type` until `stop_seek`, independently of `browse`.
  void seek(std::string_view type);
  void stop_seek(std::string_view type);

private:
  template <class Function>
  void at_each(Function call) noexcept;
  template <class Function>
  bool guarded(provider& at, Function call) const noexcept;

  void log_failure(const provider& at, std::string_view why) const;

  std::vector<std::shared_ptr<provider>> all_;
  std::optional<net::strand> strand_;      // while running
  std::shared_ptr<net::mailbox> mailbox_;  // likewise
  log_sink log_;
  std::map<node_id, service> announced_;
  std::set<std::string, std::less<>> browsed_;
  std::multiset<std::string, std::less<>> sought_;
};

}  // namespace artillery::discovery
