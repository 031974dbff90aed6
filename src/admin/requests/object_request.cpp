#include <algorithm>
#include <chrono>
#include <functional>
#include <limits>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "admin/control/reply.hpp"
#include "admin/control/transaction_words.hpp"
#include "admin/reports/chains_report.hpp"
#include "admin/requests/handlers.hpp"
#include "admin/requests/object_replies.hpp"
#include "admin/requests/request_fields.hpp"
#include "admin/text/byte_json.hpp"
#include "admin/text/notation.hpp"

// Reads, scans, writes and transactions.

namespace artillery::admin {

namespace {

using artillery::bytes;
using artillery::replication::entry;
using artillery::replication::objects_result;
using artillery::replication::transaction;
using nlohmann::json;

/// The messages in the body of a request.
std::vector<control::message> items_of(const control::message& request, std::size_t count_max) {
  if (request.body_dropped)
    throw bad_field{"the keys and values of the request are too large: " + std::to_string(request.body_size) +
                    " bytes (artillery agent --value-size-max)"};
  try {
    return control::decode_list(request.body, count_max);
  } catch (const control::malformed& wrong) {
    throw bad_field{wrong.what()};
  }
}

void add_lifetime(json& to, const entry& object) {
  if (object.expires_in) to["expires_in_ms"] = std::chrono::ceil<std::chrono::milliseconds>(*object.expires_in).count();
  if (object.session != artillery::replication::session_id::none)
    to["session"] = std::to_string(static_cast<std::uint64_t>(object.session));
}

/// Completes and sends the reply to `get`. The descriptor of a large value is never sent.
void answer_get(json reply, const entry& object, bool knows_large, const reply_handler& done) {
  reply["found"] = object.found();
  reply["version"] = version_json(object.version);
  add_lifetime(reply, object);
  const auto large_size = object.value ? artillery::replication::large_value_size(*object.value) : std::nullopt;
  if (!large_size) return done(std::move(reply), object.value);
  if (!knows_large) {
    return done(control::error_reply("too_large", "the key has a large value of " + std::to_string(*large_size) +
                                                      " bytes: read it with the command of the agent's release, or "
                                                      "with the request get_stream"),
                std::nullopt);
  }
  reply["large"] = true;
  reply["size"] = *large_size;
  done(std::move(reply), std::nullopt);
}

void add_test(transaction& to, const json& item) {
  const std::string word = text_field(item, "if");
  bytes key{bytes_field(item, "key")};
  if (word == "absent") {
    to.if_absent(std::move(key));
  } else if (word == "present") {
    to.if_present(std::move(key));
  } else if (word == "version") {
    const auto version = parse_version(text_field(item, "expected"));
    if (!version) throw bad_field{"'expected' must be a version such as \"1.42\""};
    to.if_version(std::move(key), *version);
  } else {
    throw bad_field{"'if' must be absent, present or version"};
  }
}

void add_operation(transaction& to, const control::message& item) {
  using kind = transaction::operation::kind;
  const auto words_end = change_words.begin() + static_cast<std::ptrdiff_t>(kind::set_lifetime) + 1;
  const auto word = std::find(change_words.begin(), words_end, text_field(item.head, "do"));
  if (word == words_end) throw bad_field{"'do' must be put, del, add, append or set_expiry"};
  transaction::operation next{static_cast<kind>(word - change_words.begin()), bytes_field(item.head, "key")};
  if (next.what == kind::put || next.what == kind::append) next.value = item.body;
  if (next.what == kind::put || next.what == kind::set_lifetime) next.lifetime = lifetime_field(item.head);
  if (next.what == kind::add) {
    const auto amount = item.head.find("amount");
    const bool is_amount =
        amount != item.head.end() && amount->is_number_integer() &&
        (!amount->is_number_unsigned() ||
         std::cmp_less_equal(amount->get<std::uint64_t>(), std::numeric_limits<std::int64_t>::max()));
    if (!is_amount) throw bad_field{"'amount' must be a signed 64-bit number"};
    next.amount = amount->get<std::int64_t>();
  }
  to.with(std::move(next));
}

transaction transaction_of(const control::message& request) {
  // Far above the library's limits, whose errors explain more.
  constexpr std::size_t items_max = 4 * transaction::operations_max;
  transaction made;
  for (const control::message& item : items_of(request, items_max)) {
    if (item.head.contains("if")) {
      add_test(made, item.head);
    } else if (item.head.contains("do")) {
      add_operation(made, item);
    } else if (flag_field(item.head, "else")) {
      made.otherwise();
    } else {
      throw bad_field{"an item of a transaction must have 'if', 'do' or 'else'"};
    }
  }
  return made;
}

artillery::replication::scan_options page_of(const json& head) {
  artillery::replication::scan_options page;
  page.reverse(flag_field(head, "reverse")).keys_only(flag_field(head, "keys_only"));
  if (const auto limit = number_field(head, "limit", 1, artillery::replication::scan_options::limit_max))
    page.limit(*limit);
  if (head.contains("cursor")) {
    const auto cursor = from_base64(text_field(head, "cursor"));
    if (!cursor) throw bad_field{"'cursor' must be the cursor of an earlier reply"};
    page.cursor(*cursor);
  }
  return page;
}

std::string encode_objects(const objects_result& result, bool has_values, const json& as_of) {
  std::string messages;
  for (const entry& object : result.objects) {
    json head{{"key", bytes_to_json(object.key.text())}, {"version", version_json(object.version)}};
    add_lifetime(head, object);
    messages += encode_part(std::move(head), has_values ? object.value : std::nullopt);
  }
  json last{{"ok", true}, {"as_of", as_of}};
  if (!result.cursor.empty()) last["cursor"] = to_base64(result.cursor.text());
  return messages + control::encode(std::move(last));
}

/// The reply to a value that is too large. Names the limit, unlike the library's error.
json too_large_reply(std::size_t size, std::size_t limit, std::string_view where) {
  return control::error_reply("too_large", "the value has " + std::to_string(size) + " bytes; at most " +
                                               std::to_string(limit) + " are allowed " + std::string{where} +
                                               " (artillery agent --value-size-max)");
}

/// Returns 0 if it is unknown. With a table, the node's status describes the root.
std::size_t value_limit_of_chain(const served_node& node) {
  return has_table(node) ? 0 : node.status().replica.value_size_max;
}

/// The reply when the chain refused a value: the replica with the smallest limit decides.
json refused_by_chain(std::size_t size, std::size_t limit) {
  if (limit != 0 && size > limit) return too_large_reply(size, limit, "at a replica of the chain");
  return control::error_reply("too_large", "a replica of the chain does not accept a value of " + std::to_string(size) +
                                               " bytes; `artillery status -o json` at the head shows the limit");
}

template <class Call>
void write_object(served_node& node, std::size_t value_size_max, std::size_t size, const reply_handler& done,
                  Call call) {
  if (size > value_size_max) return done(too_large_reply(size, value_size_max, "at this agent"), std::nullopt);
  call(node.bind([&node, done, size](std::error_code error, const artillery::replication::write_result& result) {
    if (error == artillery::errc::too_large)
      return done(refused_by_chain(size, value_limit_of_chain(node)), std::nullopt);
    if (error) return done(object_refusal(node, error), std::nullopt);
    done({{"ok", true}, {"applied", result.applied}, {"version", version_json(result.version)}}, std::nullopt);
  }));
}

void handle_get(served_node& node, const control::message& request, const reply_handler& done) {
  const bytes key{bytes_field(request.head, "key")};
  const auto level = consistency_field(request.head);
  const artillery::call_options options = call_fields(request.head);
  const bool wants_expiry = flag_field(request.head, "expiry");
  const bool knows_large = flag_field(request.head, "large");
  json reply{{"ok", true}};
  if (request.head.contains("route")) reply["routed"] = true;
  auto take = [=, &node](std::error_code error, const artillery::replication::read_result& result) mutable {
    if (error) return done(object_refusal(node, error), std::nullopt);
    reply["as_of"] = version_json(result.as_of);
    reply["local"] = result.local;
    const entry first{key, result.value, result.version};
    if (!wants_expiry || !first.found()) return answer_get(std::move(reply), first, knows_large, done);
    // Only a read of a list of keys returns the lifetime, and only a read of one key works with all releases.
    node.async_read(std::vector<bytes>{key}, level, options,
                    node.bind([=, &node](std::error_code failed, const objects_result& again) mutable {
                      if (failed == artillery::errc::unsupported_version)
                        return answer_get(std::move(reply), first, knows_large, done);
                      if (failed) return done(object_refusal(node, failed), std::nullopt);
                      reply["as_of"] = version_json(again.as_of);
                      answer_get(std::move(reply), again.objects.at(0), knows_large, done);
                    }));
  };
  node.async_read(key, level, options, node.bind(std::move(take)));
}

void handle_put(served_node& node, std::size_t value_size_max, const control::message& request,
                const reply_handler& done) {
  bytes key{bytes_field(request.head, "key")};
  const artillery::call_options options{timeout_field(request.head)};
  write_object(node, value_size_max, request.body_size, done,
               [&](auto handler) { node.async_put(std::move(key), bytes{request.body}, options, std::move(handler)); });
}

void handle_cas(served_node& node, std::size_t value_size_max, const control::message& request,
                const reply_handler& done) {
  bytes key{bytes_field(request.head, "key")};
  const artillery::call_options options{timeout_field(request.head)};
  artillery::replication::version expected;
  const auto found = request.head.find("expected");
  if (found == request.head.end()) throw bad_field{"'expected' must be a version such as \"1.42\", or null for absent"};
  if (!found->is_null()) {
    const auto version = parse_version(text_field(request.head, "expected"));
    if (!version) throw bad_field{"'expected' must be a version such as \"1.42\", or null for absent"};
    expected = *version;
  }
  write_object(node, value_size_max, request.body_size, done, [&](auto handler) {
    node.async_compare_and_swap(std::move(key), expected, bytes{request.body}, options, std::move(handler));
  });
}

void handle_del(served_node& node, std::size_t value_size_max, const control::message& request,
                const reply_handler& done) {
  bytes key{bytes_field(request.head, "key")};
  const artillery::call_options options{timeout_field(request.head)};
  write_object(node, value_size_max, 0, done,
               [&](auto handler) { node.async_erase(std::move(key), options, std::move(handler)); });
}

void handle_txn(served_node& node, const control::message& request, const reply_handler& done) {
  const artillery::call_options options = call_fields(request.head);
  node.async_transact(
      transaction_of(request), options,
      node.bind([&node, done](std::error_code error, const artillery::replication::transaction_result& result) {
        if (error) return done(object_refusal(node, error, result.problem), std::nullopt);
        done({{"ok", true},
              {"succeeded", result.succeeded},
              {"version", version_json(result.version)},
              {"numbers", result.numbers}},
             std::nullopt);
      }));
}

void handle_limits(served_node& node, std::size_t value_size_max, const control::message&, const reply_handler& done) {
  const std::size_t of_chain = value_limit_of_chain(node);
  done({{"ok", true}, {"value_size_max", of_chain == 0 ? value_size_max : std::min(of_chain, value_size_max)}},
       std::nullopt);
}

/// Whether a page was merged from many chains, and so has no position.
bool is_merged(const served_node& node, const objects_result& result) {
  return result.as_of.is_none() && artillery::chains::each_chain(node).size() > 1;
}

std::string encode_read_refusal(const served_node& node, std::error_code error, const objects_result& result) {
  if (error == artillery::errc::too_large) {
    return control::encode(
        control::error_reply("too_large", "the values together are too large for one read: ask for fewer keys"));
  }
  return control::encode(object_refusal(node, error, error == artillery::errc::cross_slot ? result.problem : ""));
}

/// Reads the position of each chain. `done` receives the first error, or all positions.
void read_positions(const served_node& node, const artillery::replication::key_range& range,
                    const artillery::call_options& options,
                    const std::function<void(std::error_code, const std::string&)>& done) {
  struct gathered {
    std::vector<artillery::replication::version> positions;
    std::size_t missing = 0;
    std::error_code error{};
  };
  auto chains = artillery::chains::each_chain(node);
  const auto all = std::make_shared<gathered>(gathered{decltype(gathered::positions)(chains.size()), chains.size()});
  const auto one_key = artillery::replication::scan_options{}.limit(1).keys_only(true);
  for (std::size_t i = 0; i < chains.size(); ++i) {
    chains[i].async_scan(range, artillery::replication::strong, one_key, options,
                         node.bind([all, i, done](std::error_code error, const objects_result& result) {
                           all->positions[i] = result.as_of;
                           if (!all->error) all->error = error;
                           if (--all->missing == 0) done(all->error, positions_text(all->positions));
                         }));
  }
}

/// A merged page has a position only on request: each chain's is read first, so that a watch from there misses nothing.
void scan_page(served_node& node, const json& head, const std::function<void(std::string)>& done) {
  const auto level = consistency_field(head);
  const artillery::call_options options = call_fields(head);
  const artillery::replication::key_range range = range_field(head);
  const bool has_values = !flag_field(head, "keys_only");
  const bool wants_position = flag_field(head, "position") && level == artillery::replication::strong;
  using page_handler = std::function<void(const objects_result&)>;
  const auto read = [=, &node, page = page_of(head)](const page_handler& take) {
    node.async_scan(range, level, page, options,
                    node.bind([&node, done, take](std::error_code error, const objects_result& got) {
                      error ? done(encode_read_refusal(node, error, got)) : take(got);
                    }));
  };
  read([=, &node](const objects_result& first) {
    if (!is_merged(node, first)) return done(encode_objects(first, has_values, to_text(first.as_of)));
    if (!wants_position) return done(encode_objects(first, has_values, nullptr));
    read_positions(node, range, options, [=, &node](std::error_code error, const std::string& positions) {
      if (error) return done(encode_read_refusal(node, error, {}));
      read([=](const objects_result& again) { done(encode_objects(again, has_values, positions)); });
    });
  });
}

}  // namespace

void add_object_handlers(dispatcher& to, served_node& node, std::size_t value_size_max) {
  to.add("get", std::bind_front(handle_get, std::ref(node)));
  to.add("put", std::bind_front(handle_put, std::ref(node), value_size_max));
  to.add("cas", std::bind_front(handle_cas, std::ref(node), value_size_max));
  to.add("del", std::bind_front(handle_del, std::ref(node), value_size_max));
  to.add("txn", std::bind_front(handle_txn, std::ref(node)));
  to.add("limits", std::bind_front(handle_limits, std::ref(node), value_size_max));
}

void handle_read_or_scan(served_node& node, const control::message& request,
                         const std::function<void(std::string)>& done) {
  try {
    if (text_field(request.head, "op") == "scan") return scan_page(node, request.head, done);
    const auto level = consistency_field(request.head);
    const artillery::call_options options = call_fields(request.head);
    auto take = [&node, done, has_values = !flag_field(request.head, "keys_only")](std::error_code error,
                                                                                   const objects_result& result) {
      done(error ? encode_read_refusal(node, error, result)
                 : encode_objects(result, has_values, to_text(result.as_of)));
    };
    std::vector<bytes> keys;
    for (const control::message& item : items_of(request, artillery::replication::keys_per_read_max))
      keys.emplace_back(bytes_field(item.head, "key"));
    node.async_read(std::move(keys), level, options, node.bind(std::move(take)));
  } catch (const bad_field& wrong) {
    done(control::encode(control::error_reply(control::bad_request, wrong.what())));
  }
}

}  // namespace artillery::admin
