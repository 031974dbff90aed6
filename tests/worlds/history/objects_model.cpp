#include "worlds/history/objects_model.hpp"

#include <algorithm>
#include <charconv>
#include <exception>
#include <utility>

#include "artillery/error.hpp"

#include "replication/model/request.hpp"

namespace artillery::sim {
namespace {

using change_kind = replication::change::kind;
using replication::lifetime;
using replication::transaction;

const model_object* find_in_model(const model_objects& objects, std::string_view key) {
  const auto found = objects.find(key);
  return found == objects.end() ? nullptr : &found->second;
}

std::vector<replication::entry> entries_in_model(const model_objects& objects, const replication::key_range& range,
                                                 replication::key_order order) {
  std::vector<replication::entry> found;
  for (auto at = objects.lower_bound(range.from().text()); at != objects.end() && range.contains(at->first); ++at) {
    found.push_back({bytes{at->first}, bytes{at->second.value}, at->second.version});
  }
  if (order == replication::key_order::descending) std::reverse(found.begin(), found.end());
  return found;
}

// --- writes ---

bool holds_in_model(const model_objects& objects, const transaction::test& test) {
  const model_object* const found = find_in_model(objects, test.key.text());
  if (test.what == transaction::test::kind::absent) return found == nullptr;
  return found != nullptr && (test.what == transaction::test::kind::present || found->version == test.expected);
}

std::int64_t add_in_model(const model_object* found, std::int64_t amount, model_outcome& into) {
  std::int64_t number = 0;
  if (found != nullptr) {
    const char* const end = found->value.data() + found->value.size();
    const auto parsed = std::from_chars(found->value.data(), end, number);
    if (parsed.ec != std::errc{} || parsed.ptr != end) {
      into.refusals.emplace_back(errc::not_a_number);
      return 0;
    }
  }
  if (__builtin_add_overflow(number, amount, &number)) into.refusals.emplace_back(errc::number_overflow);
  return number;
}

/// Returns the operation's number.
std::int64_t operate_in_model(const model_objects& objects, const transaction::operation& op, model_outcome& into) {
  const std::string key{op.key.text()};
  const model_object* const found = find_in_model(objects, key);
  if (op.lifetime.what() == lifetime::kind::ends_with_session) into.sessions.push_back(op.lifetime.session());
  switch (op.what) {
    case transaction::operation::kind::put:
      into.changes[key] = {change_kind::put, std::string{op.value.text()}, op.lifetime};
      return 0;
    case transaction::operation::kind::erase:
      if (found != nullptr) into.changes[key] = {change_kind::erase};
      return found != nullptr ? 1 : 0;
    case transaction::operation::kind::add: {
      const std::int64_t sum = add_in_model(found, op.amount, into);
      into.changes[key] = {change_kind::add, std::to_string(sum)};
      return sum;
    }
    case transaction::operation::kind::append: {
      const std::string whole = (found != nullptr ? found->value : std::string{}) + std::string{op.value.text()};
      into.changes[key] = {change_kind::append, whole};
      return static_cast<std::int64_t>(whole.size());
    }
    case transaction::operation::kind::set_lifetime:
      if (found == nullptr || (found->lifetime == lifetime{} && op.lifetime == lifetime{})) return 0;
      into.changes[key] = {change_kind::set_lifetime, found->value, op.lifetime};
      return 1;
  }
  return 0;
}

void transact_in_model(const model_objects& objects, const transaction& what, model_outcome& into) {
  into.succeeded = std::all_of(what.conditions().begin(), what.conditions().end(),
                               [&](const transaction::test& each) { return holds_in_model(objects, each); });
  for (const transaction::operation& each : into.succeeded ? what.on_success() : what.on_failure()) {
    into.numbers.push_back(operate_in_model(objects, each, into));
  }
}

/// A copy of the objects, which a command changes.
class model_context final : public replication::command_context {
public:
  model_context(const model_objects& objects, const replication::version& at, model_outcome& into)
      : before_{objects}, now_{objects}, at_{at}, into_{into} {}

  std::optional<bytes> get(const bytes& key) override {
    const model_object* const found = find_in_model(now_, key.text());
    return found == nullptr ? std::nullopt : std::optional{bytes{found->value}};
  }
  std::vector<replication::entry> scan(const replication::key_range& range, std::size_t limit,
                                       replication::key_order order) override {
    std::vector<replication::entry> found = entries_in_model(now_, range, order);
    found.resize(std::min(found.size(), limit));
    return found;
  }
  void put(const bytes& key, bytes value, const lifetime& lasts) override {
    now_[std::string{key.text()}] = {std::string{value.text()}, at_};
    operate_in_model(before_, {transaction::operation::kind::put, key, std::move(value), 0, lasts}, into_);
  }
  void erase(const bytes& key) override {
    now_.erase(std::string{key.text()});
    into_.changes.erase(std::string{key.text()});
    operate_in_model(before_, {transaction::operation::kind::erase, key}, into_);
  }
  replication::version version() override { return at_; }

private:
  const model_objects& before_;
  model_objects now_;
  replication::version at_;
  model_outcome& into_;
};

void run_in_model(const model_objects& objects, const objects_call& call, const replication::version& at,
                  const replication::command_map& commands, model_outcome& into) {
  const auto command = commands.find(call.name);
  if (command == commands.end()) return into.refusals.push_back(make_error_code(errc::unknown_command));
  model_context context{objects, at, into};
  try {
    into.value = std::string{command->second(context, call.argument).text()};
  } catch (const std::exception&) {
    into.refusals.emplace_back(errc::command_failed);
  }
}

void erase_range_in_model(const model_objects& objects, const replication::key_range& range, model_outcome& into) {
  for (const replication::entry& each : entries_in_model(objects, range, replication::key_order::ascending)) {
    if (into.changes.size() == replication::erased_at_once_max) return;
    into.changes[std::string{each.key.text()}] = {change_kind::erase};
  }
}

void close_in_model(const model_objects& objects, replication::session_id session, model_outcome& into) {
  for (const auto& [key, object] : objects) {
    if (into.changes.size() == replication::erased_at_once_max) return;
    if (object.lifetime == replication::ends_with(session)) into.changes[key] = {change_kind::expire};
  }
}

// --- reads ---

std::string entry_text(const replication::entry& what) {
  const std::string key{what.key.text()};
  return what.value ? key + '=' + std::string{what.value->text()} + '@' + position_text(what.version) : key + " absent";
}

std::optional<std::string> entry_differs(const replication::entry& given, const replication::entry& expected) {
  if (given.key == expected.key && given.value == expected.value && given.version == expected.version) return {};
  return "it has " + entry_text(given) + ", and the model has " + entry_text(expected);
}

std::optional<std::string> list_differs(const model_objects& objects, const objects_call& read) {
  if (read.objects.size() != read.keys.size()) return "it does not have one entry for each key";
  for (std::size_t i = 0; i < read.keys.size(); ++i) {
    const replication::entry& given = read.objects[i];
    const model_object* const found = find_in_model(objects, read.keys[i].text());
    replication::entry expected{read.keys[i]};
    if (found != nullptr) expected = {read.keys[i], bytes{found->value}, found->version};
    if (auto difference = entry_differs(given, expected)) return difference;
    const lifetime lasts = found != nullptr ? found->lifetime : lifetime{};
    if (given.expires_in.has_value() != (lasts.what() == lifetime::kind::expires) || given.session != lasts.session()) {
      return "it has another lifetime for " + entry_text(given);
    }
  }
  return std::nullopt;
}

std::optional<std::string> page_differs(const model_objects& objects, const objects_call& read) {
  std::vector<replication::entry> rest = entries_in_model(objects, read.range, read.page.order());
  const bool ascends = read.page.order() == replication::key_order::ascending;
  std::erase_if(rest, [&](const replication::entry& each) {
    if (!read.last_key) return false;
    return ascends ? each.key.text() <= read.last_key->text() : each.key.text() >= read.last_key->text();
  });
  if (read.objects.size() > std::min(rest.size(), read.page.limit())) return "the page has too many objects";
  for (std::size_t i = 0; i < read.objects.size(); ++i) {
    if (!read.page.has_values()) rest[i].value = bytes{};
    if (auto difference = entry_differs(read.objects[i], rest[i])) return difference;
  }
  if (read.has_more && read.objects.empty()) return "the page is empty, and is not the last one";
  if (!read.has_more && read.objects.size() < rest.size()) {
    return "the last page lacks " + entry_text(rest[read.objects.size()]);
  }
  return std::nullopt;
}

}  // namespace

model_outcome outcome_in_model(const model_objects& objects, const objects_call& write, const replication::version& at,
                               const objects_history& rules) {
  using kind = objects_call::kind;
  model_outcome outcome;
  switch (write.what) {
    case kind::write:
    case kind::transaction:
    case kind::finish_upload: transact_in_model(objects, write.changes, outcome); break;
    case kind::command: run_in_model(objects, write, at, rules.commands, outcome); break;
    case kind::erase_range: erase_range_in_model(objects, write.range, outcome); break;
    case kind::renew_session: outcome.sessions.push_back(write.session); break;
    case kind::close_session: close_in_model(objects, write.session, outcome); break;
    default: break;
  }
  for (const auto& [key, change] : outcome.changes) {
    if (change.value && change.value->size() > rules.value_size_max) outcome.refusals.emplace_back(errc::too_large);
  }
  return outcome;
}

std::optional<std::string> read_differs(const model_objects& objects, const objects_call& read) {
  if (read.what == objects_call::kind::get) return list_differs(objects, read);
  if (read.what == objects_call::kind::scan) return page_differs(objects, read);
  const std::size_t count = entries_in_model(objects, read.range, replication::key_order::ascending).size();
  if (count == read.count) return std::nullopt;
  return "it counts " + std::to_string(read.count) + " objects, and the model has " + std::to_string(count);
}

std::string position_text(const replication::version& at) {
  return std::to_string(at.epoch) + '.' + std::to_string(at.seq);
}

}  // namespace artillery::sim
