#include "artillery/discovery/periodic_provider.hpp"

#include <algorithm>
#include <asio/steady_timer.hpp>
#include <exception>
#include <map>
#include <mutex>
#include <optional>
#include <set>
#include <utility>

#include "base/codec/wire.hpp"
#include "discovery/record.hpp"
#include "discovery/record_ages.hpp"
#include "net/detached_calls.hpp"

namespace artillery::discovery {
namespace {

constexpr duration interval_min = std::chrono::milliseconds{100};
/// Services stay valid for this number of intervals after they were written.
constexpr int intervals_kept = 3;

std::chrono::microseconds since_1970() {
  return std::chrono::duration_cast<std::chrono::microseconds>(std::chrono::system_clock::now().time_since_epoch());
}

/// Limits what one exchange logs.
constexpr std::size_t remarks_max = 8;
constexpr std::size_t outdated_types_max = 64;

/// What a call of `exchange` returned or threw.
struct outcome {
  std::optional<std::vector<found>> all;
  std::string problem;
};

}  // namespace

struct periodic_provider::state {
  duration interval;
  node_id node;
  std::string cluster;

  // Written during `exchange`, and guarded by the mutex.
  std::mutex mutex;
  record_ages ages;
  std::map<std::string, log_level> remarks;
  std::map<std::string, std::string> outdated;  ///< for a type, the name of one such service

  // Used only on the strand. Empty after `stop`, since the object may be destroyed after the execution context.
  std::optional<provider_context> context;
  std::optional<net::strand> strand;
  std::optional<asio::steady_timer> timer;
  std::map<node_id, service> own;
  std::set<std::string, std::less<>> types;
  std::vector<found> known;
  bool is_calling = false;
  bool is_outdated = false;  ///< something changed during the call
  bool has_failed = false;
  std::vector<std::function<void()>> withdrawn;  ///< to be called after the next exchange

  std::map<std::string, log_level> logged;  ///< remarks of the last exchange

  /// Logs what the last exchange has ignored, unless the one before has logged it.
  void log_remarks() {
    std::unique_lock lock{mutex};
    ages.forget_unread();
    auto fresh = std::exchange(remarks, {});
    const auto old_services = std::exchange(outdated, {});
    lock.unlock();
    for (const auto& [type, name] : old_services) {
      if (!types.contains(type) && !types.contains("")) continue;
      fresh.emplace("the service '" + name +
                        "' is ignored until it is written again: its node has failed, or that node's clock is behind",
                    log_level::info);
    }
    for (const auto& [text, level] : fresh)
      if (!logged.contains(text)) context->log(level, text);
    logged = std::move(fresh);
  }

  void report(std::string_view type) const {
    for (const found& one : known) {
      if (!type.empty() && one.what.type != type) continue;
      service what = one.what;
      what.ttl = {};
      context->found(std::move(what), one.node);
    }
  }

  /// Reports the differences between the last result and this one.
  void replace(std::vector<found> all) {
    const auto has = [](const std::vector<found>& in, const found& wanted) {
      return std::any_of(in.begin(), in.end(), [&](const found& one) {
        if (one.node != wanted.node || one.what.instance != wanted.what.instance) return false;
        return !one.what.instance.is_none() || one.what.endpoints == wanted.what.endpoints;
      });
    };
    for (const found& one : known)
      if (!has(all, one)) context->lost(one.what, one.node);
    known = std::move(all);
    for (const std::string& type : types) report(type);
  }
};

periodic_provider::periodic_provider(duration interval) : state_{std::make_unique<state>()} {
  state_->interval = std::max(interval, interval_min);
}

periodic_provider::~periodic_provider() = default;

void periodic_provider::start(provider_context context) {
  state_->node = context.node;
  state_->cluster = context.cluster;
  state_->strand.emplace(context.executor);
  state_->timer.emplace(context.executor);
  state_->context = std::move(context);
  begin_exchange();
}

void periodic_provider::stop() noexcept {
  state_->timer.reset();
  state_->strand.reset();
  state_->context.reset();
  state_->withdrawn.clear();
}

void periodic_provider::announce(const service& what) {
  state_->own[what.instance] = what;
  begin_exchange();
}

void periodic_provider::withdraw(const node_id& instance, std::function<void()> done) {
  state_->own.erase(instance);
  state_->withdrawn.push_back(std::move(done));
  begin_exchange();
}

void periodic_provider::browse(std::string_view type) {
  state_->types.emplace(type);
  state_->report(type);
  begin_exchange();
}

void periodic_provider::stop_browse(std::string_view type) {
  if (const auto at = state_->types.find(type); at != state_->types.end()) state_->types.erase(at);
}

void periodic_provider::begin_exchange() {
  state& s = *state_;
  s.is_outdated = s.is_calling;
  if (s.is_calling || !s.strand) return;
  std::vector<service> own;
  for (const auto& [instance, what] : s.own) own.push_back(with_own_addresses(what));
  const auto result = std::make_shared<outcome>();
  const auto refused = net::detached_calls::run(
      *s.strand,
      [self = shared_from_this(), own = std::move(own), result] {
        try {
          result->all = self->exchange(own);
        } catch (const std::exception& error) {
          result->problem = error.what();
        } catch (...) {
          result->problem = "the function threw an object that is no std::exception";
        }
      },
      [weak = weak_from_this(), result, withdrawn = std::exchange(s.withdrawn, {})]() mutable {
        for (const auto& done : withdrawn) done();
        if (const auto self = weak.lock()) self->end_exchange(std::move(result->all), result->problem);
      });
  if (refused) return end_exchange(std::nullopt, "cannot start a thread: " + refused.message());
  s.is_calling = true;
}

void periodic_provider::end_exchange(std::optional<std::vector<discovery::found>> all, const std::string& problem) {
  state& s = *state_;
  s.is_calling = false;
  if (!s.context) return;
  if (all) {
    s.replace(std::move(*all));
    s.log_remarks();
  } else if (!s.has_failed) {
    s.context->log(log_level::warning, "services cannot be exchanged: " + problem + ". It is tried again.");
  }
  if (all && s.has_failed) s.context->log(log_level::info, "services are exchanged again");
  s.has_failed = !all;
  s.timer->expires_after(s.is_outdated ? interval_min : s.interval);
  s.timer->async_wait([weak = weak_from_this()](std::error_code error) {
    if (const auto self = weak.lock(); self && !error) self->begin_exchange();
  });
}

const node_id& periodic_provider::node() const noexcept {
  return state_->node;
}

const std::string& periodic_provider::cluster() const noexcept {
  return state_->cluster;
}

std::vector<std::byte> periodic_provider::to_bytes(const std::vector<service>& own) const {
  std::vector<std::byte> all;
  for (const service& what : own) {
    record one{what, state_->node, since_1970()};
    one.what.ttl = std::clamp(intervals_kept * state_->interval, service::ttl_min, service::ttl_max);
    const std::vector<std::byte> encoded = encode_record(one, state_->cluster);
    detail::writer{all}.put(static_cast<std::uint16_t>(encoded.size())).put_raw(encoded);
  }
  return all;
}

void periodic_provider::from_bytes(bytes_view stored, std::vector<discovery::found>& all) const {
  const auto now = since_1970();
  const std::lock_guard lock{state_->mutex};
  detail::reader in{stored};
  while (in.left() != 0) {
    const bytes_view encoded = in.take_raw(in.take<std::uint16_t>());
    if (in.failed()) return;
    auto one = decode_record(encoded, state_->cluster);
    if (!one) {
      state_->remarks.emplace("stored services of another cluster, or damaged ones, are ignored", log_level::info);
    } else if (state_->ages.is_current(*one, clock::now(), now)) {
      all.push_back({std::move(one->what), one->node});
    } else if (state_->outdated.size() < outdated_types_max) {
      state_->outdated.emplace(one->what.type, one->what.name);
    }
  }
}

void periodic_provider::warn(std::string problem) const {
  const std::lock_guard lock{state_->mutex};
  if (state_->remarks.size() < remarks_max) state_->remarks.emplace(std::move(problem), log_level::warning);
}

}  // namespace artillery::discovery
