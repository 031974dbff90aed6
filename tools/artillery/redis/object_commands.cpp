#include <array>
#include <cstdint>
#include <cstring>
#include <optional>
#include <span>
#include <utility>
#include <vector>

#include "redis/commands.hpp"
#include "redis/conversation.hpp"
#include "redis/error_replies.hpp"
#include "redis/object_calls.hpp"

namespace tool::redis {
namespace {

using artillery::bytes;
using artillery::replication::key_value;
using artillery::replication::local_read;
using artillery::replication::read_result;

std::vector<bytes> keys_of(const arguments& request) {
  return {request.begin() + 1, request.end()};
}

void write_value(reply_writer to, const std::optional<bytes>& value) {
  if (!value) return static_cast<void>(to.none());
  const auto size = large_size(*value);
  size ? to.error(large_value_error(*size)) : to.text(value->text());
}

using value_writer = void (*)(reply_writer, const std::optional<bytes>&);

void read_from_chain(service& of, bytes key, value_writer write, const conversation::finish& finish) {
  of.read(std::move(key), [finish, write](std::error_code error, const read_result& found) {
    finish(error, [&](reply_writer to) { error ? explain(error, to) : write(to, found.value); });
  });
}

/// Replies with what `write` makes of the value. Asks the chain, unless `here` has the answer.
void reply_with_value(conversation& in, std::string_view key, local_read here, value_writer write) {
  if (here.found()) return in.reply([&](reply_writer to) { write(to, std::move(here.value)); });
  if (here.absent()) return in.reply([&](reply_writer to) { write(to, std::nullopt); });
  in.run(conversation::effect::reads, {}, [&of = in.chain(), owned = bytes{key}, write](const auto& finish) {
    read_from_chain(of, owned, write, finish);
  });
}

/// Reads when the client has taken some replies. A read in this process ends at once, so that few values pile up.
void get_later(conversation& in, std::string_view key) {
  in.run(conversation::effect::reads, {}, [&of = in.chain(), owned = bytes{key}](const auto& finish) {
    const local_read here = of.try_read(owned.text());
    if (!here.found()) return read_from_chain(of, owned, write_value, finish);
    finish([&](reply_writer to) { write_value(to, here.value); });
  });
}

/// Reads the first key of the request.
void read_one(conversation& in, const arguments& request, value_writer write) {
  if (!is_valid_key(request[1])) return in.reply([&](reply_writer to) { write(to, std::nullopt); });
  reply_with_value(in, request[1], in.can_read_now() ? in.chain().try_read(request[1]) : local_read{}, write);
}

void write_count(reply_writer to, std::uint64_t count) {
  to.number(static_cast<std::int64_t>(count));
}

/// Returns a write whose key and value share one block of memory.
artillery::replication::write put_of(const key_value& object) {
  const auto [key, value] = object;
  artillery::bytes_buffer both{key.size() + value.size()};
  std::memcpy(both.data(), key.data(), key.size());
  std::memcpy(both.data() + key.size(), value.data(), value.size());
  bytes shared_value = both.share(key.size(), value.size());
  return artillery::replication::write::put(std::move(both).freeze(key.size()), std::move(shared_value));
}

/// Writes with a plain write of the library, which is faster than a transaction.
void write_if_absent(conversation& in, const key_value& object, void (*reply)(reply_writer, bool is_applied)) {
  auto put = put_of(object);
  put.when = artillery::replication::condition::absent();
  in.run(conversation::effect::writes, object.key,
         [&of = in.chain(), put = std::move(put), reply](conversation::finish finish) mutable {
           of.write(std::move(put), [finish = std::move(finish), reply](std::error_code error, const auto& done) {
             finish(error, [&](reply_writer to) { error ? explain(error, to) : reply(to, done.applied); });
           });
         });
}

}  // namespace

void get(conversation& in, const arguments& request) {
  read_one(in, request, write_value);
}

void get_each(conversation& in, const get_run& run) {
  std::array<std::string_view, get_run::keys_max> keys;
  std::array<local_read, get_run::keys_max> found;
  for (std::size_t i = 0; i < run.size(); ++i) keys[i] = run[i];
  in.chain().try_read_each(std::span{keys}.first(run.size()), std::span{found}.first(run.size()));
  for (std::size_t i = 0; i < run.size(); ++i)
    in.has_many_replies() ? get_later(in, keys[i]) : reply_with_value(in, keys[i], std::move(found[i]), write_value);
}

void size_of(conversation& in, const arguments& request) {
  read_one(in, request, [](reply_writer to, const std::optional<bytes>& value) {
    write_count(to, value ? large_size(*value).value_or(value->size()) : 0);
  });
}

void type_of(conversation& in, const arguments& request) {
  read_one(in, request,
           [](reply_writer to, const std::optional<bytes>& value) { to.simple(value ? "string" : "none"); });
}

/// Runs alone, so that a connection collects only one large reply at a time.
void get_many(conversation& in, const arguments& request) {
  in.run(conversation::effect::reads_alone, {}, [&of = in.chain(), keys = keys_of(request)](const auto& finish) {
    read_all(of, keys, [finish](std::error_code error, const values& found) {
      finish(error, [&](reply_writer to) {
        if (error) return explain(error, to);
        for (const std::optional<bytes>& each : found) {
          if (each && large_size(*each)) return write_value(to, each);
        }
        to.list(found.size());
        for (const std::optional<bytes>& each : found) write_value(to, each);
      });
    });
  });
}

void exists(conversation& in, const arguments& request) {
  in.run(conversation::effect::reads, {}, [&of = in.chain(), keys = keys_of(request)](const auto& finish) {
    count_all(of, keys, [finish](std::error_code error, std::size_t count) {
      finish(error, [&](reply_writer to) { error ? explain(error, to) : write_count(to, count); });
    });
  });
}

void set_object(conversation& in, const key_value& object) {
  in.run(conversation::effect::writes, object.key,
         [&of = in.chain(), put = put_of(object)](conversation::finish finish) mutable {
           of.write(std::move(put), [finish = std::move(finish)](std::error_code error, const auto& /*result*/) {
             finish(error, [&](reply_writer to) { reply_to_put(error, to); });
           });
         });
}

void set(conversation& in, const arguments& request) {
  if (request.size() == 3) return set_object(in, {request[1], request[2]});
  if (request.size() > 4 || !is_word(request[3], "nx")) return perform(in, set_step(request));
  write_if_absent(in, {request[1], request[2]},
                  [](reply_writer to, bool is_applied) { is_applied ? to.simple("OK") : to.none(); });
}

void set_if_absent(conversation& in, const arguments& request) {
  write_if_absent(in, {request[1], request[2]},
                  [](reply_writer to, bool is_applied) { to.number(is_applied ? 1 : 0); });
}

void erase(conversation& in, const arguments& request) {
  const auto what = request.size() == 2 ? conversation::effect::writes : conversation::effect::both;
  in.run(what, request[1], [&of = in.chain(), keys = keys_of(request)](const auto& finish) {
    erase_all(of, keys, [finish](std::error_code error, std::size_t count) {
      finish(error, [&](reply_writer to) { error ? explain_partial(error, to, count) : write_count(to, count); });
    });
  });
}

}  // namespace tool::redis
