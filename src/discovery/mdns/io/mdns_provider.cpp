#include <algorithm>
#include <asio/ip/host_name.hpp>
#include <exception>
#include <map>
#include <optional>
#include <utility>

#include "artillery/discovery/mdns.hpp"
#include "artillery/discovery/provider.hpp"
#include "base/entropy.hpp"
#include "discovery/mdns/io/mdns_sockets.hpp"
#include "discovery/mdns/mdns_core.hpp"
#include "net/recurring.hpp"

namespace artillery::discovery {
namespace {

/// Returns the default name of this host: its system name, and the first digits of the beacon's id.
std::string default_host(const node_id& node) {
  std::error_code error;
  std::string name = asio::ip::host_name(error);
  name.resize(std::min(name.find('.'), name.size()));
  std::erase_if(
      name, [](char c) { return (c < '0' || c > '9') && (c < 'a' || c > 'z') && (c < 'A' || c > 'Z') && c != '-'; });
  if (name.empty()) name = "artillery";
  return with_suffix(name, "-" + to_short_string(node));
}

/// Runs the core of multicast DNS on the beacon's strand.
class mdns_provider final : public provider, public std::enable_shared_from_this<mdns_provider>, private mdns_effects {
public:
  explicit mdns_provider(mdns_options options) : options_{std::move(options)} {}

  [[nodiscard]] std::string_view name() const noexcept override { return "mdns"; }

  void start(provider_context context) override {
    std::string host = options_.host_name;
    if (host.size() > dns_name::label_max) {
      context.log(log_level::warning, "host_name has " + std::to_string(host.size()) +
                                          " bytes; expected 1 to 63. The default is used instead.");
      host.clear();
    }
    if (host.empty()) host = default_host(context.node);
    core_.emplace(mdns_core_config{context.node, context.cluster, host}, detail::random{detail::entropy()});
    const net::strand strand{context.executor};
    timer_.emplace(strand);
    context_ = std::move(context);
    const std::weak_ptr<mdns_provider> weak = weak_from_this();
    sockets_ = std::make_shared<mdns_sockets>(
        strand, options_.interfaces,
        [weak](const connection& from, const bytes& message) {
          if (const auto self = weak.lock()) self->receive(from, message);
        },
        [weak](std::vector<mdns_link> usable) {
          if (const auto self = weak.lock())
            self->call([&](mdns_core& c, time_point now) { c.links_changed(std::move(usable), now, *self); });
        },
        [weak](log_level level, std::string_view message) {
          if (const auto self = weak.lock(); self && self->context_) self->context_->log(level, message);
        });
    sockets_->start();
  }

  void stop() noexcept override {
    if (sockets_ != nullptr) sockets_->close();
    sockets_.reset();
    timer_.reset();
    context_.reset();
    withdrawing_.clear();
  }

  void announce(const service& what) override {
    call([&](mdns_core& c, time_point now) { c.announce(what, now, *this); });
  }
  void withdraw(const node_id& instance, std::function<void()> done) override {
    withdrawing_[instance] = std::move(done);
    call([&](mdns_core& c, time_point now) { c.withdraw(instance, now, *this); });
  }
  void browse(std::string_view type) override {
    call([&](mdns_core& c, time_point now) { c.browse(type, now, *this); });
  }
  void stop_browse(std::string_view type) override {
    call([&](mdns_core& c, time_point) { c.stop_browse(type); });
  }

private:
  /// Calls `function(core, now)`, then sets the timer for the core's next deadline.
  template <class Function>
  void call(Function function) {
    if (!context_) return;
    try {
      function(*core_, clock::now());
    } catch (const std::exception& error) {
      context_->log(log_level::error, "stopped by an error: " + std::string{error.what()});
      return stop();
    }
    set_timer();
  }

  void set_timer() {
    if (!timer_) return;
    const auto next = core_->next_deadline();
    if (next == deadline_ && next) return;
    deadline_ = next;
    if (!next) return static_cast<void>(timer_->cancel());
    timer_->expires_after(
        std::chrono::ceil<std::chrono::microseconds>(std::max(*next - clock::now(), duration::zero())));
    timer_->async_wait([weak = weak_from_this()](std::error_code error) {
      const auto self = weak.lock();
      if (!self || error) return;
      self->deadline_.reset();
      self->call([&](mdns_core& c, time_point now) { c.expire(now, *self); });
    });
  }

  void receive(const connection& from, const bytes& message) {
    if (!context_) return;
    const mdns_counters before = core_->counters();
    const std::uint64_t refused = core_->browser().records().refused();
    const std::uint64_t foreign = core_->browser().of_other_clusters();
    call([&](mdns_core& c, time_point now) { c.receive(from, message, now, *this); });
    if (!context_) return;
    const mdns_counters& after = core_->counters();
    const auto dropped = [&](log_level level, const char* why) {
      if (is_news(from, why)) context_->log(level, "a message of " + to_string(from.peer) + " was dropped: it " + why);
    };
    if (after.malformed != before.malformed) dropped(log_level::info, "is not a valid message");
    if (after.off_link != before.off_link)
      dropped(log_level::info, "comes from an address outside the network of the interface");
    if (after.limited != before.limited)
      dropped(log_level::warning, "is one of too many: the host sends more than 50 a second");
    if (core_->browser().of_other_clusters() != foreign && is_news(from, "cluster"))
      context_->log(log_level::info, "a service of another cluster at " + to_string(from.peer) + " is ignored");
    if (core_->browser().records().refused() != refused && full_.is_news(true, clock::now())) {
      context_->log(log_level::warning, "services may be missing: multicast DNS keeps at most " +
                                            std::to_string(record_cache::records_max) + " records, and " +
                                            std::to_string(record_cache::records_of_source_max) +
                                            " of one sender. Browse for fewer types, or use fewer interfaces");
    }
  }

  /// Returns true once for as long as this problem with a host lasts.
  bool is_news(const connection& from, const char* problem) {
    return dropped_.is_news({from.peer.with_port(0), problem}, clock::now());
  }

  // Effects of the core.
  void send(const connection& to, bytes_view header, std::span<const bytes> /*body*/) override {
    if (sockets_ != nullptr) sockets_->send(to, header);
  }
  void open(std::uint64_t /*number*/, const endpoint& /*to*/) override {}
  void close(std::uint64_t /*number*/) override {}
  void persist(operation /*op*/, std::span<const bytes> /*slices*/) override {}
  void deliver(mdns_event what) override {
    if (auto* seen = std::get_if<found>(&what)) {
      context_->found(std::move(seen->what), seen->node);
    } else if (auto* gone = std::get_if<lost>(&what)) {
      context_->lost(std::move(gone->what), gone->node);
    } else if (const auto* renamed = std::get_if<mdns_renamed>(&what)) {
      context_->log(log_level::warning, "the name '" + renamed->from + "' is in use on the network: this node uses '" +
                                            renamed->to + "' instead");
    } else if (const auto* ended = std::get_if<mdns_withdrawn>(&what)) {
      if (auto done = withdrawing_.extract(ended->instance)) done.mapped()();
    }
  }

  mdns_options options_;
  std::optional<provider_context> context_;  // while running
  std::optional<mdns_core> core_;
  std::shared_ptr<mdns_sockets> sockets_;
  std::optional<net::strand_timer> timer_;
  std::optional<time_point> deadline_;
  std::map<node_id, std::function<void()>> withdrawing_;
  net::recurring<std::pair<endpoint, std::string>> dropped_{std::chrono::minutes{10}};
  net::recurring<bool> full_{std::chrono::minutes{10}};
};

}  // namespace

std::shared_ptr<provider> make_mdns_provider(mdns_options options) {
  return std::make_shared<mdns_provider>(std::move(options));
}

}  // namespace artillery::discovery
