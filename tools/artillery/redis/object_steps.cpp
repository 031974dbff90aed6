#include <algorithm>
#include <array>
#include <chrono>
#include <cmath>
#include <limits>
#include <utility>

#include "redis/commands.hpp"
#include "redis/object_calls.hpp"
#include "redis/workspace.hpp"

namespace tool::redis {
namespace {

using artillery::bytes;
using artillery::replication::expires_after;
using artillery::replication::lifetime;
using artillery::replication::transaction;
using artillery::replication::transaction_result;

void write_text(reply_writer to, const std::optional<std::string>& value) {
  value ? to.text(*value) : to.none();
}

void reply_with_number(reply_writer to, const transaction_result& result) {
  to.number(result.numbers.at(0));
}

step reading(std::function<void(workspace&, reply_writer)> run) {
  return {.run = std::move(run), .only_reads = true};
}

std::vector<bytes> words_after_name(const arguments& request) {
  return {request.begin() + 1, request.end()};
}

/// Erases the object if the time is over.
void expire_object(workspace& objects, const bytes& key, std::chrono::milliseconds remaining) {
  if (remaining.count() == 0) return static_cast<void>(objects.erase(key));
  objects.set_lifetime(key, expires_after(remaining));
}

/// The options of SET and GETEX.
struct set_options {
  bool if_absent = false;
  bool if_present = false;
  bool returns_old = false;
  bool has_no_time = false;  ///< KEEPTTL of SET, or PERSIST of GETEX
  std::optional<expiry::unit> unit{};
  std::string time{};
};

std::optional<expiry::unit> unit_named(std::string_view word) {
  constexpr std::array names{"ex", "px", "exat", "pxat"};
  const auto* const found = std::find_if(names.begin(), names.end(), [&](auto name) { return is_word(word, name); });
  return found == names.end() ? std::nullopt : std::optional{static_cast<expiry::unit>(found - names.begin())};
}

set_options options_of(const arguments& request, bool is_set) {
  set_options made;
  for (std::size_t i = is_set ? 3 : 2; i < request.size(); ++i) {
    const std::string_view word = request[i];
    const auto unit = unit_named(word);
    if (is_set && is_word(word, "nx") && !made.if_present) {
      made.if_absent = true;
    } else if (is_set && is_word(word, "xx") && !made.if_absent) {
      made.if_present = true;
    } else if (is_set && is_word(word, "get")) {
      made.returns_old = true;
    } else if (is_word(word, is_set ? "keepttl" : "persist") && !made.unit) {
      made.has_no_time = true;
    } else if (unit && made.unit.value_or(*unit) == *unit && !made.has_no_time && i + 1 < request.size()) {
      made.unit = unit;
      made.time = request[++i];
    } else {
      throw command_error{syntax_error};
    }
  }
  return made;
}

step set_with(std::string_view name, const bytes& key, const bytes& value, const set_options& options) {
  const auto ends = options.unit ? std::optional{expiry::positive(options.time, *options.unit, name)} : std::nullopt;
  require_valid_key(key.text());
  // Returns nothing if the time is over.
  const auto lifetime_now = [ends, keeps = options.has_no_time]() -> std::optional<lifetime> {
    if (!ends) return keeps ? lifetime::unchanged() : lifetime{};
    const auto remaining = ends->remaining();
    return remaining.count() == 0 ? std::nullopt : std::optional{expires_after(remaining)};
  };
  step made{.run = [key, value, options, lifetime_now](workspace& objects, reply_writer to) {
    if (options.returns_old) write_text(to, objects.value(key));
    const bool is_excluded = (options.if_absent && objects.exists(key)) || (options.if_present && !objects.exists(key));
    if (!options.returns_old) is_excluded ? to.none() : to.simple("OK");
    if (is_excluded) return;
    const auto lasts = lifetime_now();
    lasts ? objects.put(key, value, *lasts) : static_cast<void>(objects.erase(key));
  }};
  const auto lasts = lifetime_now();
  if (options.returns_old || !lasts) return made;
  made.direct.emplace().put(key, value, *lasts);
  if (options.if_absent) made.direct->if_absent(key);
  if (options.if_present) made.direct->if_present(key);
  made.reply_to_direct = [](reply_writer to, const transaction_result& result) {
    result.succeeded ? to.simple("OK") : to.none();
  };
  return made;
}

/// Returns the keys and values of MSET or MSETNX, in turn.
std::vector<bytes> pairs_of(const arguments& request) {
  if (request.size() % 2 == 0) throw command_error{wrong_arity(request[0])};
  for (std::size_t i = 1; i < request.size(); i += 2) require_valid_key(request[i]);
  return words_after_name(request);
}

void put_pairs(workspace& objects, const std::vector<bytes>& pairs) {
  for (std::size_t i = 0; i < pairs.size(); i += 2) objects.put(pairs[i], pairs[i + 1]);
}

/// The options of EXPIRE.
struct expire_options {
  bool nx = false;
  bool xx = false;
  bool gt = false;
  bool lt = false;

  /// An object that does not expire counts as one with an infinite time.
  [[nodiscard]] bool permit(std::optional<std::chrono::milliseconds> now, const expiry& ends) const {
    if (!now) return !xx && !gt;
    const auto wanted = ends.remaining();
    return !nx && (!gt || wanted > *now) && (!lt || wanted + ends.tolerance() < *now);
  }
};

expire_options expire_options_of(const arguments& request) {
  expire_options made;
  for (std::size_t i = 3; i < request.size(); ++i) {
    const std::string word = lowered(request[i]);
    if (word != "nx" && word != "xx" && word != "gt" && word != "lt")
      throw command_error{"ERR Unsupported option " + std::string{request[i]}};
    (word == "nx" ? made.nx : word == "xx" ? made.xx : word == "gt" ? made.gt : made.lt) = true;
  }
  if (made.nx && (made.xx || made.gt || made.lt))
    throw command_error{"ERR NX and XX, GT or LT options at the same time are not compatible"};
  if (made.gt && made.lt) throw command_error{"ERR GT and LT options at the same time are not compatible"};
  return made;
}

}  // namespace

step get_step(const arguments& request) {
  return reading(
      [key = bytes{request[1]}](workspace& objects, reply_writer to) { write_text(to, objects.value(key)); });
}

step get_many_step(const arguments& request) {
  return reading([keys = words_after_name(request)](workspace& objects, reply_writer to) {
    std::size_t size = 0;
    to.list(keys.size());
    for (const bytes& key : keys) {
      write_text(to, objects.value(key));
      size += objects.size(key);
      if (size > values_size_max) return;  // the evaluation fails
    }
  });
}

step exists_step(const arguments& request) {
  return reading([keys = words_after_name(request)](workspace& objects, reply_writer to) {
    to.number(std::count_if(keys.begin(), keys.end(), [&](const bytes& key) { return objects.exists(key); }));
  });
}

step size_step(const arguments& request) {
  return reading([key = bytes{request[1]}](workspace& objects, reply_writer to) {
    to.number(static_cast<std::int64_t>(objects.size(key)));
  });
}

step type_step(const arguments& request) {
  return reading([key = bytes{request[1]}](workspace& objects, reply_writer to) {
    to.simple(objects.exists(key) ? "string" : "none");
  });
}

step time_to_live_step(const arguments& request) {
  return reading(
      [key = bytes{request[1]}, in_seconds = is_word(request[0], "ttl")](workspace& objects, reply_writer to) {
        const auto remaining = objects.expires_in(key);
        if (!remaining) return static_cast<void>(to.number(objects.exists(key) ? -1 : -2));
        to.number(in_seconds ? (remaining->count() + 500) / 1000 : remaining->count());
      });
}

step set_step(const arguments& request) {
  return set_with(request[0], request[1], request[2], options_of(request, true));
}

step set_expiring_step(const arguments& request) {
  const auto unit = is_word(request[0], "setex") ? expiry::unit::ex : expiry::unit::px;
  return set_with(request[0], request[1], request[3], {.unit = unit, .time = std::string{request[2]}});
}

step get_and_set_step(const arguments& request) {
  return set_with(request[0], request[1], request[2], {.returns_old = true});
}

step set_many_step(const arguments& request) {
  return {.run = [pairs = pairs_of(request)](workspace& objects, reply_writer to) {
    put_pairs(objects, pairs);
    to.simple("OK");
  }};
}

step set_if_absent_step(const arguments& request) {
  return {.run = [pairs = pairs_of(request)](workspace& objects, reply_writer to) {
    std::size_t present = 0;
    for (std::size_t i = 0; i < pairs.size(); i += 2) present += objects.exists(pairs[i]) ? 1U : 0U;
    if (present == 0) put_pairs(objects, pairs);
    to.number(present == 0 ? 1 : 0);
  }};
}

step erase_step(const arguments& request) {
  return {.run = [keys = words_after_name(request)](workspace& objects, reply_writer to) {
    std::int64_t erased = 0;
    for (const bytes& key : keys) erased += objects.erase(key) ? 1 : 0;
    to.number(erased);
  }};
}

step get_and_erase_step(const arguments& request) {
  return {.run = [key = bytes{request[1]}](workspace& objects, reply_writer to) {
    write_text(to, objects.value(key));
    objects.erase(key);
  }};
}

step get_and_expire_step(const arguments& request) {
  return {.run = [key = bytes{request[1]}, options = options_of(request, false)](workspace& objects, reply_writer to) {
    write_text(to, objects.value(key));
    if (!objects.exists(key)) return;  // Redis then does not check the time
    if (options.unit) expire_object(objects, key, expiry::positive(options.time, *options.unit, "getex").remaining());
    if (options.has_no_time && objects.expires_in(key)) objects.set_lifetime(key, {});
  }};
}

step add_step(const arguments& request) {
  const bytes key{request[1]};
  std::int64_t amount = request.size() == 3 ? integer_of(request[2]) : 1;
  if (lowered(request[0].front()) == 'd') {
    if (amount == std::numeric_limits<std::int64_t>::min()) throw command_error{"ERR decrement would overflow"};
    amount = -amount;
  }
  require_valid_key(key.text());
  return {.run = [key, amount](workspace& objects, reply_writer to) { to.number(objects.add(key, amount)); },
          .direct = std::move(transaction{}.add(key, amount)),
          .reply_to_direct = reply_with_number};
}

step add_float_step(const arguments& request) {
  return {.run = [key = bytes{request[1]}, amount = float_of(request[2])](workspace& objects, reply_writer to) {
    const std::optional<std::string>& before = objects.value(key);
    const long double sum = (before ? float_of(*before) : 0) + amount;
    if (!std::isfinite(sum)) throw command_error{"ERR increment would produce NaN or Infinity"};
    const std::string text = float_text(sum);
    objects.put(key, text, lifetime::unchanged());
    to.text(text);
  }};
}

step append_step(const arguments& request) {
  const bytes key{request[1]};
  const bytes more{request[2]};
  require_valid_key(key.text());
  return {.run = [key, more](workspace& objects,
                             reply_writer to) { to.number(static_cast<std::int64_t>(objects.append(key, more))); },
          .direct = std::move(transaction{}.append(key, more)),
          .reply_to_direct = reply_with_number};
}

step expire_step(const arguments& request) {
  const std::string name = lowered(request[0]);
  const auto unit = name.ends_with("at") ? (name.starts_with('p') ? expiry::unit::pxat : expiry::unit::exat)
                                         : (name.starts_with('p') ? expiry::unit::px : expiry::unit::ex);
  const expire_options options = expire_options_of(request);
  const expiry ends{request[2], unit, name};
  const bytes key{request[1]};
  step made{.run = [key, options, ends](workspace& objects, reply_writer to) {
    const bool is_set = objects.exists(key) && options.permit(objects.expires_in(key), ends);
    if (is_set) expire_object(objects, key, ends.remaining());
    to.number(is_set ? 1 : 0);
  }};
  if (request.size() > 3 || !is_valid_key(key.text())) return made;
  const auto remaining = ends.remaining();
  transaction& direct = made.direct.emplace();
  remaining.count() == 0 ? direct.erase(key) : direct.set_lifetime(key, expires_after(remaining));
  made.reply_to_direct = reply_with_number;
  return made;
}

step persist_step(const arguments& request) {
  return {.run = [key = bytes{request[1]}](workspace& objects, reply_writer to) {
    const bool expires = objects.expires_in(key).has_value();
    if (expires) objects.set_lifetime(key, {});
    to.number(expires ? 1 : 0);
  }};
}

}  // namespace tool::redis
