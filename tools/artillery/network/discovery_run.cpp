#include "network/discovery_run.hpp"

#include <algorithm>
#include <exception>
#include <system_error>
#include <utility>
#include <variant>
#include <vector>

#include "key_support.hpp"
#include "local_address.hpp"
#include "output/print.hpp"
#include "output/table.hpp"

namespace tool {

namespace discovery = artillery::discovery;

namespace {

/// Returns the addresses without ports, as "10.0.0.1, 10.0.0.2".
std::string hosts_of(const std::vector<artillery::endpoint>& all) {
  std::string hosts;
  for (const artillery::endpoint& at : all) {
    const std::string whole = artillery::to_string(at);
    hosts += (hosts.empty() ? "" : ", ") + whole.substr(0, whole.rfind(':'));
  }
  return hosts;
}

}  // namespace

discovery_run::discovery_run(const discovery_options& options)
    : options_{options}, show_{output::print_message}, beacon_{context_.get_executor(), configuration()} {}

discovery::config discovery_run::configuration() {
  provider_set providers = make_providers(options_.providers, options_.interfaces);
  discovery::config config;
  config.cluster = options_.cluster;
  config.port = options_.port;
  config.interfaces = options_.interfaces;
  config.links = providers.links;
  config.remote_links = options_.remote_links;
  check_remote_links(config.remote_links, config.links);
  config.providers = std::move(providers.others);
  config.keys = read_keys(options_.key_file);
  config.log = [this](artillery::log_level level, std::string_view, std::string_view message) {
    take_log(level, message);
  };
  if (std::string problem = config.validate(); !problem.empty()) throw failure{exit_code::wrong_use, problem};
  return config;
}

void discovery_run::take_log(artillery::log_level level, std::string_view message) {
  constexpr std::size_t notes_max = 3;
  if (level >= artillery::log_level::warning) return remark(std::string{message});
  const auto is_author = [&](const provider_choice& one) { return message.starts_with(one.name + ": "); };
  if (level < artillery::log_level::info || std::ranges::none_of(options_.providers, is_author)) return;
  if (notes_.size() >= notes_max) notes_.erase(notes_.begin());
  notes_.push_back(output::printable(std::string{message}));
}

void discovery_run::remark(const std::string& text) const {
  show_(output::printable(text));
}

exit_code discovery_run::run(event_handler take) {
  take_ = std::move(take);
  beacon_.async_run([this](std::error_code error) {
    std::string text = "discovery cannot run: " + error.message();
    if (error == std::errc::address_in_use)
      text += "; another program uses UDP port " + std::to_string(options_.port) +
              " without sharing it. End it, or choose another port on all hosts (--discovery-port)";
    failure_.emplace(exit_code::failed, text);
    context_.stop();
  });
  next_event();
  context_.run();
  if (result_) return *result_;
  throw failure{failure_.value_or(failure{exit_code::failed, "discovery has ended"})};
}

void discovery_run::end(exit_code result) {
  if (!result_) result_ = result;
  context_.stop();
}

void discovery_run::next_event() {
  beacon_.async_next_event([this](std::error_code error, const discovery::event& happened) {
    if (error) return;  // the beacon has ended; the handler of its run reports why
    if (std::holds_alternative<discovery::isolated>(happened)) {
      report_isolation();
    } else if (std::holds_alternative<discovery::connected>(happened)) {
      if (std::exchange(is_isolated_, false)) remark("a network interface can be used now");
    } else if (take_) {
      take_(happened);
    }
    if (!context_.stopped()) next_event();
  });
}

void discovery_run::report_isolation() {
  is_isolated_ = true;
  const auto& wanted = options_.interfaces;
  const auto missing = std::find_if_not(wanted.begin(), wanted.end(), is_interface);
  if (missing != wanted.end()) {
    remark("there is no network interface '" + *missing + "' (there are " + interface_names() + "). Waiting for it");
  } else {
    remark(wanted.empty() ? "no network interface is up and has a usable address. Waiting for one"
                          : "the network interface " + wanted.front() + " is down, or has no usable address. Waiting");
  }
}

std::string discovery_run::where() const {
  return "in the cluster '" + output::printable(options_.cluster) + "'";
}

std::string discovery_run::possible_causes() const {
  std::string text = other_clusters();
  for (const std::string& note : notes_) text += (text.empty() ? "" : ". ") + note;
  return text;
}

std::string discovery_run::other_clusters() const {
  std::vector<artillery::endpoint> others = beacon_.foreign_endpoints();
  const std::string hosts = hosts_of(others);
  std::string text = hosts.empty() ? std::string{}
                                   : "Other clusters are present at " + hosts +
                                         ". To see one, name it with --cluster; agents are in local-<user> by default";
  const auto strangers = beacon_.key_mismatches();
  if (strangers.empty()) return text;
  others.clear();
  for (const artillery::key_mismatch& one : strangers) others.push_back(one.at);
  return text + (text.empty() ? "" : ". ") + "Nodes with another key, or without one, are present at " +
         hosts_of(others) +
         (options_.key_file.empty() ? ". To see them, add their key with --key"
                                    : ". To see them, give --key the file that they use");
}

}  // namespace tool
