#include "commands/announce.hpp"

#include <algorithm>
#include <asio/signal_set.hpp>
#include <csignal>
#include <system_error>

#include "admin/reports/discovery_json.hpp"
#include "command_line/network_options.hpp"
#include "command_line/program.hpp"
#include "command_line/shared_options.hpp"
#include "network/discovery_run.hpp"
#include "network/local_address.hpp"
#include "output/print.hpp"
#include "output/table.hpp"
#include "system/announced_program.hpp"

namespace tool {

namespace {

namespace discovery = artillery::discovery;

/// Announces the service until a signal arrives, or until the program has ended.
class announcement {
public:
  explicit announcement(const announce_options& options) : options_{options} {}

  exit_code run();

private:
  void report() const;
  void wait_for_signal();
  void withdraw();
  void end_if_done();

  const announce_options& options_;
  discovery_run run_{options_.common};
  asio::signal_set signals_{run_.context(), SIGINT, SIGTERM};
  std::optional<announced_program> program_;
  artillery::node_id instance_;
  exit_code result_ = exit_code::done;
  bool is_withdrawing_ = false;
  bool is_withdrawn_ = false;
  bool is_program_running_ = false;
};

exit_code announcement::run() {
  // With `nohup`, the command ignores SIGHUP and outlives its terminal.
  struct sigaction inherited{};
  if (::sigaction(SIGHUP, nullptr, &inherited) == 0 && inherited.sa_handler != SIG_IGN) signals_.add(SIGHUP);
  wait_for_signal();
  if (!options_.command.empty()) {
    program_.emplace(run_.context(), options_.command, [this](int code) {
      is_program_running_ = false;
      result_ = static_cast<exit_code>(code);
      withdraw();
      end_if_done();
    });
    is_program_running_ = true;
  }
  instance_ = run_.beacon().announce(options_.what);
  report();
  return run_.run();
}

/// The output of a program must stay as it is, so the report then goes to standard error.
void announcement::report() const {
  const auto& what = options_.what;
  std::string text = "announcing " + what.name + " (" + what.type + ") at";
  std::string before;
  for (const auto& at : what.endpoints) {
    const std::string place =
        at.is_any() ? " port " + std::to_string(at.port()) + " of this host" : ' ' + artillery::to_string(at);
    if (place != std::exchange(before, place)) text += place;  // 0.0.0.0 and :: are the same to people
  }
  text = output::printable(text + ", instance " + artillery::to_string(instance_)) + '\n';
  if (program_) {
    output::print_to_error("artillery: " + text);
    return;
  }
  auto announced = artillery::admin::service_json(what, run_.id());
  announced["instance"] = artillery::to_string(instance_);
  announced["event"] = "announced";
  announced["time"] = time_text();
  output::print(options_.common.format, announced, text);
}

void announcement::wait_for_signal() {
  signals_.async_wait([this](std::error_code error, int number) {
    if (error) return;
    if (is_withdrawing_) {
      if (program_) program_->kill();
      return run_.end(exit_code::failed);
    }
    if (program_) program_->pass_on(number);
    withdraw();
    wait_for_signal();
  });
}

void announcement::withdraw() {
  if (std::exchange(is_withdrawing_, true)) return;
  run_.beacon().async_withdraw(instance_, [this](std::error_code) {
    is_withdrawn_ = true;
    end_if_done();
  });
}

void announcement::end_if_done() {
  if (is_withdrawn_ && !is_program_running_) run_.end(result_);
}

exit_code run_announce(const announce_options& options) {
  return announcement{options}.run();
}

void add_service_options(CLI::App& app, discovery::service& what) {
  const auto parse_name = [](const std::string& text) { return text.empty() ? std::nullopt : std::optional{text}; };
  add_parsed_option(app, "--name", what.name, parse_name, "1 to 63 bytes",
                    "Name for people, 1 to 63 bytes; by default the name of this host")
      ->type_name("TEXT");
  app.add_option("--protocol", what.protocol, "Protocol of the service, such as tcp, udp or http")
      ->type_name("TEXT")
      ->default_str("tcp");
  const auto add_addresses = [&what](const std::vector<std::string>& texts) {
    for (const std::string& text : texts) {
      const auto at = parse_address_here(text);
      if (!at || at->is_none())
        throw CLI::ValidationError("--address", "invalid address '" + text +
                                                    "': expected a numeric address, or a network interface of this "
                                                    "host, with a port, such as 10.0.0.5:8080 or eth0:8080");
      what.endpoints.push_back(*at);
    }
  };
  CLI::Option* address =
      app.add_option_function<std::vector<std::string>>("--address", add_addresses,
                                                        "Address of the service; may be given several times, best "
                                                        "first")
          ->type_name("ADDRESS:PORT")
          ->expected(1)
          ->take_all();
  app.add_option_function<std::string>(
         "--port",
         [&what](const std::string& text) {
           const auto port = parse_port(text);
           if (!port) throw CLI::ValidationError("--port", "invalid value '" + text + "': expected 1 to 65535");
           // Both, so that hosts which have only IPv6 find the service, too, and others reach it by IPv4.
           what.endpoints = {artillery::endpoint::v4(0, 0, 0, 0, *port), artillery::endpoint::v6({}, *port)};
         },
         "Port of the service, at the addresses of this host; takes the place of --address")
      ->type_name("PORT")
      ->excludes(address);
  app.add_option_function<std::vector<std::string>>(
         "--txt",
         [&what](const std::vector<std::string>& texts) {
           require_one_value_per_key("--txt", texts);
           for (const std::string& text : texts) {
             const std::size_t equals = std::min(text.find('='), text.size());
             what.txt.push_back({text.substr(0, equals), text.substr(std::min(equals + 1, text.size()))});
           }
         },
         "Attribute of the service; may be given several times")
      ->type_name("KEY=VALUE")
      ->expected(1)
      ->take_all();
  add_parsed_option(app, "--load", what.load, number_between<std::uint8_t>(0), "0 to 255",
                    "Load of the service, from 0 (idle) to 255; `artillery seek` prefers a low one")
      ->type_name("N")
      ->default_str("0");
  const auto parse_ttl = duration_between(discovery::service::ttl_min, discovery::service::ttl_max);
  add_parsed_option(app, "--ttl", what.ttl, parse_ttl, "1s to 1h, such as 10s, 5m",
                    "How long others list the service after this host has failed; by default about 36 s")
      ->type_name("DURATION");
}

}  // namespace

void add_announce_command(CLI::App& app, std::optional<command>& chosen) {
  auto options = std::make_shared<announce_options>();
  CLI::App* announce = app.add_subcommand("announce", "Announce a service until the command is interrupted");
  announce->footer(
      R"(Prints the instance id of the service. After SIGINT, SIGTERM or SIGHUP, withdraws the service and exits with
code 0. A second signal ends the command at once. Needs no agent.

With COMMAND, runs that program, announces the service while the program runs, and exits with its exit code.

)" + provider_help() +
      R"(

Examples:
  artillery announce printer --port 631 --name "Third floor"
  artillery announce db --address 10.0.0.5:5432 --txt role=primary --load 20
  artillery announce web --port 8000 -- python3 -m http.server 8000)");
  announce->add_option("TYPE", options->what.type, "Type of the service, such as printer")
      ->type_name("TEXT")
      ->required();
  CLI::Option* program = add_words(*announce, "COMMAND", "Program to run, and its arguments; write -- before it");
  add_service_options(*announce, options->what);
  add_discovery_options(*announce, options->common, "--discovery-port");
  announce->callback([options, program, &chosen] {
    options->command = program->results();
    discovery::service& what = options->what;
    if (!can_announce(options->common.providers))
      throw CLI::ValidationError("--provider",
                                 "the provider dns only finds services. To make this one known, enter its "
                                 "address at your name server, or name another provider");
    (void)parse_type(what.type);
    if (what.name.empty()) what.name = host_name().substr(0, discovery::service::name_max);
    if (what.protocol.empty()) what.protocol = "tcp";
    if (what.endpoints.empty())
      throw CLI::ValidationError("--port", "give the port of the service, or its address with --address ADDRESS:PORT");
    if (const std::string problem = what.validate(); !problem.empty())
      throw CLI::ValidationError("the service cannot be announced", problem);
    chosen = make_command<run_announce>(*options);
  });
  take_one_value_each(*announce);
}

}  // namespace tool
