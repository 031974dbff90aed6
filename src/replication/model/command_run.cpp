// Runs a command of the application against a draft.
#include <algorithm>
#include <exception>
#include <map>
#include <string>

#include "replication/model/evaluation.hpp"
#include "replication/model/object_walk.hpp"
#include "replication/mutant.hpp"

namespace artillery::replication {
namespace {

class running_command final : public command_context {
public:
  running_command(const std::string& name, draft& changes) noexcept : name_{name}, changes_{changes} {}

  std::optional<bytes> get(const bytes& key) override {
    std::optional<bytes> value;
    call([&] {
      expect_no(check_key(key));
      value = changes_.get(key).value;
    });
    return value;
  }

  std::vector<entry> scan(const key_range& range, std::size_t limit, key_order order) override {
    std::vector<entry> found;
    call([&] { found = merged(range, limit, order); });
    return found;
  }

  void put(const bytes& key, bytes value, const lifetime& lasts) override {
    call([&] { changes_.put(key, std::move(value), lasts); });
  }

  void erase(const bytes& key) override {
    call([&] {
      expect_no(check_key(key));
      changes_.erase(key);
    });
  }

  replication::version version() override {
    call([] {});
    return changes_.state().next;
  }

  /// Throws what the first failed call threw, whatever the command did with it.
  void expect_no_failure() const {
    if (failure_) std::rethrow_exception(failure_);
  }

private:
  template <class Work>
  void call(const Work& work) {
    expect_no_failure();
    try {
      step();
      work();
    } catch (...) {
      failure_ = std::current_exception();
      throw;
    }
  }

  void step() {
    const std::size_t steps_max = changes_.state().config.command_steps_max;
    if (++steps_ <= steps_max) return;
    throw plan_refused{{errc::budget_exceeded, "the command " + text_of_key(name_) + " needs more than " +
                                                   std::to_string(steps_max) + " steps (command_steps_max)"}};
  }

  /// Returns the objects of the store, with the command's own changes.
  std::vector<entry> merged(const key_range& range, std::size_t limit, key_order order) {
    expect_no(check_range(range));
    std::map<bytes, const draft::changed*> own;
    for (const draft::changed& each : changes_.changes()) {
      if (range.contains(each.key.text())) own.emplace(each.key, &each);
    }
    std::vector<entry> found;
    if (limit == 0) return found;
    walk(changes_.state().objects, range, order, limit, [&](object& each) {
      if (!each.newest.value || own.contains(each.key)) return true;
      step();
      found.push_back({std::move(each.key), std::move(each.newest.value), each.newest.version});
      return found.size() < limit;
    });
    for (const auto& [key, each] : own) {
      if (each->value) found.push_back({key, each->value, changes_.state().next});
    }
    std::sort(found.begin(), found.end(), [order](const entry& a, const entry& b) {
      return order == key_order::ascending ? a.key < b.key : b.key < a.key;
    });
    found.resize(std::min(found.size(), limit));
    return found;
  }

  const std::string& name_;
  draft& changes_;
  std::size_t steps_ = 0;
  std::exception_ptr failure_;
};

}  // namespace

bytes run_command(const command_call& call, draft& changes) {
  expect_no(check_call(call, changes.state().value_size_max));
  const command_map& commands = changes.state().config.commands;
  const auto found = commands.find(call.name);
  if (found == commands.end() || !found->second) {
    throw plan_refused{{errc::unknown_command, "the head of the chain has no command " + text_of_key(call.name) +
                                                   ": register it at all replicas"}};
  }
  running_command objects{call.name, changes};
  bytes result;
  std::optional<std::string> thrown;
  try {
    result = found->second(objects, call.argument);
  } catch (const std::exception& error) {
    thrown = error.what();
  } catch (...) {
    thrown = "an exception of an unknown type";
  }
  objects.expect_no_failure();
  if (thrown && !mutant(mutation::command_survives_exception))
    throw plan_refused{{errc::command_failed, "the command " + text_of_key(call.name) + " threw: " + *thrown}};
  if (result.size() <= command_result_size_max) return result;
  throw plan_refused{{errc::too_large, "the result of the command " + text_of_key(call.name) + " has " +
                                           std::to_string(result.size()) + " bytes; the limit is " +
                                           std::to_string(command_result_size_max)}};
}

}  // namespace artillery::replication
