#include <fcntl.h>

#include <algorithm>
#include <asio/posix/stream_descriptor.hpp>
#include <asio/steady_timer.hpp>
#include <exception>
#include <map>
#include <optional>
#include <set>
#include <system_error>
#include <utility>

#include "artillery/discovery/dht.hpp"
#include "artillery/discovery/provider.hpp"
#include "artillery/error.hpp"
#include "base/entropy.hpp"
#include "base/random.hpp"
#include "discovery/record.hpp"
#include "discovery_dht/io/goodbyes.hpp"
#include "discovery_dht/io/table.hpp"
#include "discovery_dht/known_slots.hpp"
#include "discovery_dht/slot_list.hpp"
#include "net/detached_calls.hpp"
#include "net/host/host_lookup.hpp"
#include "net/host/interfaces.hpp"
#include "net/recurring.hpp"
#include "net/strand.hpp"

namespace artillery::discovery {
namespace dht {
namespace {

/// Default ttl of a service, and shortest one, in intervals. A service is written again after half its ttl.
constexpr int ttl_intervals = 4;
constexpr int ttl_intervals_min = 2;
/// The first nodes are contacted again after this number of intervals, so that halves of a table that was split find
/// each other.
constexpr int rejoin_intervals = 10;
/// First pause between two attempts to join a table. It doubles each time, up to an interval.
constexpr std::chrono::milliseconds join_pause{100};
/// Pause before the table is opened again, for example when file descriptors were short.
constexpr std::chrono::seconds open_pause{1};
/// Number of attempts after which it is logged that no node answers.
constexpr int attempts_quiet = 5;
/// Slots that are read at once, and the pause before the next ones.
constexpr std::size_t reads_at_once = 8;
constexpr std::chrono::milliseconds reads_pause{100};
/// Pause before the next search if an answer had no room for all slots.
constexpr std::chrono::milliseconds search_pause{200};
/// Time in which the node at a new address finds other nodes.
constexpr std::chrono::seconds new_address_pause{1};

/// Parses "host:port". The host is not looked up.
std::optional<net::host_name> parse_node(const std::string& text) {
  if (text.starts_with('[') && !parse_endpoint(text)) return std::nullopt;
  auto made = net::parse_host_name(text, 0);
  return made && made->port != 0 && !made->is_service ? std::move(made) : std::nullopt;
}

std::chrono::microseconds since_1970() {
  return std::chrono::duration_cast<std::chrono::microseconds>(std::chrono::system_clock::now().time_since_epoch());
}

/// Returns the addresses that this machine can use now.
std::set<endpoint> usable_addresses() {
  std::set<endpoint> all;
  std::error_code ignored;
  for (const net::network_interface& one : net::list_interfaces(ignored))
    for (const net::interface_address& own : one.addresses)
      if (one.running && own.usable && !own.address.is_link_local()) all.insert(own.address);
  return all;
}

/// A service of this node.
struct own_service {
  service what;
  slot at = 0;
  time_point next_write;
};

class provider_binding final : public provider, public std::enable_shared_from_this<provider_binding> {
public:
  explicit provider_binding(dht_options options) : options_{std::move(options)}, random_{detail::entropy()} {}

  [[nodiscard]] std::string_view name() const noexcept override { return "dht"; }

  void start(provider_context context) override {
    known_.emplace(context.cluster, context.node, options_.interval);
    timer_.emplace(context.executor);
    context_ = std::move(context);
    open();
  }

  void stop() noexcept override {
    if (watch_ != nullptr) watch_->close();
    watch_.reset();
    reports_.reset();
    timer_.reset();
    goodbyes_.reset();
    table_.reset();
    withdrawn_.clear();
    context_.reset();
  }

  void announce(const service& what) override {
    if (!context_) return;
    own_service& own = own_[what.instance];
    own.what = what;
    if (own.at == 0) own.at = free_slot();
    own.next_write = {};
    step();
  }

  void withdraw(const node_id& instance, std::function<void()> done) override {
    const auto own = own_.extract(instance);
    if (!reports_ || own.empty()) return done();
    withdrawn_[own.mapped().at] = std::move(done);
    table_->write(own.mapped().at, {});
    goodbyes_->send(own.mapped().at);
  }

  void browse(std::string_view type) override {
    if (!context_) return;
    types_.emplace(type);
    for (const auto& one : known_->services(type, clock::now())) context_->found(one.what, one.node);
    next_search_ = {};
    step();
  }

  void stop_browse(std::string_view type) override {
    if (const auto at = types_.find(type); at != types_.end()) types_.erase(at);
  }

private:
  /// Opens the table. If the system refuses that, tries again later.
  void open() {
    try {
      table_.emplace(table::options{options_.listen, context_->cluster, options_.secret,
                                    [cluster = context_->cluster, own = context_->node](bytes_view value) {
                                      const auto found = decode_record(value, cluster);
                                      return found && found->node != own && is_current(*found, since_1970());
                                    }});
      reports_.emplace(context_->executor, ::fcntl(table_->descriptor(), F_DUPFD_CLOEXEC, 0));
    } catch (const std::exception& error) {
      table_.reset();
      if (!std::exchange(is_refusal_logged_, true))
        context_->log(log_level::warning,
                      "cannot open the table: " + std::string{error.what()} + ". It is tried again until it succeeds.");
      timer_->expires_after(open_pause);
      timer_->async_wait([weak = weak_from_this()](std::error_code cancelled) {
        if (const auto self = weak.lock(); self && !cancelled && self->context_) self->open();
      });
      return;
    }
    goodbyes_.emplace(net::strand{context_->executor}, *table_, options_.listen);
    if (std::exchange(is_refusal_logged_, false)) context_->log(log_level::warning, "the table is open now");
    watch_addresses();
    wait_for_reports();
    step();
  }

  void watch_addresses() {
    addresses_ = usable_addresses();
    std::error_code error;
    const auto changed = [weak = weak_from_this()] {
      if (const auto self = weak.lock(); self && self->context_) self->follow_addresses();
    };
    watch_ = net::interface_watch::start(net::strand{context_->executor}, changed, error);
    if (error) context_->log(log_level::warning, "new addresses of this host may be missed: " + error.message());
  }

  /// Each address of this machine is a node of its own. The one at a new address knows no others, and the services of
  /// this machine have that address, too.
  void follow_addresses() {
    std::set<endpoint> present = usable_addresses();
    if (present == addresses_) return;
    addresses_ = std::move(present);
    table_->follow_addresses();
    next_join_ = {};
    next_exchange_ = std::min(next_exchange_, clock::now() + new_address_pause);
    step();
  }

  slot free_slot() {
    for (;;) {
      const auto at = static_cast<slot>(random_.between(1, 65'535));
      const bool is_own = std::any_of(own_.begin(), own_.end(), [&](const auto& one) { return one.second.at == at; });
      if (!is_own && !withdrawn_.contains(at) && !known_->contains(at)) return at;
    }
  }

  void wait_for_reports() {
    reports_->async_wait(asio::posix::stream_descriptor::wait_read, [weak = weak_from_this()](std::error_code error) {
      const auto self = weak.lock();
      if (error || !self || !self->context_) return;
      for (report& one : self->table_->take_reports()) std::visit([&](auto& what) { self->handle(what); }, one);
      self->step();
      self->wait_for_reports();
    });
  }

  // ---- reports of the table ----

  void handle(const slots_listed& what) {
    const time_point now = clock::now();
    const std::size_t before = known_->size();
    for (const slot at : what.all) known_->add(at, now);
    if (what.all.size() >= slot_list::answer_max && known_->size() > before)
      next_search_ = std::min(next_search_, now + search_pause);
  }

  void handle(const value_read& what) {
    const auto refused = known_->counts().refused;
    const auto outdated = known_->counts().outdated;
    const auto change = known_->receive(what.at, what.sequence, what.value, clock::now(), since_1970());
    if (known_->counts().refused != refused && refused == 0) {
      context_->log(
          log_level::warning,
          "the table has values that are no services of this cluster, or too many services; they are ignored. "
          "If others can write into it, set dht_options::secret (for the command: $ARTILLERY_DHT_SECRET).");
    }
    if (known_->counts().outdated != outdated && outdated_.is_news(true, clock::now())) {
      context_->log(log_level::info,
                    "a service is ignored until it is written again: its node has failed, or that node's clock is "
                    "behind");
    }
    if (!change || (!types_.contains(change->what.type) && !types_.contains(""))) return;
    change->is_lost ? context_->lost(change->what, change->node) : context_->found(change->what, change->node);
  }

  void handle(const value_written& what) {
    if (const auto done = withdrawn_.extract(what.at)) return done.mapped()();
    if (own_service* own = own_at(what.at)) {
      // Without a copy, the value is written again soon: nodes have perhaps just failed.
      const duration pause = what.copies > 0 ? ttl_of(own->what) / 2 : options_.interval / 2;
      own->next_write = clock::now() + pause;
    }
  }

  void handle(const slot_taken& what) {
    if (const auto done = withdrawn_.extract(what.at)) return done.mapped()();
    known_->add(what.at, clock::now());
    if (own_service* own = own_at(what.at)) {
      own->at = free_slot();
      own->next_write = {};
    }
  }

  void handle(const nodes_counted& what) {
    const bool was_alone = nodes_ == 0;
    nodes_ = what.count;
    if (!was_alone && nodes_ == 0) next_join_ = {};
    if (!was_alone || nodes_ == 0) return;
    if (std::exchange(is_alone_logged_, false)) context_->log(log_level::info, "nodes of the table answer");
    attempts_ = 0;
    exchange_all();
  }

  void handle(const started& /*what*/) {
    next_join_ = {};
    exchange_all();
  }

  /// Searches, and writes all services, in the next step.
  void exchange_all() {
    next_search_ = {};
    for (auto& [instance, own] : own_) own.next_write = {};
  }

  void handle(const listening& what) {
    next_join_ = {};  // from the new socket
    if (what.at.port() == options_.listen.port() || options_.listen.port() == 0) return;
    context_->log(log_level::warning, "port " + std::to_string(options_.listen.port()) + " is in use. This node has " +
                                          to_string(what.at) + ", so others cannot find it by the usual port.");
  }

  void handle(const cannot_listen& what) {
    if (std::exchange(is_deaf_logged_, true)) return;
    context_->log(log_level::error, "cannot use " + to_string(options_.listen) + " (dht_options::listen): " + what.why);
  }

  own_service* own_at(slot at) {
    const auto found = std::find_if(own_.begin(), own_.end(), [&](const auto& one) { return one.second.at == at; });
    return found == own_.end() ? nullptr : &found->second;
  }

  // ---- what is done by time ----

  /// Does all that is due, and waits for the next thing.
  void step() {
    if (!reports_) return;  // `open` follows
    const time_point now = clock::now();
    if (now >= next_exchange_) {
      next_exchange_ = time_point::max();
      next_join_ = {};
      exchange_all();
    }
    if (now >= next_join_) join(now);
    if (now >= next_search_) {
      next_search_ = now + options_.interval;
      if (!types_.empty()) table_->list_slots();
      table_->count_nodes();
    }
    time_point next = std::min({next_join_, next_search_, next_exchange_});
    for (auto& [instance, own] : own_) {
      if (now >= own.next_write) write(own, now);
      next = std::min(next, own.next_write);
    }
    if (!types_.empty()) {
      if (now >= next_read_) {
        const auto due = known_->take_due(now, reads_at_once);
        for (const slot at : due) table_->read(at);
        if (!due.empty()) next_read_ = now + reads_pause;
      }
      if (const auto due = known_->next_due()) next = std::min(next, std::max(*due, next_read_));
    }
    timer_->expires_after(std::max<duration>(next - now, std::chrono::milliseconds{1}));
    timer_->async_wait([weak = weak_from_this()](std::error_code error) {
      if (const auto self = weak.lock(); self && !error && self->context_) self->step();
    });
  }

  duration ttl_of(const service& what) const {
    const duration wanted = what.ttl == duration::zero() ? ttl_intervals * options_.interval : what.ttl;
    return std::clamp(std::max(wanted, ttl_intervals_min * options_.interval), service::ttl_min, service::ttl_max);
  }

  void write(own_service& own, time_point now) {
    record made{with_own_addresses(own.what), context_->node, since_1970()};
    made.what.ttl = ttl_of(own.what);
    own.next_write = now + made.what.ttl / 2;
    table_->write(own.at, encode_record(made, context_->cluster));
  }

  // ---- joining the table ----

  void join(time_point now) {
    const duration pause = std::min<duration>(join_pause * (1 << std::min(attempts_, 10)), options_.interval);
    next_join_ = now + (nodes_ > 0 ? rejoin_intervals * options_.interval : pause);
    table_->count_nodes();
    if (nodes_ == 0 && ++attempts_ > attempts_quiet && !std::exchange(is_alone_logged_, true)) log_alone();
    for (const std::string& node : options_.bootstrap) {
      if (const auto numeric = parse_endpoint(node))
        contact({*numeric});
      else
        look_up(*parse_node(node));
    }
  }

  /// Contacts a node at all its addresses. Opens the other address family only if the node cannot be reached without.
  void contact(const std::vector<endpoint>& addresses) {
    const auto is_usable = [this](const endpoint& at) { return at.is_v6() == options_.listen.is_v6(); };
    if (!addresses.empty() && std::ranges::none_of(addresses, is_usable) && !std::exchange(needs_both_, true)) {
      if (options_.listen.is_any())
        table_->listen_on_both_families();
      else
        context_->log(log_level::warning, to_string(addresses.front()) + " cannot be reached from " +
                                              to_string(options_.listen) +
                                              " (dht_options::listen): one is IPv4, and the other IPv6");
    }
    for (const endpoint& at : addresses) table_->join(at);
  }

  void log_alone() {
    if (options_.bootstrap.empty()) {
      return context_->log(log_level::info,
                           "no other node of the table has contacted this one yet, and "
                           "dht_options::bootstrap names none");
    }
    std::string all;
    for (const std::string& node : options_.bootstrap) all += (all.empty() ? "" : ", ") + node;
    context_->log(log_level::warning, "no node of the table answers: " + all +
                                          " (dht_options::bootstrap, or --provider dht:HOST:PORT). It is tried " +
                                          "again. Check the addresses, and that firewalls pass UDP.");
  }

  /// The look-up has a thread of its own, so that a program can end while name servers do not answer.
  void look_up(const net::host_name& name) {
    const auto found = std::make_shared<std::vector<endpoint>>();
    const auto refused = net::detached_calls::run_lookup(
        net::strand{context_->executor},
        [found, name] { *found = net::look_up(name, false).all; },  // a missing answer is logged
        [weak = weak_from_this(), found] {
          const auto self = weak.lock();
          if (!self || !self->context_) return;
          self->contact(*found);
        });
    if (refused) context_->log(log_level::warning, "cannot look up " + name.host + ": " + refused.message());
  }

  const dht_options options_;
  detail::random random_;
  std::optional<provider_context> context_;  ///< until `stop`
  std::optional<table> table_;
  std::optional<goodbyes> goodbyes_;
  std::shared_ptr<net::interface_watch> watch_;
  std::set<endpoint> addresses_;
  std::optional<known_slots> known_;
  std::optional<asio::steady_timer> timer_;
  std::optional<asio::posix::stream_descriptor> reports_;

  std::map<node_id, own_service> own_;
  std::map<slot, std::function<void()>> withdrawn_;
  std::set<std::string, std::less<>> types_;

  std::size_t nodes_ = 0;
  int attempts_ = 0;  ///< to join a table, since this node has been alone
  bool is_alone_logged_ = false;
  bool is_deaf_logged_ = false;
  bool is_refusal_logged_ = false;
  bool needs_both_ = false;  ///< a first node has only the other address family
  net::recurring<bool> outdated_{std::chrono::minutes{10}};
  time_point next_exchange_ = time_point::max();  ///< after a new address
  time_point next_join_;
  time_point next_search_;
  time_point next_read_;
};

}  // namespace
}  // namespace dht

std::string dht_options::validate() const {
  if (bootstrap.size() > bootstrap_max)
    return "bootstrap: " + std::to_string(bootstrap.size()) + " nodes; at most " + std::to_string(bootstrap_max);
  for (const std::string& node : bootstrap)
    if (!dht::parse_node(node)) return "bootstrap: '" + node + "' is not host:port";
  if (interval < interval_min || interval > interval_max) return "interval: expected 500 ms to 10 min";
  return {};
}

std::shared_ptr<provider> make_dht_provider(dht_options options) {
  if (const std::string problem = options.validate(); !problem.empty())
    throw std::system_error{errc::invalid_argument, "make_dht_provider: " + problem};
  return std::make_shared<dht::provider_binding>(std::move(options));
}

}  // namespace artillery::discovery
