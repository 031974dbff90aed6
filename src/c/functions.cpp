#include <algorithm>
#include <chrono>
#include <cstdint>
#include <cstring>
#include <memory>
#include <optional>
#include <string>
#include <utility>

#include "artillery.h"
#include "artillery/version.hpp"
#include "c/arguments.hpp"
#include "c/io/node_host.hpp"
#include "c/io/session_opening.hpp"

// The functions of artillery.h.

struct artillery_node : artillery::c_api::node_host {
  using node_host::node_host;
};

namespace artillery::c_api {
namespace {

using operation = node_host::operation;
using starter = node_host::starter;

/// Returns what `work` returns, or the status that prevents it.
template <class Work>
auto guarded(artillery_node* host, Work work) noexcept -> decltype(work()) {
  if (host == nullptr) return ARTILLERY_INVALID_ARGUMENT;
  // A child has no threads of the node, and its copies of the mutexes may be locked for ever.
  if (host->is_forked()) return ARTILLERY_FORKED;
  try {
    return work();
  } catch (...) {
    return status_of_exception();
  }
}

/// The same for a function that returns a result.
template <class Work>
const artillery_result* guarded_result(artillery_node* host, Work work) noexcept {
  const artillery_result* outcome = nullptr;
  const int status = guarded(host, [&]() -> int {
    outcome = work();
    return ARTILLERY_OK;
  });
  return status == ARTILLERY_OK ? outcome : static_result(status);
}

/// Returns a result that `fill(result&)` sets on the caller's thread.
template <class Fill>
const artillery_result* read_now(artillery_node* host, Fill fill) noexcept {
  return guarded_result(host, [&] {
    auto outcome = std::make_unique<result>();
    try {
      fill(*outcome);
    } catch (const refusal&) {
      outcome->fail_by_exception();
    }
    return outcome.release();
  });
}

std::optional<membership::member_map> find_map(node_host& host, const char* owner) {
  const node_id id = owner == nullptr ? host.id() : member_from(owner);
  return host.with_node([&](node& at) { return at.shared_state().map_of(id); });
}

/// Opens a call. `prepare(options)` copies the arguments, and returns the function that starts the operation.
template <class Prepare>
artillery_call begin_call(artillery_node* host, const artillery_options* given, Prepare prepare,
                          call_queue::kind what = call_queue::kind::other) noexcept {
  return guarded(host, [&]() -> artillery_call {
    const std::optional<artillery_options> options = options_from(given);
    if (!options) return ARTILLERY_INVALID_ARGUMENT;
    // The call's callback may destroy the node before this function returns. So everything is prepared first.
    starter start;
    std::unique_ptr<result> refused;
    try {
      start = prepare(*options);
    } catch (const refusal&) {
      refused = std::make_unique<result>();
      refused->fail_by_exception();
    }
    return refused ? host->calls().open_finished(*options, std::move(refused))
                   : host->submit(*options, std::move(start), what);
  });
}

starter once_started(starter start) {
  return [start = std::move(start)](node&, operation& call) { call.host->after_start(call, start); };
}

starter prepare_write(replication::write what, const artillery_options& options) {
  return [what = std::move(what), how = call_options{timeout_from(options)}](node& at, operation& call) {
    at.async_write(what, how, call.handler());
  };
}

/// Only a transaction can give an object a lifetime.
starter prepare_expiring_put(const replication::write& what, const replication::lifetime& lasts,
                             const artillery_options& options) {
  replication::transaction steps;
  if (what.when != replication::condition{}) steps.if_version(what.key, what.when.expected());
  steps.put(what.key, what.value, lasts);
  return [steps = std::move(steps), how = call_options{timeout_from(options)}](node& at, operation& call) {
    at.async_transact(steps, how, call.handler([](result& outcome, const replication::transaction_result& written) {
      outcome.take(replication::write_result{written.succeeded, written.version});
      if (outcome.status != ARTILLERY_OK && !written.problem.empty()) outcome.fail(outcome.status, written.problem);
    }));
  };
}

artillery_call begin_session(artillery_node* host, session_request::kind what, artillery_bytes key,
                             artillery_bytes value, const artillery_options* given) noexcept {
  return begin_call(host, given, [&](const artillery_options& options) -> starter {
    session_request request = request_from(what, key, options);
    request.value = bytes_from(value, "value", host->value_size_max());
    if (request.key.empty() && host->sessions().has_many_chains())
      throw refusal{ARTILLERY_INVALID_ARGUMENT,
                    "the cluster is sharded, so a session needs a key: give the tag of its keys, such as {cart7}"};
    return [request = std::move(request)](node& at, operation& call) { open_session(at, call, request); };
  });
}

void wait_for_loss(node& at, operation& call, artillery_session number) {
  const auto has_ended = [](result& outcome) {
    outcome.take(replication::lock_loss{replication::lock_loss::reason::session_ended, {}});
  };
  session_table::entry* const found = call.host->sessions().find(number);
  if (found == nullptr) return call.host->complete(call, {}, has_ended);
  if (found->token)
    return at.at(found->key.text())
        .async_wait_lock_lost(found->key, *found->token, found->session, found->grace, call.handler());
  found->session.async_wait_ended(call.handler([has_ended](result& outcome) {
    if (outcome.status == ARTILLERY_SESSION_ENDED) outcome.succeed();  // the call waits for this
    has_ended(outcome);
  }));
}

void close_session(node& at, operation& call, artillery_session number) {
  call.host->sessions().close(at, number, [&call](std::error_code error, bool was_intact) {
    call.host->complete(call, error, [was_intact](result& outcome) {
      if (outcome.status == ARTILLERY_OK) outcome.applied = was_intact ? 1 : 0;
      if (outcome.status == ARTILLERY_OK || outcome.status == ARTILLERY_CANCELLED) return;
      // With ARTILLERY_TIMED_OUT, a caller could conclude that it has never had the lock.
      outcome.fail(
          ARTILLERY_OUTCOME_UNKNOWN,
          std::string{"the session or lock remains until the chain answers, or its time to live has passed: "} +
              outcome.message);
    });
  });
}

void copy_problem(const char* text, char* problem, std::size_t size) noexcept {
  if (problem == nullptr || size == 0) return;
  const std::size_t length = std::min(std::strlen(text), size - 1);
  std::memcpy(problem, text, length);
  problem[length] = '\0';
}

}  // namespace
}  // namespace artillery::c_api

using namespace artillery;
using namespace artillery::c_api;

artillery_bytes artillery_text(const char* text) {
  return {text, text == nullptr ? 0 : std::strlen(text)};
}

const char* artillery_status_text(int status) {
  return static_result(status)->message;
}

const char* artillery_library_version(void) {
  return version_text.data();  // NOLINT(bugprone-suspicious-stringview-data-usage): a literal, which ends with 0
}

void artillery_result_free(const artillery_result* outcome) {
  if (outcome != nullptr && outcome != static_result(outcome->status)) delete static_cast<const result*>(outcome);
}

// ---- the node ----

int artillery_node_create(const char* const* list, artillery_node** host, char* problem, size_t problem_size) {
  result outcome;
  try {
    if (host == nullptr) throw refusal{ARTILLERY_INVALID_ARGUMENT, "node is NULL: pass the address of a pointer"};
    *host = nullptr;
    *host = new artillery_node{read_settings(list)};
  } catch (...) {
    outcome.fail_by_exception();
  }
  copy_problem(outcome.message, problem, problem_size);
  return outcome.status;
}

void artillery_node_stop(artillery_node* host) {
  guarded(host, [&]() -> int {
    host->stop();
    return ARTILLERY_OK;
  });
}

void artillery_node_destroy(artillery_node* host) {
  guarded(host, [&]() -> int {
    if (!host->begin_destruction()) return ARTILLERY_OK;  // one of the remaining callbacks destroys the node, too
    host->stop();
    host->calls().end_callbacks();
    delete host;
    return ARTILLERY_OK;
  });
}

artillery_call artillery_started(artillery_node* host, const artillery_options* given) {
  return begin_call(host, given, [](const artillery_options&) {
    return once_started([](node&, operation& call) { call.host->complete(call, {}); });
  });
}

artillery_call artillery_wait_synced(artillery_node* host, const artillery_options* given) {
  return begin_call(host, given, [](const artillery_options& options) -> starter {
    return [timeout = timeout_from(options, std::chrono::seconds{10})](node& at, operation& call) {
      at.async_wait_synced(timeout, call.handler([](result& outcome) {
        if (outcome.status == ARTILLERY_TIMED_OUT)  // the usual message is about the chain
          outcome.fail(outcome.status, "the node has joined, but still lacks state of other members: allow more time");
      }));
    };
  });
}

const char* artillery_node_id(artillery_node* host) {
  return host == nullptr ? "" : host->id_text().c_str();
}

artillery_call artillery_leave(artillery_node* host, artillery_bytes reason, const artillery_options* given) {
  return begin_call(host, given, [&](const artillery_options& options) {
    const leave_options how{timeout_from(options, leave_options::default_timeout)};
    const starter leave = [why = bytes_from(reason, "reason", membership::leave_reason_size_max), how](
                              node& at, operation& call) {
      at.async_leave(std::string{why.text()}, how, call.handler());
      call.repeat_cancellation();
    };
    // After the leave, the node could not release its locks.
    return once_started([leave](node&, operation& call) {
      call.host->sessions().close_all([leave, &call] { call.host->after_start(call, leave); });
    });
  });
}

// ---- fetching results ----

const artillery_result* artillery_wait(artillery_node* host, artillery_call call, int timeout_ms) {
  if (call < 0 && call >= ARTILLERY_NOT_JOINED) return static_result(static_cast<int>(call));
  return guarded_result(host, [&] { return host->calls().wait(call, timeout_ms); });
}

int artillery_descriptor(artillery_node* host) {
  return guarded(host, [&] { return host->calls().descriptor(); });
}

const artillery_result* artillery_poll(artillery_node* host) {
  if (host == nullptr || host->is_forked()) return nullptr;
  return guarded_result(host, [&] { return host->calls().poll(); });
}

int artillery_cancel(artillery_node* host, artillery_call call) {
  return guarded(host, [&]() -> int {
    if (call <= 0) return ARTILLERY_INVALID_ARGUMENT;
    host->cancel(call);
    return ARTILLERY_OK;
  });
}

// ---- objects ----

artillery_call artillery_get(artillery_node* host, artillery_bytes key, const artillery_options* given) {
  return begin_call(host, given, [&](const artillery_options& options) -> starter {
    return [wanted = key_from(key), level = level_from(options), how = call_options{timeout_from(options)}](
               node& at, operation& call) { at.async_read(wanted, level, how, call.handler()); };
  });
}

artillery_call artillery_put(artillery_node* host, artillery_bytes key, artillery_bytes value,
                             const artillery_options* given) {
  return begin_call(host, given, [&](const artillery_options& options) {
    auto what = replication::write::put(key_from(key), bytes_from(value, "value", host->value_size_max()),
                                        condition_from(options));
    const replication::lifetime lasts = lifetime_from(options, what.key, host->sessions());
    return lasts == replication::lifetime{} ? prepare_write(std::move(what), options)
                                            : prepare_expiring_put(what, lasts, options);
  });
}

artillery_call artillery_erase(artillery_node* host, artillery_bytes key, const artillery_options* given) {
  return begin_call(host, given, [&](const artillery_options& options) {
    return prepare_write(replication::write::erase(key_from(key), condition_from(options)), options);
  });
}

artillery_call artillery_transact(artillery_node* host, const artillery_step* steps, size_t count,
                                  const artillery_options* given) {
  return begin_call(host, given, [&](const artillery_options& options) -> starter {
    if (has_terms_of_put(options))
      throw refusal{ARTILLERY_INVALID_ARGUMENT, "the options have a condition or a lifetime: put these into the steps"};
    return [what = transaction_from(steps, count, host->value_size_max(), host->sessions()),
            how = call_options{timeout_from(options)}](node& at, operation& call) {
      at.async_transact(what, how, call.handler());
    };
  });
}

artillery_call artillery_scan(artillery_node* host, const artillery_range* range, const artillery_options* given) {
  return begin_call(host, given, [&](const artillery_options& options) -> starter {
    return [keys = range_from(range), level = level_from(options), page = page_from(options),
            how = call_options{timeout_from(options)}](node& at, operation& call) {
      at.async_scan(keys, level, page, how, call.handler());
    };
  });
}

artillery_call artillery_watch(artillery_node* host, const artillery_range* range, const artillery_version* after,
                               const artillery_options* given) {
  const auto prepare = [&](const artillery_options&) -> starter {
    if (after == nullptr) {
      return [keys = range_from(range)](node& at, operation& call) {
        at.async_watch(keys, call.handler([](result& outcome, const replication::watch& begun) {
          outcome.take(replication::change_batch{{}, begun.position()});
        }));
      };
    }
    return [keys = range_from(range), position = replication::version{after->epoch, after->seq}](node& at,
                                                                                                 operation& call) {
      call.watch = at.watch(keys, position);
      call.watch.async_next(call.handler());
    };
  };
  return begin_call(host, given, prepare, call_queue::kind::watch);
}

// ---- sessions and locks ----

artillery_call artillery_session_open(artillery_node* host, artillery_bytes key, const artillery_options* given) {
  return begin_session(host, session_request::kind::session, key, {nullptr, 0}, given);
}

artillery_call artillery_lock(artillery_node* host, artillery_bytes key, artillery_bytes value,
                              const artillery_options* given) {
  return begin_session(host, session_request::kind::lock, key, value, given);
}

artillery_call artillery_try_lock(artillery_node* host, artillery_bytes key, artillery_bytes value,
                                  const artillery_options* given) {
  return begin_session(host, session_request::kind::try_lock, key, value, given);
}

artillery_call artillery_session_lost(artillery_node* host, artillery_session session, const artillery_options* given) {
  return begin_call(host, given, [&](const artillery_options&) -> starter {
    return [number = session_from(session)](node& at, operation& call) { wait_for_loss(at, call, number); };
  });
}

int64_t artillery_session_left_ms(artillery_node* host, artillery_session session) {
  return guarded(host, [&]() -> std::int64_t {
    return std::chrono::floor<std::chrono::milliseconds>(host->sessions().time_left(session_from(session))).count();
  });
}

artillery_call artillery_session_close(artillery_node* host, artillery_session session,
                                       const artillery_options* given) {
  return begin_call(host, given, [&](const artillery_options&) -> starter {
    return [number = session_from(session)](node& at, operation& call) { close_session(at, call, number); };
  });
}

// ---- members and events ----

const artillery_result* artillery_members(artillery_node* host) {
  return read_now(
      host, [&](result& outcome) { outcome.take(host->with_node([](node& at) { return at.members(); }), host->id()); });
}

artillery_call artillery_health(artillery_node* host, const artillery_options* given) {
  return begin_call(host, given, [](const artillery_options&) -> starter {
    return [](node& at, operation& call) {
      at.async_survey(call.handler([owner = call.host](result& outcome) {
        const health_report health = owner->with_node([](node& own) { return own.health(); });
        outcome.succeed();  // a finding says why there was no survey
        outcome.take(health);
      }));
    };
  });
}

int artillery_add_seed(artillery_node* host, const char* seed) {
  return guarded(host, [&] { return seed == nullptr ? int{ARTILLERY_INVALID_ARGUMENT} : host->add_seed(seed); });
}

artillery_call artillery_set_tags(artillery_node* host, const artillery_tag* tags, size_t tag_count,
                                  const artillery_options* given) {
  return begin_call(host, given, [&](const artillery_options&) {
    constexpr std::size_t copied_max = std::size_t{1} << 20U;  // the node checks its own, lower limit
    return once_started([wanted = tags_from(tags, tag_count, copied_max)](node& at, operation& call) {
      const std::error_code error = at.set_tags(wanted);
      call.host->complete(call, error, [&](result& outcome) {
        if (error) outcome.fail(outcome.status, at.validate_tags(wanted));
      });
    });
  });
}

artillery_call artillery_next_event(artillery_node* host, const artillery_options* given) {
  return begin_call(host, given, [](const artillery_options&) -> starter {
    return [](node&, operation& call) { call.host->next_event(call); };
  });
}

artillery_call artillery_next_log(artillery_node* host, const artillery_options* given) {
  return guarded(host, [&] {
    const std::optional<artillery_options> options = options_from(given);
    return options ? host->calls().next_line(*options) : artillery_call{ARTILLERY_INVALID_ARGUMENT};
  });
}

artillery_call artillery_broadcast(artillery_node* host, artillery_bytes topic, artillery_bytes payload,
                                   const artillery_options* given) {
  return artillery_broadcast_to(host, nullptr, 0, topic, payload, given);
}

artillery_call artillery_broadcast_to(artillery_node* host, const artillery_tag* tags, size_t tag_count,
                                      artillery_bytes topic, artillery_bytes payload, const artillery_options* given) {
  return begin_call(host, given, [&](const artillery_options&) {
    return once_started(
        [group = tags_from(tags, tag_count), about = topic_from(topic), content = payload_from(payload)](
            node& at, operation& call) { at.async_broadcast_to(group, about, content, call.handler()); });
  });
}

artillery_call artillery_send(artillery_node* host, const char* member_id, artillery_bytes topic,
                              artillery_bytes payload, const artillery_options* given) {
  return begin_call(host, given, [&](const artillery_options& options) {
    membership::send_options how;
    how.timeout = timeout_from(options, how.timeout);
    how.wait_for_room = options.wait_for_room != 0;
    return once_started([to = member_from(member_id), about = topic_from(topic), content = payload_from(payload), how](
                            node& at, operation& call) {
      call.is_message = true;
      at.async_send(to, about, content, how, call.handler());
    });
  });
}

// ---- shared state ----

artillery_call artillery_state_put(artillery_node* host, artillery_bytes key, artillery_bytes value,
                                   const artillery_options* given) {
  const artillery_step step{ARTILLERY_STEP_PUT, key, value, {0, 0}, 0};
  return artillery_state_write(host, &step, 1, given);
}

artillery_call artillery_state_erase(artillery_node* host, artillery_bytes key, const artillery_options* given) {
  const artillery_step step{ARTILLERY_STEP_ERASE, key, {nullptr, 0}, {0, 0}, 0};
  return artillery_state_write(host, &step, 1, given);
}

artillery_call artillery_state_write(artillery_node* host, const artillery_step* steps, size_t count,
                                     const artillery_options* given) {
  return begin_call(host, given, [&](const artillery_options& options) {
    return once_started(
        [ttl = map_ttl_from(options), changes = map_changes_from(steps, count)](node& at, operation& call) {
          if (ttl) return at.shared_state().async_write(changes, *ttl, call.handler());
          at.shared_state().async_write(changes, call.handler());
        });
  });
}

const artillery_result* artillery_state_get(artillery_node* host, const char* owner, artillery_bytes key) {
  return read_now(host, [&](result& outcome) {
    const std::string wanted = map_key_from(key);
    if (const auto map = find_map(*host, owner)) outcome.take_value(map->get(wanted));
  });
}

const artillery_result* artillery_state_maps(artillery_node* host, artillery_bytes prefix) {
  return read_now(host, [&](result& outcome) {
    const std::string wanted = map_prefix_from(prefix);
    const auto all = host->with_node([](node& at) { return at.shared_state().maps(); });
    for (const membership::member_map& map : all) outcome.take(map, wanted, host->id());
  });
}

const artillery_result* artillery_state_map_of(artillery_node* host, const char* owner, artillery_bytes prefix) {
  return read_now(host, [&](result& outcome) {
    const std::string wanted = map_prefix_from(prefix);
    if (const auto map = find_map(*host, owner)) outcome.take(*map, wanted, host->id());
  });
}

artillery_subscription artillery_state_subscribe(artillery_node* host, artillery_bytes prefix) {
  return guarded(host, [&] { return host->subscribe(map_prefix_from(prefix)); });
}

artillery_call artillery_state_next(artillery_node* host, artillery_subscription subscription,
                                    const artillery_options* given) {
  return begin_call(host, given, [&](const artillery_options&) {
    host->check_subscription(subscription);
    return starter{[subscription](node&, operation& call) { call.host->next_update(call, subscription); }};
  });
}

int artillery_state_unsubscribe(artillery_node* host, artillery_subscription subscription) {
  return guarded(host, [&]() -> int {
    host->unsubscribe(subscription);
    return ARTILLERY_OK;
  });
}

// ---- owners of a key ----

const artillery_result* artillery_owners(artillery_node* host, artillery_bytes key, size_t count,
                                         const artillery_owner_options* given) {
  return read_now(host, [&](result& outcome) {
    const bytes wanted = bytes_from(key, "key", INT32_MAX);
    const membership::owner_options options = owner_options_from(given);
    outcome.take(host->with_node([&](node& at) { return at.owners(wanted.text(), count, options); }), host->id());
  });
}

artillery_call artillery_owners_changed(artillery_node* host, uint64_t seen, const artillery_options* given) {
  return begin_call(host, given, [&](const artillery_options&) {
    return once_started([seen](node& at, operation& call) {
      at.async_owners_changed(seen, call.handler([](result& outcome, std::uint64_t now) { outcome.revision = now; }));
    });
  });
}
