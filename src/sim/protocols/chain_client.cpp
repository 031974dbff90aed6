#include "sim/protocols/chain_client.hpp"

#include <utility>

#include "replication/wire/put_series.hpp"
#include "sim/deadline_check.hpp"

namespace artillery::sim {

using namespace replication;

class client_program::sink final : public client_effects {
public:
  sink(network_effects& out, client_program& client) : out_{out}, client_{client} {}

  using network_effects::send;
  void send(const connection& to, bytes_view header, std::span<const bytes> body) override {
    out_.send(to, header, body);
  }
  void open(std::uint64_t number, const endpoint& to) override { out_.open(number, to); }
  void close(std::uint64_t number) override { out_.close(number); }
  void persist(operation op, std::span<const bytes> slices) override { out_.persist(op, slices); }
  void answer(request_id request, std::error_code error, const read_result& result) override {
    client_.on_read_(request, error, result);
  }
  void answer(request_id request, std::error_code error, const write_result& result) override {
    client_.open_series_.erase(request);
    client_.on_write_(request, error, result);
  }
  void call_ended(request_id request, std::error_code error, const bytes& answer) override {
    client_.on_call_ended(request, error, answer);
  }
  void answer_query(request_id request, query_result&& result) override { client_.on_query(request, result); }
  void answer_plan(request_id request, const write_result& result, const bytes& outcome) override {
    client_.open_series_.erase(request);
    client_.on_plan(request, result, outcome);
  }

private:
  network_effects& out_;
  client_program& client_;
};

client_program::client_program(const client_config& config, std::uint64_t seed, read_answered on_read,
                               write_answered on_write, ended on_end)
    : core_{config, detail::random{seed}},
      on_read_{std::move(on_read)},
      on_write_{std::move(on_write)},
      on_end_{std::move(on_end)} {}

client_program::~client_program() {
  if (on_end_) on_end_(*this);
}

void client_program::start(time_point now, network_effects& out) {
  sink effects{out, *this};
  core_.start(now, effects);
}
void client_program::receive(const connection& from, const bytes& message, time_point now, network_effects& out) {
  sink effects{out, *this};
  const std::uint64_t writes_before = core_.counters().writes;
  core_.receive(from, message, now, effects);
  const auto header = decode_header(message);
  const auto reply = header && header->kind == frame_kind::write_reply ? decode_write_reply(message) : std::nullopt;
  if (!reply || reply->status != reply_status::ok) return;
  if (reply->number != 0) {
    tail_answers_ += core_.counters().writes - writes_before;
  } else if (open_series_.contains(reply->request)) {
    ++repeated_series_;
  }
}
void client_program::link(const connection& which, link_state state, time_point now, network_effects& out) {
  sink effects{out, *this};
  core_.link(which, state, now, effects);
}
void client_program::transfer(const connection& which, artillery::transfer what, time_point now, network_effects& out) {
  sink effects{out, *this};
  core_.transfer(which, what, now, effects);
}
void client_program::expire(time_point now, network_effects& out) {
  sink effects{out, *this};
  core_.expire(now, effects);
  check_deadline_moved(core_, now);
}
std::optional<time_point> client_program::next_deadline() const {
  return core_.next_deadline();
}
void client_program::call_log(request_id request, const node_id& from, const endpoint& to, bytes payload,
                              time_point now, network_effects& out) {
  sink effects{out, *this};
  core_.call_log(request, from, to, std::move(payload), now, effects);
}
void client_program::cancel(request_id request, time_point now, network_effects& out) {
  sink effects{out, *this};
  core_.cancel(request, now, effects);
}
void client_program::stop(time_point now, network_effects& out) {
  sink effects{out, *this};
  core_.stop(now, effects);
}
void client_program::change_contacts(std::vector<endpoint> contacts, time_point now, network_effects& out) {
  sink effects{out, *this};
  core_.change_contacts(std::move(contacts), now, effects);
}
void client_program::read(request_id request, const bytes& key, const consistency& level, const routing& where,
                          const session_token& after, std::optional<time_point> deadline, time_point now,
                          network_effects& out) {
  sink effects{out, *this};
  core_.read(request, key, level, where, after, deadline, now, effects);
}
void client_program::write(request_id request, const replication::write& what, std::optional<time_point> deadline,
                           time_point now, network_effects& out) {
  sink effects{out, *this};
  core_.write(request, what, deadline, now, effects);
}
void client_program::query(request_id request, const replication::query& asked, const consistency& level,
                           const routing& where, std::optional<time_point> deadline, time_point now,
                           network_effects& out) {
  sink effects{out, *this};
  core_.query(request, asked, level, where, {}, deadline, now, effects);
}
void client_program::execute(request_id request, bytes plan, std::optional<time_point> deadline, time_point now,
                             network_effects& out) {
  sink effects{out, *this};
  if (puts_of_series(plan) != 0) open_series_.insert(request);
  core_.execute(request, std::move(plan), acknowledgement{}, deadline, now, effects);
}

}  // namespace artillery::sim
