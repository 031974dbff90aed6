#include "replication/register/io/quorum_driver.hpp"

#include <algorithm>
#include <array>
#include <asio/error.hpp>
#include <asio/post.hpp>
#include <chrono>
#include <functional>
#include <utility>

#include "artillery/error.hpp"
#include "base/metrics.hpp"
#include "net/file/durable_file.hpp"
#include "replication/register/forced_view.hpp"
#include "replication/register/io/voter_role.hpp"

namespace artillery::replication {
namespace {

net::driver_options quorum_driver_options(const quorum_config& given, std::shared_ptr<net::persister> writer) {
  net::driver_options options;
  options.component = "quorum";
  options.log = given.log;
  options.keys = given.keys;
  options.persister = std::move(writer);
  return options;
}

/// Number of the path that does not need UDP. The datagram socket has number 0.
constexpr std::uint64_t fallback_path = 1;

/// Passes the core's datagrams to a function.
class function_port final : public net::datagram_port {
public:
  using sender = std::function<void(const connection& to, bytes message)>;
  explicit function_port(sender send) : send_{std::move(send)} {}

  void send(const connection& to, bytes_view header, std::span<const bytes> /*none*/) override {
    if (send_) send_(to, bytes::copy(header));
  }
  void close() noexcept override { send_ = nullptr; }

private:
  sender send_;
};

/// Longest wait for a directory or port that is in use. It is enough for another process, or an object of this one, to
/// end.
constexpr duration busy_max = std::chrono::seconds{1};
constexpr duration begin_pause_min = std::chrono::milliseconds{20};
constexpr duration begin_pause_max = std::chrono::seconds{2};

/// Whether the directory or port is in use. Its owner may be about to end.
bool is_busy(std::error_code error) noexcept {
  return error == errc::directory_in_use || error == std::errc::address_in_use;
}

/// Whether a resource is exhausted. That passes when others need less, or when the limit is raised.
bool is_short(std::error_code error) noexcept {
  return error == std::errc::too_many_files_open || error == std::errc::too_many_files_open_in_system ||
         error == std::errc::no_buffer_space || error == std::errc::not_enough_memory || net::is_disk_full(error);
}

proposer_config proposer_config_of(const quorum_config& given) {
  proposer_config config;
  config.cluster = given.cluster;
  config.chain = given.chain;
  config.node = given.node;
  config.voters = as_members(given.voters);
  config.voters_move = given.voters_move;
  config.paths.fallback = fallback_path;
  config.resend = {given.resend, given.resend_max};
  config.contention = {given.contention, given.contention_max};
  config.patience = given.patience;
  return config;
}

/// Completes a waiting handler with an error and no result.
void refuse(const quorum_driver::asker& waiting, std::error_code why) {
  std::visit(
      [&why](const auto& done) {
        using handler = std::decay_t<decltype(done)>;
        if constexpr (std::is_same_v<handler, authority::read_handler>) {
          done(why, {}, false);
        } else if constexpr (std::is_same_v<handler, authority::view_handler>) {
          done(why, {});
        } else if constexpr (std::is_same_v<handler, authority::quiet_handler>) {
          done(why, false);
        } else {
          done(why);
        }
      },
      waiting);
}

}  // namespace

std::uint64_t microseconds_since_1970(std::chrono::system_clock::time_point time) noexcept {
  const auto count = std::chrono::duration_cast<std::chrono::microseconds>(time.time_since_epoch()).count();
  return count < 0 ? 0 : static_cast<std::uint64_t>(count);
}

// --- the board ---

void quorum_board::post(const quorum_core& from) {
  quorum_status now = from.status();
  const register_core& parts = from.parts();
  const std::lock_guard lock{mutex_};
  now.is_running = status_.is_running;
  status_ = std::move(now);
  asked_ = parts.proposer().counters();
  if (parts.voter() != nullptr) voted_ = parts.voter()->counters();
  misdirected_ = parts.misdirected();
}

void quorum_board::bound_to(const endpoint& at) {
  const std::lock_guard lock{mutex_};
  bound_ = at;
  status_.is_running = true;
}

void quorum_board::stopped() {
  const std::lock_guard lock{mutex_};
  status_.is_running = false;
  status_.votes = false;
}

quorum_status quorum_board::status() const {
  const std::lock_guard lock{mutex_};
  return status_;
}

endpoint quorum_board::bound() const {
  const std::lock_guard lock{mutex_};
  return bound_;
}

void quorum_board::visit(const metric_sink& visit) const {
  using detail::counter;
  proposer_counters asked;
  acceptor_counters voted;
  std::uint64_t misdirected = 0;
  {
    const std::lock_guard lock{mutex_};
    asked = asked_;
    voted = voted_;
    misdirected = misdirected_;
  }
  visit(counter("quorum.ballots", asked.ballots, "Ballots begun"));
  visit(counter("quorum.contentions", asked.contentions, "Ballots that failed because of a higher one"));
  visit(counter("quorum.short_reads", asked.short_reads, "Reads of the view that needed only promises"));
  visit(counter("quorum.reads_without_ballot", asked.looks, "Reads of the view that began without a ballot"));
  visit(counter("quorum.questions_given_up", asked.given_up, "Questions to voters that expired without an answer"));
  visit(counter("quorum.questions_dropped", asked.dropped, "Questions dropped because too many waited"));
  visit(counter("quorum.answers_malformed", asked.malformed, "Answers of voters that were invalid"));
  visit(counter("quorum.voter.promises", voted.promises, "Promises of this voter"));
  visit(counter("quorum.voter.accepts", voted.accepts, "Views that this voter accepted"));
  visit(counter("quorum.voter.refusals", voted.refusals, "Ballots that this voter refused because of a higher one"));
  visit(counter("quorum.voter.renewals", voted.renewals, "Leases that this voter renewed"));
  visit(counter("quorum.voter.renewals_refused", voted.renewals_refused, "Leases that this voter did not renew"));
  visit(counter("quorum.voter.reports", voted.reports, "Reports of replicas that this voter received"));
  visit(counter("quorum.voter.strangers", voted.strangers, "Questions for another voter or of another bootstrap"));
  visit(counter("quorum.voter.other_chain", voted.other_chain, "Questions about another chain"));
  visit(counter("quorum.voter.overflows", voted.overflows, "Questions dropped because too many waited for the disk"));
  visit(counter("quorum.voter.malformed", voted.malformed, "Questions that were invalid"));
  visit(counter("quorum.voter.failed_writes", voted.failed_writes, "Writes of the vote that failed"));
  visit(
      counter("quorum.misdirected", misdirected, "Datagrams that were neither a question nor an answer for this node"));
}

// --- the binding ---

quorum_driver::quorum_driver(asio::any_io_executor executor, quorum_config given, std::unique_ptr<quorum_board> board,
                             std::shared_ptr<voter_writer> writer, detail::random random)
    : driver{std::move(executor), quorum_driver_options(given, writer),
             quorum_core{proposer_config_of(given), random.fork("core")}},
      options{std::move(given)},
      events{options.events_max, [](std::uint64_t lost) { return quorum_event{quorum_overflow{lost}}; }},
      board_{std::move(board)},
      writer_{std::move(writer)},
      fresh_{random.fork("voter").next()},
      begin_timer_{this->executor()} {}

std::error_code quorum_driver::on_start() {
  std::string fault = options.validate();
  if (fault.empty()) fault = objection_to_voting(options.keys.get(), options.cluster);
  if (!fault.empty()) {
    log(log_level::error, "invalid configuration: " + fault);
    return errc::invalid_configuration;
  }
  busy_until_ = clock::now() + busy_max;
  add_datagram_port(fallback_path, std::make_shared<function_port>([this](const connection& to, bytes message) {
                      send_without_udp(node_at(to.peer), std::move(message));
                    }));
  if (!is_private_) return begin();
  writer_->keep_in_memory();
  add_datagram_port(0, std::make_shared<function_port>(std::bind_front(&quorum_driver::send_to_itself, this)));
  board_->bound_to({});
  return {};
}

void quorum_driver::found_private(view first) {
  const voter_state vote = private_vote(std::move(first));
  call([&](quorum_core& c, time_point now, quorum_core::sink& out) { c.vote(vote, options.bind, now, out); });
}

/// Writes on the strand, as `begin` does, so that the vote cannot change meanwhile.
voter_problem quorum_driver::share(const std::string& path) {
  if (!running() || core().parts().voter() == nullptr) return {errc::not_running, "the voter is not running"};
  voter_problem problem = board_->bound().is_none() ? listen() : voter_problem{};
  if (problem && options.bind.port() == 0 && !std::exchange(takes_any_port_, true)) problem = listen();
  voter_directory directory;
  if (!problem) problem = directory.open(path, {options.chain, options.node, {}, fresh_});
  if (problem) return problem;
  const std::array file{bytes::copy(encode_voter(core().parts().voter()->state()))};
  if (const auto error = directory.write(file))
    return {error, "the vote cannot be written to " + path + ": " + error.message() + ". Check that disk"};
  write_to(std::move(directory));
  return {};
}

/// Opens the directory and the socket. A temporary error is retried later; any other error ends the run.
std::error_code quorum_driver::begin() {
  voter_problem problem;
  if (!options.directory.empty() && !writer_->has_directory()) problem = take_directory();
  if (!problem) problem = listen();
  if (!problem) {
    if (std::exchange(begin_error_, {})) log(log_level::warning, "this voter has started after all");
    return {};
  }
  const bool is_over = clock::now() >= busy_until_;
  // The others find this voter at any port.
  const bool is_free_to_move = options.voters_move && where_to_bind().port() != 0 && options.bind.port() == 0;
  if (problem.code == std::errc::address_in_use && is_over && is_free_to_move) {
    log(log_level::warning, problem.explanation + ". This voter now listens at another port");
    takes_any_port_ = true;
    return begin();
  }
  const bool is_tried_again = is_short(problem.code) || (is_busy(problem.code) && !is_over);
  if (!is_tried_again) {
    log(log_level::error, problem.explanation);
    return problem.code;
  }
  if (is_short(problem.code) && std::exchange(begin_error_, problem.code) != problem.code) {
    log(log_level::warning, problem.explanation + ". It is tried again until it succeeds");
  }
  begin_pause_ = std::clamp(2 * begin_pause_, begin_pause_min, is_busy(problem.code) ? busy_max / 10 : begin_pause_max);
  begin_timer_.expires_after(begin_pause_);
  begin_timer_.async_wait([weak = weak_from_this()](std::error_code error) {
    const auto self = std::static_pointer_cast<quorum_driver>(weak.lock());
    if (error || self == nullptr || !self->running()) return;
    if (const auto fault = self->begin()) self->stop(fault);
  });
  return {};
}

voter_problem quorum_driver::listen() {
  net::datagram_options socket;
  socket.bind = where_to_bind();
  if (const auto error = open_datagrams(0, socket)) {
    const std::string remedy{net::remedy_for_disk(error)};
    return {error, "cannot listen at " + to_string(socket.bind) + ": " + error.message() +
                       (remedy.empty() ? "" : "; " + remedy)};
  }
  board_->bound_to(datagrams_bound());
  log(log_level::info,
      (core().parts().voter() != nullptr ? "voter listens at " : "no voter here; requests are sent from ") +
          to_string(datagrams_bound()));
  starting.complete_all({}, datagrams_bound());
  return {};
}

/// Returns the address to bind. A voter that returns uses the port that it had when the chain was founded, since the
/// others send their questions there.
endpoint quorum_driver::where_to_bind() const {
  const acceptor* const voter = core().parts().voter();
  if (options.bind.port() != 0 || takes_any_port_ || voter == nullptr) return options.bind;
  for (const member& one : voter->state().voters()) {
    if (one.id.node == options.node) return options.bind.with_port(one.at.port());
  }
  return options.bind;
}

voter_problem quorum_driver::take_directory() {
  voter_directory directory;
  const voter_problem problem =
      directory.open(options.directory, {options.chain, options.node, core().voters(), fresh_});
  if (problem) return problem;
  const voter_state found = directory.found();
  write_to(std::move(directory));
  call([&](quorum_core& c, time_point now, quorum_core::sink& out) { c.vote(found, options.bind, now, out); });
  return {};
}

void quorum_driver::write_to(voter_directory directory) {
  writer_->use(std::move(directory), executor(), [weak = std::weak_ptr{weak_from_this()}](std::error_code error) {
    const auto self = std::static_pointer_cast<quorum_driver>(weak.lock());
    if (self != nullptr) self->disk_changed(error);
  });
}

void quorum_driver::disk_changed(std::error_code error) {
  if (!running()) return;
  if (!error) return log(log_level::warning, "the voter of this node can write to " + options.directory + " again");
  const std::string remedy{net::remedy_for_disk(error)};
  handle(quorum_alarm{quorum_alarm::reason::disk_failed, options.node,
                      "the voter of this node cannot write to " + options.directory + ": " + error.message() +
                          (remedy.empty() ? "" : "; " + remedy) +
                          ". Until it can, it takes no part in changes of the view. It tries again automatically"});
}

void quorum_driver::on_release() {
  begin_timer_.cancel();
  if (!writer_->release())
    log(log_level::warning,
        "the disk hangs: " + options.directory + " stays locked until a write of the vote has ended");
}

void quorum_driver::on_stop(std::error_code why) {
  board_->stopped();
  events.close(why);
  starting.close(why);
  founding_calls.close(why);
  for (const auto& [id, waiting] : std::exchange(asked_, {})) refuse(waiting, errc::not_running);
  for (auto& [id, waiting] : std::exchange(forces_, {})) waiting(errc::not_running, forced_register{});
  for (auto& [id, waiting] : std::exchange(changes_, {})) waiting(errc::not_running, view{});
}

void quorum_driver::ready(std::uint64_t number, detail::completion<void(std::error_code, endpoint)> waiting) {
  // The run begins before the directory and the port are open.
  if (running() && datagrams_bound().port() != 0) return waiting({}, datagrams_bound());
  starting.add(number, std::move(waiting));
}

/// A message to the voter of this process needs no network.
void quorum_driver::send_without_udp(const node_id& to, bytes message) {
  if (to == options.node)
    return send_to_itself(connection::datagram(fallback_address(to), fallback_path), std::move(message));
  if (fallback_) fallback_(to, message);
}

void quorum_driver::send_to_itself(const connection& way, bytes message) {
  asio::post(executor(), [weak = weak_from_this(), way, message = std::move(message)] {
    const auto self = std::static_pointer_cast<quorum_driver>(weak.lock());
    if (self != nullptr && self->running()) self->receive_datagram(way.number, way.peer, message);
  });
}

void quorum_driver::take_message(const node_id& from, const bytes& message) {
  if (running()) receive_datagram(fallback_path, fallback_address(from), message);
}

// --- calls ---

void quorum_driver::found(std::uint64_t number, view first, std::optional<std::uint64_t> time_of_day,
                          view_completion waiting) {
  std::error_code refusal;
  const bool ran = call([&](quorum_core& c, time_point now, quorum_core::sink& out) {
    refusal = c.found(std::move(first), time_of_day, now, out);
  });
  if (!ran) return waiting(stopped(), view{});
  if (refusal) return waiting(refusal, view{});
  founding_calls.add(number, std::move(waiting));  // no founding ends before a voter has answered
}

void quorum_driver::ask(const replica_id& who, authority_question question, asker waiting) {
  if (stopped()) return refuse(waiting, errc::not_running);
  const question_id id = ++last_id_;
  std::visit([id](auto& one) { one.id = id; }, question);
  asked_.emplace(id, std::move(waiting));
  call([&](quorum_core& c, time_point now, quorum_core::sink& out) { c.ask(who, question, now, out); });
}

void quorum_driver::force(const surviving_copy& copy, bool takes_any_copy, force_completion waiting) {
  if (!running()) return waiting(stopped() ? stopped() : errc::not_running, forced_register{});
  const question_id id = ++last_id_;
  forces_.emplace(id, std::move(waiting));
  const std::uint64_t time_of_day = microseconds_since_1970(std::chrono::system_clock::now());
  call([&](quorum_core& c, time_point now, quorum_core::sink& out) {
    if (takes_any_copy) return c.force_from_copy(id, copy, time_of_day, now, out);
    c.force(id, copy.basis, copy.survivor.id, copy.voter_at, time_of_day, now, out);
  });
}

void quorum_driver::change_voter(const voter_request& what, view_completion waiting) {
  if (!running()) return waiting(stopped() ? stopped() : errc::not_running, view{});
  const question_id id = ++last_id_;
  changes_.emplace(id, std::move(waiting));
  call([&](quorum_core& c, time_point now, quorum_core::sink& out) { c.change_voter(id, what, now, out); });
}

// --- events of the core ---

void quorum_driver::on_event(quorum_core_event what) {
  std::visit([this](auto& one) { handle(std::move(one)); }, what);
}

void quorum_driver::handle(const authority_answer& answer) {
  const auto entry = asked_.extract(std::visit([](const auto& one) { return one.id; }, answer));
  if (entry.empty()) return;
  const asker& waiting = entry.mapped();
  if (const auto* newest = std::get_if<authority_view>(&answer)) {
    std::get<authority::read_handler>(waiting)({}, newest->newest, newest->fences);
  } else if (const auto* done = std::get_if<authority_cas_done>(&answer)) {
    using outcome = authority_cas_done::outcome;
    if (done->what == outcome::unknown || !done->now) return refuse(waiting, errc::outcome_unknown);
    const std::error_code error = done->what == outcome::chosen ? std::error_code{} : errc::stale_epoch;
    std::get<authority::view_handler>(waiting)(error, *done->now);
  } else if (const auto* renewed = std::get_if<authority_renewed>(&answer)) {
    std::get<authority::done_handler>(waiting)(renewed->yes ? std::error_code{} : errc::stale_epoch);
  } else if (const auto* quiet = std::get_if<authority_quieted>(&answer)) {
    std::get<authority::quiet_handler>(waiting)({}, quiet->yes);
  }
}

void quorum_driver::handle(const question_failed& what) {
  if (const auto entry = asked_.extract(what.id)) refuse(entry.mapped(), what.error);
}

void quorum_driver::handle(const founding_ended& what) {
  founding_calls.complete_all(what.error, what.first);
}

void quorum_driver::handle(force_ended what) {
  if (auto entry = forces_.extract(what.id)) entry.mapped()(what.error, std::move(what.begun));
}

void quorum_driver::handle(voter_change_ended what) {
  if (auto entry = changes_.extract(what.id)) entry.mapped()(what.error, std::move(what.now));
}

void quorum_driver::handle(const vote_exchange& what) {
  writer_->exchange(what.former, what.next, [weak = weak_from_this()](std::error_code error, const std::string& kept) {
    if (const auto self = std::static_pointer_cast<quorum_driver>(weak.lock())) self->exchanged(error, kept);
  });
}

void quorum_driver::exchanged(std::error_code error, std::string kept) {
  if (error) {
    log(log_level::error, "the vote for the new register cannot be written to " + options.directory + ": " +
                              error.message() + "; nothing was forced");
  }
  call([&](quorum_core& c, time_point now, quorum_core::sink& out) { c.exchanged(error, std::move(kept), now, out); });
}

void quorum_driver::handle(quorum_alarm what) {
  // The replacement of a disk and a recovery cause these two, and the chain repairs both.
  const bool is_routine =
      what.why == quorum_alarm::reason::voter_lost || what.why == quorum_alarm::reason::voters_disagree;
  log(is_routine ? log_level::warning : log_level::error, what.explanation);
  events.push(std::move(what));
}

}  // namespace artillery::replication
