#include <algorithm>
#include <charconv>
#include <memory>
#include <string>
#include <utility>

#include "redis/commands.hpp"
#include "redis/conversation.hpp"
#include "redis/error_replies.hpp"
#include "redis/glob.hpp"
#include "redis/object_calls.hpp"

namespace tool::redis {
namespace {

using artillery::replication::key_range;
using artillery::replication::objects_result;
using artillery::replication::scan_options;

/// Collects the keys that match a pattern, for SCAN or KEYS.
class key_listing : public std::enable_shared_from_this<key_listing> {
public:
  struct wishes {
    std::string pattern = "*";
    std::string after{};    ///< the last key of the previous page; empty: there is none
    std::size_t count = 0;  ///< number of keys that SCAN examines; 0 for KEYS
    bool wants_strings = true;
  };

  key_listing(service& of, wishes wanted, conversation::finish finish)
      : service_{of}, wanted_{std::move(wanted)}, finish_{std::move(finish)}, spoken_keys_{keys_, protocol::resp2} {}

  void start() {
    const std::string prefix = glob_prefix(wanted_.pattern);
    if (!wanted_.wants_strings || prefix.size() > artillery::replication::key_size_max) return reply(0);
    range_ = key_range::prefix(prefix);
    // The position is a key, not a cursor of the library, since a client may change the pattern between two pages.
    if (!wanted_.after.empty() && wanted_.after >= prefix) {
      if (!range_.contains(wanted_.after)) return reply(0);
      range_ = {wanted_.after, range_.to()};
    }
    read_page({});
  }

private:
  static constexpr std::size_t keys_per_page = 1000;

  void read_page(artillery::bytes cursor) {
    // The range begins with the last key of the previous page.
    const std::size_t limit = wanted_.count == 0 ? keys_per_page : wanted_.count + (wanted_.after.empty() ? 0 : 1);
    service_.scan(range_, scan_options{}.limit(limit).cursor(std::move(cursor)).keys_only(),
                  [self = shared_from_this()](std::error_code error, const objects_result& page) {
                    error ? self->fail(error) : self->take(std::make_shared<const objects_result>(page), 0);
                  });
  }

  void take(const std::shared_ptr<const objects_result>& page, std::size_t next) {
    std::string_view last;
    for (std::size_t cost = 0; next < page->objects.size(); ++next) {
      if (cost >= glob_cost_at_once)
        return service_.after({}, [self = shared_from_this(), page, next] { self->take(page, next); });
      if (page->objects[next].key.text() == wanted_.after) continue;
      last = page->objects[next].key.text();
      cost += glob_cost(wanted_.pattern, last);
      if (!glob_matches(wanted_.pattern, last)) continue;
      spoken_keys_.text(last);
      ++found_;
    }
    if (keys_.size() > values_size_max) {
      return finish_([](reply_writer to) {
        to.error("ERR the keys have more than " + std::to_string(values_size_max >> 20U) + " MiB together: use SCAN");
      });
    }
    if (page->cursor.empty()) return reply(0);
    wanted_.count == 0 || last.empty() ? read_page(page->cursor) : reply(service_.shared().cursors.add(last));
  }

  void reply(std::uint64_t cursor) {
    finish_([&](reply_writer to) {
      if (wanted_.count != 0) to.list(2).text(std::to_string(cursor));
      to.list(found_).encoded(keys_);
    });
  }
  void fail(std::error_code why) {
    finish_(why, [&](reply_writer to) { explain(why, to); });
  }

  service& service_;
  wishes wanted_;
  conversation::finish finish_;
  key_range range_;
  std::string keys_;  ///< as replies
  reply_writer spoken_keys_;
  std::size_t found_ = 0;
};

/// Runs alone, so that a connection collects only one large reply at a time.
void list_matches(conversation& in, key_listing::wishes wanted) {
  if (wanted.pattern.size() > pattern_size_max)
    throw command_error{"ERR a pattern may have " + std::to_string(pattern_size_max) + " bytes"};
  in.run(conversation::effect::reads_alone, {}, [&of = in.chain(), wanted = std::move(wanted)](const auto& finish) {
    std::make_shared<key_listing>(of, wanted, finish)->start();
  });
}

std::uint64_t cursor_number(std::string_view word) {
  std::uint64_t number = 0;
  const auto [end, fault] = std::from_chars(word.data(), word.data() + word.size(), number);
  if (fault != std::errc{} || end != word.data() + word.size()) throw command_error{"ERR invalid cursor"};
  return number;
}

}  // namespace

void list_keys(conversation& in, const arguments& request) {
  list_matches(in, {.pattern = std::string{request[1]}});
}

void scan_keys(conversation& in, const arguments& request) {
  constexpr std::int64_t count_max = scan_options::limit_max - 1;
  const std::uint64_t cursor = cursor_number(request[1]);
  key_listing::wishes wanted{.count = 10};
  for (std::size_t i = 2; i < request.size(); i += 2) {
    if (i + 1 == request.size()) throw command_error{syntax_error};
    if (is_word(request[i], "match")) {
      wanted.pattern = request[i + 1];
    } else if (is_word(request[i], "type")) {
      wanted.wants_strings = is_word(request[i + 1], "string");
    } else if (is_word(request[i], "count") && integer_of(request[i + 1]) > 0) {
      wanted.count = static_cast<std::size_t>(std::min(integer_of(request[i + 1]), count_max));
    } else {
      throw command_error{syntax_error};
    }
  }
  if (cursor != 0) {
    auto after = in.chain().shared().cursors.find(cursor);
    if (!after)
      throw command_error{"ERR invalid cursor: it is too old, or comes from another agent. Begin again with 0"};
    wanted.after = std::move(*after);
  }
  list_matches(in, std::move(wanted));
}

void count_keys(conversation& in, const arguments& /*request*/) {
  in.run(conversation::effect::reads, {}, [&of = in.chain()](const auto& finish) {
    of.count_objects([finish](std::error_code error, const artillery::replication::count_result& result) {
      finish(error, [&](reply_writer to) {
        error ? explain(error, to) : static_cast<void>(to.number(static_cast<std::int64_t>(result.count)));
      });
    });
  });
}

void flush_keys(conversation& in, const arguments& request) {
  if (request.size() > 2 || (request.size() == 2 && !is_word(request[1], "sync") && !is_word(request[1], "async")))
    throw command_error{syntax_error};
  in.run(conversation::effect::both, {}, [&of = in.chain()](const auto& finish) {
    of.erase_objects([&of, finish](std::error_code error, const artillery::replication::erase_result& result) {
      finish(error, [&](reply_writer to) {
        if (error && of.has_many_chains())
          return static_cast<void>(to.error(
              "ERR only a part of the keys was deleted, or none, since a shard has failed (see `artillery status`): " +
              error.message()));
        error ? explain_partial(error, to, result.erased) : static_cast<void>(to.simple("OK"));
      });
    });
  });
}

}  // namespace tool::redis
