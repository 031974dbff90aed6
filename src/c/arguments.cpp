#include "c/arguments.hpp"

#include <algorithm>
#include <cstring>
#include <string_view>

#include "c/io/session_table.hpp"
#include "c/results.hpp"

namespace artillery::c_api {
namespace {

using std::chrono::milliseconds;

/// Size of the first released `artillery_options`.
constexpr std::size_t options_size_min = offsetof(artillery_options, keys_only) + sizeof(int);
constexpr std::size_t options_size_max = 1024;
/// Longer times would overflow as nanoseconds.
constexpr std::int64_t milliseconds_max =
    std::chrono::duration_cast<milliseconds>(replication::lifetime::time_max).count();
constexpr std::size_t cursor_size_max = std::size_t{64} << 10U;

[[noreturn]] void refuse(const std::string& why) {
  throw refusal{ARTILLERY_INVALID_ARGUMENT, why};
}

void check_size(artillery_bytes given, const std::string& what, std::size_t size_max) {
  if (given.size == 0 || given.size > size_max)
    refuse("the " + what + " has " + std::to_string(given.size) + " bytes: expected 1 to " + std::to_string(size_max));
}

void check_list(const void* list, std::size_t count, const std::string& what, std::size_t count_max) {
  if (list == nullptr && count != 0) refuse("the " + what + " are NULL, but their count is not 0");
  if (count > count_max)
    throw refusal{ARTILLERY_TOO_LARGE, "there are " + std::to_string(count) + " " + what + ": expected at most " +
                                           std::to_string(count_max)};
}

void add_step(replication::transaction& all, const artillery_step& step, std::size_t value_size_max,
              const session_table& sessions) {
  const auto value = [&] { return bytes_from(step.value, "value", value_size_max); };
  switch (step.kind) {
    case ARTILLERY_STEP_IF_VERSION: all.if_version(key_from(step.key), {step.version.epoch, step.version.seq}); break;
    case ARTILLERY_STEP_IF_ABSENT: all.if_absent(key_from(step.key)); break;
    case ARTILLERY_STEP_IF_PRESENT: all.if_present(key_from(step.key)); break;
    case ARTILLERY_STEP_PUT: all.put(key_from(step.key), value(), lifetime_from(step.number)); break;
    case ARTILLERY_STEP_ERASE: all.erase(key_from(step.key)); break;
    case ARTILLERY_STEP_ADD: all.add(key_from(step.key), step.number); break;
    case ARTILLERY_STEP_APPEND: all.append(key_from(step.key), value()); break;
    case ARTILLERY_STEP_OTHERWISE: all.otherwise(); break;
    case ARTILLERY_STEP_PUT_IN_SESSION: {
      const bytes key = key_from(step.key);
      all.put(key, value(), sessions.lifetime_in(session_from(step.number), key.text()));
      break;
    }
    default: refuse("the kind is " + std::to_string(step.kind) + ": expected an artillery_step_kind");
  }
}

membership::map_change map_change_from(const artillery_step& step) {
  if (step.kind == ARTILLERY_STEP_ERASE) return {map_key_from(step.key), std::nullopt};
  if (step.kind != ARTILLERY_STEP_PUT)
    refuse("the kind is " + std::to_string(step.kind) + ": expected ARTILLERY_STEP_PUT or ARTILLERY_STEP_ERASE");
  if (step.number != 0) refuse("a step for a map has no TTL: set its number to 0, and use the option ttl_ms");
  return {map_key_from(step.key), bytes_from(step.value, "value", membership::map_value_size_max)};
}

}  // namespace

std::optional<artillery_options> options_from(const artillery_options* given) noexcept {
  artillery_options options{};
  if (given == nullptr) return options;
  if (given->size < options_size_min || given->size > options_size_max) return std::nullopt;
  const std::size_t known = std::min(given->size, sizeof options);
  std::memcpy(&options, given, known);
  // A program with a newer header must not ask for something that this library would ignore.
  const std::string_view newer{reinterpret_cast<const char*>(given) + known, given->size - known};
  if (newer.find_first_not_of('\0') != std::string_view::npos) return std::nullopt;
  if (options.callback != nullptr && options.poll != 0) return std::nullopt;
  return options;
}

bytes bytes_from(artillery_bytes given, const char* what, std::size_t size_max) {
  if (given.size == 0) return {};
  if (given.data != nullptr && given.size <= size_max) return std::string_view{given.data, given.size};
  const std::string has = std::string{"the "} + what + " has " + std::to_string(given.size) + " bytes";
  if (given.data == nullptr) refuse(has + ", but its data is NULL");
  throw refusal{ARTILLERY_TOO_LARGE, has + ": expected at most " + std::to_string(size_max)};
}

bytes key_from(artillery_bytes given) {
  check_size(given, "key", replication::key_size_max);
  bytes key = bytes_from(given, "key", replication::key_size_max);
  if (key.text().starts_with(replication::reserved_prefix))
    refuse("keys that begin with two bytes 0xff and 'artillery/' are reserved: choose another key");
  return key;
}

std::string topic_from(artillery_bytes given) {
  check_size(given, "topic", membership::topic_size_max);
  std::string topic{bytes_from(given, "topic", membership::topic_size_max).text()};
  if (topic.starts_with(node_config::own_topics)) refuse("topics that begin with 'artillery.' are reserved");
  return topic;
}

bytes payload_from(artillery_bytes given) {
  return bytes_from(given, "payload", membership::config{}.event_size_max);
}

node_id member_from(const char* given) {
  const std::optional<node_id> id = given == nullptr ? std::nullopt : parse_node_id(given);
  if (!id) refuse("invalid id of a member: expected 32 hexadecimal digits, as in the list of members");
  return *id;
}

replication::key_range range_from(const artillery_range* given) {
  if (given == nullptr) return {};
  // The range of only the longest key ends at that key with a zero byte added.
  constexpr std::size_t size_max = replication::key_size_max + 1;
  if (given->prefix.size == 0)
    return {bytes_from(given->from, "range's start", size_max), bytes_from(given->to, "range's end", size_max)};
  if (given->from.size != 0 || given->to.size != 0) refuse("the range has a prefix and limits: give only one of them");
  return replication::key_range::prefix(bytes_from(given->prefix, "prefix", replication::key_size_max));
}

replication::transaction transaction_from(const artillery_step* steps, std::size_t count, std::size_t value_size_max,
                                          const session_table& sessions) {
  using replication::transaction;
  constexpr std::size_t steps_max = transaction::conditions_max + (2 * transaction::operations_max) + 1;
  if (steps == nullptr && count != 0) refuse("the steps are NULL, but their count is not 0");
  if (count > steps_max)
    throw refusal{ARTILLERY_TOO_LARGE,
                  "the transaction has " + std::to_string(count) +
                      " steps: expected at most 10000 conditions, and as many operations in each list"};
  transaction all;
  for (std::size_t i = 0; i < count; ++i) {
    try {
      add_step(all, steps[i], value_size_max, sessions);
    } catch (const refusal& why) {
      throw refusal{why.status(), "step " + std::to_string(i) + ": " + why.what()};
    }
  }
  return all;
}

artillery_session session_from(artillery_session given) {
  if (given <= 0)
    refuse("the session is " + std::to_string(given) + ": expected the positive number of a session or lock");
  return given;
}

session_request request_from(session_request::kind what, artillery_bytes key, const artillery_options& options) {
  using replication::session_options;
  if (condition_from(options) != replication::condition{} || options.session != 0)
    refuse("the options have a condition or a session: remove it, since each lock has a session of its own");
  session_request request{
      .what = what, .grace = milliseconds{options.grace_ms}, .ends_with_node = options.ends_with_node != 0};
  if (what != session_request::kind::session) check_size(key, "lock's key", replication::expiring_key_size_max);
  if (key.size != 0) request.key = key_from(key);
  if (what != session_request::kind::lock || options.timeout_ms != 0) request.timeout = timeout_from(options);

  request.time_to_live = options.ttl_ms == 0 ? session_options{}.time_to_live() : lifetime_from(options.ttl_ms).time();
  if (request.time_to_live < session_options::time_to_live_min)
    refuse("the time to live is " + std::to_string(options.ttl_ms) + " ms: expected at least 100 ms");
  if (what == session_request::kind::session && options.grace_ms != 0) refuse("only a lock has a grace: set it to 0");
  if (options.grace_ms < 0 || request.grace > request.time_to_live / 2)
    refuse("the grace is " + std::to_string(options.grace_ms) + " ms: expected 0 to half of the time to live");
  return request;
}

bool has_terms_of_put(const artillery_options& options) {
  return condition_from(options) != replication::condition{} || options.ttl_ms != 0 || options.session != 0;
}

std::string map_key_from(artillery_bytes given) {
  check_size(given, "key", membership::map_key_size_max);
  return std::string{bytes_from(given, "key", membership::map_key_size_max).text()};
}

std::string map_prefix_from(artillery_bytes given) {
  return std::string{bytes_from(given, "prefix", membership::map_key_size_max).text()};
}

std::vector<membership::map_change> map_changes_from(const artillery_step* steps, std::size_t count) {
  constexpr std::size_t steps_max = 2 * membership::map_keys_max;  // enough to replace all keys
  check_list(steps, count, "steps", steps_max);
  std::vector<membership::map_change> all;
  for (std::size_t i = 0; i < count; ++i) {
    try {
      all.push_back(map_change_from(steps[i]));
    } catch (const refusal& why) {
      if (count == 1) throw;
      throw refusal{why.status(), "step " + std::to_string(i) + ": " + why.what()};
    }
  }
  return all;
}

std::optional<duration> map_ttl_from(const artillery_options& options) {
  if (condition_from(options) != replication::condition{} || options.session != 0)
    refuse("a map has no conditions or sessions: remove them from the options");
  if (options.ttl_ms == 0) return std::nullopt;
  if (options.ttl_ms < 0 || options.ttl_ms > membership::map_ttl_max / milliseconds{1})
    refuse("the ttl is " + std::to_string(options.ttl_ms) + " ms: expected 1 ms to 365 days");
  return milliseconds{options.ttl_ms};
}

membership::tag_map tags_from(const artillery_tag* tags, std::size_t count, std::size_t size_max) {
  check_list(tags, count, "tags", size_max);
  membership::tag_map all;
  for (std::size_t i = 0; i < count; ++i) {
    const std::string key{bytes_from(tags[i].key, "key of a tag", size_max).text()};
    if (!all.emplace(key, bytes_from(tags[i].value, "value of a tag", size_max).text()).second)
      refuse("the tag '" + key + "' is repeated: give one value for each key");
  }
  return all;
}

membership::owner_options owner_options_from(const artillery_owner_options* given) {
  membership::owner_options options;
  if (given == nullptr) return options;
  options.tags = tags_from(given->tags, given->tag_count);
  if (given->weight_tag != nullptr) options.weight_tag = given->weight_tag;
  if (given->zone_tag != nullptr) options.zone_tag = given->zone_tag;
  return options;
}

duration timeout_from(const artillery_options& options, duration usual) {
  if (options.timeout_ms < 0)
    refuse("timeout_ms is " + std::to_string(options.timeout_ms) + ": expected a positive time, or 0 for the default");
  return options.timeout_ms == 0 ? usual : duration{milliseconds{std::min(options.timeout_ms, milliseconds_max)}};
}

replication::consistency level_from(const artillery_options& options) {
  const auto time = static_cast<std::int64_t>(std::min(options.bound, std::uint64_t{milliseconds_max}));
  switch (options.consistency) {
    case ARTILLERY_STRONG: return replication::strong;
    case ARTILLERY_BOUNDED_TIME: return replication::consistency::bounded_time(milliseconds{time});
    case ARTILLERY_BOUNDED_RECORDS: return replication::consistency::bounded_records(options.bound);
    case ARTILLERY_EVENTUAL: return replication::eventual;
    default:
      refuse("the consistency is " + std::to_string(options.consistency) + ": expected an artillery_consistency");
  }
}

replication::condition condition_from(const artillery_options& options) {
  const replication::version version{options.version.epoch, options.version.seq};
  if (options.condition == ARTILLERY_IF_VERSION) return replication::condition::is(version);
  // Otherwise a forgotten condition would overwrite the object in silence.
  if (!version.is_none()) refuse("the options have a version: set their condition to ARTILLERY_IF_VERSION, too");
  if (options.condition == ARTILLERY_IF_ABSENT) return replication::condition::absent();
  if (options.condition != ARTILLERY_ALWAYS)
    refuse("the condition is " + std::to_string(options.condition) + ": expected an artillery_condition");
  return {};
}

replication::lifetime lifetime_from(std::int64_t time) {
  if (time < 0 || time > milliseconds_max)
    refuse("the TTL is " + std::to_string(time) + " ms: expected up to 100 years, or 0 for no end");
  return time == 0 ? replication::lifetime{} : replication::expires_after(milliseconds{time});
}

replication::lifetime lifetime_from(const artillery_options& options, const bytes& key, const session_table& sessions) {
  if (options.session == 0) return lifetime_from(options.ttl_ms);
  if (options.ttl_ms != 0) refuse("the key has a time to live and a session: give one of them");
  return sessions.lifetime_in(session_from(options.session), key.text());
}

replication::scan_options page_from(const artillery_options& options) {
  if (options.limit < 0 || options.limit > static_cast<int>(replication::scan_options::limit_max))
    refuse("the limit is " + std::to_string(options.limit) + ": expected 1 to 10000");
  replication::scan_options page;
  if (options.limit != 0) page.limit(static_cast<std::size_t>(options.limit));
  page.cursor(bytes_from(options.cursor, "cursor", cursor_size_max));
  return page.reverse(options.reverse != 0).keys_only(options.keys_only != 0);
}

}  // namespace artillery::c_api
