#include "worlds/objects/objects_calls.hpp"

#include <algorithm>
#include <limits>
#include <set>
#include <stdexcept>
#include <utility>

#include "worlds/objects/piece_checks.hpp"

namespace artillery::sim {
namespace {

using call_kind = objects_call::kind;

constexpr std::uint64_t counter_keys = 3;

bytes key_number(std::uint64_t number) {
  return bytes{std::string{simulated_keys.at(static_cast<std::size_t>(number))}};
}

bytes draw_any_key(detail::random& random) {
  return key_number(random.below(simulated_keys.size()));
}

/// Returns a key that never has a large value.
bytes draw_small_key(detail::random& random) {
  bytes key = draw_any_key(random);
  while (key.text().starts_with('u')) key = draw_any_key(random);
  return key;
}

/// Counters get numbers so far apart that no sum reaches another one.
bytes unique_value(const bytes& key, std::uint64_t mark) {
  return bytes{key.text().starts_with('c') ? std::to_string(mark + 1) + "00000" : 'v' + std::to_string(mark)};
}

/// The argument has three digits: two counters and an amount. Returns all balances. Throws after its changes if the
/// first counter falls below 0, and erases that counter if it reaches 0.
bytes transfer_command(replication::command_context& objects, const bytes& argument) {
  const auto digit = [&](std::size_t place) { return static_cast<std::uint64_t>(argument.text().at(place) - '0'); };
  const auto change = [&](const bytes& key, std::int64_t amount) {
    const std::optional<bytes> before = objects.get(key);
    const std::int64_t balance = before ? std::stoll(std::string{before->text()}) : 5;
    if (balance > std::numeric_limits<std::int64_t>::max() / 2) throw std::runtime_error{"the balance is too high"};
    const std::int64_t sum = balance + amount;
    objects.put(key, bytes{std::to_string(sum)}, replication::lifetime::unchanged());
    return sum;
  };
  const auto amount = static_cast<std::int64_t>(digit(2));
  change(key_number(digit(1)), amount);
  const std::int64_t left = change(key_number(digit(0)), -amount);
  if (left < 0) throw std::runtime_error{"the balance is too low"};
  if (left == 0) objects.erase(key_number(digit(0)));
  std::string balances = std::to_string(objects.version().seq);
  const auto order = amount % 2 == 0 ? replication::key_order::ascending : replication::key_order::descending;
  for (const replication::entry& each : objects.scan({bytes{"c"}, bytes{"d"}}, 2, order)) {
    balances += ' ' + std::string{each.key.text()} + '=' + std::string{each.value.value().text()};
  }
  return bytes{balances};
}

drawn_call draw_transfer(detail::random& random) {
  const std::uint64_t from = random.below(counter_keys);
  const std::uint64_t to = (from + random.between(1, counter_keys - 1)) % counter_keys;
  const bytes argument{std::to_string(from) + std::to_string(to) + std::to_string(random.between(1, 9))};
  const std::string name = random.chance(1, 30) ? "missing" : "transfer";
  return {{.what = call_kind::command, .name = name, .argument = argument}, replication::command_call{name, argument}};
}

objects_call draw_plain_write(std::uint64_t number, detail::random& random) {
  objects_call call{.what = call_kind::write};
  const bytes key = draw_any_key(random);
  if (random.chance(1, 3)) {
    call.changes.erase(key);
  } else {
    call.changes.put(key, unique_value(key, 2 * number));
  }
  return call;
}

objects_call draw_list_read(detail::random& random) {
  objects_call call{.what = call_kind::get};
  for (std::uint64_t left = random.between(1, 5); left > 0; --left) call.keys.push_back(draw_any_key(random));
  return call;
}

duration draw_time(detail::random& random, duration longest) {
  return duration{static_cast<duration::rep>(random.between(1, static_cast<std::uint64_t>(longest.count())))};
}

}  // namespace

replication::command_map simulated_commands() {
  return {{"transfer", transfer_command}};
}

replication::key_range draw_range(detail::random& random) {
  if (random.chance(1, 3)) return {};
  const std::uint64_t first = random.below(simulated_keys.size());
  const std::uint64_t end = random.between(first + 1, simulated_keys.size());
  return {key_number(first), end == simulated_keys.size() ? bytes{} : key_number(end)};
}

drawn_call call_drawer::draw(std::uint64_t number, detail::random& random) {
  if (mix_.has_uploads && random.chance(1, 4)) return draw_upload_step(random);
  if (mix_.has_sessions && random.chance(1, 8)) return draw_session_call(random);
  const std::uint64_t share = random.below(100);
  if (share < 35) {
    const replication::transaction changes = draw_transaction(number, random);
    return {{.what = call_kind::transaction, .changes = changes}, changes};
  }
  if (share < 45) return {draw_plain_write(number, random)};
  if (share < 55) return draw_transfer(random);
  if (share < 57) {
    const replication::key_range range = draw_range(random);
    return {{.what = call_kind::erase_range, .range = range}, replication::range_erasure{range}};
  }
  if (share < 75) return {draw_list_read(random)};
  if (share < 94) return {draw_scan(random)};
  return {{.what = call_kind::count, .range = draw_range(random)}};
}

// --- transactions ---

replication::session_id call_drawer::draw_session(detail::random& random) const {
  constexpr std::size_t newest = 3;
  return sessions_[sessions_.size() - 1 - static_cast<std::size_t>(random.below(std::min(newest, sessions_.size())))];
}

replication::lifetime call_drawer::draw_lifetime(detail::random& random) const {
  const std::uint64_t share = random.below(10);
  if (share < 3 && mix_.lifetime_max > duration{0}) {
    return replication::expires_after(draw_time(random, mix_.lifetime_max));
  }
  if (share < 5 && !sessions_.empty()) return replication::ends_with(draw_session(random));
  return share == 9 ? replication::lifetime::unchanged() : replication::lifetime{};
}

replication::transaction call_drawer::draw_transaction(std::uint64_t number, detail::random& random) const {
  replication::transaction what;
  for (std::uint64_t left = random.below(3); left > 0; --left) {
    const bytes key = draw_any_key(random);
    const auto known = versions_.find(key.text());
    replication::version expected = known == versions_.end() ? replication::version{} : known->second;
    if (random.chance(1, 16)) ++expected.epoch;  // the same position in another life of the chain
    if (random.chance(1, 3)) {
      what.if_present(key);
    } else {
      what.if_version(key, expected);
    }
  }
  draw_operations(what, 2 * number, random);
  if (random.chance(1, 2)) draw_operations(what.otherwise(), 2 * number + 1, random);
  return what;
}

void call_drawer::draw_operations(replication::transaction& into, std::uint64_t mark, detail::random& random) const {
  std::set<std::string> named;
  bool has_put = false;
  for (std::uint64_t left = random.between(1, 4); left > 0; --left) {
    const bytes key = draw_small_key(random);
    if (!named.emplace(key.text()).second) continue;
    const std::uint64_t share = random.below(100);
    const bool is_counter = key.text().starts_with('c');
    if (share < 35) {
      has_put = true;
      into.put(key, unique_value(key, mark), draw_lifetime(random));
    } else if (share < 45) {
      into.erase(key);
    } else if (share < 60 && has_put) {
      const replication::lifetime lasts = draw_lifetime(random);
      into.set_lifetime(key, lasts == replication::lifetime::unchanged() ? replication::lifetime{} : lasts);
    } else if (share == 99) {
      into.add(key, is_counter ? std::numeric_limits<std::int64_t>::max() - 1000 : 1);  // mostly refused
    } else if (is_counter) {
      into.add(key, static_cast<std::int64_t>(random.below(15)) - 5);
    } else {
      into.append(key, bytes{" and then " + std::to_string(mark)});
    }
  }
}

// --- sessions, uploads and pages ---

drawn_call call_drawer::draw_session_call(detail::random& random) const {
  const std::uint64_t share = random.below(10);
  if (share < 3 || sessions_.empty()) {
    const duration lasts = std::max(draw_time(random, mix_.lifetime_max), objects_mix::session_time_min);
    return {{.what = call_kind::open_session, .time_to_live = lasts}, replication::session_opening{lasts, {}}};
  }
  const replication::session_id session = draw_session(random);
  if (share < 9) return {{.what = call_kind::renew_session, .session = session}, replication::session_renewal{session}};
  return {{.what = call_kind::close_session, .session = session}, replication::session_closing{session}};
}

drawn_call call_drawer::draw_upload_step(detail::random& random) {
  const objects_call step{.what = call_kind::other_write};
  if (uploads_.empty()) {
    const bytes key{random.chance(1, 2) ? "u0" : "u1"};
    return {step, replication::upload_opening{key, random.between(201, 500)}};
  }
  const upload_state upload = uploads_.back();
  uploads_.pop_back();
  if (random.chance(1, 20)) return {step, replication::session_closing{upload.id}};
  if (upload.sent < upload.size) {
    busy_uploads_.insert_or_assign(upload.id, upload);
    const bytes piece{simulated_piece(upload.sent, upload.piece_size, upload.size)};
    return {step, replication::upload_piece{upload.id, upload.sent, piece}};
  }
  // Descriptors look alike to the judge, so it could not tell different lifetimes apart if an outcome is unknown.
  objects_call ending{.what = call_kind::finish_upload};
  ending.changes.put(upload.key, {});
  return {ending, replication::upload_ending{upload.id, upload.key, upload.size, upload.piece_size, {}}};
}

void call_drawer::continue_upload(const replication::write_plan& step, const replication::plan_outcome& outcome) {
  if (outcome.refusal) return;
  if (const auto* opening = std::get_if<replication::upload_opening>(&step)) {
    uploads_.push_back({.id = static_cast<replication::session_id>(outcome.numbers.at(0)),
                        .key = opening->key,
                        .size = opening->size,
                        .piece_size = static_cast<std::uint64_t>(outcome.numbers.at(1))});
  } else if (const auto* piece = std::get_if<replication::upload_piece>(&step)) {
    uploads_.push_back(busy_uploads_.at(piece->upload));
    uploads_.back().sent += piece->data.size();
  }
}

objects_call call_drawer::draw_scan(detail::random& random) {
  if (next_page_) return *std::exchange(next_page_, std::nullopt);
  objects_call call{.what = call_kind::scan, .range = draw_range(random)};
  call.page.limit(random.chance(1, 3) ? 100 : static_cast<std::size_t>(random.between(1, 4)));
  call.page.reverse(random.chance(1, 2));
  call.page.keys_only(random.chance(1, 5));
  return call;
}

void call_drawer::learn(const objects_call& answered, const bytes& cursor) {
  if (answered.refusal) return;
  for (const replication::entry& each : answered.objects) versions_[std::string{each.key.text()}] = each.version;
  if (answered.what == call_kind::open_session) sessions_.push_back(answered.session);
  if (answered.what != call_kind::scan || cursor.empty() || answered.objects.empty()) return;
  next_page_ = {.what = call_kind::scan, .range = answered.range, .page = answered.page};
  next_page_->page.cursor(cursor);
  next_page_->last_key = answered.objects.back().key;
}

}  // namespace artillery::sim
