#include "discovery/seeker.hpp"

#include <array>
#include <charconv>

#include "discovery/mutant.hpp"

namespace artillery::discovery {
namespace {

using std::chrono::milliseconds;

/// Time in which a known service must answer, before another one is asked as well. A loaded service of release 27cdf93
/// answers after up to 50 ms.
constexpr duration answer_wait = milliseconds{50};

/// A service that sent something this recently counts as alive, and is not asked. So a program that seeks all the time
/// stays below the number of questions that a service answers (`source_limit`).
constexpr duration alive_for = milliseconds{100};

/// The second candidate is asked, too, if the first one reports a load that is higher by more than this: 10 %.
constexpr unsigned load_margin = 25;

/// How far each question to everyone reaches, and the time until the next one. The last one repeats.
struct ring {
  std::uint8_t hop_limit;
  duration window;
};
constexpr std::array<ring, 5> rings{ring{0, milliseconds{60}}, ring{1, milliseconds{120}}, ring{2, milliseconds{250}},
                                    ring{4, milliseconds{500}}, ring{8, milliseconds{1000}}};

/// Returns the share of a service among equal ones. An SRV record with the weight 0 has a very small one (RFC 2782).
std::uint64_t weight_of(const service& what) {
  const auto text = what.attribute(seeker::weight_key);
  if (!text || what.protocol != seeker::weighted_protocol) return 1;
  std::uint16_t weight = 0;
  std::from_chars(text->data(), text->data() + text->size(), weight);
  return weight == 0 ? 1 : std::uint64_t{1000} * weight;
}

}  // namespace

bool seeker::seek(std::uint64_t request, std::string_view type, time_point deadline, const service_table& known,
                  time_point now) {
  if (seeks_.size() >= seeks_max) return false;
  active fresh;
  fresh.request = request;
  fresh.type = type;
  fresh.deadline = deadline;
  fresh.next = now;
  fresh.to_ask = least_loaded(type, known, now);
  if (!fresh.to_ask.empty()) {
    const known_service* first = known.find(fresh.to_ask.back().key);
    if (now - first->heard <= alive_for || mutant(mutation::seeks_believe)) fresh.end_with(first->resolved(), now);
  }
  seeks_.push_back(std::move(fresh));
  return true;
}

/// Returns the two known services with the lowest load, the lowest last. Services with equal load are chosen at random.
std::vector<seeker::candidate> seeker::least_loaded(std::string_view type, const service_table& known, time_point now) {
  struct ranked {
    candidate who;
    std::uint64_t draw = 0;
  };
  std::vector<ranked> all;
  for (const known_service& s : known)
    if (s.what.type == type && s.is_fresh(now)) all.push_back({{s.key, s.what.load}, random_.next()});
  const std::size_t count = std::min<std::size_t>(all.size(), 2);
  std::partial_sort(all.begin(), all.begin() + static_cast<std::ptrdiff_t>(count), all.end(),
                    [](const ranked& a, const ranked& b) {
                      return a.who.load != b.who.load ? a.who.load < b.who.load : a.draw < b.draw;
                    });
  std::vector<candidate> result;
  for (std::size_t i = count; i-- > 0;) result.push_back(all[i].who);
  return result;
}

bool seeker::stop(std::uint64_t request) {
  return std::erase_if(seeks_, [&](const active& s) { return s.request == request; }) != 0;
}

void seeker::restart(time_point now) {
  for (active& s : seeks_) {
    if (!s.asks_everyone) continue;
    s.ring = 0;
    s.next = now;
  }
}

// --- answers --------------------------------------------------------------------------------------------------------

void seeker::heard(const known_service& who, duration wait, time_point now) {
  for (active& s : seeks_) {
    if (s.type != who.what.type || s.is_over) continue;
    if (!s.asks_everyone) {
      if (s.waits_for(who.key)) answered(s, who, now);
    } else if (wait <= duration{}) {
      s.end_with(who.resolved(), now);
    } else if (!s.by_chance || now + wait < s.by_chance->counts_from) {
      s.by_chance = announced{who.key, who.resolved(), now + wait};
    }
  }
}

void seeker::answered(active& s, const known_service& by, time_point now) {
  const candidate self{by.key, by.what.load};
  if (s.best) {
    if (s.best->key == by.key) return;
    return s.end_with(self.load < s.best->load ? by.resolved() : service{*s.found}, now);
  }
  if (s.to_ask.empty() || self.load <= s.to_ask.back().load + load_margin) return s.end_with(by.resolved(), now);
  s.best = self;
  s.found = by.resolved();
  s.next = now;
}

void seeker::lost(const service_key& who, time_point now) {
  for (active& s : seeks_) {
    std::erase_if(s.to_ask, [&](const candidate& c) { return c.key == who; });
    if (s.by_chance && s.by_chance->key == who) s.by_chance.reset();
    if (s.best && s.best->key == who) {
      s.best.reset();
      s.found.reset();
    }
    if (std::erase(s.asked, who) != 0 && s.asked.empty()) s.next = std::min(s.next, now);
  }
}

void seeker::found_elsewhere(const service& what, bool has_expired, duration wait, time_point now) {
  for (active& s : seeks_) {
    if (s.type != what.type || !s.asks_everyone || s.is_over) continue;
    const std::uint64_t weight = weight_of(what);
    if (!s.elsewhere) {
      s.elsewhere = unconfirmed{what, has_expired, weight, now + wait};
      continue;
    }
    unconfirmed& best = *s.elsewhere;
    const auto rank = std::pair{has_expired, what.load};
    const auto best_rank = std::pair{best.has_expired, best.what.load};
    if (rank > best_rank) continue;
    best.weights = rank == best_rank ? best.weights + weight : weight;
    if (random_.below(best.weights) >= weight) continue;
    best.what = what;
    best.has_expired = has_expired;
  }
}

// --- time -----------------------------------------------------------------------------------------------------------

std::optional<seeker::step> seeker::due(time_point now) {
  for (std::size_t i = 0; i < seeks_.size(); ++i) {
    active& s = seeks_[i];
    if (const auto end = s.ends_unanswered(); !s.is_over && end && *end <= now)
      s.end_with(s.by_chance ? s.by_chance->what : s.elsewhere->what, now);
    while (!s.is_over && s.next <= now && now < s.deadline)
      if (auto next = advance(s, now)) return next;
    if (!s.is_over && now < s.deadline) continue;
    step end{step::act::end, s.request};
    end.found = std::move(s.found);
    if (mutant(mutation::seek_answered_and_asked) && now < s.deadline)
      s.is_over = false;
    else
      seeks_.erase(seeks_.begin() + static_cast<std::ptrdiff_t>(i));
    return end;
  }
  return std::nullopt;
}

/// The next step of one seek. It may have nothing to do except to wait.
std::optional<seeker::step> seeker::advance(active& s, time_point now) {
  if (s.asks_everyone) {
    const ring& current = rings[s.ring];
    s.next = now + current.window;
    if (s.ring + 1U < rings.size()) ++s.ring;
    return step{step::act::ask_everyone,
                s.request,
                s.type,
                {},
                mutant(mutation::rings_do_not_grow) ? std::uint8_t{0} : current.hop_limit};
  }
  if (!s.to_ask.empty()) {
    const service_key who = s.to_ask.back().key;
    s.to_ask.pop_back();
    const bool is_asked_already = is_asked(who, now);
    s.asked.push_back(who);
    s.next = now + answer_wait;
    if (is_asked_already) return std::nullopt;  // its answer counts for this seek, too
    return step{step::act::ask_one, s.request, s.type, who};
  }
  if (s.best) {  // the other candidate has not answered
    s.is_over = true;
    return std::nullopt;
  }
  s.asked.clear();
  s.asks_everyone = true;
  s.next = now;
  return step{step::act::widen, s.request, s.type};
}

/// Returns true if another seek waits for an answer of this service.
bool seeker::is_asked(const service_key& who, time_point now) const noexcept {
  return std::any_of(seeks_.begin(), seeks_.end(),
                     [&](const active& s) { return s.waits_for(who) && s.next > now && !s.is_over; });
}

std::optional<time_point> seeker::next_deadline() const noexcept {
  std::optional<time_point> next;
  for (const active& s : seeks_) {
    time_point soonest = std::min(s.next, s.deadline);
    if (const auto end = s.ends_unanswered()) soonest = std::min(soonest, *end);
    if (!next || soonest < *next) next = soonest;
  }
  return next;
}

void seeker::add_to(detail::state_hash& hash, time_point now) const {
  for (const active& s : seeks_) {
    hash.add(s.type).add(s.ring).add(s.asks_everyone).add(s.next - now).add(s.request).add(s.deadline - now);
    for (const candidate& c : s.to_ask) hash.add(c.key.node).add(c.key.instance).add(c.load);
    for (const service_key& k : s.asked) hash.add(k.node).add(k.instance);
    if (s.best) hash.add(s.best->key.instance).add(s.best->load);
    if (s.by_chance) hash.add(s.by_chance->key.instance).add(s.by_chance->counts_from - now);
    if (s.elsewhere) hash.add(s.elsewhere->what.instance).add(s.elsewhere->counts_from - now);
  }
}

}  // namespace artillery::discovery
