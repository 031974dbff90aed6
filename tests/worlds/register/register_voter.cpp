#include "worlds/register/register_voter.hpp"

#include <algorithm>
#include <array>
#include <utility>

namespace artillery::sim {

using replication::register_question;
using replication::voter_verdict;

namespace {

/// The write that turns an empty disk into a voter's. The acceptor's own writes count from 1.
constexpr artillery::operation first_write = 0;

}  // namespace

/// Observes the acceptor's answers and writes.
class voter_program::sink final : public network_effects {
public:
  sink(voter_program& self, network_effects& out) : self_{self}, out_{out} {}
  using network_effects::send;
  void send(const connection& to, bytes_view header, std::span<const bytes> body) override {
    self_.answered(to, header);
    out_.send(to, header, body);
  }
  void open(std::uint64_t, const endpoint&) override {}
  void close(std::uint64_t) override {}
  void persist(artillery::operation op, std::span<const bytes> slices) override {
    self_.writes_[op] = replication::decode_voter(slices.front()).state;
    out_.persist(op, slices);
  }

private:
  voter_program& self_;
  network_effects& out_;
};

std::size_t voter_program::recover(const std::vector<bytes>& records) {
  const bool is_lost = std::exchange(disk_.loses_power, false);
  const std::size_t newest = is_lost && disk_.synced != 0 ? disk_.synced : records.size();
  const std::size_t oldest = disk_.synced == 0 ? 0 : disk_.synced - 1;
  for (std::size_t i = std::min(newest, records.size()); i > oldest; --i) {
    auto read = replication::decode_voter(records[i - 1]);
    if (read.fault != replication::voter_fault::none) continue;
    found_ = std::move(read.state);
    disk_.found = *found_;
    records_ = i;
    return i;
  }
  disk_.is_damaged = disk_.synced != 0;
  records_ = disk_.synced;
  return disk_.synced;
}

void voter_program::start(time_point now, network_effects& out) {
  if (disk_.is_damaged) return;
  if (found_) return begin(now, out);
  write_first(out);
}

void voter_program::write_first(network_effects& out) {
  replication::voter_state fresh;
  fresh.chain = self_.chain;
  fresh.self = self_.fresh;
  writes_[first_write] = fresh;
  const std::array file{bytes::copy(replication::encode_voter(fresh))};
  out.persist(first_write, file);
}

/// Starts the acceptor with a file that could be read, but may not be on the disk.
void voter_program::begin(time_point now, network_effects& out) {
  acceptor_.emplace(self_.cluster, *found_, now);
  sink watched{*this, out};
  acceptor_->write_anew(watched);
}

void voter_program::completed(artillery::operation op, std::error_code error, time_point now, network_effects& out) {
  ++records_;
  if (!error) {
    disk_.durable = writes_[op];
    disk_.found = disk_.durable;
    disk_.synced = records_;
    const bool is_first = !std::exchange(is_known_durable_, true);
    if (is_first) checks_.came_back(self_.index, disk_.durable, world_.now());
    checks_.holds(self_.index, disk_.durable, world_.now());
  }
  writes_.erase(op);
  if (op == first_write) {
    if (error) begins_again_ = now + replication::acceptor::rewrite_pause_min;
    if (!error) acceptor_.emplace(self_.cluster, disk_.durable, now);
    return;
  }
  sink watched{*this, out};
  acceptor_->completed(op, error, now, watched);
}

void voter_program::expire(time_point now, network_effects& out) {
  if (begins_again_ && *begins_again_ <= now) {
    begins_again_.reset();
    write_first(out);
  }
  if (!acceptor_) return;
  sink watched{*this, out};
  acceptor_->expire(now, watched);
}

std::optional<time_point> voter_program::next_deadline() const {
  return acceptor_ ? acceptor_->next_deadline() : begins_again_;
}

void voter_program::receive(const connection& from, const bytes& message, time_point now, network_effects& out) {
  if (!acceptor_) return;
  std::error_code fault;
  bytes heard = message;
  if (auto question = replication::decode_register_request(message, self_.cluster, fault)) {
    if (self_.is_of_first_release) heard = as_first_release(*question, message);
    asked_[{from.peer, question->number}] = std::move(*question);
  }
  sink watched{*this, out};
  acceptor_->receive(from, heard, now, watched);
}

void voter_program::receive_last_ballot(const connection& from, time_point now, network_effects& out) {
  if (!acceptor_) return;
  const replication::voter_state& own = acceptor_->state();
  replication::register_request question;
  question.what = register_question::prepare;
  question.number = ~std::uint64_t{0};
  question.chain = own.chain;
  question.genesis = own.genesis;
  question.term = own.term;
  question.asker = {{9, 9}, 1};
  question.voter = own.self.incarnation;
  question.at = {~std::uint64_t{0}, question.asker.node, question.asker.incarnation};
  std::vector<std::byte> datagram;
  replication::encode(datagram, self_.cluster, question);
  receive(from, bytes::copy(datagram), now, out);
}

/// Converts a question for a voter of the first release. Such a voter does not know features, and takes only first
/// views of epoch 1.
bytes voter_program::as_first_release(replication::register_request& question, const bytes& message) const {
  if (question.what == register_question::found && (question.value.epoch != 1 || question.term != 0)) {
    checks_.fail("old_voters_are_spared", world_.now(), "one is asked to take a view that it does not support");
  }
  if (question.length != duration{0}) checks_.fail("old_voters_are_spared", world_.now(), "a renewal names a length");
  if (!question.asks_features) return message;
  question.asks_features = false;
  std::vector<std::byte> plain;
  replication::encode(plain, self_.cluster, question);
  return bytes::copy(plain);
}

void voter_program::answered(const connection& to, bytes_view datagram) {
  std::error_code fault;
  const auto reply = replication::decode_register_reply(datagram, self_.cluster, fault);
  if (!reply) return checks_.fail("answers_are_sound", world_.now(), "voter " + std::to_string(self_.index));
  const auto asked = asked_.find({to.peer, reply->number});
  if (asked == asked_.end() || reply->verdict != voter_verdict::yes) return;
  const replication::register_request& question = asked->second;
  const time_point now = world_.now();
  switch (reply->what) {
    case register_question::identify: return;
    case register_question::report:
      if (reply->term == disk_.durable.term && reply->at > disk_.durable.accepted)
        checks_.fail("answers_are_durable", now, "a report of voter " + std::to_string(self_.index));
      return;
    case register_question::found:
      if (question.term != 0) return checks_.began_term(self_.index, question.value, disk_.durable, now);
      return checks_.founded(self_.index, question.value, disk_.durable, now);
    case register_question::prepare:
      return checks_.promised(self_.index, question.term, question.at, {reply->value, reply->at}, disk_.durable, now);
    case register_question::accept:
      return checks_.accepted(self_.index, question.term, question.at, question.value, disk_.durable, now);
    case register_question::renew:
      return checks_.said_yes(self_.index, question.asker, question.epoch, disk_.durable, now);
  }
}

}  // namespace artillery::sim
