#include "artillery/sim/cluster_member.hpp"

#include <map>
#include <stdexcept>
#include <utility>

#include "base/codec/wire.hpp"
#include "sim/protocols/membership_host.hpp"
#include "sim/protocols/renumbered.hpp"

namespace artillery::sim {

struct cluster_member::inside final : membership_observer {
  inside(cluster_member& of, const endpoint& own, std::vector<endpoint> others, std::uint64_t given_seed,
         membership::config settings)
      : owner{of}, at{own}, seeds{std::move(others)}, seed{given_seed}, config{std::move(settings)} {}

  void delivered(std::size_t, const membership::event& what, time_point now) override {
    owner.defer(now, [this, what](time_point then, network_effects& out) {
      if (const event_handler handler = on_event) handler(what, then, out);
    });
  }
  void sent_datagram(std::size_t, std::size_t, time_point) override {}
  void ended(std::size_t, const membership::finished_call& what, time_point now) override {
    const auto open = sends.extract(what.call);
    if (open.empty() || !open.mapped()) return;
    owner.defer(now,
                [done = open.mapped(), what](time_point then, network_effects& out) { done(what.error, then, out); });
  }
  void came(std::size_t, const membership::query_news& news, time_point now) override {
    const auto open = queries.find(news.call);
    if (open == queries.end()) return;
    owner.defer(now, [progress = open->second, news](time_point then, network_effects& out) {
      if (progress) progress(news.what, then, out);
    });
    if (std::holds_alternative<membership::query_end>(news.what)) queries.erase(open);
  }

  [[nodiscard]] membership_host& started() {
    require_start(process.has_value());
    return *process;
  }
  /// Runs `function(core, effects)`, which returns an error.
  template <class Function>
  std::error_code call(time_point now, network_effects& out, const Function& function) {
    std::error_code error;
    renumbered own{owner, out};
    started().run([&](membership::core& core, time_point, auto& effects) { error = function(core, effects); }, now,
                  own);
    return error;
  }

  cluster_member& owner;
  endpoint at;
  std::vector<endpoint> seeds;
  std::uint64_t seed;
  membership::config config;
  event_handler on_event;
  std::uint64_t calls = 0;
  std::map<std::uint64_t, send_handler> sends;
  std::map<std::uint64_t, query_handler> queries;
  std::optional<membership_host> process;
};

cluster_member::cluster_member(const endpoint& at, std::vector<endpoint> seeds, std::uint64_t seed,
                               membership::config config) {
  std::string problem = config.validate();
  if (config.keys != nullptr || !config.group.is_none()) problem = "keys and group are not simulated: do not set them";
  std::erase(seeds, at);
  if (seeds.size() > config.seeds_max) problem = "there are more seeds than seeds_max";
  seeds.push_back(at);
  for (const endpoint& each : seeds) {
    if (each.is_none() || each.is_any()) problem = "'" + to_string(each) + "' is not the endpoint of a host";
  }
  seeds.pop_back();
  if (!problem.empty()) throw std::logic_error{"invalid configuration of a cluster_member: " + problem};
  inside_ = std::make_unique<inside>(*this, at, std::move(seeds), seed, std::move(config));
}

cluster_member::~cluster_member() = default;

void cluster_member::on_event(event_handler handler) {
  inside_->on_event = std::move(handler);
}

std::vector<membership::member> cluster_member::members() const {
  return inside_->started().core().members();
}
membership::member cluster_member::self() const {
  return inside_->started().core().self();
}
bool cluster_member::has_left() const {
  return inside_->started().core().has_left();
}

std::error_code cluster_member::broadcast(std::string topic, bytes payload, time_point now, network_effects& out) {
  return inside_->call(now, out, [&](membership::core& core, auto& effects) {
    return core.broadcast(std::move(topic), std::move(payload), now, effects);
  });
}

std::error_code cluster_member::send(const node_id& to, std::string topic, bytes payload, time_point now,
                                     network_effects& out, send_handler done, const membership::send_options& options) {
  return inside_->call(now, out, [&](membership::core& core, auto& effects) {
    const std::uint64_t call = ++inside_->calls;
    const std::error_code error = core.send(call, to, std::move(topic), std::move(payload), options, now, effects);
    if (!error) inside_->sends.emplace(call, std::move(done));
    return error;
  });
}

std::error_code cluster_member::query(std::string topic, bytes payload, time_point now, network_effects& out,
                                      query_handler progress, const membership::query_options& options) {
  return inside_->call(now, out, [&](membership::core& core, auto& effects) {
    const std::uint64_t call = ++inside_->calls;
    const std::error_code error = core.query(call, std::move(topic), std::move(payload), options, now, effects);
    if (!error) inside_->queries.emplace(call, std::move(progress));
    return error;
  });
}

std::error_code cluster_member::answer(const membership::query& asked, bytes payload, time_point now,
                                       network_effects& out) {
  return inside_->call(now, out, [&](membership::core& core, auto& effects) {
    return core.answer(asked.origin, asked.number, std::move(payload), now, effects);
  });
}

std::error_code cluster_member::set_tags(membership::tag_map tags, time_point now, network_effects& out) {
  return inside_->call(
      now, out, [&](membership::core& core, auto& effects) { return core.set_tags(std::move(tags), now, effects); });
}

std::error_code cluster_member::leave(time_point now, network_effects& out, std::string reason) {
  return inside_->call(
      now, out, [&](membership::core& core, auto& effects) { return core.leave(now, effects, std::move(reason)); });
}

void cluster_member::start(time_point now, network_effects& out) {
  inside& own = *inside_;
  detail::random random{own.seed};
  const membership::identity who{.id = own.config.id.is_none() ? random.identity() : own.config.id,
                                 .boot = static_cast<std::uint64_t>(now.time_since_epoch().count())};
  own.process.emplace(0, membership::core{own.config, who, random}, own.at, own.seeds, own);
  renumbered effects{*this, out};
  own.process->start(now, effects);
}

void cluster_member::receive(const connection& from, const bytes& message, time_point now, network_effects& out) {
  renumbered effects{*this, out};
  inside_->started().receive(inner(from), message, now, effects);
  run_deferred(now, out);
}

void cluster_member::link(const connection& which, link_state state, time_point now, network_effects& out) {
  renumbered effects{*this, out};
  inside_->started().link(inner(which), state, now, effects);
  run_deferred(now, out);
}

void cluster_member::not_opened(const connection& which, time_point now, network_effects& out) {
  renumbered effects{*this, out};
  inside_->started().not_opened(inner(which), now, effects);
  run_deferred(now, out);
}

void cluster_member::expire(time_point now, network_effects& out) {
  renumbered effects{*this, out};
  membership_host& process = inside_->started();
  if (const auto due = process.next_deadline(); due && *due <= now) process.expire(now, effects);
  run_deferred(now, out);
}

std::optional<time_point> cluster_member::next_deadline() const {
  return with_deferred(inside_->process ? inside_->process->next_deadline() : std::nullopt);
}

bool cluster_member::owns(const connection& which, bytes_view message) const noexcept {
  if (which.is_stream) return !which.outgoing() || part::owns(which, message);
  return !message.empty() && message.front() == std::byte{detail::wire_magic};
}

}  // namespace artillery::sim
