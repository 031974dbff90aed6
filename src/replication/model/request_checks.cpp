#include <algorithm>

#include "artillery/replication/slots.hpp"
#include "replication/model/model_fields.hpp"
#include "replication/model/query.hpp"
#include "replication/model/request.hpp"
#include "replication/model/reserved.hpp"

namespace artillery::replication {
namespace {

objection above_limit(const std::string& what, std::size_t count, std::string_view unit, std::size_t limit) {
  return {errc::too_large,
          what + " has " + std::to_string(count) + " " + std::string{unit} + "; the limit is " + std::to_string(limit)};
}

std::optional<std::string_view> repeated_key(const std::vector<transaction::operation>& all) {
  constexpr std::size_t few = 8;  // comparing all pairs of these is faster than sorting them
  if (all.size() <= few) {
    for (auto each = all.begin(); each != all.end(); ++each) {
      if (std::any_of(all.begin(), each, [&](const auto& other) { return other.key == each->key; }))
        return each->key.text();
    }
    return std::nullopt;
  }
  std::vector<std::string_view> keys;
  keys.reserve(all.size());
  for (const transaction::operation& each : all) keys.push_back(each.key.text());
  std::sort(keys.begin(), keys.end());
  const auto twice = std::adjacent_find(keys.begin(), keys.end());
  return twice == keys.end() ? std::nullopt : std::optional{*twice};
}

objection check_operations(const std::vector<transaction::operation>& all, std::size_t value_size_max,
                           std::size_t& size) {
  if (all.size() > transaction::operations_max)
    return above_limit("a list of the transaction", all.size(), "operations", transaction::operations_max);
  for (const transaction::operation& each : all) {
    if (objection why = check_key(each.key, each.lifetime)) return why;
    if (objection why = check_value(each.key, each.value.size(), value_size_max)) return why;
    size += each.key.size() + each.value.size();
  }
  const std::optional<std::string_view> twice = repeated_key(all);
  if (!twice) return {};
  return {errc::duplicate_key, "a list of the transaction names the key " + text_of_key(*twice) + " twice"};
}

}  // namespace

std::string text_of_key(std::string_view key) {
  constexpr std::size_t shown_max = 40;
  constexpr std::string_view digits = "0123456789abcdef";
  std::string text = "'";
  for (const char each : key.substr(0, shown_max)) {
    const auto byte = static_cast<unsigned char>(each);
    if (byte >= 0x20 && byte < 0x7f) {
      text += each;
    } else {
      text += {'\\', 'x', digits[byte >> 4U], digits[byte & 0xfU]};
    }
  }
  return text + (key.size() > shown_max ? "…' (" + std::to_string(key.size()) + " bytes)" : "'");
}

objection check_key(const bytes& key, const lifetime& lasts) {
  const auto invalid = [&key](const std::string& rule) {
    return objection{errc::invalid_argument, "invalid key " + text_of_key(key.text()) + ": " + rule};
  };
  if (key.empty() || key.size() > key_size_max)
    return invalid("a key has 1 to " + std::to_string(key_size_max) + " bytes");
  if (is_reserved(key.text())) return invalid("keys with this prefix belong to the library");
  const bool expires = lasts.what() == lifetime::kind::expires;
  if ((expires || lasts.what() == lifetime::kind::ends_with_session) && key.size() > expiring_key_size_max) {
    return invalid("a key that expires, ends with a session or has a large value has at most " +
                   std::to_string(expiring_key_size_max) + " bytes");
  }
  if (!expires || (lasts.time() > duration{0} && lasts.time() <= lifetime::time_max)) return {};
  return {errc::invalid_argument,
          "the time until " + text_of_key(key.text()) + " expires must be above 0, and at most 100 years"};
}

objection check_slot(std::string_view key, const replica_config& chain) {
  // The queue of a lock is in the chain of that lock.
  if (!chain.is_one_of_many || key.starts_with(lock_queue_prefix)) return {};
  if (chain_share::of_number(chain.chain).value_or(chain_share{}).holds(key)) return {};
  return {errc::cross_slot,
          "the key " + text_of_key(key) + " belongs to another chain. Give it the tag of this call's other keys"};
}

objection check_value(const bytes& key, std::size_t size, std::size_t value_size_max) {
  if (size <= value_size_max) return {};
  objection why = above_limit("the value of " + text_of_key(key.text()), size, "bytes", value_size_max);
  why.text += " (value_size_max)";
  return why;
}

objection check_range(const key_range& range) {
  if (range.from().size() > key_size_max || range.to().size() > bound_size_max)
    return {errc::invalid_argument, "a key of the range has more than " + std::to_string(key_size_max) + " bytes"};
  if (range.to().empty() || range.from() <= range.to()) return {};
  return {errc::invalid_range, "the range begins at " + text_of_key(range.from().text()) + ", after its end " +
                                   text_of_key(range.to().text())};
}

objection check_transaction(const transaction& what, std::size_t value_size_max) {
  if (what.conditions().size() > transaction::conditions_max)
    return above_limit("the transaction", what.conditions().size(), "conditions", transaction::conditions_max);
  std::size_t size = 0;
  for (const transaction::test& each : what.conditions()) {
    if (objection why = check_key(each.key)) return why;
    size += each.key.size();
  }
  if (objection why = check_operations(what.on_success(), value_size_max, size)) return why;
  if (objection why = check_operations(what.on_failure(), value_size_max, size)) return why;
  const std::size_t size_max = write_size_max(value_size_max);
  return size <= size_max ? objection{} : above_limit("the transaction", size, "bytes of keys and values", size_max);
}

objection check_query(const query& asked) {
  if (asked.keys.size() > keys_per_read_max)
    return above_limit("the read", asked.keys.size(), "keys", keys_per_read_max);
  for (const bytes& key : asked.keys) {
    if (key.empty() || key.size() > key_size_max) return check_key(key);  // reserved objects may be read
  }
  if (asked.page.limit() == 0 || asked.page.limit() > scan_options::limit_max) {
    return {errc::invalid_argument, "the limit of a page is " + std::to_string(asked.page.limit()) +
                                        "; it must be 1 to " + std::to_string(scan_options::limit_max)};
  }
  if (asked.page.cursor().size() > cursor_size_max)
    return {errc::invalid_cursor, "the cursor is longer than any that a scan returns"};
  return check_range(asked.range);
}

objection check_call(const command_call& what, std::size_t value_size_max) {
  constexpr std::size_t name_size_max = 255;
  if (what.name.empty() || what.name.size() > name_size_max)
    return {errc::invalid_argument, "the name of a command has 1 to " + std::to_string(name_size_max) + " bytes"};
  if (what.argument.size() <= value_size_max) return {};
  return above_limit("the argument of " + text_of_key(what.name), what.argument.size(), "bytes", value_size_max);
}

}  // namespace artillery::replication
