#include <algorithm>
#include <array>
#include <utility>

#include "replication/model/model_fields.hpp"
#include "replication/model/request.hpp"
#include "replication/model/reserved.hpp"

namespace artillery::replication {
namespace {

/// The errors of an outcome. The position in this list, from 1 on, is the code on the wire.
constexpr std::array outcome_errors{
    errc::invalid_argument,      errc::too_large,       errc::invalid_range, errc::duplicate_key,
    errc::not_a_number,          errc::number_overflow, errc::session_ended, errc::unknown_command,
    errc::command_failed,        errc::budget_exceeded, errc::store_full,    errc::foreign_data,
    errc::invalid_configuration, errc::future_version,  errc::busy,          errc::unsupported_version,
    errc::store_failed,          errc::cross_slot,      errc::log_moved,     errc::not_leader};
constexpr std::uint8_t log_append_kind = 9;
/// The flags in the byte after that kind.
constexpr unsigned has_machines_flag = 1;
constexpr unsigned frees_space_flag = 2;
constexpr unsigned skip_flag = 4;
/// `log_append::after` is sent as a `kept_from` beyond any log. So a head of release 0.3 refuses the append by a
/// record, which holds for all attempts (R10). If it could not decode the plan, the outcome after a failover would be
/// unknown.
constexpr std::uint64_t predecessor_offset = std::uint64_t{1} << 63U;
constexpr std::size_t usual_plan_size = 1000;
constexpr std::size_t problem_size_max = 1000;
constexpr std::size_t command_name_size_max = 255;

template <class Writer>
void put_lifetime(Writer& out, const lifetime& lasts) {
  out.put(static_cast<std::uint8_t>(lasts.what()));
  if (lasts.what() == lifetime::kind::expires) out.put_varint(static_cast<std::uint64_t>(lasts.time().count()));
  if (lasts.what() == lifetime::kind::ends_with_session) out.put_varint(static_cast<std::uint64_t>(lasts.session()));
}

lifetime take_lifetime(reader& in) noexcept {
  switch (take_enum(in, lifetime::kind::ends_with_session)) {
    case lifetime::kind::endless: break;
    case lifetime::kind::unchanged: return lifetime::unchanged();
    case lifetime::kind::expires: return expires_after(take_time(in));
    case lifetime::kind::ends_with_session: return ends_with(take_session_id(in));
  }
  return {};
}

void put_operations(std::vector<std::byte>& text, const std::vector<transaction::operation>& all) {
  using kind = transaction::operation::kind;
  constexpr std::size_t fields_size_max = 2 + 3 * varint_size_max;
  std::size_t size_max = varint_size_max;
  for (const transaction::operation& each : all) size_max += fields_size_max + each.key.size() + each.value.size();
  detail::direct_writer out{text, size_max};
  out.put_varint(all.size());
  for (const transaction::operation& each : all) {
    out.put(static_cast<std::uint8_t>(each.what)).put_varint(each.key.size()).put_raw(each.key);
    if (each.what == kind::put || each.what == kind::append) out.put_varint(each.value.size()).put_raw(each.value);
    if (each.what == kind::add) out.put_varint(zigzag(each.amount));
    if (each.what == kind::put || each.what == kind::set_lifetime) put_lifetime(out, each.lifetime);
  }
  out.finish();
}

void take_operations(reader& in, const bytes& whole, transaction& into) {
  using kind = transaction::operation::kind;
  const std::size_t count = in.take_count(transaction::operations_max, 2);
  for (std::size_t i = 0; i < count && !in.failed(); ++i) {
    const kind what = take_enum(in, kind::set_lifetime);
    transaction::operation next{what, take_slice(in, whole, key_size_max)};
    if (what == kind::put || what == kind::append) next.value = take_slice(in, whole, in.left());
    if (what == kind::add) next.amount = take_signed(in);
    if (what == kind::put || what == kind::set_lifetime) next.lifetime = take_lifetime(in);
    into.with(std::move(next));
  }
}

transaction take_transaction(reader& in, const bytes& whole) {
  using kind = transaction::test::kind;
  transaction result;
  const std::size_t count = in.take_count(transaction::conditions_max, 2);
  for (std::size_t i = 0; i < count && !in.failed(); ++i) {
    const kind what = take_enum(in, kind::version);
    bytes key = take_slice(in, whole, key_size_max);
    if (what == kind::present) {
      result.if_present(std::move(key));
    } else {
      result.if_version(std::move(key), what == kind::version ? take_version(in) : version{});
    }
  }
  take_operations(in, whole, result);
  take_operations(in, whole, result.otherwise());
  return result;
}

void put_plan(writer& out, const command_call& plan) {
  out.put_sized(plan.name).put_sized(plan.argument.view());
}
void put_plan(writer& out, const range_erasure& plan) {
  put_range(out, plan.range);
}
void put_plan(writer& out, const session_opening& plan) {
  put_time(out, plan.time_to_live);
  out.put(plan.member);
}
void put_plan(writer& out, const session_renewal& plan) {
  put_session_id(out, plan.session);
}
void put_plan(writer& out, const session_closing& plan) {
  put_session_id(out, plan.session);
}
void put_plan(writer& out, const upload_opening& plan) {
  out.put_sized(plan.key.view()).put_varint(plan.size);
}
void put_plan(writer& out, const upload_piece& plan) {
  put_session_id(out, plan.upload);
  out.put_varint(plan.offset).put_sized(plan.data.view());
}
void put_plan(writer& out, const upload_ending& plan) {
  put_session_id(out, plan.upload);
  out.put_sized(plan.key.view()).put_varint(plan.size).put_varint(plan.piece_size);
  put_lifetime(out, plan.lifetime);
}
void put_plan(writer& out, const chain_size& plan) {
  out.put_sized(encode_row(plan).view());
}

template <class Plan>
bytes plan_with_kind(std::size_t kind, const Plan& plan) {
  std::vector<std::byte> text;
  text.reserve(usual_plan_size);
  writer out{text};
  put_plan(out.put(static_cast<std::uint8_t>(kind)), plan);
  return bytes::copy(text);
}

bytes plan_with_kind(std::size_t kind, const transaction& plan) {
  std::vector<std::byte> text;
  text.reserve(usual_plan_size);
  writer out{text};
  out.put(static_cast<std::uint8_t>(kind)).put_varint(plan.conditions().size());
  for (const transaction::test& each : plan.conditions()) {
    out.put(static_cast<std::uint8_t>(each.what)).put_sized(each.key.view());
    if (each.what == transaction::test::kind::version) put_version(out, each.expected);
  }
  put_operations(text, plan.on_success());
  put_operations(text, plan.on_failure());
  return bytes::copy(text);
}

/// Returns no bytes if release 0.3 can evaluate the append.
std::vector<std::byte> extension_of(const machines::log_append& plan, std::uint64_t kept_from) {
  std::vector<std::byte> fields;
  if (!plan.ends_at && plan.term == 0 && plan.candidate.is_none() && plan.adopted_index == 0) return fields;
  fields.reserve(6 * varint_size_max);
  writer out{fields};
  out.put_varint(kept_from).put_varint(plan.term).put_varint(plan.adopted_index).put(plan.ends_at.has_value());
  if (plan.ends_at) out.put_varint(*plan.ends_at);
  out.put(!plan.candidate.is_none());
  if (!plan.candidate.is_none()) out.put(plan.candidate);
  return fields;
}

/// Moves those fields out of `plan.packed`. Returns false if they are malformed.
bool take_extension(machines::log_append& plan) noexcept {
  reader in{plan.packed};
  for (std::uint64_t* each : {&plan.kept_from, &plan.term, &plan.adopted_index}) *each = in.take_varint();
  if (in.take<bool>()) plan.ends_at = in.take_varint();
  if (in.take<bool>()) plan.candidate = in.take_node_id();
  if (in.failed()) return false;
  plan.packed = plan.packed.slice(plan.packed.size() - in.left());
  return plan.ends_at || plan.term != 0 || !plan.candidate.is_none() || plan.adopted_index != 0;
}

/// Copies the entries only once.
bytes plan_with_kind(std::size_t kind, const machines::log_append& plan) {
  std::uint64_t kept_from = plan.after == 0 ? plan.kept_from : predecessor_offset + plan.after;
  const std::vector<std::byte> extension = extension_of(plan, kept_from);
  if (!extension.empty()) kept_from = extended_append_mark;
  std::vector<std::byte> start;
  detail::direct_writer out{start, 12 * varint_size_max + extension.size()};
  const unsigned flags = (plan.has_machines ? has_machines_flag : 0) | (plan.frees_space ? frees_space_flag : 0) |
                         (plan.skip ? skip_flag : 0);
  out.put(static_cast<std::uint8_t>(kind)).put(static_cast<std::uint8_t>(flags));
  for (const std::uint64_t each :
       {plan.log, plan.origin.submitter, plan.origin.number, kept_from, plan.stored, plan.stored_in, plan.kept_weight})
    out.put_varint(each);
  if (plan.skip)
    out.put(std::to_underlying(plan.skip->what)).put_varint(plan.skip->version).put_varint(plan.skip->index);
  out.put_varint(extension.size() + plan.packed.size()).finish();
  start.insert(start.end(), extension.begin(), extension.end());
  const std::size_t size = start.size() + plan.packed.size();
  bytes_buffer whole{size};
  std::copy_n(plan.packed.view().data(), plan.packed.size(), std::copy_n(start.data(), start.size(), whole.data()));
  return std::move(whole).freeze(size);
}

machines::log_append take_log_append(reader& in, const bytes& whole) noexcept {
  const unsigned flags = in.take<std::uint8_t>();
  if (flags > (has_machines_flag | frees_space_flag | skip_flag)) in.fail();
  machines::log_append plan{.has_machines = (flags & has_machines_flag) != 0,
                            .frees_space = (flags & frees_space_flag) != 0};
  for (std::uint64_t* each : {&plan.log, &plan.origin.submitter, &plan.origin.number, &plan.kept_from, &plan.stored,
                              &plan.stored_in, &plan.kept_weight})
    *each = in.take_varint();
  if ((flags & skip_flag) != 0)
    plan.skip = {static_cast<machines::skip_change::kind>(in.take<std::uint8_t>()), in.take_varint(), in.take_varint()};
  plan.packed = take_slice(in, whole, in.left());
  if (plan.skip && (plan.skip->what > machines::skip_change::kind::release || !plan.packed.empty())) in.fail();
  if (!plan.packed.empty() && plan.kept_from == extended_append_mark && !take_extension(plan)) in.fail();
  if (!plan.packed.empty() && plan.kept_from > predecessor_offset)
    plan.after = std::exchange(plan.kept_from, 0) - predecessor_offset;
  return plan;
}

/// The elements of a braced list are evaluated from left to right.
write_plan take_plan(reader& in, const bytes& whole) {
  switch (in.take<std::uint8_t>()) {
    case 0: return take_transaction(in, whole);
    case 1:
      return command_call{std::string{as_text(in.take_sized(command_name_size_max))}, take_slice(in, whole, in.left())};
    case 2: return range_erasure{take_range(in)};
    case 3: return session_opening{take_time(in), in.take_node_id()};
    case 4: return session_renewal{take_session_id(in)};
    case 5: return session_closing{take_session_id(in)};
    case 6: return upload_opening{take_slice(in, whole, key_size_max), in.take_varint()};
    case 7: return upload_piece{take_session_id(in), in.take_varint(), take_slice(in, whole, in.left())};
    case 8:
      return upload_ending{take_session_id(in), take_slice(in, whole, key_size_max), in.take_varint(), in.take_varint(),
                           take_lifetime(in)};
    case log_append_kind: return take_log_append(in, whole);
    case 10:
      if (auto size = decode_chain_size(in.take_sized(in.left()))) return *std::move(size);
      [[fallthrough]];
    default: in.fail(); return transaction{};
  }
}

}  // namespace

bytes encode_plan(const write_plan& plan) {
  return std::visit([&plan](const auto& each) { return plan_with_kind(plan.index(), each); }, plan);
}

bytes encode_plan(const transaction& plan) {
  return plan_with_kind(0, plan);
}

bool is_log_append(bytes_view plan) noexcept {
  return !plan.empty() && plan.front() == std::byte{log_append_kind};
}

bool frees_space(bytes_view plan) noexcept {
  return is_log_append(plan) && plan.size() > 1 && (std::to_integer<unsigned>(plan[1]) & frees_space_flag) != 0;
}

bool is_session_upkeep(bytes_view plan) noexcept {
  constexpr std::uint8_t renewal = 4;
  constexpr std::uint8_t closing = 5;
  static_assert(std::is_same_v<std::variant_alternative_t<renewal, write_plan>, session_renewal> &&
                std::is_same_v<std::variant_alternative_t<closing, write_plan>, session_closing>);
  return !plan.empty() && (plan.front() == std::byte{renewal} || plan.front() == std::byte{closing});
}

std::optional<write_plan> decode_plan(const bytes& in) {
  reader body{in};
  write_plan plan = take_plan(body, in);
  if (!body.complete()) return std::nullopt;
  return plan;
}

bytes encode_outcome(const plan_outcome& outcome) {
  std::vector<std::byte> text;
  text.reserve(32);
  writer out{text};
  if (outcome.refusal) {
    const auto* const code = std::find_if(outcome_errors.begin(), outcome_errors.end(),
                                          [&](errc each) { return outcome.refusal.error == each; });
    out.put(static_cast<std::uint8_t>(code == outcome_errors.end() ? 1 : code - outcome_errors.begin() + 1));
    out.put_raw(as_bytes(std::string_view{outcome.refusal.text}.substr(0, problem_size_max)));
    return bytes::copy(text);
  }
  out.put(std::uint8_t{0}).put_varint(outcome.numbers.size());
  for (const std::int64_t each : outcome.numbers) put_signed(out, each);
  out.put_raw(outcome.value.view());
  return bytes::copy(text);
}

std::optional<plan_outcome> decode_outcome(const bytes& in) {
  reader body{in};
  plan_outcome outcome;
  const auto code = body.take<std::uint8_t>();
  if (code != 0) {
    // The code of a later release still says that nothing has changed.
    const errc error = code <= outcome_errors.size() ? outcome_errors[code - 1U] : errc::invalid_argument;
    outcome.refusal = {error, std::string{as_text(body.rest())}};
    return outcome;
  }
  outcome.numbers.resize(body.take_count(transaction::operations_max, 1));
  for (std::int64_t& each : outcome.numbers) each = take_signed(body);
  if (body.failed()) return std::nullopt;
  if (body.left() != 0) outcome.value = slice_of(in, body.rest());
  return outcome;
}

}  // namespace artillery::replication
