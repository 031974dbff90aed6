#pragma once

#include <atomic>
#include <cstddef>
#include <functional>
#include <memory>
#include <shared_mutex>
#include <string>
#include <string_view>
#include <system_error>

#include "artillery/replication/slots.hpp"
#include "node/io/calls.hpp"

namespace artillery::chains {

/// The calls of one chain. They wait until `serve` supplies a client. Keys of other chains are refused. Any thread.
class chain_route : public replication::object_access {
public:
  /// `on_first_use` is called once, on the caller's thread.
  chain_route(const asio::any_io_executor& executor, const node_config& node, std::size_t index,
              std::function<void()> on_first_use);
  chain_route(const chain_route&) = delete;
  chain_route& operator=(const chain_route&) = delete;
  virtual ~chain_route() = default;

  [[nodiscard]] const asio::any_io_executor& access_executor() const noexcept override {
    return calls_->access_executor();
  }
  [[nodiscard]] std::size_t value_size_max() const noexcept override { return calls_->value_size_max(); }
  [[nodiscard]] replication::end_notice& ending() noexcept override { return calls_->ending(); }
  void read(bytes key, replication::consistency level, const replication::read_options& options,
            detail::completion<replication::read_signature> done) override;
  void write(replication::write&& what, const replication::write_options& options,
             detail::completion<replication::write_signature> done) override;
  void run_query(std::shared_ptr<const replication::query> asked, replication::consistency level,
                 const replication::read_options& options,
                 detail::completion<replication::query_signature> done) override;

  void run_plan(bytes plan, const replication::write_options& options,
                detail::completion<replication::plan_signature> done) override;

  [[nodiscard]] replication::local_read try_read(std::string_view key) const;
  /// Returns the strand that this chain's calls, client and replica share.
  [[nodiscard]] const net::strand& strand() const noexcept { return calls_->executor(); }
  [[nodiscard]] bool is_used() const noexcept { return is_used_; }
  /// Returns this node's replica; null if it has none.
  [[nodiscard]] std::shared_ptr<replication::replica> replica() const;

  /// Either may be null.
  void serve(std::shared_ptr<replication::replica> own, std::shared_ptr<replication::client> client);
  /// Fails all waiting and all new calls. Without an error, calls wait for a client again.
  void refuse(std::error_code why);
  /// Fails all waiting and all new calls, for good.
  void close(std::error_code why);

private:
  [[nodiscard]] detail::call_table& calls();

  const replication::chain_share share_;
  const read_routing reads_;
  const std::shared_ptr<detail::call_table> calls_;
  const std::function<void()> on_first_use_;
  std::atomic<bool> is_used_{false};
  mutable std::shared_mutex mutex_;
  std::shared_ptr<replication::replica> own_;  // guarded by the mutex
};

/// Returns the result of a plan that was refused without a message.
[[nodiscard]] replication::plan_result refused_across_slots(std::string text);

}  // namespace artillery::chains
