// An artillery node for the benchmark of shared state. README.md describes its commands and its output.
#include <artillery/membership.hpp>
#include <artillery/membership/shared_state.hpp>
#include <asio/io_context.hpp>
#include <cstdint>
#include <cstdio>
#include <cstdlib>
#include <cstring>
#include <iostream>
#include <map>
#include <string>
#include <thread>
#include <utility>
#include <variant>
#include <vector>

#include "base/random.hpp"
#include "membership/wire/message.hpp"
#include "report.hpp"

namespace {

namespace membership = artillery::membership;

using peers::report;

/// Ends the process after an error, and so the benchmark.
void require_success(std::error_code error) {
  if (!error) return;
  std::fprintf(stderr, "%s\n", error.message().c_str());
  std::_Exit(1);
}

artillery::bytes random_value(std::size_t size, std::uint64_t& seed) {
  artillery::bytes_buffer value{size + sizeof seed};
  for (std::size_t at = 0; at < size; at += sizeof seed) {
    seed = artillery::detail::mix64(seed);
    std::memcpy(value.data() + at, &seed, sizeof seed);
  }
  return std::move(value).freeze(size);
}

std::vector<membership::map_change> read_changes(std::istream& in) {
  std::string prefix;
  std::size_t keys = 0;
  std::size_t size = 0;
  std::uint64_t seed = 0;
  in >> prefix >> keys >> size >> seed;
  std::vector<membership::map_change> changes;
  for (std::size_t i = 0; i < keys; ++i) changes.push_back({prefix + std::to_string(i), random_value(size, seed)});
  return changes;
}

class state_member {
public:
  explicit state_member(membership::config settings) : cluster_{io_.get_executor(), std::move(settings)} {}

  /// Runs until the input ends. This thread makes the values, so that their time does not count as the node's.
  void run() {
    cluster_.async_run([](std::error_code error) { require_success(error); });
    cluster_.async_ready([this](std::error_code error, const artillery::endpoint&) {
      require_success(error);
      report("tag", std::to_string(membership::address_tag(cluster_.id(), cluster_.self().boot)));
      report("ready", {});
    });
    report_members();
    report_versions();
    const std::jthread node{[this] { io_.run(); }};
    for (std::string word; std::cin >> word;) {
      if (word == "write") {
        cluster_.shared_state().async_write(read_changes(std::cin),
                                            [](std::error_code error) { require_success(error); });
      } else if (word == "join" && std::cin >> word) {
        require_success(cluster_.add_seed(artillery::parse_endpoint(word).value()));
      }
    }
    io_.stop();
  }

private:
  void report_members() {
    cluster_.async_next_event([this](std::error_code error, const membership::event& event) {
      require_success(error);
      if (const auto* it = std::get_if<membership::joined>(&event)) report("joined", it->member.name);
      if (const auto* it = std::get_if<membership::recovered>(&event)) report("joined", it->member.name);
      if (const auto* it = std::get_if<membership::suspected>(&event)) report("suspected", it->member.name);
      report_members();
    });
  }

  void report_versions() {
    updates_.async_next([this](std::error_code error, const membership::map_update& update) {
      require_success(error);
      std::uint64_t& last = reported_[update.map.name];
      while (last < update.map.version()) report("event", update.map.name + ' ' + std::to_string(++last));
      report_versions();
    });
  }

  asio::io_context io_{1};
  membership::cluster cluster_;
  membership::map_subscription updates_ = cluster_.shared_state().subscribe("");
  std::map<std::string, std::uint64_t> reported_;  // the newest version of each owner
};

}  // namespace

int main(int count, char** words) {
  const auto at = count == 3 ? artillery::parse_endpoint(words[2]) : std::nullopt;
  if (!at) {
    std::fprintf(stderr, "usage: %s <name> <address:port>\n", words[0]);
    return 2;
  }
  membership::config settings = membership::config::lan();
  settings.name = words[1];
  settings.bind = *at;
  state_member{std::move(settings)}.run();
}
