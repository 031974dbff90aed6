#pragma once

#include <chrono>
#include <cstdint>
#include <map>
#include <memory>
#include <mutex>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <variant>
#include <vector>

#include "artillery/detail/async.hpp"
#include "artillery/replication/quorum_authority.hpp"
#include "net/driver.hpp"
#include "net/event_queue.hpp"
#include "net/stream/framed_stream.hpp"
#include "replication/register/io/voter_writer.hpp"
#include "replication/register/quorum_core.hpp"

namespace artillery::replication {

/// Status and metrics that any thread may read. They are copied from the core after each input. Thread-safe.
class quorum_board {
public:
  void post(const quorum_core& from);
  void bound_to(const endpoint& at);
  void stopped();
  [[nodiscard]] quorum_status status() const;
  [[nodiscard]] endpoint bound() const;
  void visit(const metric_sink& visit) const;

private:
  mutable std::mutex mutex_;
  quorum_status status_;
  endpoint bound_;
  proposer_counters asked_;
  acceptor_counters voted_;
  std::uint64_t misdirected_ = 0;
};

/// Implementation of `quorum_authority`: the driver of its core, and the handlers that wait for answers.
class quorum_driver final : public net::driver<quorum_core, quorum_core_event> {
public:
  using view_completion = detail::completion<void(std::error_code, view)>;
  using force_completion = detail::completion<void(std::error_code, forced_register)>;
  /// Handler that waits for the answer to a question to the voters.
  using asker =
      std::variant<authority::read_handler, authority::view_handler, authority::done_handler, authority::quiet_handler>;

  quorum_driver(asio::any_io_executor executor, quorum_config given, std::unique_ptr<quorum_board> board,
                std::shared_ptr<voter_writer> writer, detail::random random);

  [[nodiscard]] static const std::shared_ptr<quorum_driver>& of(const quorum_authority& handle) noexcept {
    return handle.binding_;
  }

  /// See `embedding::use_private_register`, and the functions after it.
  void keep_private() noexcept { is_private_ = true; }
  void found_private(view first);
  [[nodiscard]] voter_problem share(const std::string& path);

  void ready(std::uint64_t number, detail::completion<void(std::error_code, endpoint)> waiting);
  void found(std::uint64_t number, view first, std::optional<std::uint64_t> time_of_day, view_completion waiting);
  void use_fallback(quorum_authority::message_path send) { fallback_ = std::move(send); }
  void take_message(const node_id& from, const bytes& message);
  /// See `force_request`.
  void force(const surviving_copy& copy, bool takes_any_copy, force_completion waiting);
  void change_voter(const voter_request& what, view_completion waiting);
  /// Sends a question to the voters, and sets its id.
  void ask(const replica_id& who, authority_question question, asker waiting);

  // constant
  const quorum_config options;
  // thread-safe
  quorum_board& seen() const noexcept { return *board_; }
  net::event_queue<quorum_event> events;

  // on the strand
  detail::waiting_list<void(std::error_code, endpoint)> starting;
  detail::waiting_list<void(std::error_code, view)> founding_calls;

private:
  std::error_code on_start() override;
  void on_release() override;
  void on_stop(std::error_code why) override;
  void on_event(quorum_core_event what) override;
  void after_input(time_point /*now*/) override { board_->post(core()); }

  [[nodiscard]] std::error_code begin();
  [[nodiscard]] voter_problem take_directory();
  [[nodiscard]] voter_problem listen();
  void write_to(voter_directory directory);
  void send_to_itself(const connection& way, bytes message);
  [[nodiscard]] endpoint where_to_bind() const;
  void send_without_udp(const node_id& to, bytes message);
  void exchanged(std::error_code error, std::string kept);
  void disk_changed(std::error_code error);
  void handle(const authority_answer& answer);
  void handle(const question_failed& what);
  void handle(const founding_ended& what);
  void handle(force_ended what);
  void handle(voter_change_ended what);
  void handle(const vote_exchange& what);
  void handle(quorum_alarm what);
  void handle(const quorum_notice& what) const { log(what.level, what.text); }

  std::unique_ptr<quorum_board> board_;
  std::shared_ptr<voter_writer> writer_;
  std::uint64_t fresh_;  // incarnation for a voter whose directory is empty
  net::strand_timer begin_timer_;
  duration begin_pause_{};
  std::error_code begin_error_;  // the last one that was logged
  time_point busy_until_;
  bool is_private_ = false;      // at the start
  bool takes_any_port_ = false;  // the port of this voter is in use
  quorum_authority::message_path fallback_;
  std::map<question_id, force_completion> forces_;
  std::map<question_id, view_completion> changes_;
  std::map<question_id, asker> asked_;
  question_id last_id_ = 0;
};

/// Returns 0 for an earlier time.
[[nodiscard]] std::uint64_t microseconds_since_1970(std::chrono::system_clock::time_point time) noexcept;

}  // namespace artillery::replication
