#include "replication/core.hpp"

#include <deque>
#include <utility>

#include "artillery/replication/memory_store.hpp"
#include "fuzz/conversation.hpp"
#include "fuzz/replication_examples.hpp"
#include "fuzz/targets.hpp"

// A replica or learner that receives any frames from others, in any order.

namespace fuzz {
namespace {

using artillery::connection;

/// What the replica sends is lost. Its questions to the authority and its copies are answered in the next step.
class replica_surroundings final : public replication::core_effects {
public:
  using network_effects::send;
  void send(const connection& /*to*/, bytes_view /*header*/, std::span<const bytes> /*body*/) override {}
  void open(std::uint64_t number, const artillery::endpoint& /*to*/) override { open_streams.open(number); }
  void close(std::uint64_t number) override { open_streams.close(number); }
  void persist(artillery::operation /*op*/, std::span<const bytes> /*slices*/) override {}
  void deliver(replication::event what) override { is_removed |= what.what == replication::event::kind::removed; }
  void answer(replication::request_id /*request*/, std::error_code /*error*/,
              const replication::read_result& /*result*/) override {}
  void changed(replication::request_id /*request*/, std::error_code /*error*/) override {}
  void ask(const replication::authority_question& question) override { questions.push_back(question); }
  void copy(const replication::copy_request& what) override { copies.push_back(what); }
  [[nodiscard]] artillery::time_point sample_clock() override { return now; }

  artillery::time_point now{std::chrono::hours{1}};
  streams open_streams;
  std::deque<replication::authority_question> questions;
  std::deque<replication::copy_request> copies;
  bool is_removed = false;
};

/// A register that answers everything at once, and truthfully.
class prompt_authority {
public:
  explicit prompt_authority(replication::view first) : newest_{.view = std::move(first), .chosen_in = {}} {}

  [[nodiscard]] replication::authority_answer answer(const replication::authority_question& question) {
    return std::visit([this](const auto& asked) -> replication::authority_answer { return answer_to(asked); },
                      question);
  }

private:
  replication::authority_view answer_to(const replication::authority_read& asked) { return {asked.id, newest_, true}; }
  replication::authority_cas_done answer_to(const replication::authority_cas& asked) {
    using outcome = replication::authority_cas_done::outcome;
    if (asked.expected != newest_.view.epoch) return {asked.id, outcome::refused, newest_};
    newest_.view = asked.next;
    return {asked.id, outcome::chosen, newest_};
  }
  replication::authority_renewed answer_to(const replication::authority_renew& asked) const {
    return {asked.id, asked.epoch == newest_.view.epoch};
  }
  replication::authority_quieted answer_to(const replication::authority_quiet& asked) const { return {asked.id, true}; }

  replication::chosen_view newest_;
};

class replica_under_test {
public:
  /// `place`: in the chain of three; 3: the node is not listed.
  explicit replica_under_test(unsigned place)
      : authority_{chain_of_three()}, core_{config_of(place), artillery::detail::random{7}} {
    step([&](const auto& at) { core_.start(replica_address(place), at); });
    core_.set_log(true, {});
  }

  void take(const conversation::step& next) {
    pass(core_, out_.now, next.after, [this] { step([this](const auto& at) { core_.expire(at); }); });
    const artillery::endpoint sender = replica_address(next.peer);
    const std::uint64_t stream = out_.open_streams.carry(next, [&](std::uint64_t number, artillery::link_state state) {
      step([&](const auto& at) { core_.link(connection::stream(number, sender), state, at); });
    });
    if (stream == 0) return;
    step([&](const auto& at) { core_.receive(connection::stream(stream, sender), bytes::copy(next.message), at); });
  }

private:
  static replication::replica_config config_of(unsigned place) {
    replication::replica_config config;
    config.cluster = replica_cluster;
    config.self = replica_name(place);
    config.value_size_max = 4096;
    return config;
  }

  /// Passes one input to the core, and then what it has asked for.
  template <class Input>
  void step(Input input) {
    const replication::step_context at{out_.now, objects_, out_};
    input(at);
    core_.flush(at);
    for (int answers = 0; answers < answers_max && (!out_.questions.empty() || !out_.copies.empty()); ++answers) {
      if (!out_.questions.empty()) {
        const auto question = std::exchange(out_.questions.front(), {});
        out_.questions.pop_front();
        core_.answered(authority_.answer(question), at);
      } else {
        const auto copy = std::exchange(out_.copies.front(), {});
        out_.copies.pop_front();
        core_.copied(copy.which, objects_.copy_range(copy.part, copy.from, copy.watermark));
      }
      core_.flush(at);
    }
    if (std::exchange(out_.is_removed, false)) core_.begin_anew(core_.next_incarnation(), at);
  }

  static constexpr int answers_max = 20;

  prompt_authority authority_;
  replica_surroundings out_;
  replication::memory_store objects_{1};
  replication::core core_;
};

/// The first byte is the replica's place in the chain.
void run_replication_core(bytes_view data) {
  if (data.empty()) return;
  replica_under_test replica{std::to_integer<unsigned>(data.front()) % 4};
  conversation messages{data.subspan(1)};
  for (conversation::step next; messages.next(next);) replica.take(next);
}

std::vector<input> conversations_of_replicas() {
  using namespace replication;
  const std::uint32_t tag = artillery::detail::cluster_tag(replica_cluster);
  std::vector<input> all;
  for (unsigned place = 0; place < 4; ++place) {
    for (const link_role role : {link_role::client, link_role::predecessor, link_role::reader, link_role::learner}) {
      const unsigned peer = role == link_role::learner ? 5 : (place + 2) % 3;
      input talk{static_cast<std::byte>(place)};
      hello first{role, 1, 1, role == link_role::client ? replica_id{} : replica_name(peer)};
      if (role == link_role::learner) first.at = replica_address(peer);
      conversation::add(talk, way::accepted_stream, peer, 0, encoded_frame(tag, first));
      for (const input& frame : replication_frames(1, 1)) conversation::add(talk, way::accepted_stream, peer, 3, frame);
      all.push_back(std::move(talk));
    }
    input talk{static_cast<std::byte>(place)};
    const welcome answer{reply_status::ok, 1, 1, replica_name((place + 1) % 3), {}, 0};
    conversation::add(talk, way::own_stream, 0, 4, encoded_frame(tag, answer));
    for (const input& frame : replication_frames(1, 1)) conversation::add(talk, way::own_stream, 0, 3, frame);
    all.push_back(std::move(talk));
  }
  input calling{std::byte{0}};
  conversation::add(calling, way::accepted_stream, 1, 0,
                    encoded_frame(tag, hello{link_role::client, 1, 1, replica_name(1)}));
  conversation::add(calling, way::accepted_stream, 1, 3,
                    encoded_frame(std::uint64_t{1}, call_message{.payload = "report"}));
  all.push_back(std::move(calling));
  return all;
}

}  // namespace

const target replication_core{"replication_core", run_replication_core, conversations_of_replicas};

}  // namespace fuzz
