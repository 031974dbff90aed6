#pragma once

#include <asio/any_io_executor.hpp>
#include <cstddef>
#include <functional>
#include <memory>
#include <system_error>
#include <utility>

#include "artillery/detail/async.hpp"
#include "artillery/replication/options.hpp"
#include "replication/client/io/end_notice.hpp"
#include "replication/model/query.hpp"

namespace artillery::replication {

struct plan_result {
  write_result result{};
  bytes outcome{};  ///< see `decode_outcome`
};

using query_signature = void(std::error_code, query_result);
using plan_signature = void(std::error_code, plan_result);

/// Takes the answers to a query for changes that come before the last one. It must not call the client.
using change_receiver = std::function<void(query_result&&)>;

/// Checks the arguments of a read or write of one object.
[[nodiscard]] inline bool is_valid_object_call(const bytes& key, duration timeout) noexcept {
  return !key.empty() && key.size() <= key_size_max && timeout > duration{0};
}

/// The calls from which all of `object_operations` is built. A client and a node implement them. Any thread.
class chain_access {
public:
  [[nodiscard]] virtual const asio::any_io_executor& access_executor() const noexcept = 0;
  /// The limit of this client or node. The chain's may be lower.
  [[nodiscard]] virtual std::size_t value_size_max() const noexcept = 0;
  /// It is given once all calls fail for good.
  [[nodiscard]] virtual end_notice& ending() noexcept = 0;

  /// The write has passed `is_valid_object_call`, and its value is within the limit.
  virtual void write(replication::write&& what, const write_options& options,
                     detail::completion<void(std::error_code, write_result)> done) = 0;
  /// The query has passed `check_query`, and the timeout is above 0.
  virtual void run_query(std::shared_ptr<const query> asked, consistency level, const read_options& options,
                         detail::completion<query_signature> done) = 0;
  /// Runs a query for changes. A client lets the replica push answers, and passes them to `early` on its own strand.
  virtual void run_poll(query asked, const read_options& options, change_receiver&& /*early*/,
                        detail::completion<query_signature> done) {
    run_query(std::make_shared<query>(std::move(asked)), strong, options, std::move(done));
  }
  /// `plan`: from `encode_plan`. The timeout is above 0.
  virtual void run_plan(bytes plan, const write_options& options, detail::completion<plan_signature> done) = 0;
  /// With many chains: returns the access to the one that holds all of `range`. Null means this access.
  [[nodiscard]] virtual std::shared_ptr<chain_access> narrowed_to(const key_range& /*range*/) { return nullptr; }

protected:
  chain_access() = default;
  chain_access(const chain_access&) = default;
  chain_access& operator=(const chain_access&) = default;
  ~chain_access() = default;
};

/// For operations of several calls, which do not all show their key.
[[nodiscard]] inline std::shared_ptr<chain_access> narrowed(const std::shared_ptr<chain_access>& all,
                                                            const key_range& range) {
  auto one = all->narrowed_to(range);
  return one == nullptr ? all : one;
}

}  // namespace artillery::replication
