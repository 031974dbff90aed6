#include "admin/http/server.hpp"

#include <sys/resource.h>

#include <algorithm>
#include <asio/io_context.hpp>
#include <asio/post.hpp>
#include <atomic>
#include <chrono>
#include <deque>
#include <exception>
#include <functional>
#include <optional>
#include <string>
#include <thread>
#include <utility>
#include <vector>

#include "admin/connection_acceptor.hpp"
#include "admin/http/connection.hpp"
#include "admin/http/latency.hpp"
#include "admin/http/metrics_text.hpp"
#include "admin/http/node_facts.hpp"
#include "admin/http/page.hpp"
#include "admin/http/page_state.hpp"
#include "admin/open_error.hpp"
#include "admin/tcp_listener.hpp"
#include "admin/text/address.hpp"
#include "admin/text/byte_json.hpp"
#include "admin/text/printable.hpp"
#include "artillery/asio_endpoint.hpp"
#include "base/threads.hpp"

namespace artillery::admin::http {

namespace {

using namespace std::chrono_literals;
using client = std::shared_ptr<connection>;
using waiting_clients = std::vector<std::weak_ptr<connection>>;

constexpr std::size_t connections_max = 256;
/// All requests within this time share one snapshot of the node, unless an event comes between them.
constexpr auto snapshot_age_max = 100ms;
/// Time between two answers other than health checks. It limits the processor time that viewers can take.
constexpr auto turn_interval = 10ms;
/// Time after a question to the other agents before the next one.
constexpr auto question_interval = 100ms;
/// The other agents are asked for their figures at most this often, unless the cluster changes.
constexpr auto survey_interval = 900ms;
/// A survey of many chains asks all nodes. So it waits this long for each of them, after the former one.
constexpr auto survey_pause_per_node = 100ms;
/// Likewise, for the question whether an agent can be stopped.
constexpr auto question_pause_per_node = 10ms;
/// /healthz fails if the node's thread has done nothing for this many seconds.
constexpr unsigned silent_seconds_max = 5;

/// With a low limit on open files, the node needs most of them.
std::size_t room_for_connections() {
  rlimit files{};
  if (::getrlimit(RLIMIT_NOFILE, &files) != 0) return connections_max;
  return std::clamp<std::size_t>(files.rlim_cur / 8, 4, connections_max);
}

/// Whether no web site can have this host. A site can point its own name at 127.0.0.1 (DNS rebinding). The browser then
/// lets it read the answers, but sends the site's name as the host.
bool is_local_host(const std::string& host) {
  if (host.starts_with('[')) return true;
  std::string name = host.substr(0, host.find(':'));
  if (name.ends_with('.')) name.pop_back();
  return name.find('.') == std::string::npos || name.ends_with(".localhost") || parse_address(name).has_value();
}

response verdict(const std::string& problem) {
  if (problem.empty()) return {.body = "ok\n"};
  return {.status = 503, .body = printable(problem) + '\n'};
}

/// Adds a client, and forgets those that were closed, so that the list stays as short as that of the connections.
void enlist(waiting_clients& list, const client& one) {
  std::erase_if(list, [](const auto& each) { return each.expired(); });
  list.push_back(one);
}

}  // namespace

/// The public functions run on the `guarded_executor`, and all others on the server's thread. Handlers on that executor
/// may outlive this object, so they hold weak pointers.
class server::running : public std::enable_shared_from_this<running> {
public:
  running(const artillery::endpoint& at, artillery::duration patience, served_node& node, log_sink log,
          const std::string& setting)
      : node_{node},
        is_on_loopback_{at.is_loopback()},
        acceptor_{listen_at(io_.get_executor(), at, patience, "HTTP", setting), "HTTP clients", std::move(log),
                  [this](asio::ip::tcp::socket socket) { welcome(std::move(socket)); }},
        bound_{artillery::from_asio(acceptor_.bound())} {}

  void start();
  void stop();
  [[nodiscard]] const artillery::endpoint& bound() const noexcept { return bound_; }
  void note(const report& happened);
  void note_leaving(bool is_leaving);

private:
  enum class document : std::uint8_t { page, state, metrics };

  void announce_change();
  void serve() noexcept;
  void tick();
  void welcome(asio::ip::tcp::socket socket);
  void route(const client& from, const request& asked);
  void release_viewers();
  void queue(const client& from, document wanted);
  void next_turn();
  void survey();
  void end_survey();
  void survey_chains();
  void release_scrapers();
  [[nodiscard]] std::string why_not_alive() const;
  [[nodiscard]] std::string why_rollout_waits(std::string why, bool& has_had_place);
  void ask_to_stop();
  void answer_to_stop(const std::string& missing);
  const node_facts& facts();
  response make(document wanted);

  served_node& node_;
  const bool is_on_loopback_;
  const std::size_t connections_max_ = room_for_connections();
  asio::io_context io_{1};
  connection_acceptor<asio::ip::tcp> acceptor_;
  const artillery::endpoint bound_;

  // Both threads use these.
  recent_events events_{is_on_loopback_};
  std::atomic<bool> is_leaving_{false};
  std::atomic<bool> is_change_announced_{false};
  std::atomic<unsigned> silent_seconds_{0};

  waiting_clients connections_;
  server_figures figures_;
  asio::steady_timer tick_timer_{io_};

  std::uint64_t revision_ = 1;  ///< increases each second, and with each change of the cluster
  waiting_clients viewers_;     ///< wait for the next revision
  std::optional<node_facts> facts_;
  std::string state_text_;    ///< made from `facts_`; empty: not yet
  std::string metrics_text_;  ///< likewise

  std::deque<std::pair<std::weak_ptr<connection>, document>> turns_;
  asio::steady_timer turn_timer_{io_};
  bool is_between_turns_ = false;

  waiting_clients scrapers_;  ///< wait for the survey in progress
  artillery::time_point surveyed_at_{};
  bool is_surveying_ = false;

  artillery::chains::status surveyed_chains_;
  artillery::time_point surveys_chains_at_{};  ///< the maximum during a survey
  bool has_had_place_ = false;                 ///< all its replicas have been in their chains
  bool has_had_live_places_ = false;           ///< likewise, except for chains that no replica served

  waiting_clients asking_;       ///< get the answer to the question in progress
  waiting_clients asking_next_;  ///< came after it was sent, so its answer could be outdated for them
  asio::steady_timer question_timer_{io_};
  bool is_question_open_ = false;

  std::thread thread_;
};

void server::running::start() {
  acceptor_.start();
  tick();
  try {
    thread_ = detail::start_thread("http", [this] { serve(); });
  } catch (const std::system_error& refused) {
    throw open_error{refused.code(), "cannot start a thread for HTTP: " + refused.code().message() +
                                         ". Raise the limit on processes (ulimit -u)"};
  }
}

void server::running::stop() {
  io_.stop();
  if (thread_.joinable()) thread_.join();
}

void server::running::note(const report& happened) {
  events_.add(happened);
  if (happened.kind != "user" && happened.kind != "discovery") announce_change();
}

void server::running::note_leaving(bool is_leaving) {
  is_leaving_ = is_leaving;
  announce_change();
}

void server::running::announce_change() {
  if (is_change_announced_.exchange(true)) return;
  asio::post(io_, [this] {
    is_change_announced_ = false;
    surveyed_at_ = {};
    release_viewers();
  });
}

/// A failure here must not end the node.
void server::running::serve() noexcept {
  while (!io_.stopped()) {
    try {
      io_.run();
    } catch (const std::exception& thrown) {
      acceptor_.warn(std::string{"an HTTP request was not answered: "} + thrown.what());
    }
  }
}

/// Seconds are counted, and not read from the clock: after a pause of the whole process, the node is not at fault.
void server::running::tick() {
  tick_timer_.expires_after(1s);
  tick_timer_.async_wait([this](std::error_code error) {
    if (!error) tick();
  });
  if (silent_seconds_++ == 0) {
    asio::post(node_.server_executor(), [weak = weak_from_this()] {
      if (const auto self = weak.lock()) self->silent_seconds_ = 0;
    });
  }
  node_.latencies().of(operation_kind::read).adapt();
  node_.latencies().of(operation_kind::write).adapt();
  if (silent_seconds_ > 1) release_scrapers();  // the node's thread is blocked
  release_viewers();
}

/// A new client is never refused, since it may be a health check. The client that was idle for longest makes room.
void server::running::welcome(asio::ip::tcp::socket socket) {
  std::erase_if(connections_, [](const auto& each) {
    const client one = each.lock();
    return one == nullptr || !one->is_open();
  });
  if (connections_.size() >= connections_max_) {
    std::ranges::min(connections_, {}, [](const auto& each) { return each.lock()->deadline(); }).lock()->close();
    if (figures_.evictions++ == 0)
      acceptor_.warn(std::to_string(connections_max_) +
                     " HTTP clients are connected, so each new one replaces the one that was idle for longest. If they "
                     "are not yours, limit who can reach " +
                     artillery::to_string(bound_));
  }
  const auto made = std::make_shared<connection>(
      std::move(socket), [this](const client& from, const request& asked) { route(from, asked); });
  connections_.push_back(made);
  made->start();
}

void server::running::route(const client& from, const request& asked) {
  ++figures_.requests;
  if (is_on_loopback_ && !is_local_host(asked.host))
    return from->respond({.status = 403,
                          .body = "the header Host must be localhost or a numeric address, since this agent serves "
                                  "only its own host. Let a proxy send Host: localhost\n"});
  if (!asked.reads) return from->respond({.status = 405, .body = "nothing can be changed here: use GET\n"});
  const std::string stall = why_not_alive();
  if (asked.path == "/healthz" || (asked.path.starts_with("/readyz") && !stall.empty()))
    return from->respond(verdict(stall));
  // Only the nodes of a data chain see that it is dead. The next check has their findings.
  if (asked.path.starts_with("/readyz") && !facts().table.chains.empty()) survey();
  if (asked.path == "/readyz") return from->respond(verdict(facts().why_not_ready()));
  if (asked.path == "/readyz/replica") return from->respond(verdict(facts().why_no_replica()));
  if (asked.path == "/readyz/rollout")
    return from->respond(verdict(why_rollout_waits(facts().why_not_ready(), has_had_place_)));
  if (asked.path == "/readyz/node")
    return from->respond(verdict(why_rollout_waits(facts().why_node_not_ready(), has_had_live_places_)));
  if (asked.path == "/readyz/can-stop") {
    enlist(asking_next_, from);
    return ask_to_stop();
  }
  if (asked.path == "/metrics" || asked.path == "/state") survey();
  if (asked.path == "/state") survey_chains();
  if (asked.path == "/metrics") return is_surveying_ ? enlist(scrapers_, from) : queue(from, document::metrics);
  if (asked.path == "/") return queue(from, document::page);
  if (asked.path == "/state")
    return asked.after == std::to_string(revision_) ? enlist(viewers_, from) : queue(from, document::state);
  from->respond({.status = 404,
                 .body = "there is no such path; there are /, /metrics, /healthz, /readyz, /readyz/replica, "
                         "/readyz/node, /readyz/rollout and /readyz/can-stop\n"});
}

std::string server::running::why_not_alive() const {
  const unsigned silent = silent_seconds_;
  if (silent <= silent_seconds_max) return {};
  return "the node has done nothing for " + std::to_string(silent - 1) + " s: restart the agent if this lasts";
}

/// Later moves and failures of other agents do not count. They would take healthy agents out of service.
std::string server::running::why_rollout_waits(std::string why, bool& has_had_place) {
  if (why.empty() && !has_had_place) why = facts().why_not_in_place();
  has_had_place = has_had_place || why.empty();
  return why;
}

void server::running::release_viewers() {
  ++revision_;
  facts_.reset();
  for (const auto& each : std::exchange(viewers_, {})) {
    if (const client one = each.lock()) queue(one, document::state);
  }
}

void server::running::queue(const client& from, document wanted) {
  std::erase_if(turns_, [](const auto& each) { return each.first.expired(); });
  turns_.emplace_back(from, wanted);
  if (!is_between_turns_) next_turn();
}

void server::running::next_turn() {
  is_between_turns_ = !turns_.empty();
  if (turns_.empty()) return;
  turn_timer_.expires_after(turn_interval);
  turn_timer_.async_wait([this](std::error_code error) {
    if (!error) next_turn();
  });
  const auto [waiting, wanted] = turns_.front();
  turns_.pop_front();
  if (const client one = waiting.lock()) one->respond(make(wanted));
}

/// The page does not wait for the survey. It shows the figures with its next revision.
void server::running::survey() {
  const artillery::time_point now = artillery::clock::now();
  if (is_surveying_ || now < surveyed_at_ + survey_interval) return;
  is_surveying_ = true;
  surveyed_at_ = now;
  node_.async_survey(node_.bind([weak = weak_from_this()](std::error_code) {
    if (const auto self = weak.lock()) asio::post(self->io_, [server = self.get()] { server->end_survey(); });
  }));
}

void server::running::end_survey() {
  is_surveying_ = false;
  facts_.reset();
  release_scrapers();
}

/// Only the page shows the result. The metrics of each node describe its own replicas.
void server::running::survey_chains() {
  if (artillery::clock::now() < surveys_chains_at_ || facts().table.chains.empty()) return;
  surveys_chains_at_ = artillery::time_point::max();
  artillery::chains::async_survey(
      node_, node_.bind([weak = weak_from_this()](std::error_code, artillery::chains::status found) {
        const auto self = weak.lock();
        if (self == nullptr) return;
        asio::post(self->io_, [server = self.get(), found = std::move(found)]() mutable {
          const artillery::duration pause = survey_pause_per_node * static_cast<int>(found.hosts.size());
          server->surveys_chains_at_ = artillery::clock::now() + std::max<artillery::duration>(survey_interval, pause);
          server->surveyed_chains_ = std::move(found);
          server->facts_.reset();
        });
      }));
}

void server::running::release_scrapers() {
  for (const auto& each : std::exchange(scrapers_, {})) {
    if (const client one = each.lock()) queue(one, document::metrics);
  }
}

void server::running::ask_to_stop() {
  if (is_question_open_ || asking_next_.empty()) return;
  is_question_open_ = true;
  asking_ = std::exchange(asking_next_, {});
  if (is_leaving_) return answer_to_stop("this agent is leaving");
  node_.async_can_stop(node_.bind([weak = weak_from_this()](std::error_code error, const std::string& missing) {
    const auto self = weak.lock();
    if (self == nullptr) return;
    asio::post(self->io_, [server = self.get(), why = error ? "cannot ask the other agents: " + error.message()
                                                            : missing] { server->answer_to_stop(why); });
  }));
}

void server::running::answer_to_stop(const std::string& missing) {
  question_timer_.expires_after(
      std::max(question_interval, question_pause_per_node * static_cast<int>(facts().table.hosts.size())));
  question_timer_.async_wait([this](std::error_code error) {
    is_question_open_ = false;
    if (!error) ask_to_stop();
  });
  const response answer = verdict(missing.empty() ? "" : "do not stop any agent now: " + missing);
  for (const auto& each : std::exchange(asking_, {})) {
    if (const client one = each.lock()) one->respond(answer);
  }
}

const node_facts& server::running::facts() {
  if (!facts_ || artillery::clock::now() - facts_->taken > snapshot_age_max) {
    facts_.emplace(node_, is_leaving_);
    facts_->why_not_alive = why_not_alive();
    state_text_.clear();
    metrics_text_.clear();
  }
  return *facts_;
}

response server::running::make(document wanted) {
  if (wanted == document::page) return {.body = std::string{page_text()}, .type = "text/html; charset=utf-8"};
  const node_facts& now = facts();
  if (wanted == document::metrics) {
    if (metrics_text_.empty()) metrics_text_ = metrics_text(node_, now, figures_);
    return {.body = metrics_text_, .type = "text/plain; version=0.0.4; charset=utf-8"};
  }
  if (state_text_.empty()) {
    nlohmann::json state = page_state(node_, now, surveyed_chains_, is_on_loopback_);
    state["events"] = events_.all();
    state["revision"] = revision_;
    state["started"] = std::to_string(figures_.started.time_since_epoch().count());
    state_text_ = to_line(state);
  }
  return {.body = state_text_, .type = "application/json"};
}

server::server(const artillery::endpoint& at, artillery::duration patience, served_node& node, log_sink log,
               const std::string& setting)
    : running_{std::make_shared<running>(at, patience, node, std::move(log), setting)} {}

void server::start() {
  running_->start();
}

server::~server() {
  running_->stop();
}

artillery::endpoint server::bound() const {
  return running_->bound();
}

void server::note(const report& happened) {
  running_->note(happened);
}

void server::note_leaving(bool is_leaving) {
  running_->note_leaving(is_leaving);
}

}  // namespace artillery::admin::http
