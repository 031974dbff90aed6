#pragma once

#include <cstdint>
#include <functional>
#include <set>

#include "artillery/sim.hpp"
#include "replication/client/client_core.hpp"
#include "replication/model/query.hpp"

namespace artillery::sim {

/// A client of a chain as a program of the simulator.
class client_program final : public program {
public:
  using read_answered = std::function<void(replication::request_id, std::error_code, const replication::read_result&)>;
  using write_answered =
      std::function<void(replication::request_id, std::error_code, const replication::write_result&)>;

  /// Called once when the client's process ends in any way. Receives its last state.
  using ended = std::function<void(const client_program&)>;

  client_program(const replication::client_config& config, std::uint64_t seed, read_answered on_read,
                 write_answered on_write, ended on_end = {});
  ~client_program() override;

  void start(time_point now, network_effects& out) override;
  void receive(const connection& from, const bytes& message, time_point now, network_effects& out) override;
  void link(const connection& which, link_state state, time_point now, network_effects& out) override;
  void transfer(const connection& which, artillery::transfer what, time_point now, network_effects& out) override;
  void expire(time_point now, network_effects& out) override;
  [[nodiscard]] std::optional<time_point> next_deadline() const override;

  void read(replication::request_id request, const bytes& key, const replication::consistency& level,
            const replication::routing& where, const replication::session_token& after,
            std::optional<time_point> deadline, time_point now, network_effects& out);
  void write(replication::request_id request, const replication::write& what, std::optional<time_point> deadline,
             time_point now, network_effects& out);

  void query(replication::request_id request, const replication::query& asked, const replication::consistency& level,
             const replication::routing& where, std::optional<time_point> deadline, time_point now,
             network_effects& out);
  void execute(replication::request_id request, bytes plan, std::optional<time_point> deadline, time_point now,
               network_effects& out);
  void call_log(replication::request_id request, const node_id& from, const endpoint& to, bytes payload, time_point now,
                network_effects& out);
  void cancel(replication::request_id request, time_point now, network_effects& out);
  /// Gives up all calls, and ends the session. No input may follow.
  void stop(time_point now, network_effects& out);
  void change_contacts(std::vector<endpoint> contacts, time_point now, network_effects& out);
  void stay_with_chain(std::uint64_t epoch) noexcept { core_.stay_with_chain(epoch); }

  // Receive the results of `query` and `execute`. Errors go to the handlers of reads and writes.
  // replication/model/log_window.hpp converts those of a replicated log.
  std::function<void(replication::request_id, const replication::query_result&)> on_query;
  std::function<void(replication::request_id, const replication::write_result&, const bytes& outcome)> on_plan;
  std::function<void(replication::request_id, std::error_code, const bytes& answer)> on_call_ended;

  [[nodiscard]] const replication::client_core& core() const noexcept { return core_; }
  /// Number of writes that an answer of the tail has ended.
  [[nodiscard]] std::uint64_t tail_answers() const noexcept { return tail_answers_; }
  /// Number of answers with a part of a series that did not end it, since another attempt could still add puts.
  [[nodiscard]] std::uint64_t repeated_series() const noexcept { return repeated_series_; }

private:
  class sink;

  replication::client_core core_;
  read_answered on_read_;
  write_answered on_write_;
  ended on_end_;
  std::set<replication::request_id> open_series_;
  std::uint64_t tail_answers_ = 0;
  std::uint64_t repeated_series_ = 0;
};

}  // namespace artillery::sim
