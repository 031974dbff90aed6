#pragma once

#include <asio/io_context.hpp>
#include <asio/steady_timer.hpp>
#include <cstddef>
#include <deque>
#include <string>

#include "artillery/replication.hpp"
#include "base/random.hpp"
#include "worlds/history/objects_history.hpp"

namespace endurance::model {

/// Clients that run transactions, reads of several keys, scans, expiring puts, commands and watches on a few objects,
/// and record what they see. An error of a watch is thrown from the `io_context`.
class recorded_traffic {
public:
  recorded_traffic(asio::io_context& io, const artillery::replication::client_config& config);

  /// Number of calls that were answered.
  [[nodiscard]] std::size_t answered() const noexcept { return answered_; }
  /// Ends the calls, waits until all objects have expired and all watches have caught up, and returns the history.
  /// The chain must accept writes from now on.
  [[nodiscard]] const artillery::sim::objects_history& finish();

private:
  using call = artillery::sim::objects_call;
  struct caller {
    artillery::replication::client client;
    asio::steady_timer pause;
    artillery::replication::entry last_read{};
    call last_page{};
    artillery::bytes cursor{};
  };

  void call_next(caller& by);
  void transact(caller& by, const artillery::replication::transaction& what);
  void execute(caller& by);
  void read_keys(caller& by);
  void scan(caller& by);
  [[nodiscard]] artillery::replication::transaction random_transaction(const caller& by);
  [[nodiscard]] std::size_t begin(call made);
  /// Records the end of a call, and lets the caller go on. Returns the record.
  call& end(caller& by, std::size_t number, std::error_code error, const artillery::replication::version& position);
  void follow(std::size_t watch);

  [[nodiscard]] std::string any_key(const char* prefix) { return prefix + std::to_string(random_.below(8)); }
  [[nodiscard]] std::string unique_value() { return 'v' + std::to_string(++values_); }

  asio::io_context& io_;
  artillery::detail::random random_{1};
  artillery::sim::objects_history seen_;
  std::deque<caller> callers_;
  std::deque<artillery::replication::watch> watches_;
  std::size_t values_ = 0;
  std::size_t answered_ = 0;
  std::size_t under_way_ = 0;
  bool is_finishing_ = false;
};

}  // namespace endurance::model
