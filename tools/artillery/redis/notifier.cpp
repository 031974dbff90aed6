#include "redis/notifier.hpp"

#include <algorithm>
#include <memory>
#include <utility>

#include "artillery/error.hpp"
#include "redis/conversation.hpp"
#include "redis/glob.hpp"

namespace tool::redis {
namespace {

/// In the order in which Redis prints them. `A` stands for the first ten.
constexpr std::string_view class_letters = "g$lshzxetdnKEm";
constexpr std::size_t classes_of_a = 10;
constexpr std::uint32_t bits_of_a = (1U << classes_of_a) - 1;

constexpr std::size_t index_of(topic kind) noexcept {
  return static_cast<std::size_t>(kind);
}

std::string cause_of_loss(std::error_code error) {
  if (error == artillery::errc::compacted) return "the agent fell too far behind the writes of the chain";
  return error == artillery::errc::not_running ? "the agent is stopping" : error.message();
}

}  // namespace

std::optional<event_classes> event_classes::parse(std::string_view letters) noexcept {
  event_classes made;
  for (const char letter : letters) {
    const std::size_t place = class_letters.find(letter);
    if (letter != 'A' && place == std::string_view::npos) return std::nullopt;
    made.bits_ |= letter == 'A' ? bits_of_a : 1U << place;
  }
  return made;
}

std::string event_classes::text() const {
  const bool has_all = (bits_ & bits_of_a) == bits_of_a;
  std::string letters = has_all ? "A" : "";
  for (const char letter : class_letters.substr(has_all ? classes_of_a : 0)) {
    if (has(letter)) letters += letter;
  }
  return letters;
}

bool event_classes::has(char letter) const noexcept {
  const std::size_t place = class_letters.find(letter);
  return place != std::string_view::npos && (bits_ & (1U << place)) != 0;
}

void notifier::prepare(std::function<void(std::error_code)> ready) {
  if (state_ == state::watching) return ready({});
  preparing_.push_back(std::move(ready));
  if (std::exchange(state_, state::beginning) == state::beginning) return;
  service_.begin_watch([this](std::error_code error, const auto& batch) { changed(error, batch); });
}

void notifier::add(conversation& subscriber, topic kind, std::string_view name) {
  const bool is_new = subscribers_[&subscriber][index_of(kind)].emplace(name).second;
  if (!is_new) return;
  std::vector<conversation*>& listeners = audiences_[index_of(kind)][std::string{name}];
  if (listeners.empty() && kind == topic::pattern) patterns_.add(name);
  listeners.push_back(&subscriber);
}

void notifier::remove(conversation& subscriber, topic kind, std::string_view name) {
  audience& all = audiences_[index_of(kind)];
  const auto listeners = all.find(name);
  if (listeners == all.end() || std::erase(listeners->second, &subscriber) == 0) return;
  subscribers_[&subscriber][index_of(kind)].erase(listeners->first);
  if (listeners->second.empty() && kind == topic::pattern) patterns_.remove(name);
  if (listeners->second.empty()) all.erase(listeners);
  if (count(subscriber) == 0) subscribers_.erase(&subscriber);
  end_if_unused();
}

void notifier::remove_all(conversation& subscriber) {
  for (const topic kind : {topic::channel, topic::pattern}) {
    for (const std::string& name : subscriptions(subscriber, kind)) remove(subscriber, kind, name);
  }
}

void notifier::when_idle(std::function<void()> then) {
  if (unpublished_.empty()) return then();
  on_idle_ = std::move(then);
}

notifier::names notifier::subscriptions(conversation& subscriber, topic kind) const {
  const auto found = subscribers_.find(&subscriber);
  return found == subscribers_.end() ? names{} : found->second[index_of(kind)];
}

std::size_t notifier::count(conversation& subscriber) const {
  const auto found = subscribers_.find(&subscriber);
  return found == subscribers_.end() ? 0 : found->second[0].size() + found->second[1].size();
}

void notifier::end_if_unused() {
  if (state_ != state::watching || !subscribers_.empty() || !preparing_.empty()) return;
  state_ = state::idle;
  drop_unpublished();
  service_.end_watch();
}

void notifier::drop_unpublished() {
  unpublished_.clear();
  unmatched_.clear();
  on_idle_ = {};
}

void notifier::begun(std::error_code error) {
  state_ = error ? state::idle : state::watching;
  // A conversation goes on inside its call. It may unsubscribe, or prepare again.
  if (error) {
    for (const auto& ready : std::exchange(preparing_, {})) ready(error);
    return;
  }
  for (const auto& ready : preparing_) ready({});
  preparing_.clear();
  end_if_unused();
}

void notifier::changed(std::error_code error, const artillery::replication::change_batch& batch) {
  if (state_ == state::beginning) return begun(error);
  if (error) {
    const std::string cause = cause_of_loss(error);
    for (const auto& [each, topics] : std::exchange(subscribers_, {})) {
      each->lose_notifications(cause);
      if (each->note_flush_due()) reached_.push_back(each->shared_from_this());
    }
    audiences_ = {};
    patterns_ = {};
    drop_unpublished();
    state_ = state::idle;
  }
  const event_classes wanted = service_.shared().notified.load();
  for (const artillery::replication::change& each : batch.changes) report(each, wanted);
  publish_some();
}

void notifier::publish_some() {
  for (std::size_t cost = 0; !unpublished_.empty() && cost < glob_cost_at_once;) cost += publish_step();
  // Each connection sends all these messages at once. While it does, subscriptions may change.
  auto reached = std::exchange(reached_, {});
  for (const auto& each : reached) each->flush();
  reached.clear();
  reached_ = std::move(reached);  // its memory is used again
  if (unpublished_.empty() && on_idle_) std::exchange(on_idle_, {})();
  if (unpublished_.empty() || std::exchange(is_continued_, true)) return;
  service_.after({}, [this] {
    is_continued_ = false;
    publish_some();
  });
}

void notifier::report(const artillery::replication::change& what, event_classes wanted) {
  using kind = artillery::replication::change::kind;
  const auto notify = [&](char letter, std::string_view event) {
    if (!wanted.has(letter)) return;
    if (wanted.has('K'))
      unpublished_.push_back({std::string{"__keyspace@0__:"} += what.key.text(), std::string{event}});
    if (wanted.has('E'))
      unpublished_.push_back({std::string{"__keyevent@0__:"} += event, std::string{what.key.text()}});
  };
  if (what.former.is_none() && !what.value) return;  // an absent object was erased
  if (what.former.is_none()) notify('n', "new");
  switch (what.what) {
    case kind::put:
      notify('$', "set");
      if (!what.is_endless) notify('g', "expire");
      return;
    case kind::erase: return notify('g', "del");
    case kind::add: return notify('$', "incrby");
    case kind::append: return notify('$', "append");
    case kind::set_lifetime: return notify('g', what.is_endless ? "persist" : "expire");
    case kind::expire: return notify('x', "expired");
  }
}

std::size_t notifier::publish_step() {
  constexpr std::size_t search_cost_per_byte = 32;
  const notification& next = unpublished_.front();
  std::size_t cost = search_cost_per_byte * next.channel.size();
  if (unmatched_.empty()) {
    send(next, topic::channel, next.channel);
    unmatched_ = patterns_.candidates(next.channel);
    std::ranges::reverse(unmatched_);
  } else {
    const std::string& pattern = *unmatched_.back();
    cost += glob_cost(pattern, next.channel);
    if (glob_matches(pattern, next.channel)) send(next, topic::pattern, pattern);
    unmatched_.pop_back();
  }
  if (unmatched_.empty()) unpublished_.pop_front();
  return cost;
}

void notifier::send(const notification& what, topic kind, const std::string& name) {
  const audience& all = audiences_[index_of(kind)];
  const auto found = all.find(name);
  if (found == all.end()) return;
  const std::vector<conversation*>& listeners = found->second;
  std::array<std::string, 2> encoded;  // in each version of the protocol
  for (std::size_t i = 0; i < listeners.size(); ++i) {
    constexpr std::size_t ahead = 4;
    if (i + ahead < listeners.size()) listeners[i + ahead]->prefetch();
    conversation* const each = listeners[i];
    std::string& text = encoded[each->spoken() == protocol::resp2 ? 0 : 1];
    if (text.empty()) {
      reply_writer to{text, each->spoken()};
      kind == topic::channel ? to.push(3).text("message") : to.push(4).text("pmessage").text(name);
      to.text(what.channel).text(what.message);
    }
    each->push([&](reply_writer to) { to.encoded(text); });
    if (each->note_flush_due()) reached_.push_back(each->shared_from_this());
  }
}

}  // namespace tool::redis
