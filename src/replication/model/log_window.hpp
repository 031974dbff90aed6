#pragma once

#include <cstddef>
#include <optional>
#include <string_view>
#include <system_error>

#include "replication/log_format/window.hpp"
#include "replication/model/query.hpp"
#include "replication/model/request.hpp"
#include "replication/wire/record.hpp"

// The window of the replicated log as reserved objects (docs/internals/storage-format.md, "Reserved keys").

namespace artillery::replication {

struct head_state;
struct look_up_context;
struct looked_up;

// --- for the log's driver ---

/// Key of the window's bounds. The object is absent until the first entry or term. Any thread may `try_read` it.
inline constexpr std::string_view window_bounds_key =
    "\xff\xff"
    "artillery/w";
[[nodiscard]] std::optional<machines::window_bounds> decode_window_bounds(bytes_view in) noexcept;
/// Returns the number of its objects: the batches, the bounds, and the starts of the epochs.
[[nodiscard]] inline std::size_t objects_of_window(const machines::window_bounds& bounds) noexcept {
  return static_cast<std::size_t>(bounds.batches) + (bounds.last.log == 0 ? 1 : 2);
}

/// An append is a `write_plan`. These two convert what `client_effects::answer_plan` and `answer` report of it.
[[nodiscard]] machines::append_outcome append_outcome_of(const bytes& outcome);
[[nodiscard]] machines::append_outcome append_outcome_of(std::error_code error);

/// Returns the query for `core::query` or `client_core::query`. Read it with the level `strong`.
[[nodiscard]] inline query query_of(const machines::window_query& asked) {
  return {.what = query::kind::log_window, .of_log = asked};
}
/// Converts its result. Returns nothing if that is malformed or damaged.
[[nodiscard]] std::optional<machines::window_page> window_page_of(const query_result& result);

// --- for the cores ---

/// L7: whether a log that ends at `last` has this position. `starts`: its object of `reserved_kind::epochs`.
[[nodiscard]] bool is_on_log(const machines::position& asked, const machines::position& last, const bytes& starts);
/// Returns 0 if the entry is older than all epochs that `starts` remembers.
[[nodiscard]] std::uint64_t epoch_of_entry(std::uint64_t index, const bytes& starts);
/// Returns the refusal of an append because this node runs an older release.
[[nodiscard]] objection objection_to_release(const node_id& older);
/// Adds the effects to the record; a refusal may have some, too. Throws `plan_refused` and `store_failure`.
[[nodiscard]] plan_outcome append_to_window(const machines::log_append& plan, const head_state& on, record& into);
/// Throws `store_failure`.
void look_up_window(const machines::window_query& asked, const look_up_context& in, looked_up& into);

/// Returns the bounds after this record, if it changes the window.
[[nodiscard]] inline std::optional<machines::window_bounds> window_after(const record& next) noexcept {
  if (next.effects.empty()) return std::nullopt;
  const object_effect& last = *(next.effects.end() - 1);
  return last.key.text() == window_bounds_key ? decode_window_bounds(last.value) : std::nullopt;
}
/// Returns the batch that such a record appends.
[[nodiscard]] std::optional<machines::batch> batch_appended_by(const record& next);

}  // namespace artillery::replication
