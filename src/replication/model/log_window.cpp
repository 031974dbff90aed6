#include "replication/model/log_window.hpp"

#include <algorithm>
#include <array>
#include <cstddef>
#include <cstdint>
#include <limits>
#include <string>
#include <utility>
#include <vector>

#include "base/codec/crc32c.hpp"
#include "replication/log_format/mutant.hpp"
#include "replication/log_format/skips_codec.hpp"
#include "replication/model/draft.hpp"
#include "replication/model/look_up.hpp"
#include "replication/model/model_fields.hpp"
#include "replication/model/reserved.hpp"
#include "replication/mutant.hpp"
#include "replication/store/store_failure.hpp"

namespace artillery::replication {
namespace {

static_assert(window_bounds_key.substr(0, window_bounds_key.size() - 1) == reserved_prefix &&
              window_bounds_key.back() == static_cast<char>(reserved_kind::window));

/// Limits of the batches that one record erases, or one query returns. An engine reads each of them from its disk.
constexpr std::size_t batches_at_once_max = 4096;
constexpr std::size_t batch_bytes_at_once_max = std::size_t{16} << 20U;
static_assert(batches_at_once_max < scan_options::limit_max);
/// So that a page fits into a frame.
constexpr std::size_t packed_size_max = 2 * entry_size_max;

constexpr std::size_t epoch_starts_max = 1024;
constexpr std::size_t epoch_start_size = 2 * sizeof(std::uint64_t);

/// L1: the newest append of each recent submitter, newest first. They follow the bounds in their row. Release 0.3 drops
/// them. A missing one only causes a refusal, after which its node sends the entries again.
class recent_origins {
public:
  static constexpr std::size_t count_max = 8;

  explicit recent_origins(reader& in) noexcept : count_{in.left() == 0 ? 0 : in.take_count(count_max, 1)} {
    for (std::size_t i = 0; i < count_; ++i) all_[i] = {in.take<std::uint64_t>(), in.take_varint()};
    if (in.failed()) count_ = 0;
  }
  void encode(detail::direct_writer& out) const noexcept {
    out.put_varint(count_);
    for (std::size_t i = 0; i < count_; ++i) out.put_u64(all_[i].submitter).put_varint(all_[i].number);
  }
  [[nodiscard]] bool contains(const machines::batch_origin& origin) const noexcept {
    return std::count(all_.data(), all_.data() + count_, origin) != 0;
  }
  void add(const machines::batch_origin& newest) noexcept {
    machines::batch_origin displaced = newest;
    for (std::size_t i = 0; i < count_; ++i) {
      std::swap(displaced, all_[i]);
      if (displaced.submitter == newest.submitter) return;
    }
    if (count_ < count_max) all_[count_++] = displaced;
  }

private:
  std::array<machines::batch_origin, count_max> all_{};
  std::size_t count_;
};

/// With a term or an adoption, the row has 0 in the place of `first`, and the newer fields after that. Release 0.3
/// cannot read such a row. So as a head it appends nothing, and cannot drop the term. A second 0 precedes the skips,
/// and keeps releases before 0.6 from applying a skipped entry in the same way.
std::optional<machines::window_bounds> take_window_bounds(reader& body) noexcept {
  machines::window_bounds row;
  row.last.log = body.take<std::uint64_t>();
  for (std::uint64_t* each : {&row.last.epoch, &row.last.index, &row.first}) *each = body.take_varint();
  if (row.first == 0) {
    row.adopted_at = body.take_varint();
    row.term = {body.take<std::uint64_t>(), body.take_node_id(), body.take<std::uint64_t>()};
    row.first = body.take_varint();
  }
  if (row.first == 0) {
    row.skips = machines::take_skips(body);
    row.first = body.take_varint();
  }
  for (std::uint64_t* each : {&row.weight, &row.batches, &row.kept_from}) *each = body.take_varint();
  row.has_machines = body.take<bool>();
  return body.failed() || row.first == 0 || row.first > row.last.index + 1 ? std::nullopt : std::optional{row};
}

bytes encode_window_bounds(const machines::window_bounds& bounds, const recent_origins& origins) {
  std::vector<std::byte> row;
  detail::direct_writer out{row, (18 + 2 * recent_origins::count_max + bounds.skips.entries.size()) * varint_size_max};
  out.put_u64(bounds.last.log).put_varint(bounds.last.epoch).put_varint(bounds.last.index);
  if (bounds.term.number != 0 || bounds.adopted_at != 0 || bounds.skips.version != 0) {
    out.put_varint(0).put_varint(bounds.adopted_at).put_u64(bounds.term.number);
    out.put_u64(bounds.term.leader.high).put_u64(bounds.term.leader.low).put_u64(bounds.term.submitter);
  }
  if (bounds.skips.version != 0) machines::put_skips(bounds.skips, out.put_varint(0));
  out.put_varint(bounds.first).put_varint(bounds.weight).put_varint(bounds.batches).put_varint(bounds.kept_from);
  out.put(static_cast<std::uint8_t>(bounds.has_machines));
  origins.encode(out);
  out.finish();
  return bytes::copy(row);
}

[[noreturn]] void throw_damaged_window(const std::string& part) {
  throw plan_refused{{errc::store_failed, "the head's store has lost or damaged " + part +
                                              " of the replicated log. Remove that replica from the chain"}};
}

void put_window_row(bytes key, bytes value, record& into) {
  const std::uint32_t checksum = detail::crc32c(value);
  into.effects.push_back({object_effect::kind::put, std::move(key), std::move(value), checksum});
}

objection check_log_append(const machines::log_append& plan, const machines::window_bounds& bounds) {
  if (plan.log != 0 && plan.log != bounds.last.log) {
    return {errc::foreign_data,
            "this node has entries of the log " + std::to_string(plan.log) + ", but the chain has " +
                (bounds.last.log == 0 ? "none" : "the log " + std::to_string(bounds.last.log)) +
                ". Connect it to its own chain, or move the node's data and that of its state machine "
                "away. To continue with that state machine's data, call async_adopt in a new cluster"};
  }
  if (bounds.last.log != 0 && plan.has_machines != bounds.has_machines) {
    return {errc::invalid_configuration,
            bounds.has_machines ? "the chain's log has state machines, but this node has none. Give it one"
                                : "the chain's log has no state machines, but this node has one. Run it without"};
  }
  if (plan.kept_from > bounds.last.index + 1) {
    return {errc::future_version, "cannot trim the entries before " + std::to_string(plan.kept_from) +
                                      ": the log ends at " + std::to_string(bounds.last.index)};
  }
  if (plan.packed.size() <= packed_size_max) return {};
  return {errc::too_large, "the entries of one append have " + std::to_string(plan.packed.size()) +
                               " bytes; the limit is " + std::to_string(packed_size_max)};
}

/// L11: only the holder of the newest term appends entries.
objection check_term(const machines::log_append& plan, const machines::log_term& newest) {
  if (plan.term == newest.number && (plan.term == 0 || plan.origin.submitter == newest.submitter)) return {};
  using enum machines::term_mutation;
  if (mutant(plan.term == 0 ? head_takes_termless : head_ignores_term)) return {};
  if (plan.term != 0)
    return {errc::not_leader, "the term " + std::to_string(plan.term) + " has ended: call async_lead again"};
  return {
      errc::not_leader,
      "the log has had a leader, so each entry needs a term: submit it at the leader, with the term from async_lead"};
}

objection check_conditions(const machines::log_append& plan, const machines::window_bounds& bounds,
                           const recent_origins& origins) {
  if (plan.after != 0 && !origins.contains({plan.origin.submitter, plan.after}))
    return {errc::future_version, "the head has not taken the previous append: send both again"};
  if (objection why = check_term(plan, bounds.term)) return why;
  // L12: the sender must first see enough copies of the adopted state.
  if (plan.log == 0 && bounds.adopted_at != 0) return {errc::busy, "the log has just adopted a database"};
  if (!plan.ends_at || *plan.ends_at == bounds.last.index || mutant(machines::term_mutation::head_ignores_end))
    return {};
  return {errc::log_moved, "the log ends at " + std::to_string(bounds.last.index) + ", not at " +
                               std::to_string(*plan.ends_at) + ": pass a barrier, and decide again"};
}

/// L11: a compare-and-swap. The candidate has waited for an epoch above the newest term, unless the view is fixed.
void begin_term(const machines::log_append& plan, std::uint64_t epoch, machines::log_term& newest) {
  if (plan.term != newest.number) throw plan_refused{{errc::not_leader, "another term has begun"}};
  if (plan.stored_in != epoch) throw plan_refused{{errc::busy, "the candidate does not know the newest view"}};
  newest = {std::max(newest.number + 1, epoch), plan.candidate, plan.origin.submitter};
}

/// L14. The sender of a skip has asked the nodes of its view, so it counts in no other one.
/// Evidence (consent): an operator has asked for the skip, and each node has confirmed this hold.
void change_skips(const machines::log_append& plan, std::uint64_t epoch, machines::window_bounds& bounds) {
  using enum machines::skip_change::kind;
  const machines::skip_change change = plan.skip.value_or(machines::skip_change{});
  machines::log_skips& skips = bounds.skips;
  if (change.version != skips.version || (change.what != hold && change.index != skips.held))
    throw plan_refused{{errc::log_moved, "another node has changed the skipped entries"}};
  const std::uint64_t newest = skips.entries.empty() ? 0 : skips.entries.back();
  if (!bounds.has_machines || change.index <= newest || change.index > bounds.last.index ||
      skips.entries.size() >= machines::log_skips::count_max)
    throw plan_refused{{errc::invalid_argument, "entry " + std::to_string(change.index) + " cannot be skipped"}};
  if (change.what == skip && plan.stored_in != epoch)
    throw plan_refused{{errc::busy, "the sender does not know the newest view"}};
  if (change.what == skip) skips.entries.push_back(change.index);
  skips.held = change.what == hold ? change.index : 0;
  ++skips.version;
}

/// L4. A report of another view may not cover the replicas of this one.
/// Evidence (durable): in this view, each replica that runs a log has reported these batches as synced.
void erase_stored_batches(const machines::log_append& plan, const head_state& on, machines::window_bounds& bounds,
                          record& into) {
  if (plan.stored_in != on.next.epoch && !mutant(mutation::trims_by_earlier_view)) return;
  const std::uint64_t erasable = std::min(plan.stored, bounds.last.index);
  std::size_t size = 0;
  while (bounds.first <= erasable && bounds.weight > plan.kept_weight && into.effects.size() < batches_at_once_max &&
         size < batch_bytes_at_once_max) {
    bytes key = batch_key(bounds.first);
    const auto oldest = machines::parse_batch(on.objects.fetch(key.text()).value.value_or(bytes{}));
    if (!oldest || oldest->first() != bounds.first) throw_damaged_window("entry " + std::to_string(bounds.first));
    if (oldest->last.index > erasable) return;
    into.effects.push_back({object_effect::kind::erase, std::move(key), {}, 0});
    size += oldest->encoded.size();
    bounds.first = oldest->last.index + 1;
    bounds.weight -= oldest->weight();
    --bounds.batches;
  }
}

objection check_window_room(const machines::log_append& plan, const machines::window_bounds& bounds) {
  constexpr std::uint64_t factor = machines::log_append::overfull;
  const std::uint64_t limit = factor * std::min(plan.kept_weight, std::numeric_limits<std::uint64_t>::max() / factor);
  if (bounds.weight <= limit) return {};
  return {errc::busy, "the chain holds " + std::to_string(bounds.weight) + " bytes of entries; the limit is " +
                          std::to_string(limit) + ". Not all replicas have stored entry " +
                          std::to_string(bounds.first) +
                          ": check their logs and disks, and that this node reaches them"};
}

objection check_store_admits(const bytes& key, const bytes& value, const store& objects) try {
  const std::error_code error = objects.admits(key.text(), value);
  if (!error) return {};
  return {error == errc::too_large ? errc::too_large : errc::invalid_argument,
          "the store does not accept entries of " + std::to_string(value.size()) + " bytes: " + error.message()};
} catch (const store_failure& failure) {
  if (failure.why() != store_failure::kind::full) throw;
  return {errc::store_full, "the store is full. Delete keys, or raise store_bytes_max"};
}

void put_epoch_start(std::uint64_t epoch, std::uint64_t first, const store& objects, record& into) {
  bytes key = reserved_key(reserved_kind::epochs);
  const bytes before = objects.fetch(key.text()).value.value_or(bytes{});
  const bytes_view kept = before.view().last(std::min(before.size(), (epoch_starts_max - 1) * epoch_start_size));
  std::vector<std::byte> row{kept.begin(), kept.end()};
  writer{row}.put(epoch).put(first);
  put_window_row(std::move(key), bytes::copy(row), into);
}

/// L12. The adopted state stands for the entries up to its index, all of this epoch.
void adopt_state(const machines::log_append& plan, const head_state& on, machines::window_bounds& bounds,
                 record& into) {
  constexpr std::uint64_t adopted_index_max = std::uint64_t{1} << 62U;
  if (bounds.adopted_at == plan.adopted_index && bounds.last.log == plan.origin.submitter) return;
  if (bounds.last.log != 0) {
    throw plan_refused{{errc::log_moved,
                        bounds.adopted_at != 0 ? "the log has adopted another state" : "the log has entries already"}};
  }
  if (plan.origin.submitter == 0 || plan.adopted_index > adopted_index_max)
    throw plan_refused{{errc::invalid_argument, "an adoption needs an id, and an index of at most 2^62"}};
  put_epoch_start(on.next.epoch, 1, on.objects, into);
  bounds = {.last = {plan.origin.submitter, on.next.epoch, plan.adopted_index},
            .first = plan.adopted_index + 1,
            .has_machines = plan.has_machines,
            .adopted_at = plan.adopted_index,
            .term = {.number = bounds.term.number}};
}

objection put_next_batch(const machines::log_append& plan, const head_state& on, machines::window_bounds& bounds,
                         record& into) {
  if (objection why = check_window_room(plan, bounds)) return why;
  machines::position previous = bounds.last;
  if (previous.log == 0) previous.log = plan.origin.submitter;
  const auto next = machines::make_batch(previous, on.next.epoch, plan.origin, plan.packed);
  if (!next || previous.log == 0) return {errc::invalid_argument, "the entries or their origin are malformed"};
  bytes key = batch_key(next->first());
  if (objection why = check_store_admits(key, next->encoded, on.objects)) return why;
  put_window_row(std::move(key), next->encoded, into);
  // A store may refuse only the first effect of a record.
  std::iter_swap(into.effects.begin(), into.effects.end() - 1);
  if (previous.epoch != next->last.epoch) put_epoch_start(next->last.epoch, next->first(), on.objects, into);
  bounds.last = next->last;
  bounds.weight += next->weight();
  bounds.has_machines = plan.has_machines;
  ++bounds.batches;
  return {};
}

void add_to_window_page(stored row, query_result& page) {
  if (row.value) page.checksums.push_back(row.checksum);
  page.found.objects.push_back({bytes{}, std::move(row.value), row.version});
}

void look_up_batches(const machines::window_query& asked, const machines::window_bounds& bounds,
                     const look_up_context& in, query_result& page) {
  const auto row_at = [&in](std::uint64_t index) { return in.objects.fetch_at(batch_key(index).text(), in.watermark); };
  std::uint64_t next = asked.from;
  stored row = row_at(next);
  while (!row.value && next > bounds.first && asked.from - next < machines::batch_entries_max) row = row_at(--next);
  const std::size_t size_max = std::min({asked.bytes_max, in.bytes_max, batch_bytes_at_once_max});
  for (std::size_t size = 0;; row = row_at(next)) {
    const auto found = machines::parse_batch(row.value.value_or(bytes{}));
    if (!found || found->first() != next)
      throw store_failure{store_failure::kind::refused, "it has lost entry " + std::to_string(next) + " of the log"};
    add_to_window_page(std::move(row), page);
    size += found->encoded.size();
    next = found->last.index + 1;
    if (next > bounds.last.index || size >= size_max || page.found.objects.size() > batches_at_once_max) return;
  }
}

/// The answers to a query's position. Releases before 0.6 take the last one for `found`.
enum class position_check : std::uint8_t { lost, found, doubtful };

position_check check_position(const machines::position& own, const machines::window_bounds& bounds,
                              const bytes& starts) {
  if (!is_on_log(own, bounds.last, starts)) return position_check::lost;
  // The id of an adopted log is drawn for one state, so that needs no epoch.
  const bool has_epoch = own.index == bounds.adopted_at || (own.epoch != 0 && epoch_of_entry(own.index, starts) != 0);
  const bool is_known = own.index == 0 || own == bounds.last || (own.log != 0 && has_epoch);
  return is_known ? position_check::found : position_check::doubtful;
}

/// Whether a head of release 0.3 has met a newer append or a newer row. Only its texts show that.
bool is_refusal_of_0_3(const objection& why) {
  return why.text.starts_with("the head's store has lost or damaged the bounds") ||
         why.text.starts_with("cannot trim the entries before " + std::to_string(extended_append_mark));
}

}  // namespace

/// Later releases may append fields.
std::optional<machines::window_bounds> decode_window_bounds(bytes_view in) noexcept {
  reader body{in};
  return take_window_bounds(body);
}

machines::append_outcome append_outcome_of(const bytes& outcome) {
  auto decoded = decode_outcome(outcome);
  if (decoded && decoded->refusal && is_refusal_of_0_3(decoded->refusal)) {
    return {errc::unsupported_version,
            "the head runs release 0.3, which has no conditional appends, terms or adoption. Upgrade that node, or "
            "remove it from the chain"};
  }
  if (decoded && decoded->refusal) return {decoded->refusal.error, std::move(decoded->refusal.text)};
  if (!decoded || decoded->numbers.empty()) return {errc::outcome_unknown, "the answer of the head is malformed"};
  return {.first = static_cast<std::uint64_t>(decoded->numbers.front()),
          .checks_order = decoded->numbers.size() > 1,
          .term = decoded->numbers.size() > 2 ? static_cast<std::uint64_t>(decoded->numbers[2]) : 0};
}

machines::append_outcome append_outcome_of(std::error_code error) {
  if (error == errc::would_overflow) return {errc::busy, "too many operations wait at this node's client"};
  if (error == errc::disk_full)
    return {error,
            "the disks of the replicas are full. Enlarge them, or submit entries that delete data with "
            "submit_options::frees_space"};
  return {.error = error};
}

std::optional<machines::window_page> window_page_of(const query_result& result) {
  const std::vector<entry>& rows = result.found.objects;
  if (result.refusal || rows.empty()) return std::nullopt;
  const auto bounds = rows.front().value ? decode_window_bounds(*rows.front().value) : machines::window_bounds{};
  if (!bounds) return std::nullopt;
  machines::window_page page{.bounds = *bounds, .epoch = result.found.as_of.epoch, .has_position = result.count != 0};
  page.is_position_doubtful = result.count == std::to_underlying(position_check::doubtful);
  page.batches.reserve(rows.size() - 1);
  for (auto row = rows.begin() + 1; row != rows.end(); ++row) {
    auto next = machines::decode_batch(row->value.value_or(bytes{}));
    if (!next) return std::nullopt;
    page.batches.push_back(*std::move(next));
  }
  return page;
}

bool is_on_log(const machines::position& asked, const machines::position& last, const bytes& starts) {
  if (asked.index == 0 || asked == last) return true;
  if (asked.index > last.index || (asked.log != 0 && asked.log != last.log)) return false;
  const std::uint64_t epoch = epoch_of_entry(asked.index, starts);
  return asked.epoch == 0 || epoch == 0 || epoch == asked.epoch;
}

std::uint64_t epoch_of_entry(std::uint64_t index, const bytes& starts) {
  for (std::size_t i = starts.size() / epoch_start_size; i-- > 0;) {
    reader start{starts.view().subspan(i * epoch_start_size)};
    const auto epoch = start.take<std::uint64_t>();
    if (start.take<std::uint64_t>() <= index) return epoch;
  }
  return 0;
}

objection objection_to_release(const node_id& older) {
  return {errc::unsupported_version, "the replica " + to_string(older) +
                                         " runs an older release, which has no replicated log, or lacks an option of "
                                         "this entry. Upgrade that node, or remove it from the chain"};
}

plan_outcome append_to_window(const machines::log_append& plan, const head_state& on, record& into) {
  const stored row = on.objects.fetch(window_bounds_key);
  reader fields{row.value ? row.value->view() : bytes_view{}};
  auto bounds = row.value ? take_window_bounds(fields) : machines::window_bounds{};
  if (!bounds) throw_damaged_window("the window's bounds");
  expect_no(check_log_append(plan, *bounds));
  recent_origins origins{fields};
  const bool begins_term = plan.packed.empty() && !plan.candidate.is_none();
  if (!plan.packed.empty()) {
    expect_no(check_conditions(plan, *bounds, origins));
  } else if (begins_term) {
    if (plan.log == 0 && bounds->adopted_at != 0)
      throw plan_refused{{errc::busy, "the log has just adopted a database"}};
    begin_term(plan, on.next.epoch, bounds->term);
  } else if (plan.adopted_index != 0) {
    adopt_state(plan, on, *bounds, into);
  } else if (plan.skip) {
    change_skips(plan, on.next.epoch, *bounds);
  }
  constexpr std::size_t usual_effects = 4;
  into.effects.reserve(usual_effects);
  erase_stored_batches(plan, on, *bounds, into);
  plan_outcome outcome{.numbers = {static_cast<std::int64_t>(bounds->last.index + 1), 1}};  // 1: `checks_order`
  if (begins_term) outcome.numbers.push_back(static_cast<std::int64_t>(bounds->term.number));
  if (!plan.packed.empty()) outcome.refusal = put_next_batch(plan, on, *bounds, into);
  if (!plan.packed.empty() && !outcome.refusal) origins.add(plan.origin);
  const bool trims = !outcome.refusal && plan.kept_from > bounds->kept_from;
  if (trims) bounds->kept_from = plan.kept_from;
  if (trims || begins_term || plan.skip || !into.effects.empty())
    put_window_row(window_bounds_key, encode_window_bounds(*bounds, origins), into);
  return outcome;
}

/// Each change of the window changes its bounds. So the query is dirty exactly if they are.
void look_up_window(const machines::window_query& asked, const look_up_context& in, looked_up& into) {
  stored row = in.objects.fetch(window_bounds_key);
  if (!mutant(mutation::window_ignores_dirty)) into.newest = row.version.seq;
  if (row.version.seq > in.watermark) row = in.objects.fetch_at(window_bounds_key, in.watermark);
  const auto bounds = row.value ? decode_window_bounds(*row.value) : machines::window_bounds{};
  if (!bounds) throw store_failure{store_failure::kind::refused, "it has damaged the bounds of the log"};
  add_to_window_page(std::move(row), into.result);
  const stored starts = asked.own == bounds->last
                            ? stored{}
                            : in.objects.fetch_at(reserved_key(reserved_kind::epochs).text(), in.watermark);
  into.result.count = std::to_underlying(check_position(asked.own, *bounds, starts.value.value_or(bytes{})));
  if (bounds->first <= asked.from && asked.from <= bounds->last.index) look_up_batches(asked, *bounds, in, into.result);
}

std::optional<machines::batch> batch_appended_by(const record& next) {
  const object_effect& first = *next.effects.begin();
  if (first.what != object_effect::kind::put || !is_reserved(first.key.text(), reserved_kind::batch))
    return std::nullopt;
  return machines::parse_batch(first.value.compact());  // it may be a slice of a large frame
}

}  // namespace artillery::replication
