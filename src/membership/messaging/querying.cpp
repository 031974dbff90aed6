// Queries to all members, and their answers.
#include <algorithm>

#include "membership/core.hpp"
#include "membership/mutant.hpp"

namespace artillery::membership {
namespace {

/// A direct query is repeated after a `gossip_interval`. The pause doubles each time, this often.
constexpr std::uint32_t pauses_doubled_max = 4;

std::size_t filter_size(const query_options& options) {
  return query_filter_size(options.tags, options.members.size());
}

bool has_all(const tag_map& tags, const tag_map& wanted) {
  return std::all_of(wanted.begin(), wanted.end(), [&](const auto& one) {
    const auto found = tags.find(one.first);
    return found != tags.end() && found->second == one.second;
  });
}

bool is_asked(const question& by, short_name name, const tag_map& tags) {
  if (mutant(mutation::asks_everybody)) return true;
  const bool named = by.members.empty() || std::find(by.members.begin(), by.members.end(), name) != by.members.end();
  return named && has_all(tags, by.tags);
}

}  // namespace

std::size_t query_size_max(const config& config, std::string_view topic, const query_options& options) noexcept {
  const std::size_t most = payload_size_max(config, topic);
  const std::size_t taken = question_overhead_max + filter_size(options);
  return most > taken ? most - taken : 0;
}

// ---- asking ----

std::error_code core::query(std::uint64_t call, std::string topic, bytes payload, const query_options& options,
                            time_point now, effects_type& out) {
  if (const auto error = may_say(topic)) return error;
  if (options.timeout < std::chrono::milliseconds{1} || options.timeout > query_timeout_max) {
    return errc::invalid_argument;
  }
  if (filter_size(options) > query_filter_size_max) return errc::too_large;
  if (payload.size() > query_size_max(config_, topic, options)) return errc::too_large;
  if (queries_.open() >= config_.queries_max) return errc::would_overflow;
  auto asks = std::make_shared<question>();
  asks->timeout_ms =
      static_cast<std::uint32_t>(std::chrono::duration_cast<std::chrono::milliseconds>(options.timeout).count());
  asks->tags = options.tags;
  for (const node_id& id : options.members) asks->members.push_back(shorten(id));
  open_query open{.call = call,
                  .number = user_events_.sent() + 1,
                  .deadline = now + options.timeout,
                  .asked = 0,
                  .heard = {},
                  .answered = {}};
  bool is_direct = !options.members.empty();
  for (const member_row& row : members_) {
    if (!row.present() || !is_asked(*asks, row.name(), row.facts->tags)) continue;
    ++open.asked;
    open.receivers.push_back(row.key);
    is_direct = is_direct && row.facts->version_newest >= messages_version;
  }
  ++counters_.queries_asked;
  if (is_direct) {
    open.number = direct_queries_from + ++direct_queries_;
    open.topic = std::move(topic);
    open.payload = std::move(payload);
    open.lamport = user_events_.next_time();
    open.say_at = now;
    queries_.ask(std::move(open));
    finish_input(now, out);
    return {};
  }
  open.receivers.clear();
  say_own(std::move(topic), std::move(payload), std::move(asks), now, out);
  queries_.ask(std::move(open));
  return {};
}

/// Sends a direct query to the receivers that have not confirmed it.
void core::repeat_direct_query(open_query& what, time_point now, effects_type& out) {
  what.say_at = now + config_.gossip_interval * (1 << std::min(what.said++, pauses_doubled_max));
  bool is_confirmed = true;
  for (const node_id& id : what.receivers) {
    const member_row* row = members_.find(id);
    const bool heard = std::find(what.heard.begin(), what.heard.end(), id) != what.heard.end();
    if (heard || row == nullptr) continue;
    is_confirmed = false;
    if (!row->present() || !budget_.allows_events(config_.datagram_max)) continue;
    const auto left = std::chrono::ceil<std::chrono::milliseconds>(what.deadline - now);
    datagram_writer writer = begin_datagram(direct_query{.sender = shorten(self_.id),
                                                         .boot = self_.boot,
                                                         .addressee = row->tag(),
                                                         .number = what.number,
                                                         .lamport = what.lamport,
                                                         .timeout_ms = static_cast<std::uint32_t>(left.count()),
                                                         .topic = what.topic,
                                                         .payload = what.payload});
    if (writer.size() > safe_size()) {
      wrap(*row, writer.seal());
    } else {
      send_datagram(row->at(), writer, out);
    }
  }
  if (is_confirmed) what.say_at.reset();
}

/// Handles a reply to a query of this node. `payload` is null if the member only confirms that the query has arrived.
void core::take_answer(const member_row& from, std::uint64_t number, const bytes* payload) {
  if (payload != nullptr) ++counters_.answers_received;
  queries_.take(number, from.key, payload);
}

void core::on_reply(const endpoint& from, const reply& m, effects_type& out) {
  if (m.addressee != address_tag(self_.id, self_.boot)) return;
  const member_row* sender = members_.find(m.sender);
  if (sender == nullptr || sender->standing.boot != m.boot || !sender->introduced) {
    ++counters_.dropped_unknown_origin;
    return;  // the reply will be repeated
  }
  take_answer(*sender, m.question, m.answers ? &m.payload : nullptr);
  datagram_writer writer = begin_datagram(reply_receipt{.question = m.question, .answers = m.answers});
  send_datagram(from, writer, out);
}

// ---- being asked ----

bool core::is_for_us(const event_record& record) const {
  return record.question == nullptr || is_asked(*record.question, shorten(self_.id), facts_->tags);
}

void core::on_direct_query(const direct_query& m, time_point now, effects_type& out) {
  const member_row* sender = members_.find(m.sender);
  if (phase_ != phase::running || m.addressee != address_tag(self_.id, self_.boot)) return;
  if (sender == nullptr || sender->standing.boot != m.boot || !sender->introduced) {
    ++counters_.dropped_unknown_origin;
    return;  // the query will be repeated
  }
  if (queries_.heard_count() >= queries_heard_max) {
    ++counters_.dropped_over_limit;
    return;
  }
  if (messages_.with(sender->key, m.boot).queries_seen.see(m.number - direct_queries_from) !=
      seen_numbers::sight::fresh) {
    ++counters_.messages_duplicate;
    return;
  }
  user_events_.hear_time(m.lamport);
  membership::query asked{.origin = sender->key,
                          .topic = m.topic,
                          .payload = m.payload,
                          .lamport = m.lamport,
                          .number = m.number,
                          .timeout = std::chrono::milliseconds{m.timeout_ms}};
  if (hear_query(asked, now)) out.deliver(std::move(asked));
}

/// Returns false if the query is not delivered to the application, because too many already wait for an answer.
bool core::hear_query(const membership::query& asked, time_point now) {
  const member_row* asker = members_.find(asked.origin);
  if (phase_ != phase::running || asker == nullptr) return false;
  const bool taken = queries_.add({.asker = asked.origin,
                                   .boot = asker->standing.boot,
                                   .number = asked.number,
                                   .deadline = now + asked.timeout,
                                   .answer = std::nullopt,
                                   .say_at = now});
  ++(taken ? counters_.queries_heard : counters_.dropped_over_limit);
  return taken;
}

std::error_code core::answer(const node_id& asker_id, std::uint64_t number, bytes payload, time_point now,
                             effects_type& out) {
  if (phase_ == phase::idle) return errc::not_running;
  if (phase_ != phase::running) return errc::has_left;
  if (payload.size() > config_.message_size_max) return errc::too_large;
  heard_query* heard = queries_.find(asker_id, number);
  if (heard == nullptr) return errc::timed_out;
  if (heard->answer) return errc::invalid_argument;
  const member_row* asker = members_.find(asker_id);
  if (asker == nullptr || asker->standing.boot != heard->boot || asker->standing.state == member_state::left) {
    return errc::unknown_member;
  }
  // Over a stream, if no datagram with the answer is sure to arrive.
  const std::size_t size = detail::datagram_header_size + reply_overhead_max + payload.size();
  if (size > safe_size() || (asker->present() && !takes_datagrams(*asker))) {
    if (!asker->present()) return errc::unknown_member;
    const auto error = post_to(*asker, {.call = 0,
                                        .number = 0,
                                        .question = number,
                                        .topic = {},
                                        .payload = std::move(payload),
                                        .deadline = heard->deadline,
                                        .said = 0});
    if (error) return error;
    queries_.forget(asker_id, number);
  } else {
    heard->answer = std::move(payload);
    heard->say_at = now;
  }
  ++counters_.answers_sent;
  finish_input(now, out);
  return {};
}

/// Runs after every input: sends the replies that are due, and repeats those without a receipt.
void core::tend_queries(time_point now, effects_type& out) {
  queries_.expire(now);
  for (open_query& q : queries_.open_ones()) {
    if (q.say_at && *q.say_at <= now) repeat_direct_query(q, now, out);
  }
  for (heard_query& q : queries_.heard()) {
    if (!q.say_at || *q.say_at > now) continue;
    q.say_at = now + config_.gossip_interval;
    if (!budget_.allows_events(config_.datagram_max)) continue;
    const member_row* asker = members_.find(q.asker);
    if (asker == nullptr || asker->standing.boot != q.boot || asker->standing.state == member_state::left) {
      q.say_at.reset();
      continue;
    }
    if (!asker->present()) continue;  // perhaps only unreachable: replies when it is back, if the query still runs
    datagram_writer writer = begin_datagram(reply{.sender = shorten(self_.id),
                                                  .boot = self_.boot,
                                                  .addressee = asker->tag(),
                                                  .question = q.number,
                                                  .answers = q.answer.has_value(),
                                                  .payload = q.answer.value_or(bytes{})});
    send_datagram(asker->at(), writer, out);
  }
}

void core::on_reply_receipt(const endpoint& from, const reply_receipt& m) {
  const member_row* asker = members_.present_at(from);
  heard_query* heard = asker == nullptr ? nullptr : queries_.find(asker->key, m.question);
  if (heard == nullptr || heard->answer.has_value() != m.answers) return;
  if (m.answers) return queries_.forget(asker->key, m.question);
  heard->say_at.reset();
}

}  // namespace artillery::membership
