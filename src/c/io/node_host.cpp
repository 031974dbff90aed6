#include "c/io/node_host.hpp"

#include <unistd.h>

#include <asio/error.hpp>
#include <asio/executor_work_guard.hpp>
#include <asio/post.hpp>
#include <chrono>
#include <vector>

#include "base/threads.hpp"

#ifdef ARTILLERY_C_HAS_ADMIN
#include "admin/service.hpp"
#endif

namespace artillery::c_api {
namespace {

/// Limit for the handlers that still run after the node is destroyed. They normally take a few milliseconds.
constexpr std::chrono::seconds drain_time_max{10};
/// Limit for closing the sessions when the node ends. Without a chain, they end after their time to live.
constexpr std::chrono::seconds closing_time_max{1};
constexpr std::size_t subscriptions_max = 1024;

std::error_code add_any_seed(node& to, std::string_view seed) {
  const std::optional<endpoint> at = parse_endpoint(seed);
  return at ? to.add_seed(*at) : to.add_seed(seed);
}

/// Returns nothing if the error's own text suits a message.
std::string explain_for_message(std::error_code error) {
  if (error == errc::timed_out) return "the member did not confirm the message in time; it may or may not have arrived";
  if (error == errc::outcome_unknown)
    return "the member left or failed before it confirmed the message; it may or may not have arrived";
  if (error == errc::invalid_argument)
    return "the member is this node itself, or the topic is too long: send to another member, or shorten the topic";
  if (error == errc::would_overflow)
    return "too many messages are unconfirmed, and this one was not sent: set wait_for_room, or send fewer at a time";
  return {};
}

std::shared_ptr<admin::server> open_admin([[maybe_unused]] const node& of, const admin::config& wanted) {
  if (wanted.socket.empty() && !wanted.http) return nullptr;
#ifdef ARTILLERY_C_HAS_ADMIN
  auto made = std::make_shared<admin::server>(
      admin::service::open(of, wanted,
                           {.socket_setting = "admin_socket",
                            .http_setting = "admin_http",
                            .insecure_setting = "admin_insecure",
                            .commands_remedy = "raise the setting admin_commands_max"}));
  if (!made->problem().empty()) throw refusal{ARTILLERY_INVALID_CONFIGURATION, made->problem()};
  made->async_run([](std::error_code) {});  // the log has the cause of an error
  return made;
#else
  throw refusal{ARTILLERY_INVALID_CONFIGURATION,
                "admin_socket and admin_http need the component admin: install nlohmann-json3-dev, and build this "
                "library again with ARTILLERY_ADMIN=ON"};
#endif
}

}  // namespace

node_host::node_host(settings given)
    : process_{::getpid()},
      value_size_max_{given.node.value_size_max},
      calls_{std::make_shared<call_queue>()},
      sessions_{given.chains.count > 1} {
  given.node.log = [calls = calls_, least = given.least_logged](log_level level, std::string_view component,
                                                                std::string_view text) {
    if (level >= least) calls->log(level, component, text);
  };
  context_.emplace(1);
  node_.emplace(context_->get_executor(), std::move(given.node));
  id_ = node_->self().id;
  id_text_ = to_string(id_);
  for (const std::string& seed : given.seed_names) {
    // With another error the directory cannot be used, which the start reports.
    if (add_any_seed(*node_, seed) == errc::invalid_argument)
      throw refusal{ARTILLERY_INVALID_CONFIGURATION, "setting seed: invalid value '" + seed + "': expected host:port"};
  }
  admin_ = open_admin(*node_, given.admin);
  node_->async_run([](std::error_code) {});
  // The first event is always `node_started`.
  node_->async_next_event([this](std::error_code error, const node_event&) { started(error); });
  thread_ = detail::start_thread("artillery-node", [this] { run(); });
}

bool node_host::is_forked() const noexcept {
  return ::getpid() != process_;
}

void node_host::run() noexcept {
  try {
    try {
      const auto work = asio::make_work_guard(*context_);
      context_->run();
    } catch (const std::exception& why) {
      calls_->log(log_level::error, "c", std::string{"the node stops because of an exception: "} + why.what());
    }
  } catch (...) {  // without memory even for the log, the calls are still cancelled
  }
  try {
    end_node();
  } catch (...) {  // destroying the context releases the rest
  }
  running_.clear();
  admin_.reset();
  node_.reset();
  context_.reset();
  try {
    calls_->close();
  } catch (...) {  // `stop` tries again
  }
}

void node_host::end_node() {
  is_ending_ = true;
  {
    const std::lock_guard lock{mutex_};
    is_open_ = false;
    const std::lock_guard subscribed{subscriptions_mutex_};
    subscriptions_.clear();  // they must not outlive the context
  }
  for (auto& [number, call] : running_) {
    call.is_cancelled = true;
    call.watch = {};
    call.cancellation.emit(asio::cancellation_type::all);
  }
  context_->restart();
  sessions_.close_all();
  const auto deadline = std::chrono::steady_clock::now() + closing_time_max;
  while (sessions_.is_closing() && context_->run_one_until(deadline) != 0) {
  }
  node_.reset();
  context_->restart();
  context_->run_for(drain_time_max);
}

void node_host::stop() {
  const std::lock_guard stopping{stop_mutex_};
  {
    const std::lock_guard lock{mutex_};
    if (std::exchange(is_open_, false)) context_->stop();
  }
  if (thread_.joinable()) thread_.join();
  calls_->close();
}

artillery_call node_host::submit(const artillery_options& options, starter start, call_queue::kind what) {
  const std::lock_guard lock{mutex_};
  const artillery_call call = is_open_ ? calls_->open(options, what) : artillery_call{ARTILLERY_NOT_RUNNING};
  if (call < 0) return call;
  try {
    asio::post(*context_, [this, call, start = std::move(start)] {
      if (is_ending_) return;  // closing the queue cancels the call
      operation& made = running_[call];
      made.host = this;
      made.number = call;
      start(*node_, made);  // an exception ends the node, since the operation may have begun
    });
  } catch (...) {
    calls_->withdraw(call);
    throw;
  }
  return call;
}

void node_host::cancel(artillery_call call) {
  if (calls_->cancel_next_line(call)) return;
  const std::lock_guard lock{mutex_};
  if (!is_open_) return;
  asio::post(*context_, [this, call] {
    if (const auto found = running_.find(call); found != running_.end()) cancel_here(found->second);
  });
}

void node_host::cancel_here(operation& call) {
  if (std::exchange(call.is_cancelled, true)) return;
  if (call.deferred) return complete(call, asio::error::operation_aborted);
  call.cancellation.emit(asio::cancellation_type::all);
}

void node_host::after_start(operation& call, starter start) {
  if (!start_)
    call.deferred = std::move(start);
  else if (*start_ || is_ending_)
    complete(call, *start_ ? *start_ : make_error_code(errc::not_running));
  else
    start(*node_, call);
}

void node_host::started(std::error_code error) {
  start_ = error;
  std::vector<operation*> waiting;
  for (auto& [number, call] : running_) {
    if (call.deferred) waiting.push_back(&call);
  }
  for (operation* call : waiting) after_start(*call, std::exchange(call->deferred, nullptr));
}

void node_host::next_event(operation& call) {
  auto arrived = [this, &call](std::error_code error, const node_event& what) {
    if (error == asio::error::operation_aborted && !call.is_cancelled) error = errc::has_left;
    if (error) return complete(call, error);
    auto outcome = std::make_unique<result>();
    if (outcome->take(what, id_)) {
      calls_->finish(call.number, std::move(outcome));
      running_.erase(artillery_call{call.number});
    } else if (call.is_cancelled) {
      complete(call, asio::error::operation_aborted);
    } else {
      next_event(call);
    }
  };
  node_->async_next_event(asio::bind_cancellation_slot(call.cancellation.slot(), arrived));
}

void node_host::complete(operation& call, std::error_code error, const std::function<void(result&)>& fill) {
  auto outcome = std::make_unique<result>();
  try {
    const std::string of_message = call.is_message ? explain_for_message(error) : std::string{};
    if (error) outcome->fail(status_of(error), of_message.empty() ? explain(error) : of_message);
    if (fill) fill(*outcome);
  } catch (...) {
    outcome->fail_by_exception();
  }
  calls_->finish(call.number, std::move(outcome));
  running_.erase(artillery_call{call.number});
}

/// Adds to the text of an error what the node knows about its cause.
std::string node_host::explain(std::error_code error) {
  const int status = status_of(error);
  if (status == ARTILLERY_CANCELLED || !node_) return {};
  if (error == errc::not_joined) return node_->join_remark();
  if (error == errc::cross_slot)
    return "the cluster is sharded, so a watch or a transaction must stay within one slot: give the keys the same tag, "
           "and watch a prefix with the whole tag, such as {cart7}/";
  const bool is_about_chain =
      status == ARTILLERY_TIMED_OUT || status == ARTILLERY_OUTCOME_UNKNOWN || status == ARTILLERY_NOT_SERVING;
  const bool may_have_ended = status == ARTILLERY_NOT_RUNNING || status == ARTILLERY_INVALID_CONFIGURATION ||
                              status == ARTILLERY_SYSTEM_ERROR || status == ARTILLERY_OTHER_ERROR;
  std::string cause;
  if (is_about_chain) {
    cause = remark_on_chain();
  } else if (may_have_ended) {
    cause = calls_->last_errors();
    if (!cause.empty()) cause = "the last errors in the log: " + cause;
  }
  const std::string text = error == errc::not_running ? "the node is not running" : error.message();
  return cause.empty() ? text : text + " (" + cause + ")";
}

/// The status takes a pass over all open calls, and thousands of them may fail at once.
const std::string& node_host::remark_on_chain() {
  if (clock::now() < remark_valid_until_) return remark_;
  const node_status now = node_->status();
  remark_ = now.chain_remark.empty() ? now.write_remark : now.chain_remark;
  remark_valid_until_ = clock::now() + std::chrono::milliseconds{10};
  return remark_;
}

artillery_subscription node_host::subscribe(std::string prefix) {
  return with_node([&](node& at) -> artillery_subscription {
    const std::lock_guard lock{subscriptions_mutex_};
    if (subscriptions_.size() >= subscriptions_max) return ARTILLERY_BUSY;
    subscriptions_.emplace(last_subscription_ + 1, at.shared_state().subscribe(std::move(prefix)));
    return ++last_subscription_;
  });
}

void node_host::unsubscribe(artillery_subscription number) {
  check_subscription(number);
  const std::lock_guard lock{subscriptions_mutex_};
  subscriptions_.erase(number);
}

void node_host::check_subscription(artillery_subscription number) const {
  if (number <= 0 || number > last_subscription_)
    throw refusal{ARTILLERY_INVALID_ARGUMENT, "the subscription is " + std::to_string(number) +
                                                  ": expected a positive number from artillery_state_subscribe"};
}

void node_host::next_update(operation& call, artillery_subscription number) {
  const std::lock_guard lock{subscriptions_mutex_};
  const auto found = subscriptions_.find(number);
  if (found == subscriptions_.end()) return complete(call, asio::error::operation_aborted);
  found->second.async_next(
      call.handler([this](result& outcome, const membership::map_update& update) { outcome.take(update, id_); }));
}

int node_host::add_seed(std::string_view seed) {
  const std::lock_guard lock{mutex_};
  return is_open_ ? status_of(add_any_seed(*node_, seed)) : int{ARTILLERY_NOT_RUNNING};
}

}  // namespace artillery::c_api
