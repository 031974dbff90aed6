#include "stage.hpp"

#include <poll.h>
#include <unistd.h>

#include <algorithm>
#include <chrono>
#include <utility>

#include "artillery/replication/slots.hpp"
#include "exit_code.hpp"
#include "node/module_configs.hpp"
#include "output/event_text.hpp"

namespace failover {
namespace {

using namespace std::chrono_literals;
using tool::exit_code;
using tool::failure;
using tool::output::field_text;

constexpr std::uint16_t membership_port = 7946;
constexpr std::uint16_t replication_port = 7947;
constexpr artillery::duration start_limit = 60s;
constexpr artillery::duration whole_limit = 60s;

place place_of(const demo::agent& one) {
  place made;
  made.socket = one.socket;
  const auto id = artillery::parse_node_id(one.id);
  const auto at = artillery::parse_endpoint(field_text(one.find("ready")->event, "replication"));
  if (!id || !at) throw failure{exit_code::failed, "agent " + one.name + " did not report a valid id and address"};
  made.replica.id.node = *id;
  made.replica.at = *at;
  return made;
}

artillery::duration lease_with(const std::string& preset) {
  artillery::node_config config;
  config.timings = *artillery::parse_timing_preset(preset);
  return artillery::detail::settings_of(config).lease;
}

}  // namespace

std::vector<std::string> stage::names(std::size_t agents) {
  std::vector<std::string> all;
  for (std::size_t i = 0; i < agents; ++i) all.emplace_back(1, static_cast<char>('a' + i));
  return all;
}

stage::stage(const network& net, demo::agents& crowd, int interrupt, const options& how)
    : net_{net},
      crowd_{crowd},
      interrupt_{interrupt},
      lease_{lease_with(how.preset)},
      chains_{how.chains},
      chain_{crowd, how.expect} {
  const std::string cluster = "failover-" + std::to_string(::getpid());
  start_agents(cluster, how);
  await_rest();
  artillery::replication::view view;
  view.chain = chains_ == 1 ? artillery::detail::chain_of_nodes : artillery::replication::root_chain;
  std::vector<place> places;
  for (const auto& one : crowd_.all()) {
    places.push_back(place_of(*one));
    view.replicas.push_back(places.back().replica);
  }
  traffic_ = std::make_unique<traffic>(cluster, view, std::move(places), how.seed, chains_);
  std::vector<demo::agent*> all;
  for (const auto& one : crowd_.all()) all.push_back(one.get());
  recover(all, artillery::clock::now());
}

void stage::start_agents(const std::string& cluster, const options& how) {
  const auto at = [&](const std::string& name, std::uint16_t port) {
    return net_.address_of(name) + ":" + std::to_string(port);
  };
  const auto is_ready = [&] {
    for (const auto& one : crowd_.all()) {
      const demo::heard* ready = one->find("ready");
      if (ready == nullptr) return false;
      one->id = field_text(ready->event, "id");
    }
    return chain_.is_whole();
  };
  for (const std::string& name : names(how.agents)) {
    std::vector<std::string> prefix = net_.prefix_of(name);
    if (how.prefix_of) {
      const auto more = how.prefix_of(name);
      prefix.insert(prefix.end(), more.begin(), more.end());
    }
    std::vector<std::string> words{"--cluster",
                                   cluster,
                                   "--bind",
                                   at(name, membership_port),
                                   "--replication-port",
                                   std::to_string(replication_port),
                                   "--insecure",
                                   "--expect",
                                   std::to_string(how.expect),
                                   "--preset",
                                   how.preset};
    if (how.is_in_memory) words.emplace_back("--in-memory");
    // Some faults last longer than this, so replicas move while they end.
    if (how.chains > 1) words.insert(words.end(), {"--chains", std::to_string(how.chains), "--replace-after", "4s"});
    crowd_.start(name, words, prefix);
    // Spares start when the chain exists, as docs/operating/life-cycle.md advises.
    if (crowd_.all().size() >= how.expect) crowd_.wait_until(is_ready, start_limit, "a whole chain");
  }
}

void stage::learn_id(demo::agent& one, artillery::time_point since) {
  const auto is_new = [&](const nlohmann::json& event) { return field_text(event, "id") != one.id; };
  const demo::heard* ready = nullptr;
  crowd_.wait_until([&] { return (ready = one.find("ready", is_new, since)) != nullptr; }, start_limit,
                    "the start of " + one.name);
  one.id = field_text(ready->event, "id");
  traffic_->set_id(number_of(one), place_of(one).replica.id.node);
}

outcome stage::finish() {
  std::vector<std::vector<std::size_t>> numbers(chains_);
  if (chains_ == 1) {
    for (const demo::agent* one : chain_.replicas()) numbers[0].push_back(number_of(*one));
    return traffic_->finish(numbers);
  }
  const told_table last = table();
  for (std::size_t chain = 0; chain < chains_; ++chain) {
    const std::vector<std::string> ids = last.replicas_of(chain);
    for (const auto& one : crowd_.all()) {
      if (std::find(ids.begin(), ids.end(), one->id) != ids.end()) numbers[chain].push_back(number_of(*one));
    }
  }
  return traffic_->finish(numbers);
}

told_table stage::table() const {
  return told_table{crowd_.connect(*crowd_.all().front()).request({{"op", "status"}}, 10s).head};
}

/// The planner begins the next move within a second after the last one.
void stage::await_rest() {
  if (chains_ == 1) return;
  artillery::time_point since = artillery::clock::now();
  const auto rests = [&] {
    pause(200ms);
    if (!table().is_at_rest()) since = artillery::clock::now();
    return artillery::clock::now() - since > 2s;
  };
  if (!comes_true(rests, 2 * whole_limit))
    throw failure{exit_code::failed, "the replicas did not come to rest: " + table().text()};
}

std::size_t stage::number_of(const demo::agent& one) const {
  const auto& all = crowd_.all();
  return static_cast<std::size_t>(
      std::find_if(all.begin(), all.end(), [&](const auto& each) { return each.get() == &one; }) - all.begin());
}

bool stage::comes_true(const std::function<bool()>& holds, artillery::duration limit) {
  constexpr artillery::duration look_every = 10ms;
  const artillery::time_point deadline = artillery::clock::now() + limit;
  bool is_so = false;
  while (true) {
    // Only reads the output that is available, since `holds` can also depend on other things.
    crowd_.wait_until([&] { return is_so = holds(), true; }, limit, "the agents' output");
    if (is_so || artillery::clock::now() > deadline) return is_so;
    crowd_.require_all_running();
    pause(look_every);
  }
}

void stage::require_whole() {
  if (!comes_true([&] { return chain_.is_whole(); }, whole_limit))
    throw failure{exit_code::failed, "the chain did not have all its replicas before the next fault"};
}

void stage::recover(const std::vector<demo::agent*>& victims, artillery::time_point since) {
  constexpr artillery::duration mend_every = 1s;
  const demo::agent* waiting_for = nullptr;
  const auto goes_on = [&] {
    if (!chain_.is_whole()) return false;
    for (const demo::agent* one : victims) {
      waiting_for = one;
      if (!traffic_->goes_on_since(since, number_of(*one))) return false;
    }
    return true;
  };
  do {
    mend();
    if (comes_true(goes_on, mend_every)) {
      removed_ = nullptr;
      return;
    }
  } while (artillery::clock::now() - since < whole_limit);
  throw failure{exit_code::failed, chain_.is_whole() && waiting_for != nullptr
                                       ? "no write was acknowledged, or " + waiting_for->name +
                                             " answered no read, although the chain is complete"
                                       : "the chain did not become complete again"};
}

/// Does what an operator would do. The chain keeps out a node that fails often for longer and longer, and a removed
/// node for ever.
void stage::mend() {
  const auto members = chain_.replicas();
  for (const demo::agent* one : members) (void)change(*one, {{"change", "repair"}});
  const bool is_out = removed_ != nullptr && std::find(members.begin(), members.end(), removed_) == members.end();
  if (is_out && !members.empty()) (void)change(*members.back(), {{"change", "add"}, {"node", removed_->id}});
}

void stage::remove(demo::agent& victim) {
  const auto members = chain_.replicas();
  const demo::agent& asked = *(members.front() == &victim ? members.back() : members.front());
  if (!change(asked, {{"change", "remove"}, {"node", victim.id}}))
    throw failure{exit_code::failed, asked.name + " did not remove " + victim.name};
  removed_ = &victim;
}

/// Asks an agent to change the chain. Returns whether it succeeded. It can fail while the chain is changing anyway.
bool stage::change(const demo::agent& asked, nlohmann::json what) const {
  constexpr artillery::duration patience = 1s;
  what["op"] = "chain";
  try {
    (void)crowd_.connect(asked).request(std::move(what), patience);
    return true;
  } catch (const failure&) {
    return false;
  }
}

void stage::pause(artillery::duration length) const {
  pollfd watched{interrupt_, POLLIN, 0};
  const auto milliseconds = std::chrono::ceil<std::chrono::milliseconds>(length).count();
  if (::poll(&watched, 1, static_cast<int>(milliseconds)) > 0) throw failure{exit_code::failed, "interrupted"};
}

}  // namespace failover
