#include <algorithm>
#include <cstdint>
#include <cstring>
#include <optional>
#include <utility>
#include <vector>

#include "redis/commands.hpp"
#include "redis/conversation.hpp"
#include "redis/object_calls.hpp"

namespace tool::redis {
namespace {

using artillery::bytes;
using artillery::replication::read_result;

std::vector<bytes> keys_of(const arguments& request) {
  return {request.begin() + 1, request.end()};
}

void write_value(reply_writer to, const std::optional<bytes>& value) {
  value ? to.text(value->text()) : to.none();
}

/// Reads the first key of the request, and replies with what `write` makes of the value.
void read_one(conversation& in, const arguments& request, void (*write)(reply_writer, const std::optional<bytes>&)) {
  if (in.can_read_now()) {
    const auto here = in.chain().try_read(request[1]);
    if (here.found()) return in.reply([&](reply_writer to) { write(to, here.value); });
    if (here.absent()) return in.reply([&](reply_writer to) { write(to, std::nullopt); });
  }
  in.run(conversation::effect::reads, {}, [&of = in.chain(), key = bytes{request[1]}, write](const auto& finish) {
    of.read(key, [finish, write](std::error_code error, const read_result& found) {
      finish([&](reply_writer to) { error ? explain(error, to) : write(to, found.value); });
    });
  });
}

/// Passes all keys of the request to `call`, and replies with the number that it returns.
void count_with(conversation& in, const arguments& request, conversation::effect what, decltype(count_all)* call) {
  in.run(what, {}, [&of = in.chain(), keys = keys_of(request), call](const auto& finish) {
    call(of, keys, [finish](std::error_code error, std::size_t count) {
      finish([&](reply_writer to) {
        error ? explain(error, to) : static_cast<void>(to.number(static_cast<std::int64_t>(count)));
      });
    });
  });
}

/// What the words after the value say. Nothing: they contradict each other, or are unknown.
std::optional<set_rule> rule_of(const arguments& request) {
  set_rule rule;
  for (std::size_t i = 3; i < request.size(); ++i) {
    const bool is_if_absent = is_word(request[i], "nx");
    if (is_if_absent || is_word(request[i], "xx")) {
      if (rule.what != set_rule::when::always) return std::nullopt;
      rule.what = is_if_absent ? set_rule::when::if_absent : set_rule::when::if_present;
    } else if (is_word(request[i], "get")) {
      rule.returns_old = true;
    } else if (!is_word(request[i], "keepttl")) {  // objects do not expire
      return std::nullopt;
    }
  }
  return rule;
}

bool wants_expiry(const arguments& request) {
  return std::any_of(request.begin() + 3, request.end(), [](std::string_view word) {
    return is_word(word, "ex") || is_word(word, "px") || is_word(word, "exat") || is_word(word, "pxat");
  });
}

/// Returns the write of a request with a key and a value. Both share one block of memory.
artillery::replication::write put_of(const arguments& request) {
  const std::string_view key = request[1];
  const std::string_view value = request[2];
  artillery::bytes_buffer both{key.size() + value.size()};
  std::memcpy(both.data(), key.data(), key.size());
  std::memcpy(both.data() + key.size(), value.data(), value.size());
  bytes shared_value = both.share(key.size(), value.size());
  return artillery::replication::write::put(std::move(both).freeze(key.size()), std::move(shared_value));
}

/// `reply` makes the reply of the outcome.
void write_object(conversation& in, const arguments& request, const set_rule& rule,
                  void (*reply)(reply_writer, const set_rule&, const set_outcome&)) {
  auto put = put_of(request);
  if (rule.returns_old || rule.what == set_rule::when::if_present) {
    return in.run(conversation::effect::both, {}, [&of = in.chain(), put, rule, reply](const auto& finish) {
      set_after_read(of, put.key, put.value, rule,
                     [finish, rule, reply](std::error_code error, const set_outcome& done) {
                       finish([&](reply_writer to) { error ? explain(error, to) : reply(to, rule, done); });
                     });
    });
  }
  if (rule.what == set_rule::when::if_absent) put.when = artillery::replication::condition::absent();
  in.run(conversation::effect::writes, request[1],
         [&of = in.chain(), put = std::move(put), rule, reply](conversation::finish finish) mutable {
           of.write(std::move(put), [finish = std::move(finish), rule, reply](std::error_code error, const auto& done) {
             finish([&](reply_writer to) { error ? explain(error, to) : reply(to, rule, {done.applied, {}}); });
           });
         });
}

}  // namespace

void get(conversation& in, const arguments& request) {
  read_one(in, request, write_value);
}

void size_of(conversation& in, const arguments& request) {
  read_one(in, request, [](reply_writer to, const std::optional<bytes>& value) {
    to.number(value ? static_cast<std::int64_t>(value->size()) : 0);
  });
}

/// Runs alone, so that a connection collects only one large reply at a time.
void get_many(conversation& in, const arguments& request) {
  in.run(conversation::effect::both, {}, [&of = in.chain(), keys = keys_of(request)](const auto& finish) {
    read_all(of, keys, [finish](std::error_code error, const values& found) {
      finish([&](reply_writer to) {
        if (error) return explain(error, to);
        to.list(found.size());
        for (const std::optional<bytes>& each : found) write_value(to, each);
      });
    });
  });
}

void exists(conversation& in, const arguments& request) {
  count_with(in, request, conversation::effect::reads, count_all);
}

void set(conversation& in, const arguments& request) {
  if (wants_expiry(request))
    return in.reply(
        [](reply_writer to) { to.error("ERR artillery has no expiry: objects stay until they are erased"); });
  const auto rule = rule_of(request);
  if (!rule) return in.reply([](reply_writer to) { to.error("ERR syntax error: SET key value [NX | XX] [GET]"); });
  write_object(in, request, *rule, [](reply_writer to, const set_rule& wanted, const set_outcome& done) {
    if (wanted.returns_old) return write_value(to, done.before);
    done.is_applied ? to.simple("OK") : to.none();
  });
}

void set_if_absent(conversation& in, const arguments& request) {
  write_object(in, request, {.what = set_rule::when::if_absent},
               [](reply_writer to, const set_rule&, const set_outcome& done) { to.number(done.is_applied ? 1 : 0); });
}

void erase(conversation& in, const arguments& request) {
  count_with(in, request, conversation::effect::both, erase_all);
}

}  // namespace tool::redis
