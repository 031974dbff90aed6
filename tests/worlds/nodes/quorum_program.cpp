#include "worlds/nodes/quorum_program.hpp"

#include <algorithm>
#include <chrono>
#include <variant>
#include <vector>

namespace artillery::sim {

class quorum_program::sink final : public replication::quorum_core::sink {
public:
  sink(quorum_program& owner, time_point now, network_effects& out) noexcept : owner_{owner}, now_{now}, out_{out} {}

  using network_effects::send;
  void send(const connection& to, bytes_view header, std::span<const bytes> body) override {
    out_.send(to, header, body);
  }
  void open(std::uint64_t /*number*/, const endpoint& /*to*/) override {}
  void close(std::uint64_t /*number*/) override {}
  void persist(operation op, std::span<const bytes> slices) override {
    std::vector<std::byte> file;
    for (const bytes& each : slices) file.insert(file.end(), each.view().begin(), each.view().end());
    begin_write(op, replication::decode_voter(file).state);
  }
  void deliver(replication::quorum_core_event event) override {
    if (const auto* exchange = std::get_if<replication::vote_exchange>(&event)) return begin_write({}, exchange->next);
    owner_.on_event_(std::move(event));
  }

private:
  void begin_write(std::optional<operation> op, replication::voter_state vote) {
    if (owner_.machine_.on_vote) owner_.machine_.on_vote(vote);
    constexpr std::uint64_t microseconds_max = 3000;
    const duration takes = std::chrono::microseconds{1 + owner_.random_.below(microseconds_max)};
    // As in `voter_writer`, the states that wait share one write, which syncs the file and its directory.
    const slow_disk disk = owner_.is_private_ ? slow_disk{} : owner_.machine_.disk;
    auto& writes = owner_.writes_;
    const time_point begins = writes.empty()                ? now_
                              : writes.back().begins > now_ ? writes.back().begins
                                                            : writes.back().ends;
    writes.push_back(
        {op, std::move(vote), begins, std::max(now_ + takes, std::min(begins + 2 * disk.sync, disk.until))});
  }

  quorum_program& owner_;
  time_point now_;
  network_effects& out_;
};

quorum_program::quorum_program(const replication::proposer_config& config, const endpoint& at, machine& on,
                               detail::random random, event_handler on_event)
    : core_{config, random.fork("core")},
      at_{at},
      machine_{on},
      random_{random.fork("disk")},
      on_event_{std::move(on_event)} {
  unused_.chain = config.chain;
  unused_.self = {config.node, random_.next() | 1U};
}

void quorum_program::run(const input& what, time_point now, network_effects& out) {
  sink effects{*this, now, out};
  what(core_, now, effects);
}

void quorum_program::share() {
  is_private_ = false;
  machine_.directory.vote = core_.parts().voter()->state();
}

void quorum_program::start(time_point now, network_effects& out) {
  if (is_private_) return;
  sink effects{*this, now, out};
  core_.vote(machine_.directory.vote.value_or(unused_), at_, now, effects);
}

void quorum_program::receive(const connection& from, const bytes& message, time_point now, network_effects& out) {
  sink effects{*this, now, out};
  core_.receive(from, message, now, effects);
}

void quorum_program::expire(time_point now, network_effects& out) {
  sink effects{*this, now, out};
  while (!writes_.empty() && writes_.front().ends <= now) {
    const write done = std::move(writes_.front());
    writes_.pop_front();
    if (!is_private_) machine_.directory.vote = done.vote;
    done.op ? core_.completed(*done.op, {}, now, effects) : core_.exchanged({}, {}, now, effects);
  }
  if (const auto due = core_.next_deadline(); due && *due <= now) core_.expire(now, effects);
}

std::optional<time_point> quorum_program::next_deadline() const {
  const auto due = core_.next_deadline();
  if (writes_.empty()) return due;
  return std::min(due.value_or(time_point::max()), writes_.front().ends);
}

}  // namespace artillery::sim
