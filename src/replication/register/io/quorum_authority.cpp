#include <utility>

#include "artillery/error.hpp"
#include "base/entropy.hpp"
#include "base/metrics.hpp"
#include "replication/register/io/quorum_driver.hpp"
#include "replication/register/proposer.hpp"

namespace artillery::replication {
namespace {

/// A view keeps the address at which each voter got its vote. If voters move, a later one can have got the same.
std::string fault_of_voters(const std::vector<voter_address>& voters, bool may_share_addresses = false) {
  if (voters.size() > view_replicas_max) {
    return std::to_string(voters.size()) + " voters; at most " + std::to_string(view_replicas_max) + " are allowed";
  }
  for (std::size_t i = 0; i < voters.size(); ++i) {
    const std::string name = "voter " + std::to_string(i + 1);
    if (voters[i].node.is_none()) return name + " has no node id";
    if (voters[i].at.is_none() || voters[i].at.is_any()) return name + " has no address, or no port";
    for (std::size_t k = 0; k < i; ++k) {
      const std::string other = "voter " + std::to_string(k + 1);
      if (voters[k].node == voters[i].node) return name + " has the node id of " + other + "; each node votes once";
      if (voters[k].at == voters[i].at && !may_share_addresses)
        return name + " has the same address as " + other + "; one of them is wrong";
    }
  }
  return {};
}

}  // namespace

std::string quorum_config::validate() const {
  if (node.is_none()) return "node is empty; expected the id of this node";
  if (cluster.empty()) return "cluster is empty";
  if (std::string fault = fault_of_voters(voters); !fault.empty()) return fault;
  if (resend <= duration::zero() || resend_max < resend) return "resend must be above 0 and at most resend_max";
  if (contention <= duration::zero() || contention_max < contention) {
    return "contention must be above 0 and at most contention_max";
  }
  if (patience < resend) return "patience must be at least resend: otherwise no message could be repeated";
  if (events_max == 0) return "events_max is 0; at least 1 is needed";
  return {};
}

view first_view(std::uint64_t chain, std::vector<member> replicas, duration lease) {
  view first;
  first.chain = chain;
  first.epoch = 1;
  first.replicas = std::move(replicas);
  for (const member& one : first.replicas) first.readers.push_back(one.id);
  first.leases = lease_mode::timed;
  first.lease = lease;
  return first;
}

std::string_view to_string(quorum_alarm::reason reason) noexcept {
  switch (reason) {
    case quorum_alarm::reason::other_genesis: return "other_genesis";
    case quorum_alarm::reason::voter_lost: return "voter_lost";
    case quorum_alarm::reason::voters_disagree: return "voters_disagree";
    case quorum_alarm::reason::wrong_node: return "wrong_node";
    case quorum_alarm::reason::disk_failed: return "disk_failed";
  }
  return "unknown";
}

quorum_authority::quorum_authority(asio::any_io_executor executor, quorum_config config) {
  auto board = std::make_unique<quorum_board>();
  auto writer = std::make_shared<voter_writer>(config.disk);
  binding_ = std::make_shared<quorum_driver>(std::move(executor), std::move(config), std::move(board),
                                             std::move(writer), detail::random{detail::entropy()});
}

quorum_authority::~quorum_authority() {
  if (binding_ == nullptr) return;
  binding_->shut_down();
  binding_->executor().await_turn();
}

quorum_authority::quorum_authority(quorum_authority&& other) noexcept = default;

quorum_authority& quorum_authority::operator=(quorum_authority&& other) noexcept {
  quorum_authority moved{std::move(other)};
  std::swap(binding_, moved.binding_);
  return *this;
}

void quorum_authority::start_run(const binding& self, detail::completion<void(std::error_code)> done) {
  self->run(std::move(done));
}

void quorum_authority::start_ready(const binding& self, detail::completion<void(std::error_code, endpoint)> done) {
  const auto number = self->starting.reserve();
  detail::on_cancel(done.slot(), self, [number](quorum_driver& of) { of.starting.cancel(number); });
  net::submit(self, [number, done = std::move(done)](quorum_driver& of) mutable { of.ready(number, std::move(done)); });
}

void quorum_authority::start_found(const binding& self, view first,
                                   std::optional<std::chrono::system_clock::time_point> time,
                                   detail::completion<void(std::error_code, view)> done) {
  const auto number = self->founding_calls.reserve();
  detail::on_cancel(done.slot(), self, [number](quorum_driver& of) { of.founding_calls.cancel(number); });
  const auto time_of_day = time ? std::optional{microseconds_since_1970(*time)} : std::nullopt;
  net::submit(self, [number, first = std::move(first), time_of_day, done = std::move(done)](quorum_driver& of) mutable {
    of.found(number, std::move(first), time_of_day, std::move(done));
  });
}

void quorum_authority::start_force(const binding& self, surviving_copy copy, bool takes_any_copy,
                                   detail::completion<void(std::error_code, forced_register)> done) {
  net::submit(self, [copy = std::move(copy), takes_any_copy, done = std::move(done)](quorum_driver& of) mutable {
    of.force(copy, takes_any_copy, std::move(done));
  });
}

void quorum_authority::start_change_voter(const binding& self, const voter_change& what,
                                          detail::completion<void(std::error_code, view)> done) {
  net::submit(self,
              [what, done = std::move(done)](quorum_driver& of) mutable { of.change_voter(what, std::move(done)); });
}

void quorum_authority::start_hand_over(const binding& self, const voter_hand_over& what,
                                       detail::completion<void(std::error_code, view)> done) {
  net::submit(self,
              [what, done = std::move(done)](quorum_driver& of) mutable { of.change_voter(what, std::move(done)); });
}

void quorum_authority::start_wait_event(const binding& self, detail::completion<void(std::error_code)> done) {
  self->events.wait(std::move(done));
}

std::optional<quorum_event> quorum_authority::try_next_event() {
  return binding_->events.try_take();
}

void quorum_authority::start_next_event(const binding& self,
                                        detail::completion<void(std::error_code, quorum_event)> done) {
  self->events.read(std::move(done));
}

std::error_code quorum_authority::use_voters(std::vector<voter_address> voters) {
  if (voters.empty() || !fault_of_voters(voters).empty()) return errc::invalid_argument;
  net::submit(binding_, [voters = std::move(voters)](quorum_driver& of) {
    of.call([&](quorum_core& c, time_point now, quorum_core::sink& out) { c.use_voters(voters, now, out); });
  });
  return {};
}

std::error_code quorum_authority::change_voters(std::vector<voter_address> voters) {
  if (voters.empty() || !fault_of_voters(voters, binding_->options.voters_move).empty()) return errc::invalid_argument;
  net::submit(binding_, [voters = std::move(voters)](quorum_driver& of) {
    of.call([&](quorum_core& c, time_point now, quorum_core::sink& out) { c.change_voters(voters, now, out); });
  });
  return {};
}

void quorum_authority::leave_register() {
  net::submit(binding_, [](quorum_driver& of) {
    of.call([](quorum_core& c, time_point, quorum_core::sink& out) { c.leave_register(out); });
  });
}

void quorum_authority::follow_voters(std::vector<voter_address> voters) {
  if (voters.empty() || !fault_of_voters(voters, binding_->options.voters_move).empty()) return;
  net::submit(binding_, [voters = std::move(voters)](quorum_driver& of) {
    of.call([&](quorum_core& c, time_point now, quorum_core::sink& out) { c.follow_voters(voters, now, out); });
  });
}

void quorum_authority::locate_voters(std::vector<voter_address> places) {
  std::erase_if(places, [](const voter_address& one) { return one.at.is_none() || one.at.is_any(); });
  net::submit(binding_, [places = std::move(places)](quorum_driver& of) {
    of.call([&](quorum_core& c, time_point, quorum_core::sink&) { c.locate_voters(places); });
  });
}

void quorum_authority::use_fallback(message_path send) {
  net::submit(binding_, [send = std::move(send)](quorum_driver& of) mutable { of.use_fallback(std::move(send)); });
}

void quorum_authority::take_message(const node_id& from, bytes message) {
  net::submit(binding_, [from, message = std::move(message)](quorum_driver& of) { of.take_message(from, message); });
}

void quorum_authority::read(read_handler done) {
  net::submit(binding_, [done = std::move(done)](quorum_driver& of) mutable {
    of.ask({of.options.node, 0}, authority_read{}, std::move(done));
  });
}

void quorum_authority::compare_and_swap(std::uint64_t expected, view next, view_handler done) {
  net::submit(binding_, [expected, next = std::move(next), done = std::move(done)](quorum_driver& of) mutable {
    of.ask({of.options.node, 0}, authority_cas{0, expected, std::move(next)}, std::move(done));
  });
}

void quorum_authority::renew(const replica_id& who, std::uint64_t epoch, done_handler done) {
  renew_short(who, epoch, duration{0}, std::move(done));
}

void quorum_authority::renew_short(const replica_id& who, std::uint64_t epoch, duration length, done_handler done) {
  net::submit(binding_, [who, epoch, length, done = std::move(done)](quorum_driver& of) mutable {
    of.ask(who, authority_renew{0, epoch, length}, std::move(done));
  });
}

void quorum_authority::quiet(std::uint64_t epoch, const ballot& chosen_in, duration length,
                             std::vector<replica_id> whom, quiet_handler done) {
  net::submit(
      binding_, [epoch, chosen_in, length, whom = std::move(whom), done = std::move(done)](quorum_driver& of) mutable {
        of.ask({of.options.node, 0}, authority_quiet{0, epoch, chosen_in, length, std::move(whom)}, std::move(done));
      });
}

quorum_status quorum_authority::status() const {
  return binding_->seen().status();
}

endpoint quorum_authority::local_endpoint() const {
  return binding_->seen().bound();
}

const asio::any_io_executor& quorum_authority::get_executor() const noexcept {
  return binding_->user_executor();
}

void quorum_authority::visit_metrics(const metric_sink& visit) const {
  binding_->seen().visit(visit);
  visit(detail::counter("quorum.datagrams_unread", binding_->datagrams_unread(), net::datagrams_unread_help));
  binding_->visit_refused_datagrams(visit);
}

void quorum_authority::metrics(const metric_visitor& visit) const {
  visit_metrics(detail::names_and_values(visit));
}

}  // namespace artillery::replication
