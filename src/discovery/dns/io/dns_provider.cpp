#include "discovery/dns/io/dns_provider.hpp"

#include <algorithm>
#include <asio/steady_timer.hpp>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "discovery/dns/watched_names.hpp"
#include "discovery/seeker.hpp"
#include "net/detached_calls.hpp"

namespace artillery::discovery {
namespace {

class dns_provider final : public provider, public std::enable_shared_from_this<dns_provider> {
public:
  dns_provider(const dns_options& options, name_resolver resolver)
      : problem_{options.validate()}, names_{parse(options)}, watched_{names_.size()}, resolver_{std::move(resolver)} {}

  [[nodiscard]] std::string_view name() const noexcept override { return "dns"; }

  void start(provider_context context) override {
    if (!problem_.empty()) context.log(log_level::error, "invalid options of the DNS provider: " + problem_);
    strand_.emplace(context.executor);
    timer_.emplace(context.executor);
    context_ = std::move(context);
  }
  void stop() noexcept override {
    timer_.reset();
    strand_.reset();
    context_.reset();
  }

  void announce(const service& what) override {
    own_[what.instance] = what;
    report();
  }
  void withdraw(const node_id& instance, std::function<void()> done) override {
    own_.erase(instance);
    report();
    done();
  }

  void browse(std::string_view type) override {
    reported_[std::string{type}].clear();  // so that all are reported again
    report();
    look_up();
  }
  void stop_browse(std::string_view type) override {
    if (const auto at = reported_.find(type); at != reported_.end()) reported_.erase(at);
  }

private:
  static std::vector<net::host_name> parse(const dns_options& options) {
    std::vector<net::host_name> all;
    for (const std::string& text : options.names) {
      auto name = net::parse_host_name(text, options.port);
      if (name && all.size() < dns_options::names_max) all.push_back(std::move(*name));
    }
    return all;
  }

  /// Begins the look-ups that are due, and sets the timer for the next one.
  void look_up() {
    if (reported_.empty() || !strand_) return;
    for (const std::size_t which : watched_.take_due(clock::now())) {
      const auto result = std::make_shared<net::host_addresses>();
      result->error = std::make_error_code(std::errc::not_enough_memory);  // if the look-up throws an exception
      const bool asks_ttl = watched_.has_addresses(which);                 // the first addresses are reported at once
      const std::error_code refused = net::detached_calls::run_lookup(
          *strand_, [result, name = names_[which], asks_ttl, call = resolver_] { *result = call(name, asks_ttl); },
          [weak = weak_from_this(), which, result] {
            if (const auto self = weak.lock()) self->looked_up(which, *result);
          });
      if (refused) end_look_up(which, {.all = {}, .error = refused, .ttl = {}});
    }
    const auto next = watched_.next_deadline();
    if (!next) return;
    timer_->expires_after(std::max(*next - clock::now(), duration::zero()));
    timer_->async_wait([weak = weak_from_this()](std::error_code error) {
      if (const auto self = weak.lock(); self && !error) self->look_up();
    });
  }

  void looked_up(std::size_t which, const net::host_addresses& result) {
    if (!context_) return;
    end_look_up(which, result);
    report();
    look_up();
  }

  void end_look_up(std::size_t which, const net::host_addresses& result) {
    const std::string& host = names_[which].host;
    if (result.is_answered()) preferences_[which] = result.preferences;
    switch (watched_.looked_up(which, {result.all, result.ttl, result.is_answered()}, clock::now())) {
      case watched_names::news::absent:
        return context_->log(log_level::warning, "the name " + host + " has no " +
                                                     (names_[which].is_service ? "SRV records" : "addresses") +
                                                     ". It is looked up again every few seconds");
      case watched_names::news::unanswered:
        return context_->log(log_level::warning, "the name " + host + " cannot be looked up (" +
                                                     net::explain_lookup_error(result.error) +
                                                     "). Known addresses stay in use, and the name is looked up again");
      case watched_names::news::resolved: return context_->log(log_level::info, "the name " + host + " has addresses");
      case watched_names::news::none: return;
    }
  }

  /// Reports what has changed since the last report.
  void report() {
    if (!context_) return;
    for (auto& [type, before] : reported_) {
      std::map<endpoint, service> now = services_of(type);
      for (const endpoint& at : own_addresses(type)) now.erase(at);
      for (const auto& [at, what] : before)
        if (!now.contains(at)) context_->lost(what, {});
      // The best come first, since a seek does not wait long after the first report.
      std::multimap<std::uint8_t, const service*> changed;
      for (const auto& [at, what] : now)
        if (const auto old = before.find(at); old == before.end() || old->second != what)
          changed.emplace(what.load, &what);
      for (const auto& [load, what] : changed) context_->found(*what, {});
      before = std::move(now);
    }
  }

  /// Returns a service for each address. The rank of an SRV record's priority becomes the load.
  [[nodiscard]] std::map<endpoint, service> services_of(const std::string& type) const {
    std::map<endpoint, service> all;
    for (const endpoint& at : watched_.addresses()) all.emplace(at, service_at(at, type));
    for (const auto& [which, of_name] : preferences_) {
      std::set<std::uint16_t> priorities;
      for (const auto& [at, preference] : of_name) priorities.insert(preference.priority);
      for (const auto& [at, preference] : of_name) {
        const auto known = all.find(at);
        if (known == all.end() || !known->second.txt.empty()) continue;
        const auto rank = std::distance(priorities.begin(), priorities.find(preference.priority));
        known->second.load = static_cast<std::uint8_t>(std::min<std::ptrdiff_t>(rank, 255));
        known->second.txt = {{"priority", std::to_string(preference.priority)},
                             {std::string{seeker::weight_key}, std::to_string(preference.weight)}};
      }
    }
    return all;
  }

  [[nodiscard]] std::vector<endpoint> own_addresses(std::string_view type) const {
    std::vector<endpoint> all;
    for (const auto& [instance, what] : own_) {
      if (what.type != type) continue;
      const service resolved = with_own_addresses(what);
      all.insert(all.end(), resolved.endpoints.begin(), resolved.endpoints.end());
    }
    return all;
  }

  static service service_at(const endpoint& at, const std::string& type) {
    service what;
    what.type = type;
    what.protocol = seeker::weighted_protocol;
    what.name = to_string(at);
    what.endpoints = {at};
    return what;
  }

  const std::string problem_;
  const std::vector<net::host_name> names_;
  watched_names watched_;
  const name_resolver resolver_;
  std::map<node_id, service> own_;
  std::map<std::size_t, std::map<endpoint, net::srv_preference>> preferences_;  // by name
  std::map<std::string, std::map<endpoint, service>, std::less<>> reported_;    // for each browsed type

  // Used only on the strand. Empty after `stop`, since the object may be destroyed after the execution context.
  std::optional<provider_context> context_;
  std::optional<net::strand> strand_;
  std::optional<asio::steady_timer> timer_;
};

}  // namespace

std::string dns_options::validate() const {
  if (names.size() > names_max) {
    return "names has " + std::to_string(names.size()) + " entries: expected at most " + std::to_string(names_max);
  }
  for (const std::string& name : names) {
    if (!net::parse_host_name(name, port)) {
      return "invalid name '" + name + "': expected host, host:port, _service._protocol.domain or srv:name";
    }
  }
  return port == 0 ? "port is 0: expected 1 to 65535" : "";
}

std::shared_ptr<provider> make_dns_provider(dns_options options, name_resolver resolver) {
  return std::make_shared<dns_provider>(options, std::move(resolver));
}

std::shared_ptr<provider> make_dns_provider(dns_options options) {
  return make_dns_provider(std::move(options), net::look_up);
}

}  // namespace artillery::discovery
