#include "agent/agent.hpp"

#include <unistd.h>

#include <algorithm>
#include <asio/io_context.hpp>
#include <asio/signal_set.hpp>
#include <asio/steady_timer.hpp>
#include <chrono>
#include <csignal>
#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <variant>
#include <vector>

#include <filesystem>
#include "admin/http/server.hpp"
#include "admin/service.hpp"
#include "agent/client_limits.hpp"
#include "agent/configuration.hpp"
#include "agent/data_layout.hpp"
#include "agent/event_loops.hpp"
#include "agent/events/agent_log.hpp"
#include "agent/events/line_printer.hpp"
#include "agent/own_tags.hpp"
#include "agent/reloader.hpp"
#include "agent/script_runner.hpp"
#include "artillery/interfaces.hpp"
#include "artillery/node.hpp"
#include "byte_json.hpp"
#include "control/socket_path.hpp"
#include "network/key_support.hpp"
#include "network/local_address.hpp"
#include "notation.hpp"
#include "output/print.hpp"
#include "redis/server/redis_server.hpp"
#include "system/process_memory.hpp"

namespace tool {

namespace {

namespace admin = artillery::admin;

/// Clients of Redis are accepted when the node has started, or after this time.
constexpr std::chrono::seconds progress_after{1};

/// After this time of leaving, the agent prints how to end it at once.
constexpr std::chrono::seconds leave_hint_after{1};

/// Returns the socket's path. Creates its directory unless --socket names the path.
std::string prepared_socket_path(const common_options& options) {
  control::require_bindable(options.socket_path());
  if (options.socket.empty()) control::make_default_directory();
  return options.socket_path();
}

/// Blocks or unblocks SIGHUP in this thread, and in those that it starts later.
void mask_hangup(int how) {
  sigset_t hangup;
  ::sigemptyset(&hangup);
  ::sigaddset(&hangup, SIGHUP);
  ::pthread_sigmask(how, &hangup, nullptr);
}

/// The command may have another working directory.
nlohmann::json authority_reply(const authority_options& authority) {
  const auto absolute = [](const std::string& path) {
    std::error_code ignored;
    return bytes_to_json(path.empty() ? path : std::filesystem::absolute(path, ignored).string());
  };
  return {{"ok", true},
          {"endpoints", authority.endpoints},
          {"prefix", bytes_to_json(authority.prefix)},
          {"ca_file", absolute(authority.ca_file)},
          {"cert_file", absolute(authority.cert_file)},
          {"key_file", absolute(authority.key_file)}};
}

class agent_process {
public:
  explicit agent_process(const agent_options& options)
      : options_{options},
        node_{io_.get_executor(), node_configuration(),
              options.threads > 1 ? loops_.executors() : std::vector<asio::any_io_executor>{}},
        socket_path_{prepared_socket_path(options.common)},
        admin_{admin::service::open(node_,
                                    {.socket = socket_path_,
                                     .http = options.http,
                                     .insecure = options.insecure,
                                     .commands_max = clients_.of_commands},
                                    admin_extension())},
        printer_{options.common.format} {
    if (!admin_.problem().empty()) throw failure{exit_code::failed, admin_.problem()};
    agent::add_seeds(options, node_);
    if (options.redis) redis_.emplace(loops_.executors(), options, node_, clients_.of_redis, *log_, *latencies_);
    if (options.http && options.has_table()) publish_page();
  }
  agent_process(const agent_process&) = delete;
  agent_process& operator=(const agent_process&) = delete;

  exit_code run();

private:
  artillery::node_config node_configuration();
  admin::extension admin_extension();
  void publish_page();
  void wait_for_signal();
  void reload();
  void leave(std::string reason, const artillery::leave_options& how);
  void discard_events();
  void on_event(const admin::served_node& at, const artillery::node_event& event, const admin::report& made);
  void report_ready(const admin::served_node& at);
  void serve();
  void node_ended(std::error_code error);

  const agent_options& options_;
  const std::shared_ptr<agent::agent_log> log_ = std::make_shared<agent::agent_log>(options_.log_level);
  // Begins before the limit on open files is raised, and ends when the ports and the socket are free.
  agent::script_runner scripts_{options_, *log_};
  const std::shared_ptr<artillery::cluster_keys> keys_ = read_keys(options_.key_file);  ///< null: none
  const agent::client_limits clients_ = agent::make_room_for_clients(
      options_.redis.has_value(), options_.threads, options_.commands_max, agent::engines_of(options_));
  agent::event_loops loops_{options_.threads, options_.busy_poll};
  asio::io_context& io_ = loops_.main();
  agent::own_tags tags_{options_, keys_ != nullptr, io_.get_executor(), *log_};
  artillery::node node_;
  std::string socket_path_;
  agent::reloader reloader_{options_, keys_, node_, *log_, scripts_, tags_};
  const std::shared_ptr<admin::http::latencies> latencies_ = std::make_shared<admin::http::latencies>();
  admin::server admin_;
  std::optional<agent::redis_server> redis_;
  agent::line_printer printer_;
  asio::signal_set signals_{io_, SIGINT, SIGTERM};
  asio::steady_timer leave_hint_timer_{io_};
  asio::steady_timer progress_timer_{io_};
  bool has_started_ = false;
  bool wants_reload_ = false;  ///< once the node has started
  bool is_served_ = false;
  bool leaving_ = false;
  bool is_hung_up_ = false;  ///< it leaves because of SIGHUP, so the next signal is the first one by a user
  exit_code result_ = exit_code::done;
  std::optional<failure> failure_;
};

artillery::node_config agent_process::node_configuration() {
  artillery::node_config config = agent::configuration_of(options_, log_, keys_, clients_.of_each_engine);
  if (!clients_.warning.empty()) log_->write(artillery::log_level::warning, "agent", clients_.warning);
  config.clients_max = clients_.of_replica;
  config.tags = tags_.current();
  agent::upgrade_directory(options_, config);
  config.objects = agent::open_only_store(options_, clients_.of_each_engine);
  return config;
}

admin::extension agent_process::admin_extension() {
  return {
      .reload = [this] { return reloader_.reload(); },
      .authority = [this] { return authority_reply(options_.authority); },
      .leave = std::bind_front(&agent_process::leave, this),
      .tags = {[this] { return tags_.current(); }, std::bind_front(&agent::own_tags::set, &tags_, std::ref(node_))},
      .on_report = [this](const admin::report& what) { scripts_.offer(what); },
      .on_event = std::bind_front(&agent_process::on_event, this),
      .monitors = log_->monitors(),
      .latencies = latencies_,
      .open_timeout = options_.start_timeout,
      .socket_setting = options_.common.socket.empty() ? "--name or --socket" : "--socket",
      .http_setting = "--http",
      .insecure_setting = "--insecure",
      .commands_remedy = clients_.of_commands < options_.commands_max
                             ? "raise the agent's limit on open files (ulimit -Hn), which is too low for --commands-max"
                             : "raise the limit (artillery agent --commands-max)"};
}

void agent_process::publish_page() {
  if (tags_.publish(node_, admin::http::page_tag, artillery::to_string(admin_.http_endpoint())) ==
      artillery::errc::too_large) {
    log_->write(artillery::log_level::warning, "agent",
                "the tags leave no room for the address of --http, so other agents show no link to this page. Remove "
                "some, and restart the agent");
  }
}

exit_code agent_process::run() {
  // With `nohup`, the agent ignores SIGHUP and outlives its terminal.
  struct sigaction inherited{};
  const bool has_file = !options_.config.path.empty();
  if (has_file || (::sigaction(SIGHUP, nullptr, &inherited) == 0 && inherited.sa_handler != SIG_IGN))
    signals_.add(SIGHUP);
  if (has_file) mask_hangup(SIG_UNBLOCK);
  for (const std::string& name : options_.config.overridden) {
    log_->write(artillery::log_level::warning, "config",
                name + " in " + options_.config.path + " has no effect, since the command line has --" + name);
  }
  wait_for_signal();
  admin_.async_run([this](std::error_code error) {
    if (!error) return;
    result_ = exit_code::failed;  // the log says why
    io_.stop();
  });
  node_.async_run([this](std::error_code error) { node_ended(error); });
  discard_events();
  progress_timer_.expires_after(progress_after);
  progress_timer_.async_wait([this](std::error_code error) {
    if (!error) serve();
  });
  loops_.run();
  if (has_file) mask_hangup(SIG_BLOCK);
  if (failure_) throw failure{*failure_};
  return result_;
}

void agent_process::wait_for_signal() {
  signals_.async_wait([this](std::error_code error, int number) {
    if (error) return;
    if (number == SIGHUP && !options_.config.path.empty()) {
      reload();
      return wait_for_signal();
    }
    // SIGHUP often comes more than once, or together with SIGTERM, so it never ends the agent at once.
    const bool is_first = !leaving_ || std::exchange(is_hung_up_, false);
    if (number == SIGHUP) {
      is_hung_up_ = is_first;
    } else if (!is_first) {
      result_ = exit_code::failed;
      return io_.stop();
    }
    if (!leaving_) leave({}, artillery::leave_options{artillery::duration::max()});
    wait_for_signal();
  });
}

/// The reloader logs its result.
void agent_process::reload() {
  wants_reload_ = !has_started_;
  if (has_started_) static_cast<void>(reloader_.reload());
}

/// Makes the node leave. It runs until another node has a copy of its data; its log says what it waits for.
void agent_process::leave(std::string reason, const artillery::leave_options& how) {
  if (!std::exchange(leaving_, true)) {
    leave_hint_timer_.expires_after(leave_hint_after);
    leave_hint_timer_.async_wait([this](std::error_code error) {
      if (error || node_.status().leave_remark.empty()) return;
      log_->standard_error().write(
          "artillery: a second SIGINT or SIGTERM, or `artillery leave --force`, ends the agent at once\n");
    });
  }
  node_.async_leave(std::move(reason), how, [this](std::error_code error) {
    // The node had not started, so there is nothing to leave. After any other error it continues to leave.
    if (error == artillery::errc::not_running) io_.stop();
  });
}

void agent_process::node_ended(std::error_code error) {
  if (error && !leaving_) failure_ = agent::explain_end(options_, error);
  io_.stop();
}

/// The admin server passes on a copy of each event, so the node's queue need not keep them.
void agent_process::discard_events() {
  node_.async_next_event([this](std::error_code error, const artillery::node_event&) {
    if (!error) discard_events();
  });
}

void agent_process::on_event(const admin::served_node& at, const artillery::node_event& event,
                             const admin::report& made) {
  if (!std::holds_alternative<artillery::node_started>(event)) return printer_.print(made.event);
  has_started_ = true;
  tags_.node_started();
  report_ready(at);
  if (wants_reload_) reload();
  progress_timer_.cancel();
  serve();
}

void agent_process::serve() {
  if (std::exchange(is_served_, true)) return;
  if (redis_) redis_->start();
}

void agent_process::report_ready(const admin::served_node& at) {
  nlohmann::json ready = admin::status_report(at, at.status());
  ready["event"] = "ready";
  ready["time"] = time_text();
  ready["pid"] = ::getpid();
  ready["socket"] = socket_path_;
  if (redis_) ready["redis"] = artillery::to_string(redis_->bound());
  if (options_.http) ready["http"] = artillery::to_string(admin_.http_endpoint());
  printer_.print(ready);
}

}  // namespace

namespace {

/// Time for which an interface that has only an address of the other family may get the wanted one. At boot, IPv6
/// addresses often come some seconds before those of DHCP.
constexpr std::chrono::seconds family_patience{5};

std::vector<artillery::endpoint> numeric_seeds(const agent_options& options) {
  std::vector<artillery::endpoint> seeds;
  for (const host_port& seed : options.seeds) {
    if (const auto at = parse_address(seed.host)) seeds.push_back(*at);
  }
  // Discovery uses IPv4 only.
  if (seeds.empty() && options.discover) seeds.push_back(artillery::endpoint::v4(0, 0, 0, 0, 0));
  return seeds;
}

/// Waits until the interface of `--bind` exists and has an address, for example while the machine starts.
void wait_for_address(agent_options& options) {
  using std::chrono::steady_clock;
  const std::string& name = options.bind_interface;
  const std::vector<artillery::endpoint> seeds = numeric_seeds(options);
  const auto until = steady_clock::now() + options.start_timeout;
  const auto take_any_at = std::min(until, steady_clock::now() + family_patience);
  asio::io_context waiting{1};
  asio::steady_timer next_look{waiting};  // the library does not report changes of interfaces
  std::string reported;
  for (;;) {
    const auto found = artillery::interface_addresses(name);
    std::string missing = found ? "the network interface " + name + " has no address"
                                : "there is no network interface " + name + " (there are " + interface_names() + ")";
    if (found && !found->empty()) {
      const artillery::endpoint best = preferred_address(*found, seeds);
      const bool is_reachable = seeds.empty() || std::any_of(seeds.begin(), seeds.end(), [&](const auto& seed) {
                                  return seed.is_v6() == best.is_v6();
                                });
      if (is_reachable || best.is_loopback() || steady_clock::now() >= take_any_at) {
        options.bind = best.with_port(options.bind.port());
        return;
      }
      missing = "the network interface " + name + " has only " + (best.is_v6() ? "IPv6" : "IPv4") + " addresses";
    }
    if (steady_clock::now() >= until)
      throw failure{exit_code::failed, missing + ". Correct --bind, or wait longer (--start-timeout)"};
    if (std::exchange(reported, missing) != missing)
      output::print_message("cannot start yet: " + missing + ". Waiting");
    next_look.expires_after(std::chrono::milliseconds{200});
    next_look.wait();
  }
}

}  // namespace

exit_code run(const agent_options& given) {
  agent_options options = given;
  reserve_little_under_rlimit();
  // A reload during the start waits, and does not end the agent.
  if (!options.config.path.empty()) mask_hangup(SIG_BLOCK);
  if (!options.bind_interface.empty()) wait_for_address(options);
  if (!options.config.path.empty()) agent::check_file(options, nullptr);
  // If the reader of standard output ends, a write fails and the agent continues.
  std::signal(SIGPIPE, SIG_IGN);
  // A write beyond the limit on file sizes fails, too, and the log says so.
  std::signal(SIGXFSZ, SIG_IGN);
  if (options.insecure && !options.bind.is_loopback())
    output::print_message("warning: --insecure: anyone who can reach " + artillery::to_string(options.bind) +
                          " can join this cluster, and read and write its data");
  return agent_process{options}.run();
}

}  // namespace tool
