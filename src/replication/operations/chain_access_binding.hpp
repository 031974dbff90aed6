#pragma once

#include <asio/any_io_executor.hpp>
#include <cstddef>
#include <memory>
#include <system_error>

#include "artillery/detail/async.hpp"
#include "artillery/replication/options.hpp"
#include "replication/model/query.hpp"

namespace artillery::replication {

struct plan_result {
  write_result result{};
  bytes outcome{};  ///< see `decode_outcome`
};

using query_signature = void(std::error_code, query_result);
using plan_signature = void(std::error_code, plan_result);

/// The two calls from which all of `object_operations` is built. A client and a node implement them. Any thread.
class chain_access {
public:
  [[nodiscard]] virtual const asio::any_io_executor& access_executor() const noexcept = 0;
  /// The limit of this client or node. The chain's may be lower.
  [[nodiscard]] virtual std::size_t value_size_max() const noexcept = 0;

  /// The query has passed `check_query`, and the timeout is above 0.
  virtual void run_query(std::shared_ptr<const query> asked, consistency level, const read_options& options,
                         detail::completion<query_signature> done) = 0;
  /// `plan`: from `encode_plan`. The timeout is above 0.
  virtual void run_plan(bytes plan, const write_options& options, detail::completion<plan_signature> done) = 0;

protected:
  chain_access() = default;
  chain_access(const chain_access&) = default;
  chain_access& operator=(const chain_access&) = default;
  ~chain_access() = default;
};

}  // namespace artillery::replication
