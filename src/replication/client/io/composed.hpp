#pragma once

#include <asio/any_io_executor.hpp>
#include <asio/cancellation_signal.hpp>
#include <functional>
#include <memory>
#include <system_error>
#include <utility>

#include "replication/client/io/chain_access.hpp"
#include "replication/model/request.hpp"

namespace artillery::replication {

/// A plan's result with its decoded outcome. A refusal of the head is also the call's error.
struct plan_answer {
  write_result result{};
  plan_outcome outcome{};
};
[[nodiscard]] plan_answer decode_answer(std::error_code& error, const plan_result& raw);

/// Base of the operations and objects that make several calls. Their state belongs to a strand of their own. They do
/// not keep their client or node alive.
class composed : public std::enable_shared_from_this<composed> {
public:
  explicit composed(const std::shared_ptr<chain_access>& chain);
  composed(const composed&) = delete;
  composed& operator=(const composed&) = delete;
  virtual ~composed() = default;

  [[nodiscard]] const asio::any_io_executor& executor() const noexcept { return strand_; }
  [[nodiscard]] const asio::any_io_executor& user_executor() const noexcept { return user_executor_; }
  [[nodiscard]] std::shared_ptr<chain_access> chain() const noexcept { return chain_.lock(); }

  /// Runs `function` on the strand, and keeps this object alive until then.
  template <class Function>
  void on_strand(Function function) {
    detail::dispatch_task(strand_, detail::task::of([alive = shared_from_this(),
                                                     function = std::move(function)]() mutable { function(); }));
  }
  /// Runs `function` on the strand if the user cancels the call with this slot. That call may have ended by then.
  void on_cancel(asio::cancellation_slot slot, std::function<void()> function);

protected:
  // These keep this object alive, and call `then` later on the strand. A refusal is passed as the error.
  void ask(query asked, consistency level, const read_options& options,
           std::function<void(std::error_code, query_result)> then, asio::cancellation_slot slot = {});
  /// Like `ask`, with `chain_access::run_poll`.
  void poll(query asked, const read_options& options, change_receiver early,
            std::function<void(std::error_code, query_result)> then, asio::cancellation_slot slot);
  void send(const write_plan& plan, const write_options& options,
            std::function<void(std::error_code, plan_answer)> then);

private:
  /// Returns null, and completes `done`, if the query cannot be sent.
  [[nodiscard]] std::shared_ptr<chain_access> admit(const query& asked, const read_options& options,
                                                    detail::completion<query_signature>& done) const;
  [[nodiscard]] detail::completion<query_signature> resume(std::function<void(std::error_code, query_result)> then,
                                                           asio::cancellation_slot slot);

  std::weak_ptr<chain_access> chain_;
  asio::any_io_executor user_executor_;
  asio::any_io_executor strand_;
};

/// Timeout of a query for changes. It is longer than a replica holds the query.
inline constexpr duration poll_timeout = poll_hold_max + std::chrono::seconds{10};

}  // namespace artillery::replication
