#include <algorithm>
#include <string>
#include <utility>
#include <vector>

#include "redis/commands.hpp"
#include "redis/conversation.hpp"
#include "redis/error_replies.hpp"
#include "redis/glob.hpp"

namespace tool::redis {
namespace {

/// Maximum number of channels and patterns of a connection.
constexpr std::size_t subscriptions_max = 4096;

topic topic_of(const arguments& request) {
  return lowered(request[0].front()) == 'p' ? topic::pattern : topic::channel;
}

void add_subscriptions(conversation& in, topic kind, const std::vector<std::string>& names, reply_writer to) {
  notifier& all = in.chain().notifications();
  for (const std::string& name : names) {
    if (!in.is_closed()) all.add(in, kind, name);
    to.push(3).text(kind == topic::pattern ? "psubscribe" : "subscribe").text(name);
    to.number(static_cast<std::int64_t>(all.count(in)));
  }
}

}  // namespace

/// Replies when the watch has begun, so that the client receives the events of all its later writes.
void subscribe(conversation& in, const arguments& request) {
  notifier& all = in.chain().notifications();
  if (all.count(in) + request.size() - 1 > subscriptions_max)
    throw command_error{"ERR a connection may subscribe to " + std::to_string(subscriptions_max) +
                        " channels and patterns"};
  if (std::any_of(request.begin(), request.end(), [](std::string_view name) { return name.size() > pattern_size_max; }))
    throw command_error{"ERR a channel or pattern may have " + std::to_string(pattern_size_max) + " bytes"};
  in.may_have_subscriptions();
  in.run_and_pause(
      [&all, kind = topic_of(request),
       names = std::vector<std::string>(request.begin() + 1, request.end())](const conversation::finish& finish) {
        all.prepare([finish, kind, names](std::error_code error) {
          finish(error, [&](reply_writer to) {
            error ? explain(error, to) : add_subscriptions(*finish.owner(), kind, names, to);
          });
        });
      });
}

void unsubscribe(conversation& in, const arguments& request) {
  notifier& all = in.chain().notifications();
  const topic kind = topic_of(request);
  std::vector<std::string> names(request.begin() + 1, request.end());
  if (names.empty()) {
    const notifier::names subscribed = all.subscriptions(in, kind);
    names.assign(subscribed.begin(), subscribed.end());
  }
  in.reply([&](reply_writer to) {
    const std::string name = lowered(request[0]);
    if (names.empty()) to.push(3).text(name).none().number(static_cast<std::int64_t>(all.count(in)));
    for (const std::string& each : names) {
      all.remove(in, kind, each);
      to.push(3).text(name).text(each).number(static_cast<std::int64_t>(all.count(in)));
    }
  });
}

}  // namespace tool::redis
