#include "worlds/discovery/relay_world.hpp"

#include <string>

#include "worlds/discovery/discovery_world.hpp"
#include "worlds/discovery/relay_checks.hpp"

namespace artillery::sim {
namespace {

using std::chrono::milliseconds;
using std::chrono::seconds;

class relay_run final : public discovery_observer {
public:
  relay_run(std::uint64_t seed, const run_options& options)
      : world_{seed},
        swarm_{relay_swarm_of(seed, options)},
        network_{world_},
        checks_{network_, swarm_.transit_max(), violations_} {
    world_.watch(options.watch);
  }

  run_result run() {
    world_.set_faults(swarm_.faults);
    network_.plan(swarm_.hosts);
    for (host h = 0; h < swarm_.hosts.size(); ++h) browse(add(swarm_.hosts[h], {!swarm_.lacks_v4[h], swarm_.has_v6}));
    const time_point began = world_.now();
    for (const relay_choice& choice : swarm_.choices) {
      pass(began + choice.at - world_.now());
      if (!choice.left_out) act(choice);
    }
    pass(began + swarm_.fault_phase - world_.now());
    heal();
    for (host h = 0; h < users_.size(); ++h) checks_.everything_is_found(h, world_.now());
    last_words();
    return result();
  }

  void happened(host at, const discovery::core_event& what, time_point now) override {
    checks_.happened(at, what, now);
    world_.note("discovery event", what.index());
  }
  void sending(host at, const endpoint& to, bytes_view datagram, time_point now) override {
    if (is_flooding_) return;
    const auto decoded = discovery::decode(datagram, realm_);
    if (decoded.error) return violations_.add("frames_are_sound", at, now, "a frame of our own is refused");
    checks_.sending(at, to, decoded.what, datagram.size(), now);
  }
  void hearing(host at, const endpoint&, bytes_view datagram, time_point) override {
    const auto decoded = discovery::decode(datagram, realm_);
    if (!decoded.error) checks_.hearing(at, decoded.what, datagram.size());
  }
  void heard(host, time_point) override {}

private:
  struct user {
    node_id id;
    bool up = true;
    std::vector<discovery::service> offers;
  };

  void pass(duration length) {
    if (length > duration::zero()) world_.run_for(length);
  }

  // --- hosts ---

  [[nodiscard]] discovery::core_config config_of(host h) {
    discovery::core_config config;
    config.cluster = discovery_cluster;
    config.announce_interval = swarm_.interval;
    config.node = users_[h].id;
    config.started = world_.now();
    config.relay = h < swarm_.hosts.size() && swarm_.hosts[h].size() > 1;
    const auto since = world_.now().time_since_epoch();
    config.epoch_us = static_cast<std::uint64_t>(since / std::chrono::microseconds{1}) + ++lives_;
    return config;
  }

  host add(const std::vector<discovery_network::link>& links, discovery_network::stack has) {
    const host h = users_.size();
    users_.push_back({detail::random{world_.seed_for("host " + std::to_string(h))}.identity(), true, {}});
    checks_.started(h, users_[h].id);
    network_.add(links, config_of(h), *this, has);
    return h;
  }

  void browse(host h) {
    network_.call(h, [](discovery::core& c, time_point now, discovery::core_effects& out) {
      [[maybe_unused]] const auto error = c.browse("", now, out);
    });
  }

  void announce(host h, const discovery::service& what) {
    ++operations_;
    checks_.announced(h, what.instance);
    network_.call(h, [what](discovery::core& c, time_point now, discovery::core_effects& out) {
      [[maybe_unused]] const auto error = c.announce(what, now, out);
    });
  }

  void announce_new(host h, const std::string& type, detail::random random) {
    discovery::service s;
    s.type = type;
    s.protocol = "udp";
    s.name = "service of host " + std::to_string(h);
    s.instance = random.identity();
    s.load = static_cast<std::uint8_t>(random.below(256));
    s.endpoints = {endpoint::v4(0, 0, 0, 0, 9000)};
    if (swarm_.has_v6) s.endpoints.push_back(discovery_network::global_address(h).with_port(9000));
    s.txt = {{"text", std::string(static_cast<std::size_t>(random.below(200)), 'x')}};
    users_[h].offers.push_back(s);
    announce(h, s);
  }

  void withdraw(host h) {
    const discovery::service gone = users_[h].offers.back();
    users_[h].offers.pop_back();
    ++operations_;
    checks_.withdrawn(h, gone.instance, world_.now());
    network_.call(h, [gone](discovery::core& c, time_point now, discovery::core_effects& out) {
      [[maybe_unused]] const auto error = c.withdraw(gone.instance, now, out);
    });
  }

  std::uint64_t seek(host h, const std::string& type, duration timeout) {
    ++operations_;
    const std::uint64_t request = ++requests_;
    checks_.seeks(h, request, world_.now());
    network_.call(h, [=](discovery::core& c, time_point now, discovery::core_effects& out) {
      [[maybe_unused]] const auto error = c.seek(request, type, now + timeout, now, out);
    });
    return request;
  }

  /// Sends questions of invented nodes to everyone on the host's first link.
  void flood(host h, const detail::random& drawn) {
    const endpoint everyone = discovery_network::broadcast(swarm_.hosts[h].front());
    network_.call(h,
                  [this, random = drawn, everyone](discovery::core&, time_point, discovery::core_effects& out) mutable {
                    is_flooding_ = true;
                    std::vector<std::byte> datagram;
                    for (int i = 0; i < 300; ++i) {
                      discovery::frame asked;
                      asked.header.kind = discovery::frame_kind::seek;
                      asked.header.node = random.identity();
                      asked.header.at = {1, 1};
                      asked.header.query = random.next();
                      asked.header.hop_limit = discovery::hop_limit_max;
                      asked.body = discovery::question{"nothing", {}, {}, false};
                      discovery::encode(asked, realm_, 0, datagram);
                      out.send(connection::datagram(everyone), datagram);
                    }
                    is_flooding_ = false;
                  });
  }

  void crash(host h) {
    ++crashes_;
    users_[h].up = false;
    world_.crash(h);
    checks_.died(h, world_.now());
  }

  void restart(host h) {
    users_[h].up = true;
    checks_.started(h, users_[h].id);
    network_.restart(h, config_of(h), *this);
    browse(h);
    for (const discovery::service& s : std::vector{users_[h].offers}) announce(h, s);
  }

  // --- phases ---

  void act(const relay_choice& what) {
    using choice = relay_choice::kind;
    const auto h = static_cast<host>(what.host % users_.size());
    if (users_[h].up != (what.what != choice::restart)) return;
    detail::random random{what.draw};
    const std::string type = random.chance(1, 2) ? "alpha" : "beta";
    switch (what.what) {
      case choice::announce: return users_[h].offers.size() < 3 ? announce_new(h, type, random) : void();
      case choice::change:
        if (users_[h].offers.empty()) return;
        users_[h].offers.back().load = static_cast<std::uint8_t>(random.below(256));
        return announce(h, users_[h].offers.back());
      case choice::withdraw: return users_[h].offers.empty() ? void() : withdraw(h);
      case choice::seek: seek(h, type, milliseconds{random.between(10, 3000)}); return;
      case choice::crash: return crash(h);
      case choice::restart: return restart(h);
      case choice::flood: return flood(h, random);
    }
  }

  /// Ends all faults, and waits until every service has been announced again, and those that ended have expired.
  void heal() {
    world_.set_faults(link_faults{});
    for (host h = 0; h < users_.size(); ++h) {
      if (users_[h].up)
        browse(h);
      else
        restart(h);
    }
    const duration late = swarm_.faults.duplication != 0 ? seconds{61} : seconds{1};
    pass(3 * swarm_.interval * 11 / 10 + swarm_.interval * 6 / 5 + seconds{5} + late);
  }

  /// A service on the last link is found from everywhere: at once where it is known, and by a host that has just
  /// started.
  void last_words() {
    const std::string type = "omega";
    host server = 0;  // the last host that is not a relay
    while (swarm_.hosts[server + 1].size() == 1) ++server;
    announce_new(server, type, detail::random{world_.seed_for("last")});
    pass(seconds{4});
    std::vector<std::uint64_t> requests;
    for (host h = 0; h < swarm_.hosts.size(); ++h)
      if (h != server) requests.push_back(seek(h, type, seconds{1}));
    pass(seconds{1});
    for (const std::uint64_t request : requests)
      checks_.the_seek_was_answered(request, milliseconds{90}, "known_services_answer_at_once", world_.now());
    const std::uint64_t first = seek(add({swarm_.hosts.front().front()}, {true, swarm_.has_v6}), type, seconds{2});
    pass(seconds{2});
    checks_.the_seek_was_answered(first, seconds{2}, "seeks_reach_other_links", world_.now());
  }

  run_result result() {
    run_result r;
    r.trace_hash = world_.trace_hash();
    r.violations = violations_.lines();
    r.choices = swarm_.choices.size();
    std::uint64_t limited = 0;
    for (host h = 0; h < users_.size(); ++h)
      if (const auto* core = network_.core(h)) limited += core->counters().forwards_limited;
    const world_counters& w = world_.counters();
    r.counters = {{"events", w.events},
                  {"operations", operations_},
                  {"datagrams", w.datagrams_sent},
                  {"datagrams_lost", w.datagrams_lost},
                  {"crashes", crashes_},
                  {"found", checks_.found},
                  {"forwarded", checks_.forwarded},
                  {"forwards_limited", limited},
                  {"seeks_answered", checks_.seeks_answered},
                  {"seeks_timed_out", checks_.seeks_timed_out}};
    return r;
  }

  world world_;
  relay_swarm swarm_;
  discovery_network network_;
  discovery::realm realm_ = discovery::realm::of(discovery_cluster);
  discovery_violations violations_;
  relay_checks checks_;
  std::vector<user> users_;
  std::uint64_t lives_ = 0;
  std::uint64_t requests_ = 0;
  std::uint64_t operations_ = 0;
  std::uint64_t crashes_ = 0;
  bool is_flooding_ = false;
};

}  // namespace

relay_swarm relay_swarm_of(std::uint64_t seed, const run_options& options) {
  return draw_relays(detail::random{world{seed}.seed_for("plan")}, options);
}

run_result run_relay_seed(std::uint64_t seed, const run_options& options) {
  return relay_run{seed, options}.run();
}

}  // namespace artillery::sim
