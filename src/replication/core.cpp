#include "replication/core.hpp"

#include <algorithm>
#include <chrono>
#include <span>
#include <variant>

#include "base/assert.hpp"
#include "base/codec/wire.hpp"
#include "base/deadline.hpp"
#include "replication/chain/series_write.hpp"
#include "replication/model/log_window.hpp"
#include "replication/mutant.hpp"
#include "replication/store/store_failure.hpp"
#include "replication/views/epoch_layout.hpp"
#include "replication/views/next_view.hpp"

namespace artillery::replication {

namespace {

constexpr duration load_step_pause = std::chrono::microseconds{100};

replica_config with_allowed_silence(replica_config config) {
  config.silence_max = silence_allowed(config.silence_max, config.value_size_max);
  return config;
}

/// Whether a frame belongs to a read or a write. Its handler must then report any need for upkeep itself.
constexpr bool is_plain(frame_kind kind) noexcept {
  using enum frame_kind;
  return kind == write || kind == write_reply || kind == append || kind == durable || kind == committed ||
         kind == ack || kind == read || kind == query || kind == watermark_query || kind == watermark_reply;
}

}  // namespace

std::error_code core::check(const replica_config& config) {
  return config.validate().empty() ? std::error_code{} : make_error_code(errc::invalid_configuration);
}

core::core(const replica_config& config, detail::random random, storage where)
    : config_{with_allowed_silence(config)},
      cluster_{detail::cluster_tag(config.cluster)},
      random_{random},
      place_{config.self},
      ledger_{config_, random_},
      persistence_{where},
      links_{config_, random_.next()},
      settings_{config_, where},
      reads_{config.waiting_reads_max},
      authority_{config_},
      reconfiguration_{config_} {}

replica_step core::make_step(const step_context& given) noexcept {
  upkeep_.note_change();
  return make_plain_step(given);
}

replica_step core::make_plain_step(const step_context& given) noexcept {
  return {given, config_, place_, counters_, random_, scratch_, cluster_};
}

read_step core::for_reads(const replica_step& step) noexcept {
  return {step, ledger_, opening(), links_, authority_};
}

write_step core::for_writes(const replica_step& step) noexcept {
  return {step, ledger_, links_, persistence_, settings_.limits(feeds_, place_)};
}

// --- frames ---

void core::receive(const connection& from, const bytes& frame, const step_context& given) {
  const replica_step step = make_plain_step(given);
  if (from.outgoing()) {
    outgoing_link* link = opened(from.number);
    if (link == nullptr || !link->open()) upkeep_.note_change();
    if (link == nullptr) return calls_.receive(from, frame, caller_step::of(step));  // or closed by this side
    link->heard(step.now);
    if (!link->open()) return welcomed(*link, from.certified, frame, step);
  } else if (links_.heard(from.number, step.now) == nullptr) {
    upkeep_.note_change();
    if (callers_.has(from.number)) return callers_.receive(from.number, frame, attached_.absence(), step);
    return greet(from, frame, step);
  }
  const auto header = decode_header(frame);
  if (!header) return malformed(from, step);
  if (!is_plain(header->kind) && !mutant(mutation::upkeep_misses_frames)) upkeep_.note_change();
  dispatch_in_order(*header, from, frame, step);
}

void core::dispatch(const frame_header& header, const connection& from, const bytes& frame, const replica_step& step) {
  switch (header.kind) {
    case frame_kind::read:
    case frame_kind::query: return handle_read(from, header, frame, step);
    case frame_kind::write: return handle_write(from, header, frame, step);
    case frame_kind::listen: return handle_listen(from, frame, step);
    case frame_kind::view_request:
      if (header.epoch == place_.epoch()) detector_.probes().note_waiting_client();
      encode_view(scratch_, place_.view().epoch, place_.view());
      return step.send_encoded(from.number);
    case frame_kind::ping: return step.send_bare(from.number, frame_kind::pong, padding_of(frame));
    case frame_kind::pong:
      feeds_.on_pong(from.number, step.now);
      return detector_.health().note_pong(from, links_, step);
    case frame_kind::settings: return handle_settings(from, frame, step);
    default: break;
  }
  // R3. A link lives in one epoch only, unless it carries a checkpoint: committed data is true in every epoch.
  if (header.epoch != place_.epoch() && !mutant(mutation::takes_other_epochs)) {
    if (!carries_checkpoint(from.number)) {
      ++counters_.refused_epoch;
      return drop(from, step);
    }
    authority_.on_later_epoch(header.epoch, step);
  }
  switch (header.kind) {
    case frame_kind::append: return handle_append(from, header, frame, step);
    case frame_kind::ack: return handle_ack(from, frame, step);
    case frame_kind::watermark_query: return handle_watermark_query(from, frame, step);
    case frame_kind::watermark_reply: return handle_watermark_reply(from, frame, step);
    case frame_kind::checkpoint: return handle_checkpoint(from, frame, step);
    case frame_kind::position: return handle_position(from, header, frame, step);
    case frame_kind::committed: return handle_committed(from, frame, step);
    case frame_kind::lapsed: return handle_lapsed(from, step);
    case frame_kind::probe:
      return is_client(from) ? malformed(from, step) : replies_.on_probe(from.number, persistence_, step);
    case frame_kind::probe_reply: return handle_probe_reply(from, frame, step);
    case frame_kind::durable: return handle_durable(from, frame, step);
    case frame_kind::write_reply: return handle_forwarded_reply(from, frame, step);
    default: return malformed(from, step);  // a frame that only clients receive
  }
}

/// Whether this stream brings the log: that of the predecessor, or that from the tail to a learner.
bool core::is_upstream(const connection& from) const noexcept {
  return from.number == links_.predecessor() || (place_.wants_feed() && from.number == links_.to_tail().number());
}

/// Queues a frame that the store cannot take yet, and all later ones of the same stream. The sender stops when enough
/// is in flight. Only the predecessor or the tail sends such frames. Those of other peers are malformed, and must not
/// replace what waits here.
void core::dispatch_in_order(const frame_header& header, const connection& from, const bytes& frame,
                             const replica_step& step) {
  const bool is_in_order = header.kind == frame_kind::append || header.kind == frame_kind::checkpoint ||
                           header.kind == frame_kind::committed;
  const bool is_expected = is_upstream(from) || mutant(mutation::no_seq_check);
  if (!is_in_order || !is_expected) return dispatch(header, from, frame, step);
  if (untaken_.stream != from.number) untaken_ = {from.number, {}, {}};
  if (!untaken_.frames.empty()) return untaken_.frames.push_back(frame.compact());
  if (!offer_to_store(header, from, frame, step)) untaken_.frames.push_back(frame.compact());
}

/// Dispatches a frame. Returns false if the store could not take it.
bool core::offer_to_store(const frame_header& header, const connection& from, const bytes& frame,
                          const replica_step& step) try {
  if (catch_up_.must_sort_before(header.kind, frame, step)) {
    untaken_.again_at = step.now + load_step_pause;
    return false;
  }
  dispatch(header, from, frame, step);
  return true;
} catch (const store_failure& why) {
  if (header.kind == frame_kind::checkpoint) catch_up_.repeat_part();
  why.why() == store_failure::kind::copying ? ledger_.trouble().waits(step.now) : ledger_.trouble().blocks(step.now);
  untaken_.again_at = step.now + store_retry_pause;
  return false;
}

void core::store_ready(const step_context& given) {
  ledger_.trouble().makes_progress();
  offer_untaken(make_step(given));
}

void core::store_damaged(const step_context& given) {
  if (ledger_.is_damaged()) return;
  ledger_.note_damage();
  upkeep_.note_change();
  // On its next link, a learner asks for a checkpoint.
  if (place_.is_learner() && links_.to_tail().open()) drop_opened(links_.to_tail(), make_step(given));
}

void core::offer_untaken(const replica_step& step) {
  is_again_ = true;
  while (!untaken_.frames.empty()) {
    const connection from = connection::stream(untaken_.stream);
    if (!is_upstream(from)) {
      untaken_.frames.clear();
      break;
    }
    const bytes frame = untaken_.frames.front();
    if (!offer_to_store(decode_header(frame).value(), from, frame, step)) break;
    untaken_.frames.pop_front();
  }
  is_again_ = false;
}

void core::malformed(const connection& from, const replica_step& step) {
  ++counters_.malformed;
  drop(from, step);
}

void core::damaged(const connection& from, const replica_step& step) {
  ++counters_.checksum_mismatches;
  drop(from, step);
}

// --- writes: records down the chain, watermarks up ---

void core::handle_write(const connection& from, const frame_header& header, const bytes& frame,
                        const replica_step& step) {
  auto request = decode_write_request(frame);
  if (!request || (links_.find(from.number) == nullptr && !links_.is_successor(from.number, place_)))
    return malformed(from, step);
  const asker who{from.number, request->request};
  if (from.certified.role == certified_role::observer)
    return step.send(who.stream, write_reply{.request = who.request, .status = reply_status::invalid, .result = {}});
  authority_.on_later_epoch(header.epoch, step);
  if (!poll_held_writes(step)) return take_write(from, header.epoch, *request, step);
  if (held_.hold(from, frame, config_)) return;
  ++counters_.refused_busy;
  step.send(who.stream, write_reply{.request = who.request, .status = reply_status::busy, .result = {}});
}

/// Takes the held writes if their wait is over. Returns whether writes must wait.
bool core::poll_held_writes(const replica_step& step) {
  if (held_.must_wait(authority_.lease().expected_until(), step)) return true;
  if (held_.empty()) return false;
  for (const auto& [from, frame] : held_.release()) {
    if (links_.find(from.number) == nullptr && !links_.is_successor(from.number, place_)) continue;
    write_request request = decode_write_request(frame).value();
    take_write(from, decode_header(frame).value().epoch, request, step);
  }
  return false;
}

void core::take_write(const connection& from, std::uint64_t epoch, write_request& request, const replica_step& step) {
  const asker who{from.number, request.request};
  const write_step writing = for_writes(step);
  const write_verdict verdict = writes_.receive(who, epoch, request, writing);
  // An only replica has no acknowledgement to delay.
  const bool needs_record = verdict == write_verdict::fresh || verdict == write_verdict::series;
  if (needs_record && feeds_.throttled(log().last_seq()) < log().last_seq())
    return write_path::refuse(who, reply_status::busy, writing);
  switch (verdict) {
    case write_verdict::handled: return;
    case write_verdict::damaged: return damaged(from, step);
    case write_verdict::fresh: return write(who, request, writing);
    case write_verdict::series: return write_series(who, request, writing);
    case write_verdict::session:
      if (auto next = write_path::evaluate_session(who, request, writing)) append(std::move(*next), {who}, step);
  }
}

void core::write(const asker& who, write_request& request, const write_step& step) {
  const bytes key = request.key;
  try {
    record next;
    if (const reply_status status = write_path::evaluate(request, next, step); status != reply_status::ok)
      return write_path::refuse(who, status, step);
    if (request.is_acked_by_head || mutant(mutation::commit_before_tail) ||
        (mutant(mutation::failed_condition_answered_early) && !next.result.applied)) {
      const record answer{.result = next.result, .effects = {}, .outcome = next.outcome};
      append(std::move(next), {}, step);
      write_path::answer(who, answer, step);
    } else {
      append(std::move(next), {who}, step);
    }
    ++counters_.writes;
  } catch (const store_failure& why) {
    write_path::refuse(who, write_path::store_failed(key, why, step), step);
  }
}

void core::write_series(const asker& who, const write_request& request, const write_step& step) {
  series_write series{request};
  try {
    for (;;) {
      record next;
      if (!series.evaluate_next(next, step)) break;
      append(std::move(next), {}, step);
      series.appended();
      ++counters_.writes;
    }
  } catch (const store_failure& why) {
    series.store_failed(why, step);
  }
  series.answer(who, step);
}

void core::handle_listen(const connection& from, const bytes& frame, const replica_step& step) {
  const auto request = decode_listen(frame);
  if (!request || !is_client(from)) return malformed(from, step);
  answers_.listen(from.number, request->session);
}

void core::poll_expiry(const replica_step& step) {
  const auto due = writes_.expiry_due_at(ledger_, place_);
  if (!due || step.now < *due) return;
  try {
    auto next = writes_.next_expiry(for_writes(step));
    if (!next) return;
    const auto expired = std::count_if(next->effects.begin(), next->effects.end(),
                                       [](const object_effect& each) { return each.cause() == change::kind::expire; });
    append(std::move(*next), {}, step);
    counters_.expired_objects += static_cast<std::uint64_t>(expired);
    writes_.expiry_appended(step.now);
  } catch (const store_failure&) {  // NOLINT(bugprone-empty-catch): the driver logs it, and the record is tried again
  }
}

void core::handle_append(const connection& from, const frame_header& header, const bytes& frame,
                         const replica_step& step) {
  const bool feeds_me = place_.is_learner() && from.number == links_.to_tail().number();
  if (from.number != links_.predecessor() && !feeds_me && !mutant(mutation::no_seq_check)) return malformed(from, step);
  if (feeds_me && !space_.takes(frame.size(), persistence_, step)) return drop(from, step);
  auto records = decode_append(frame, value_size_in_log_max(config_), std::move(arrived_), step.direct != nullptr);
  if (!records) return malformed(from, step);
  if (feeds_me && !ledger_.is_whole())
    return act_on(catch_up_.on_records(*records, ledger_, persistence_, step), from, step);
  if (feeds_me) catch_up_.follow_tail(persistence_, step);
  if (!records->empty()) pipeline_.note_records(records->back().seq, header.flags);
  std::size_t prefetched = 0;
  for (std::size_t i = 0; i < records->size(); ++i) {
    if (i == prefetched && step.direct != nullptr) prefetched += step.direct->prefetch(std::span{*records}.subspan(i));
    record& next = (*records)[i];
    if (is_again_ && next.seq <= log().last_seq()) continue;  // taken before the store failed
    // A learner may lack the value that a suffix was made for: see `disk_feed::take`.
    if (!ledger_.admit(next, step)) return feeds_me && has_appends(next) ? drop(from, step) : damaged(from, step);
    // R4: take only the very next record, from the predecessor, in this epoch. Missing records are sent again over a
    // new link.
    if (mutant(mutation::no_seq_check)) next.seq = log().last_seq() + 1;
    if (next.seq != log().last_seq() + 1) return malformed(from, step);
    ++counters_.appended_records;
    append(std::move(next), {}, step);
  }
  records->clear();
  arrived_ = *std::move(records);
}

/// Takes the next record, at any replica or learner. `flush` sends it on.
void core::append(record&& next, detail::short_list<asker> waiting, const replica_step& step) {
  const std::uint64_t seq = next.seq;
  const bool commits = tail_.commits_on_arrival(place_);
  upkeep_.note_usage();
  const bool passes = ledger_.apply(next, commits, step);
  authority_.note_record(step);
  if (persistence_.disk().on_disk()) persistence_.persist(next, ledger_.commit(), step);
  if (passes) {
    ledger_.pass(next);
    note_committed(next, step);
    for (const asker& who : waiting) write_path::answer(who, next, step);
    return;
  }
  if (mutant(mutation::tail_answers_on_arrival) && !commits) answers_.note_committed(next, place_);
  ledger_.append({.record = std::move(next), .arrived = step.now, .waiting = std::move(waiting)});
  if (commits) return commit_to(seq, step);
  if (!persistence_.disk().on_disk()) commit_durable(step);  // no report of a disk follows
}

void core::commit_to(std::uint64_t watermark, const replica_step& step) {
  if (watermark <= ledger_.commit()) return;
  ARTILLERY_INVARIANT(watermark <= log().last_seq());
  pipeline_.note_progress(step.now);
  upkeep_.note_usage();
  std::uint64_t prefetched = ledger_.commit();
  while (ledger_.commit() < watermark) {
    if (ledger_.commit() == prefetched && step.direct != nullptr)
      prefetched = ledger_.prefetch_commits(watermark, *step.direct);
    pipeline_.release(log().front().record);
    const auto [next, arrived, waiting] = ledger_.commit_next(watermark, step);
    for (const asker& who : waiting) {
      if (!write_path::is_settled(who, next, ledger_, links_)) write_path::answer(who, next, step);
    }
    note_committed(next, step);
  }
}

void core::note_committed(const record& next, const replica_step& step) {
  answers_.note_committed(next, place_);
  if (backup_.is_under_way()) backup_.add(next, step);
  watches_.note_committed(next, step);
  if (!attached_.is_attached()) return;
  if (const auto bounds = window_after(next)) step.out.log_committed(*bounds, batch_appended_by(next));
}

void core::commit_durable(const replica_step& step) {
  if (!place_.waits_for_disks() || !place_.is_tail()) return;
  if (tail_.is_due(step)) return open(step);
  if (opening().commits()) commit_to(persistence_.committable(ledger_, place_), step);
}

void core::handle_ack(const connection& from, const bytes& frame, const replica_step& step) {
  const auto ack = decode_ack(frame);
  if (!ack || !place_.has_successor() || from.number != links_.successor().number() ||
      ack->watermark > pipeline_.sent()) {
    return malformed(from, step);
  }
  if (ack->tail_opened) place_.note_tail_opened();
  if (ack->is_head_told) pipeline_.note_head_told(ack->watermark);
  commit_to(ack->watermark, step);
}

void core::handle_committed(const connection& from, const bytes& frame, const replica_step& step) {
  const auto watermark = decode_committed(frame);
  const bool may_be_told = place_.is_learner() || (place_.is_head() && has_tail_link());
  if (!watermark || !may_be_told || from.number != links_.to_tail().number() || *watermark > log().last_seq()) {
    return malformed(from, step);
  }
  if (place_.is_head() && mutant(mutation::notice_beyond_commit)) return commit_to(pipeline_.sent(), step);
  // R5. The head keeps what it may still have to send, such as the records of an earlier epoch before the welcome.
  if (place_.is_head()) return commit_to(std::min(*watermark, pipeline_.sent()), step);
  catch_up_.follow_tail(persistence_, step);
  commit_to(*watermark, step);
}

void core::handle_durable(const connection& from, const bytes& frame, const replica_step& step) {
  const auto seq = decode_durable(frame);
  if (!seq || from.number != links_.predecessor()) return malformed(from, step);
  persistence_.told_from_above(*seq);
  commit_durable(step);
}

void core::handle_forwarded_reply(const connection& from, const bytes& frame, const replica_step& step) {
  auto reply = decode_write_reply(frame);
  if (!reply || from.number != links_.predecessor()) return malformed(from, step);
  writes_.pass_back(*reply, for_writes(step));
}

// --- reads ---

void core::read(request_id request, const bytes& key, const consistency& level, const session_token& after,
                std::optional<time_point> deadline, const step_context& given) {
  if (key.empty() || key.size() > key_size_max) return given.out.answer(request, errc::invalid_argument, {});
  reads_.serve({.who = {0, request}, .key = key, .deadline = deadline}, level, after,
               for_reads(make_plain_step(given)));
}

void core::query(request_id request, std::shared_ptr<const replication::query> asked, const consistency& level,
                 const session_token& after, std::optional<time_point> deadline, const step_context& given) {
  serve_query({.who = {0, request}, .key = {}, .deadline = deadline, .asked = std::move(asked)}, level, after,
              for_reads(make_plain_step(given)));
}

void core::cancel(own_requests which) {
  if (mutant(mutation::cancel_ignored)) return;
  reads_.cancel(which);
  watches_.cancel(which);
}

void core::handle_read(const connection& from, const frame_header& header, const bytes& frame,
                       const replica_step& step) {
  const auto request = decode_read_request(frame);
  if (!request || links_.find(from.number) == nullptr) return malformed(from, step);
  const asker who{from.number, request->request};
  const read_step reading = for_reads(step);
  if (!read_path::admit(who, header.epoch, reading)) return;
  if (request->is_query) {
    auto asked = decode_query(request->key);
    if (!asked) return malformed(from, step);
    return serve_query(
        {.who = who, .key = {}, .deadline = {}, .asked = std::make_shared<replication::query>(*std::move(asked))},
        request->level, request->after, reading);
  }
  const auto key_at = static_cast<std::size_t>(request->key.data() - frame.data());
  reads_.serve({.who = who, .key = frame.slice(key_at, request->key.size()), .deadline = {}}, request->level,
               request->after, reading);
}

void core::serve_query(waiting_read&& read, const consistency& level, const session_token& after,
                       const read_step& step) {
  if (read.asked->what == replication::query::kind::changes) return watches_.begin(std::move(read), branches(), step);
  reads_.serve(std::move(read), level, after, step);
}

void core::handle_watermark_query(const connection& from, const bytes& frame, const replica_step& step) {
  const auto query = decode_watermark_query(frame);
  const accepted_link* asking = links_.find(from.number);
  if (!query || asking == nullptr || asking->role != link_role::reader || !place_.is_tail())
    return malformed(from, step);
  pipeline_.note_query(step.now);
  reads_.send_watermark(from.number, *query, for_reads(step));
}

void core::handle_watermark_reply(const connection& from, const bytes& frame, const replica_step& step) {
  const auto reply = decode_watermark_reply(frame);
  if (!reply || !place_.has_successor() || from.number != links_.to_tail().number() ||
      reply->watermark > log().last_seq()) {
    return malformed(from, step);
  }
  reads_.on_watermark(*reply, for_reads(step));
}

/// Serves what has waited for a lease, once there is one or the time is over.
void core::poll_lease_wait(const replica_step& step) {
  if (authority_.is_lease_awaited()) return;
  read_step reading = for_reads(step);
  reading.has_waited = true;
  reads_.end_lease_wait(reading);
  watches_.end_lease_wait(branches(), reading);
  backup_.end_lease_wait(reading);
}

// --- the replicated log ---

void core::call(request_id request, const endpoint& to, bytes payload, const step_context& given) {
  calls_.call(
      request, to, std::move(payload), [this] { return links_.take_stream_number(); },
      caller_step::of(make_step(given)));
}

void core::reply(std::uint64_t caller, bytes answer, const step_context& given) {
  callers_.reply(caller, std::move(answer), make_step(given));
}

std::size_t core::internal_objects() const noexcept {
  return (ledger_.log_window() ? objects_of_window(*ledger_.log_window()) : 0) + (settings_.size().serial == 0 ? 0 : 1);
}

// --- batches and time ---

bool core::gathers_writes(duration sync_takes, time_point now) noexcept {
  if (place_.is_head() && place_.waits_for_disks() && persistence_.disk().on_disk())
    return gathering_.holds({log().last_seq(), log().size(), log().weight()}, sync_takes, now);
  gathering_ = {};
  return false;
}

void core::flush(const step_context& given, bool keeps_writes) {
  const replica_step step = make_plain_step(given);
  const read_step reading = for_reads(step);
  begin_upkeep(step);
  if (!poll_held_writes(step)) poll_expiry(step);
  if (reads_.has_held_back()) reads_.serve_held_back(reading);
  watches_.flush(branches(), reading);
  links_.note_flush();
  attached_.poll(ledger_, step);
  if (const auto absence = attached_.absence()) callers_.refuse_open(*absence, step);
  reads_.confirm_epoch(authority_, step);
  // A learner proposes no view, and the tail promotes only one that it reaches.
  if (place_.take_outdated_listing()) give_up_place(step);
  if (place_.is_learner()) catch_up_.report_position(links_.to_tail(), ledger_, persistence_.disk(), step);
  if (persistence_.is_copying()) persistence_.continue_copy(ledger_, next_copy_, step);
  if (backup_.is_under_way()) backup_.flush(ledger_, reads_.unconfirmed(), next_copy_, step);
  if (learner_feed* const slowest = feeds_.trim_log(ledger_, config_))
    expel(*slowest, learner_feeds::cause_of_lag(*slowest, step.now), step);
  // A tail slows the writers for a learner by holding back its watermark.
  const bool is_throttled = feeds_.throttled(ledger_.commit()) != ledger_.commit();
  // A writer may call `try_read` next. The other replicas have asked for their leases before the tail did.
  const bool awaits_lease = place_.is_tail() && authority_.is_waking();
  const bool are_answered = answers_.flush(!is_throttled && !awaits_lease && !write_path::lacks_copies(step), step);
  if (!place_.is_replica()) return;

  if (upkeep_.is_due()) update_peers(step);
  if (place_.has_successor()) {
    if (awaits_commits() && pipeline_.demand().note_waiter(ledger_.commit(), step))
      reads_.hurry_tail(links_.to_tail(), step);
    if (!keeps_writes) pipeline_.send_records(ledger_, links_, step);
    if (place_.waits_for_disks()) pipeline_.send_durable(persistence_.durable(ledger_, place_), links_, step);
    reads_.query_tail(links_.to_tail(), step);
  }
  const auto round_at = detector_.probes().next_deadline();
  detector_.probes().poll(reads_.waiting() != 0, {step, ledger_, persistence_, links_, feeds_, authority_});
  if (detector_.probes().next_deadline() != round_at) upkeep_.note_change();
  if (!awaits_lease) pipeline_.acknowledge(feeds_.throttled(ledger_.commit()), are_answered, links_, step);
  pipeline_.report_progress(ledger_, links_, step);
  end_upkeep(step);
}

void core::force_upkeep(const step_context& given) {
  const replica_step step = make_step(given);
  begin_upkeep(step);
  update_peers(step);
  end_upkeep(step);
}

void core::begin_upkeep(const replica_step& step) {
  if (ledger_.has_uncommitted_size() || memory_.has_changed(config_)) upkeep_.note_change();
  upkeep_.begin(step.now);
  if (upkeep_.is_due()) poll_size(step);
  if (upkeep_.take_usage(persistence_.space().is_ample(), step.now)) poll_space(step);
  if (!upkeep_.is_due() || !place_.is_managed()) return;
  poll_promotion(step);
  poll_repair(step);
}

void core::update_peers(const replica_step& step) {
  settings_.spread(links_, feeds_, step);
  for (learner_feed& feed : feeds_) {
    detector_.probes().describe(feed, step);
    if (!learner_feeds::synchronise(feed, opening().commits(), ledger_, next_copy_, step))
      expel(feed, copy_failure::store_failed, step);
  }
  if (!feeds_.empty()) feeds_.send_refusals(step);
  if (!feeds_.empty()) feeds_.measure(ledger_, step);
}

/// Upkeep continues with each flush while a record or the time alone may bring a part its next step.
void core::end_upkeep(const replica_step& step) {
  if (!upkeep_.may_settle() || !feeds_.empty() || persistence_.is_copying()) return;
  const bool is_view_stable = place_.tail_opened() && !place_.is_new_chain() && !authority_.is_proposing() &&
                              !opening().is_frozen() && detector_.is_calm(persistence_, links_, step);
  if (is_view_stable || !place_.is_managed()) upkeep_.settle(upkeep_deadline());
}

bool core::awaits_commits() const noexcept {
  return !watches_.empty() || attached_.is_awaited() || backup_.is_under_way() || reads_.waiting() != 0;
}

void core::expire(const step_context& given) {
  const replica_step step = make_step(given);
  pipeline_.expire(step.now);
  gathering_.expire(step.now);
  if (!untaken_.frames.empty() && untaken_.again_at <= step.now) offer_untaken(step);
  if (place_.is_managed()) poll_view(step);
  if (place_.has_successor()) poll_link(links_.successor(), step);
  if (has_tail_link()) poll_link(links_.to_tail(), step);
  reach_learners(step);
  feeds_.measure(ledger_, step);
  links_.ask_predecessor(step);
  while (const auto silent = links_.next_silent(step.now)) drop(connection::stream(*silent), step);
  for (const std::uint64_t gone : links_.ask_silent_clients(step)) drop(connection::stream(gone), step);
  if (!poll_held_writes(step)) poll_expiry(step);
  watches_.flush(branches(), for_reads(step));
  pipeline_.report_progress(ledger_, links_, step);
  persistence_.expire(ledger_.commit(), step);
  poll_space(step);
  reads_.expire(step);
  attached_.poll(ledger_, step);
  calls_.expire(caller_step::of(step));
  callers_.expire(step);
}

bool core::may_join() const noexcept {
  return copy_pause_.is_over() && space_.may_join(persistence_, place_, config_) &&
         failure_detector::may_join(ledger_, persistence_, attached_, place_, config_);
}

void core::poll_size(const replica_step& step) {
  const chain_size& size = ledger_.update_size();
  if (settings_.note_size(size) && place_.is_replica())
    step.out.deliver({.what = event::kind::resized, .epoch = place_.epoch(), .other = {}, .own = size.replicas});
  config_.replicas_wanted = settings_.replicas_wanted(place_);
  reconfiguration_.want(config_.replicas_wanted);
}

void core::poll_space(const replica_step& step) {
  if (persistence_.space().is_measured()) {
    persistence_.manage_space(ledger_, step);
    space_.poll(persistence_, step);
    persistence_.expect_data(space_.expected_data(persistence_, step));
  }
  copy_pause_.poll(step);
  const bool is_news = settings_.note_space(memory_.poll(space_policy::report(persistence_, place_), step));
  if (is_news || persistence_.is_copying() || persistence_.space().next_deadline()) upkeep_.note_change();
}

void core::poll_view(const replica_step& step) {
  if (!watches_.empty()) authority_.note_use(step);
  authority_.expire(step);
  poll_lease_wait(step);
  const read_step reading = for_reads(step);
  if (reading.is_cut_off()) {
    watches_.wake_all(ledger_.commit());
    reads_.refuse_waiting(reading);
  }
  reads_.expire_epoch_check(backup_, reading);
  if (tail_.is_due(step)) open(step);
  tail_.ask_quiet(authority_, step);
  detector_.breaks().expire(links_, step);
  detector_.probes().poll(reads_.waiting() != 0, {step, ledger_, persistence_, links_, feeds_, authority_});
  poll_restart(step);
  poll_promotion(step);
  poll_repair(step);
  const bool blocks = (persistence_.disk().hangs() && place_.waits_for_disks()) ||
                      ledger_.trouble().lasts(config_.failed_after, step.now);
  detector_.health().send_lapse(authority_.lease(), blocks, links_, step);
  reconfiguration_.settle(restart_.objection(ledger_, step), step);
}

std::optional<time_point> core::next_deadline() const {
  const auto writes_at = held_.next_deadline() ? held_.next_deadline() : writes_.expiry_due_at(ledger_, place_);
  auto next =
      detail::earlier_of(reads_.next_deadline(place_, config_), watches_.next_deadline(), writes_at,
                         persistence_.next_deadline(ledger_.commit()), links_.next_deadline(place_, has_tail_link()),
                         pipeline_.next_deadline(ledger_, links_, place_, config_), attached_.next_deadline(),
                         gathering_.next_deadline(), upkeep_.is_due() ? upkeep_deadline() : upkeep_.deadline());
  if (!untaken_.frames.empty()) next = detail::earlier_of(next, untaken_.again_at);
  if (!place_.is_managed()) return next;
  if (reads_.waiting() > 0 || !watches_.empty())
    next = detail::earlier_of(next, links_.cut_off_at(authority_.lease().expected_until(), place_, config_));
  return detail::earlier_of(next, authority_.next_deadline(place_, config_));
}

/// Returns the earliest of the deadlines that plain reads and writes do not move.
std::optional<time_point> core::upkeep_deadline() const {
  const auto next = detail::earlier_of(feeds_.next_deadline(), space_.next_deadline(), calls_.next_deadline(),
                                       callers_.next_deadline(), memory_.next_deadline(), copy_pause_.next_deadline());
  if (!place_.is_managed()) return next;
  return detail::earlier_of(
      next, detector_.next_deadline(), tail_.next_deadline(persistence_.may_open(ledger_, place_), authority_, place_),
      reconfiguration_.next_deadline(place_), detector_.health().lapse_told_at(authority_.lease(), place_, config_),
      restart_.stands_alone_at(authority_, place_, config_),
      restart_.restarts_at(reconfiguration_.restart_asked_at(), authority_, place_, config_));
}

// --- adopting a view (R2) ---

void core::adopt(const view& chosen, duration lease, time_point asked_at, const step_context& given) {
  const replica_step step = make_step(given);
  ARTILLERY_INVARIANT(chosen.chain == config_.chain && !check_view(chosen));
  ARTILLERY_INVARIANT(place_.view().epoch == 0 && !place_.is_managed());
  if (mutant(mutation::lease_from_answer)) asked_at = step.now;
  put_in_force({.view = chosen, .chosen_in = {}}, step);
  if (place_.is_replica()) authority_.hold_lease(asked_at, lease);
}

void core::move_alone(const endpoint& to, const step_context& given) {
  const replica_step step = make_step(given);
  if (place_.is_managed() || !place_.is_replica() || !place_.has_one_replica() || place_.head().at == to) return;
  view next = place_.view();
  ++next.epoch;
  next.replicas.front().at = to;
  put_in_force({.view = std::move(next), .chosen_in = {}}, step);
  authority_.hold_lease(step.now, duration::max());
}

void core::share_register(const step_context& given) {
  place_.set_private(false);
  if (place_.is_replica()) authority_.begin_lease(make_step(given));
}

void core::start(const endpoint& listens_at, const step_context& given) {
  const replica_step step = make_step(given);
  ARTILLERY_INVARIANT(place_.view().epoch == 0 && !place_.is_managed());
  place_.follow_authority();
  place_.listen_at(listens_at);
  authority_.ask_newest(step);
}

void core::put_in_force(const chosen_view& chosen, const replica_step& step) {
  authority_.begin_epoch(step.now);
  close_member_links(chosen.view, step);
  const own_past past{log().last(), persistence_.stored_epoch(), restart_.alone_epoch()};
  const view_transition from = place_.adopt(chosen, past, step.now);
  ++counters_.views;
  if (place_.is_replica() && ledger_.is_only_in_engine()) catch_up_.give_up_copy(ledger_, persistence_, step);
  if (persistence_.note_branch(from, past, step)) catch_up_.follow_tail(persistence_, step);

  // The order counts: the disk gets the epoch before a link opens, and the tail opens when all other parts are ready.
  persistence_.begin_epoch(ledger_, step);
  ledger_.begin_epoch(step);
  links_.begin_epoch(step);
  settings_.begin_epoch();
  space_.begin_epoch(place_);
  pipeline_.begin_epoch(ledger_, step);
  watches_.begin_epoch(from.was_replica, ledger_);
  detector_.begin_epoch(step);
  reconfiguration_.begin_epoch(from.before, step);
  joins_.begin_epoch(place_);
  feeds_.begin_epoch(links_, step);
  joiner_.begin_epoch();
  catch_up_.begin_epoch();
  restart_.begin_epoch();
  write_path::begin_epoch(for_writes(step));
  if (!from.was_replica) reads_.joined(log().last_seq());
  if (tail_.begin_epoch(from, authority_, step)) open(step);

  if (place_.is_replica()) {
    step.announce(event::kind::serving);
    authority_.begin_lease(step);
  } else {
    become_outsider(from.was_listed, from.before.epoch == 0, step);
  }
  links_.send_view_to_clients(step);
  reads_.begin_epoch(backup_, for_reads(step));
  reconfiguration_.settle(restart_.objection(ledger_, step), step);
}

void core::become_outsider(bool was_listed, bool is_first_view, const replica_step& step) {
  end_backup(errc::not_serving, step);
  write_path::give_up_waiting(for_writes(step));
  const bool is_listed = place_.is_listed_as_replica() || place_.is_listed_as_learner();
  const member* first = nullptr;
  if (place_.is_passive() && (is_listed || mutant(mutation::reopens_when_dropped))) {
    restart_.begin_election(ledger_, step);
    if (restart_.asks_to_be_dropped(place_)) first = &place_.head();
  } else {
    first = joiner_.begin(was_listed, is_first_view, place_, step);
  }
  if (first == nullptr || carries_checkpoint(links_.to_tail().number())) return;
  links_.to_tail() = links_.link_to(*first);  // `tend` directs each attempt
  poll_link(links_.to_tail(), step);
}

void core::begin_anew(std::uint64_t incarnation, const step_context& given) {
  const replica_step step = make_step(given);
  place_.begin_anew(incarnation);
  persistence_.persist(kept_name{incarnation}, step);
  if (mutant(mutation::forgets_when_dropped) && !persistence_.disk().on_disk())
    catch_up_.forget_all(ledger_, persistence_, step);
  // A stream has the same replica at its ends for all its life, so the streams of the old name end.
  for (const std::uint64_t number : links_.streams()) drop(connection::stream(number), step);
  links_.to_tail().close(step.now, random_, step.out);
  replies_.clear();
  tail_.resign();
  feeds_.clear();
  joins_.forget_candidates();
  become_outsider(false, false, step);
  authority_.ask_newest(step);
}

void core::rename(const step_context& given) {
  if (!place_.is_managed() || place_.view().epoch != 0) return;
  place_.remove();
  begin_anew(next_incarnation(), given);
}

void core::forget_view(const step_context& given) {
  const replica_step step = make_step(given);
  if (!place_.is_managed()) return;
  if (place_.is_replica()) {
    // No view of the former authority will remove this replica. So it adopts its view again, as a removed one.
    place_.remove();
    put_in_force({place_.view(), place_.chosen_in()}, step);
    step.announce(event::kind::removed);
  }
  close_member_links({}, step);
  while (links_.accepted().size() != 0) drop(connection::stream(links_.accepted().begin()->key), step);
  calls_.close_all(caller_step::of(step));
  callers_.close_all(step);
  place_.forget_view();
  authority_.forget_view();
  joiner_.forget_view();
  restart_.forget_view();
  reconfiguration_.settle(restart_.objection(ledger_, step), step);
  authority_.ask_newest(step);
}

/// R8: the tail opens, and commits what it holds.
void core::open(const replica_step& step) {
  if (!persistence_.may_open(ledger_, place_)) return;  // `commit_durable` opens later
  tail_.open();
  place_.note_tail_opened();
  if (!mutant(mutation::opens_without_committing)) commit_to(persistence_.committable(ledger_, place_), step);
  if (!persistence_.has_lost_records(ledger_, place_) || !log().empty()) return;
  ledger_.skip_lost_records(place_.view().epoch);
  watches_.restart_history(ledger_.commit());
}

// --- answers of the authority ---

void core::answered(const authority_answer& answer, const step_context& given) {
  const replica_step step = make_step(given);
  std::visit([&](const auto& each) { handle_answer(each, step); }, answer);
}

void core::handle_answer(const authority_view& answer, const replica_step& step) {
  if (!authority_.on_view(answer, step)) return;
  if (answer.newest.view.epoch > place_.view().epoch) {
    put_in_force(answer.newest, step);
  } else if (answer.newest.view.epoch == place_.view().epoch) {
    watches_.none_chosen(answer.id);
    if (authority_.is_unresolved_before(answer.id)) settle_proposal(answer, step);
  }
  authority_.compare_with_heard(step);
}

/// Handles a proposal with an unknown outcome when its epoch turns out to be still in force.
void core::settle_proposal(const authority_view& answer, const replica_step& step) {
  const bool was_to_promote = tail_.promoting().has_value();
  if (!answer.fences && was_to_promote && !mutant(mutation::thaws_unfenced)) {
    // It may still be chosen. Only a newer view rules that out, so propose one without the learner.
    const replica_id learner = *tail_.promoting();
    reconfiguration_.forgive(learner.node);  // no backoff: the proposal has failed, not the learner
    if (auto next = without(place_.view(), {&learner, 1}, place_.tail_opened())) propose(std::move(*next), step);
    return;
  }
  authority_.give_up_proposal(step);
  if (was_to_promote) thaw(step);
}

void core::handle_answer(const authority_cas_done& answer, const replica_step& step) {
  if (!authority_.on_proposed(answer, step)) return;
  if (answer.what == authority_cas_done::outcome::chosen && tail_.promoting()) ++counters_.learners_promoted;
  put_in_force(*answer.now, step);
}

void core::handle_answer(const authority_renewed& answer, const replica_step& step) {
  if (place_.view().leases == lease_mode::none) reads_.on_epoch_confirmed(answer, backup_, for_reads(step));
  authority_.on_renewed(answer, step);
  poll_lease_wait(step);
}

void core::handle_answer(const authority_quieted& answer, const replica_step& step) {
  if (tail_.on_quieted(answer, authority_, step)) open(step);
}

void core::doubt_lease(const step_context& given) {
  if (!authority_client::renews_lease(place_)) return;
  detector_.health().postpone_lapse(given.now + config_.failed_after);
  authority_.begin_lease(make_step(given));
}

void core::note_local_read(const step_context& given) {
  authority_.note_attempt(make_plain_step(given));
}

// --- proposing a view (R1) ---

void core::propose(view next, const replica_step& step) {
  // Any step may end the first epoch, such as one that drops a founder. By way of `syncing`, the chain could not
  // restart by itself after a power failure in between.
  const bool has_first_writes = config_.is_one_of_many && place_.is_new_chain() && next.storage == storage_mode::memory;
  if (has_first_writes && persistence_.disk().on_disk()) next.storage = storage_mode::disk;
  authority_.propose(next, step);
  if (mutant(mutation::adopts_unchosen)) put_in_force({std::move(next), {}}, step);
}

void core::poll_repair(const replica_step& step) {
  if (!place_.follows_views() || !place_.is_replica()) return;
  const bool looks = reconfiguration_.takes_look(step);
  detector_.health().judge_missed(links_, step);
  const detector_step examined{{step, ledger_, persistence_, links_, feeds_, authority_}, settings_, attached_};
  settings_.note_marks(detector_.examine_self(examined));
  if (authority_.is_proposing() || opening().is_frozen() || evict(examined)) return;
  const bool ends_first_epoch = reconfiguration::may_end_first_epoch(links_, step);
  // Not in the first epoch, which ends when every replica has adopted it.
  const bool is_outdated = !place_.is_new_chain() && place_.tail_opened() &&
                           (settings_.next_storage(place_) != place_.view().storage ||
                            reconfiguration::has_dropped_readers(settings_, place_) || attached_.awaits_view(place_));
  const std::optional<replica_id> partner = detector_.breaks().lost_partner(links_, step);
  const bool is_asked = !joins_.candidates().empty() || detector_.health().has_suspects() || partner ||
                        reconfiguration_.has_requests() || ends_first_epoch || is_outdated || place_.has_moved();
  if (!looks && !is_asked) return;
  if (is_asked) upkeep_.note_change();  // the next step may depend on the time alone
  joins_.expire(step.now, config_);
  if (step.now < authority_.propose_at()) return;
  if (auto next = reconfiguration_.asked_step(joins_, place_);
      next && (is_replica(*next, place_.self()) || !failure_detector::is_last_intact(examined)))
    return propose(std::move(*next), step);
  if (auto next = place_.step_after_move()) return propose(std::move(*next), step);
  std::vector<replica_id> failed = detector_.health().failed_members(links_, joins_, step);
  if (partner) failed.push_back(*partner);
  auto next = reconfiguration_.repair_step(std::move(failed), joins_, feeds_, links_, settings_, step);
  const bool admits = next && next->learners.size() > place_.view().learners.size();
  // With a slow voter, each change takes long. A new learner must not delay the removal of a failed replica.
  if (admits && detector_.health().awaits_evidence(step.now)) return;
  // An uncommitted size may end the resize. Nothing would then drop the surplus that a node to keep brings.
  if (admits && ledger_.has_uncommitted_size() && settings_.is_trimming(place_) &&
      !failure_detector::needs_replacement(settings_.marks(place_), step))
    next.reset();
  if (!next) {
    detector_.health().stop_suspecting(links_, step);
    // Every replica has adopted the first epoch. There may be data from the next one on.
    if (!ends_first_epoch && !is_outdated) return;
    if (auto other = in_use(place_.view(), settings_.next_storage(place_))) propose(std::move(*other), step);
    return;
  }
  switch (detector_.judge_drop(*next, joins_, examined)) {
    case drop_verdict::drop: break;
    case drop_verdict::wait: return;
    case drop_verdict::give_way:
      if (auto other = without(place_.view(), {&place_.self(), 1}, place_.tail_opened()))
        propose(std::move(*other), step);
      return;
  }
  // Both take time, so they run side by side.
  const bool is_witnessed = detector_.health().is_witnessed(*next, joins_, step);
  if (detector_.health().may_drop(*next, links_, joins_, step) && is_witnessed) propose(std::move(*next), step);
}

/// Returns whether it has proposed a view.
bool core::evict(const detector_step& step) {
  const std::optional<suspect> found = detector_.next_eviction(step);
  if (!found || step.now < authority_.propose_at()) return false;
  auto next = without(place_.view(), {&found->id, 1}, place_.tail_opened());
  if (!next) return false;
  if (found->reason == eviction_reason::late) detector_.probes().report(found->id, step);
  propose(std::move(*next), step);
  return true;
}

void core::poll_promotion(const replica_step& step) {
  if (!place_.is_tail() || authority_.is_proposing()) return;
  if (!opening().is_frozen() &&
      (step.now < authority_.propose_at() || !tail_.begin_promotion(feeds_, detector_.probes(), ledger_, step)))
    return;
  if (auto next = tail_.promotion(feeds_, place_)) return propose(std::move(*next), step);
  if (tail_.has_waited_in_vain(feeds_, step)) thaw(step);
}

void core::thaw(const replica_step& step) {
  tail_.thaw(step);
  if (opening().commits()) return commit_to(persistence_.committable(ledger_, place_), step);
  if (opening().is_due(step.now)) open(step);
}

void core::poll_restart(const replica_step& step) {
  if (auto next = restart_.stand_alone(authority_, step)) propose(std::move(*next), step);
  const auto due = restart_.restarts_at(reconfiguration_.restart_asked_at(), authority_, place_, config_);
  if (!due || step.now < *due || restart_.objection(ledger_, step)) return;
  // An incomplete copy is useless. So is one that lacks records, if there is a disk: the disk cannot record that.
  if (!ledger_.is_whole() || (persistence_.disk().on_disk() && ledger_.lacks_records()))
    catch_up_.give_up_copy(ledger_, persistence_, step);
  if (auto next = restart_.begin_again(place_, persistence_.disk().on_disk())) return propose(std::move(*next), step);
  authority_.postpone_proposals(step.now + config_.failed_after);
}

void core::change(request_id request, const view_change& what, std::optional<time_point> deadline,
                  const step_context& given) {
  const replica_step step = make_step(given);
  if (!reconfiguration_.request(request, what, deadline, restart_.objection(ledger_, step), step)) return;
  if (what.what == view_change::kind::restart) {
    attached_.check_restart(ledger_, step);
    restart_.ask_all_again();
    links_.to_tail().hurry(step.now);
  }
  if (what.what == view_change::kind::promote) tail_.hurry_promotion(step.now);
  if (what.what == view_change::kind::promote || what.what == view_change::kind::repair) detector_.probes().forgive();
  authority_.hurry_proposals(step.now);
  reconfiguration_.settle(restart_.objection(ledger_, step), step);
}

void core::hint(const node_id& about, peer_hint what, const step_context& given) {
  const replica_step step = make_step(given);
  if (config_.awaits_comparison && about == place_.self().node && place_.is_passive()) {
    if (what == peer_hint::confirmed) return restart_.confirm_copy();
    if (what == peer_hint::failed) return give_up_place(step);
  }
  if (what == peer_hint::confirmed || what == peer_hint::witnessed) return detector_.health().confirm(about, what);
  reconfiguration_.hint(about, what, step.now);
  if (what != peer_hint::doubted) ledger_.note_member(about, what != peer_hint::present);
  if (!place_.is_replica()) return;
  detector_.health().hint(about, what, links_, step);
  if (place_.has_successor() && place_.successor().id.node == about) apply_hint(links_.successor(), what, step);
  if (place_.has_successor() && place_.tail().id.node == about) apply_hint(links_.to_tail(), what, step);
  const bool asks = what != peer_hint::present && links_.predecessor() != 0;
  if (asks && place_.predecessor().id.node == about) links_.doubt_predecessor(step);
}

void core::apply_hint(outgoing_link& link, peer_hint what, const replica_step& step) {
  ++counters_.hints;
  if (what == peer_hint::present) link.hurry(step.now);
  if (what != peer_hint::present && link.open()) link.doubt(step.now);
  poll_link(link, step);
}

void core::handle_probe_reply(const connection& from, const bytes& frame, const replica_step& step) {
  const auto reply = decode_probe_reply(frame);
  if (!reply || is_client(from)) return malformed(from, step);
  detector_.probes().on_reply(from.number, *reply, step.now);
}

void core::handle_lapsed(const connection& from, const replica_step& step) {
  const bool is_successor = place_.has_successor() && from.number == links_.successor().number();
  if (!is_successor && from.number != links_.predecessor()) return malformed(from, step);
  detector_.health().on_lapsed(is_successor, authority_.lease(), persistence_.disk(), step);
}

// --- learners ---

void core::handle_position(const connection& from, const frame_header& header, const bytes& frame,
                           const replica_step& step) {
  const learner_feed* const copying = feeds_.copying_on(from.number);
  const auto position = decode_position(frame);
  if (!position || !feeds_.on_position(from.number, *position, ledger_, step.now)) return malformed(from, step);
  // R3: a stream that has outlived its epoch ends with its checkpoint. The learner gets the rest on a new one.
  const bool has_ended = copying != nullptr && !copying->is_copying();
  if (has_ended && (copying->opened_in != place_.epoch() || copying->opened_in != header.epoch)) drop(from, step);
}

/// Makes the next view leave out the learner. It begins anew after a pause that grows each time.
void core::expel(learner_feed& feed, copy_failure cause, const replica_step& step) {
  learner_feeds::report_abandoned(feed, cause, step);
  ++counters_.learners_expelled;
  feed.lags = true;
  feed.position = 0;
  if (feed.stream != 0) drop(connection::stream(feed.stream), step);
}

/// Connects to the learners that are connected to this tail and have not answered yet. As replicas they must accept
/// connections at their addresses. Otherwise the chain would stop until it drops them again.
void core::reach_learners(const replica_step& step) {
  for (learner_feed& feed : feeds_) {
    if (!feed.is_to_be_reached()) continue;
    poll_link(feed.path, step);
    feeds_.report_if_unreachable(feed, links_, step);
  }
}

/// Returns why a learner must discard its incomplete copy, instead of taking this part.
std::optional<copy_shortage> core::shortage_for(const bytes& part, const replica_step& step) {
  if (ledger_.is_whole()) return std::nullopt;
  if (memory_policy::abandons_copy(step)) return copy_shortage::memory;
  if (space_.abandons_copy(part.size(), persistence_)) return copy_shortage::disk;
  return std::nullopt;
}

void core::handle_checkpoint(const connection& from, const bytes& frame, const replica_step& step) {
  auto part = decode_checkpoint(frame, value_size_in_log_max(config_), step.direct != nullptr);
  if (!part || !place_.is_learner() || from.number != links_.to_tail().number()) return malformed(from, step);
  if (const std::optional<copy_shortage> shortage = shortage_for(frame, step)) {
    copy_pause_.begin(*shortage, step);
    catch_up_.give_up_copy(ledger_, persistence_, step);
    return drop(from, step);
  }
  const checkpoint_verdict verdict = catch_up_.on_checkpoint(*part, settings_.disks(), ledger_, persistence_, step);
  if (verdict != checkpoint_verdict::taken || !ledger_.is_whole()) return act_on(verdict, from, step);
  // If the tail cannot tell the size of its data, only now is it known. A replica without room would stop the writes.
  poll_space(step);
  if (!space_.may_join(persistence_, place_, config_)) drop(from, step);
}

void core::act_on(checkpoint_verdict verdict, const connection& from, const replica_step& step) {
  switch (verdict) {
    case checkpoint_verdict::taken: return;
    case checkpoint_verdict::malformed: return malformed(from, step);
    case checkpoint_verdict::damaged: return damaged(from, step);
  }
}

// --- the hello of a peer (R3) ---

void core::greet(const connection& from, const bytes& frame, const replica_step& step) {
  std::error_code error;
  const auto peer = decode_hello(frame, cluster_, error);
  if (error == errc::wrong_cluster) settings_.answer_other_cluster(from, frame, step);
  if (!peer) return malformed(from, step);
  settings_.note_difference({"chain", config_.chain, peer->chain}, peer->from, step);
  if (peer->role != link_role::client) settings_.note_release(peer->from, peer->speaks);
  if (!allows(from.certified, *peer)) {
    settings_.note_difference({"certificate", 0, static_cast<std::uint64_t>(from.certified.role)}, peer->from, step);
    return refuse(from, reply_status::not_serving, *peer, step);
  }
  if (const auto objection = objection_to(*peer, step)) return refuse(from, *objection, *peer, step);
  if (peer->is_caller()) {
    forget_accepted(from.number, step);  // it no longer waits for its hello
    return callers_.accept(from.number, step);
  }
  const bool learns = peer->role == link_role::learner;
  const std::uint64_t older = learns ? feeds_.find(peer->from)->stream : links_.replaced_by(*peer);
  if (older != 0) drop(connection::stream(older), step);
  if (learns) feeds_.connected(from.number, *peer, step.now);
  links_.accept(from.number, *peer, ledger_.commit(), step);
  pipeline_.accepted(from.number, *peer, ledger_.commit(), place_);
  encode(scratch_, cluster_,
         welcome{.status = reply_status::ok,
                 .chain = config_.chain,
                 .epoch = place_.view().epoch,
                 .from = place_.self(),
                 .last = log().last(),
                 .commit = ledger_.commit(),
                 .branches = persistence_.branches_for(*peer, place_),
                 .space = learns ? space_policy::demand(*peer, persistence_, ledger_, step) : std::nullopt});
  step.send_encoded(from.number);
  // The two ends of a link for queries to the tail may not be neighbours, so there is nothing to compare.
  if (peer->role != link_role::reader) settings_.send_to(from.number, peer->speaks, feeds_, step);
  if (learns) reach_learners(step);
}

/// Returns why a peer's hello is refused, if it is.
std::optional<reply_status> core::objection_to(const hello& peer, const replica_step& step) {
  if (peer.chain == config_.chain && peer.role == link_role::restarted && place_.is_passive() && !place_.is_removed()) {
    authority_.on_later_epoch(peer.epoch, step);
    restart_.election().greeted(peer);
    if (restart_.election().is_urgent()) links_.to_tail().hurry(step.now);
    return reply_status::unsettled;
  }
  // A node that is in no view can still send clients the view in force.
  const bool knows_a_view = place_.is_replica() || (place_.is_managed() && place_.view().epoch != 0);
  if (peer.chain != config_.chain || !knows_a_view) return reply_status::not_serving;
  if (peer.role == link_role::client) {
    if (!has_place_for(peer) && !mutant(mutation::no_client_limit)) return reply_status::busy;
    return std::nullopt;
  }
  authority_.on_later_epoch(peer.epoch, step);
  if (peer.role == link_role::restarted) {
    const bool is_known = is_replica(place_.view(), peer.from) || is_learner(place_.view(), peer.from);
    if (is_known && place_.is_replica() && place_.follows_views()) detector_.health().note_restarted(peer.from.node);
    return reply_status::not_serving;
  }
  if (tail_.note_former_name(peer, step)) open(step);
  const bool other_epoch = peer.epoch != place_.view().epoch && !mutant(mutation::takes_other_epochs);
  // A peer that knows this view and is not in it was in none before under this name: dropped names are not reused.
  const bool is_stranger = peer.role == link_role::learner && !is_learner(place_.view(), peer.from);
  const bool wants_in = is_stranger && !peer.at.is_none();
  if (peer.from.node != place_.self().node) detector_.health().note_answer_of(peer.from.node, step.now);
  if (wants_in) meet_newcomer(peer, step);
  if (other_epoch) return peer.epoch < place_.view().epoch ? reply_status::stale_epoch : reply_status::not_serving;
  const auto is_peer = [&](const replication::member& m) { return same_replica(m.id, peer.from); };
  bool expected = false;
  switch (peer.role) {
    case link_role::predecessor: expected = place_.has_predecessor() && is_peer(place_.predecessor()); break;
    case link_role::reader:
      expected =
          !place_.is_passive() && std::any_of(place_.view().replicas.begin(), place_.view().replicas.end(), is_peer);
      break;
    case link_role::learner: {
      const learner_feed* const feed = feeds_.find(peer.from);
      expected = feed != nullptr && !feed->lags && !peer.at.is_none();
      break;
    }
    case link_role::restarted:
    case link_role::client: break;
  }
  return expected ? std::nullopt : std::optional{reply_status::not_serving};
}

/// Callers have some places of their own, and share those of the clients.
bool core::has_place_for(const hello& client) const noexcept {
  const std::size_t reserved = std::min(callers_.size(), incoming_calls::reserved_streams);
  if (client.is_caller() && reserved < incoming_calls::reserved_streams) return true;
  return links_.clients() + callers_.size() - reserved < config_.clients_max;
}

/// Handles a process that knows this view, is not in it, and asks for a copy.
void core::meet_newcomer(const hello& peer, const replica_step& step) {
  if (!place_.is_managed() || joiner_.meets_rival(peer, detector_.health(), links_, step) || !place_.is_replica())
    return;
  joins_.note_newcomer(peer, step.now, config_);
  if (peer.epoch != place_.view().epoch) return;
  if (place_.is_tail()) return joins_.note_candidate(peer, step.now);
  // The view lists the node of the peer under the name of an earlier process, which has ended.
  const auto is_former = [&](const member& m) {
    return m.id.node == peer.from.node && m.id.incarnation < peer.from.incarnation && peer.former == 0;
  };
  const bool is_listed = std::any_of(place_.view().replicas.begin(), place_.view().replicas.end(), is_former);
  if (is_listed && place_.follows_views()) detector_.health().note_failed(peer.from.node);
}

void core::refuse(const connection& from, reply_status status, const hello& peer, const replica_step& step) {
  ++counters_.refused_epoch;
  const bool is_trusted = peer.chain == config_.chain && allows(from.certified, peer);
  auto branches = is_trusted ? persistence_.branches_for(peer, place_) : std::nullopt;
  const bool compares = is_trusted && peer.role == link_role::restarted && (place_.is_passive() || place_.is_replica());
  const bool tells_log = compares || branches;
  encode(scratch_, cluster_,
         welcome{.status = status,
                 .chain = config_.chain,
                 .epoch = place_.view().epoch,
                 .from = place_.self(),
                 .last = tells_log ? log().last() : version{},
                 .commit = tells_log ? ledger_.known_committed().seq : 0,
                 .branches = std::move(branches),
                 .space = tells_log ? space_policy::demand(peer, persistence_, ledger_, step) : std::nullopt});
  step.send_encoded(from.number);
  drop(from, step);
}

void core::handle_settings(const connection& from, const bytes& frame, const replica_step& step) {
  const auto answer = decode_settings(frame);
  if (!answer) return malformed(from, step);
  settings_.receive(from, *answer, links_, feeds_, step);
}

void core::set_tags(std::map<std::string, std::string> tags, const step_context& given) {
  config_.tags = std::move(tags);
  settings_.spread_tags(links_, feeds_, make_step(given));
}

// --- the answer to this node's hello ---

void core::welcomed(outgoing_link& link, const certified_peer& by, const bytes& frame, const replica_step& step) {
  std::error_code error;
  const auto peer = decode_welcome(frame, cluster_, error);
  if (error == errc::wrong_cluster) settings_.note_difference({"cluster", cluster_, cluster_of(frame)}, {}, step);
  if (!peer) return malformed(link.connection(), step);
  settings_.note_difference({"chain", config_.chain, peer->chain}, peer->from, step);
  if (!may_be(by, peer->from.node)) {
    settings_.note_difference({"certificate", 0, static_cast<std::uint64_t>(by.role)}, peer->from, step);
    return drop_opened(link, step);
  }
  const auto feed = std::find_if(feeds_.begin(), feeds_.end(), [&](const learner_feed& f) { return &f.path == &link; });
  if (feed != feeds_.end()) return feeds_.note_reached(*feed, peer->from, step);
  const replica_id& expected = &link == &links_.successor() ? place_.successor().id : place_.tail().id;
  const bool other_epoch = peer->epoch != place_.view().epoch && !mutant(mutation::takes_other_epochs);
  if (peer->chain == config_.chain) {
    authority_.on_later_epoch(peer->epoch, step);
    restart_.note_answer(*peer, step);
    joiner_.note_answer(peer->from, place_, step);
    if (peer->from.node != self().node) detector_.health().note_answer_of(peer->from.node, step.now);
    settings_.note_release(peer->from, peer->speaks);
    if (restart_.asks_to_be_dropped(place_)) return compare_logs(*peer, step);
  }
  const bool is_expected = peer->chain == config_.chain && !other_epoch && same_replica(peer->from, expected);
  if (is_expected && place_.wants_feed()) {
    catch_up_.compare_with_chain(*peer, ledger_, persistence_, step);
    space_.note_demand(*peer);
    if (!may_join()) return drop_opened(link, step);
  }
  if (peer->status != reply_status::ok || !is_expected) {
    ++counters_.refused_epoch;
    drop_opened(link, step);
    if (peer->epoch < place_.view().epoch) retry_soon(link, step);
    return;
  }
  if (&link == &links_.successor()) return reconcile(*peer, step);
  // A tail that lacks committed records has lost its copy, and knows no watermark. Commits since the hello do not
  // count: their acknowledgements take another stream, and may have overtaken the welcome.
  if (!place_.wants_feed() && peer->last.seq < commit_at_hello_) {
    if (place_.follows_views()) detector_.health().note_failed(peer->from.node);
    return drop_opened(link, step);
  }
  links_.tail_welcomed(peer->speaks);
  if (!place_.wants_feed()) return;
  settings_.send_to(link.number(), peer->speaks, feeds_, step);
  catch_up_.begin(*peer, ledger_, persistence_, step);
  if (space_.begin_learning(persistence_) || (ledger_.is_damaged() && !mutant(mutation::keeps_damaged_store)))
    catch_up::ask_for_checkpoint(link.number(), step);
}

void core::reconcile(const welcome& peer, const replica_step& step) {
  // The successor has lost its copy, which an earlier process of its name held. It is replaced.
  if (place_.follows_views() && peer.last.seq < log().committed().seq) {
    detector_.health().note_failed(peer.from.node);
    return drop_opened(links_.successor(), step);
  }
  if (!pipeline_.reconcile(peer, ledger_, step)) return drop_opened(links_.successor(), step);
  links_.successor_welcomed(peer.speaks);
  settings_.successor_welcomed(peer.speaks);
  settings_.send_to(links_.successor().number(), peer.speaks, feeds_, step);
  pipeline_.resume(peer, ledger_, step);
  if (pipeline_.is_refused() && place_.follows_views()) detector_.health().note_failed(peer.from.node);
  commit_to(peer.commit, step);
}

/// Another replica has answered this passive one.
void core::compare_logs(const welcome& peer, const replica_step& step) {
  ++counters_.refused_epoch;
  restart_.election().answered(peer, step.now);
  drop_opened(links_.to_tail(), step);
  if (restart_.election().is_urgent()) links_.to_tail().hurry(step.now);
  if (restart_.is_proven_damaged(peer, authority_, place_)) give_up_place(step);
}

/// The chain must not continue with this member as the view lists it. It joins again under a new name.
void core::give_up_place(const replica_step& step) {
  place_.end_passivity();
  place_.remove();
  step.announce(event::kind::removed);
}

/// Records that this node tried to join over this link and got no answer.
void core::note_unanswered(const outgoing_link& link, const replica_step& step) {
  if (restart_.asks_to_be_dropped(place_)) restart_.election().attempt_ended(step.now);
  // A learner that has restarted stays listed for as long as no replica is there to drop it.
  const bool is_outside =
      place_.wants_feed() || (restart_.asks_to_be_dropped(place_) && !place_.is_listed_as_replica());
  if (!is_outside || link.open()) return;
  if (joiner_.gives_up_on_rival(place_, step) || !reconfiguration_.restart_asked_at()) return;
  restart_.note_unanswered(link.to());
  authority_.postpone_proposals(step.now + duration{1});  // this step has no further look at the restart
}

// --- links ---

bool core::has_tail_link() const noexcept {
  return place_.has_successor() || place_.wants_feed() || restart_.asks_to_be_dropped(place_) ||
         detector_.health().asks_predecessor(place_);
}

outgoing_link* core::opened(std::uint64_t number) noexcept {
  if (number == 0) return nullptr;
  if (place_.has_successor() && links_.successor().number() == number) return &links_.successor();
  for (learner_feed& feed : feeds_) {
    if (feed.path.number() == number) return &feed.path;
  }
  return has_tail_link() && links_.to_tail().number() == number ? &links_.to_tail() : nullptr;
}

void core::link(const connection& which, link_state state, const step_context& given) {
  const replica_step step = make_step(given);
  outgoing_link* link = which.outgoing() ? opened(which.number) : nullptr;
  if (state == link_state::down)
    detector_.breaks().on_down(which.number, authority_.detection_beat(step), links_, step);
  if (link == nullptr) {
    if (state == link_state::up && !which.outgoing()) links_.await_hello(which.number, step.now, which.peer);
    if (state == link_state::down) forget_accepted(which.number, step);
    if (accepted_link* const peer = links_.find(which.number)) peer->is_congested = state == link_state::congested;
    calls_.link_changed(which.number, state, caller_step::of(step));
    return feeds_.link_changed(which.number, state);
  }
  const bool was_open = link->open();
  switch (state) {
    case link_state::up:
      if (link == &links_.to_tail()) commit_at_hello_ = log().committed().seq;
      return links_.send_hello(*link, may_join(), step);
    case link_state::down:
      forget_opened(*link, step);
      link->lost(step.now, random_);
      if (was_open) retry_soon(*link, step);
      return;
    case link_state::congested: return link->set_congested(true);
    case link_state::writable: return link->set_congested(false);
  }
}

void core::not_opened(const connection& which, const step_context& given) {
  links_.note_shortage(given.now);
  link(which, link_state::down, given);
}

void core::transfer(const connection& which, artillery::transfer what, const step_context& given) {
  const replica_step step = make_step(given);
  if (mutant(mutation::long_frames_are_silence)) return;
  calls_.note_progress(which.number, step.now);
  callers_.note_progress(which.number, step.now);
  const bool arrives = what == artillery::transfer::arriving;
  time_point* reassured_at = nullptr;
  if (which.outgoing()) {
    outgoing_link* const link = opened(which.number);
    if (link == nullptr) return;
    link->heard(step.now);
    // Nothing can be committed meanwhile, but the chain has not stopped.
    if (link == &links_.successor() && !arrives) pipeline_.note_progress(step.now);
    if (link->open()) reassured_at = &link->reassured_at();
  } else if (accepted_link* const peer = links_.heard(which.number, step.now)) {
    reassured_at = &peer->reassured_at;
  }
  if (!arrives || reassured_at == nullptr || !reassurance_due(*reassured_at, step.now)) return;
  step.send_bare(which.number, frame_kind::pong);
}

void core::poll_link(outgoing_link& link, const replica_step& step) {
  switch (link.due(step.now, true)) {
    case outgoing_link::action::none: return;
    case outgoing_link::action::connect:
      if (&link == &links_.to_tail() && place_.wants_feed()) {
        const member* const for_restart = reconfiguration_.restart_asked_at() ? restart_.still_to_ask(place_) : nullptr;
        link.redirect(joiner_.next_target(for_restart, place_));
      }
      if (&link == &links_.to_tail() && restart_.asks_to_be_dropped(place_))
        link.redirect(restart_.election().ask_next());
      return links_.connect(link, step);
    case outgoing_link::action::probe: link.probed(step.now); return step.send_bare(link.number(), frame_kind::ping);
    case outgoing_link::action::close: return drop_opened(link, step);
  }
}

/// Opens a link between replicas again almost at once, since writes wait for it. Not if it has been down for a beat.
void core::retry_soon(outgoing_link& link, const replica_step& step) {
  if (!place_.follows_views() || !place_.has_successor()) return;
  const duration beat = std::min(authority_.detection_beat(step), config_.failed_after);
  if (link.down_since() > step.now - beat)
    link.retry_without_backoff(step.now + std::min(beat / 16, config_.reconnect_min));
}

void core::drop(const connection& which, const replica_step& step) {
  if (outgoing_link* link = opened(which.number)) return drop_opened(*link, step);
  step.out.close(which.number);
  forget_accepted(which.number, step);
}

void core::drop_opened(outgoing_link& link, const replica_step& step) {
  forget_opened(link, step);
  link.close(step.now, random_, step.out);
}

void core::forget_opened(const outgoing_link& link, const replica_step& step) {
  upkeep_.note_change();
  ++counters_.links_lost;
  replies_.forget(link.number());
  if (&link == &links_.successor()) writes_.forget(link.number(), ledger_, place_);
  if (&link != &links_.to_tail()) return;
  note_unanswered(link, step);
  reads_.tail_link_lost();
}

void core::forget_accepted(std::uint64_t number, const replica_step& step) {
  upkeep_.note_change();
  const bool was_predecessor = number == links_.predecessor();
  const auto ended = links_.remove(number, step.now);
  if (!ended) return callers_.forget(number);
  if (ended->role == link_role::learner) feeds_.lost(*ended, step);
  if (was_predecessor) writes_.give_up_forwarded(for_writes(step));
  replies_.forget(number);
  reads_.forget(number);
  watches_.forget(number);
  answers_.forget(number);
  writes_.forget(number, ledger_, place_);
}

/// Whether a checkpoint is under way on this stream, in either direction.
bool core::carries_checkpoint(std::uint64_t stream) const noexcept {
  if (!place_.is_learner()) return feeds_.copying_on(stream) != nullptr;
  return !ledger_.is_whole() && links_.to_tail().open() && links_.to_tail().number() == stream;
}

/// Links between replicas end with their epoch. Links of clients stay, since each of their requests contains its epoch.
/// So does that of a checkpoint, which may take hours, if both ends keep their roles in the view `next`.
void core::close_member_links(const view& next, const replica_step& step) {
  const auto stays = [&](std::uint64_t stream, const replica_id& learner) {
    return carries_checkpoint(stream) && place_.continues_copy(learner, next);
  };
  if (place_.has_successor()) {
    writes_.forget(links_.successor().number(), ledger_, place_);
    links_.successor().close(step.now, random_, step.out);
  }
  if (has_tail_link() && !stays(links_.to_tail().number(), self())) links_.to_tail().close(step.now, random_, step.out);
  for (learner_feed& feed : feeds_) feed.path.close(step.now, random_, step.out);
  reads_.tail_link_lost();
  replies_.clear();
  if (mutant(mutation::takes_other_epochs)) return;
  for (const std::uint64_t number : links_.streams()) {
    if (!links_.is_client(number) && !stays(number, links_.find(number)->from)) drop(connection::stream(number), step);
  }
}

// --- the disk, backups, and copies of the store ---

void core::restore(restored found, const step_context& given) {
  const replica_step step = make_step(given);
  ARTILLERY_INVARIANT(persistence_.disk().on_disk() && place_.view().epoch == 0 && !place_.is_managed());
  place_.become_passive();
  persistence_.restore(found);
  ledger_.restore(found, step);
  restore_records(std::move(found.records), step);
}

void core::restore_records(std::vector<record> next, const step_context& given) {
  ledger_.restore_records(std::move(next), make_step(given));
}

void core::end_restore(const step_context& given) {
  ledger_.end_restore();
  poll_size(make_step(given));
  persistence_.end_restore(ledger_, make_step(given));
}

void core::synced(std::uint64_t items, const step_context& given) {
  const replica_step step = make_plain_step(given);
  persistence_.synced(items);
  commit_durable(step);
  replies_.on_synced(persistence_.disk(), step);
  detector_.probes().on_synced(persistence_.disk(), step.now);
  if (detector_.probes().straggler(persistence_.disk(), place_)) upkeep_.note_change();
}

std::optional<std::uint64_t> core::engine_may_have() const noexcept {
  const bool is_released = persistence_.disk().knows_nothing() || mutant(mutation::engine_cleared_early);
  return is_released ? std::optional{persistence_.disk().synced()} : std::nullopt;
}

bool core::copy_to_disk(const step_context& given) {
  return persistence_.begin_copy(ledger_, make_step(given));
}

std::error_code core::begin_backup(const step_context& given) {
  const std::error_code error = backup_.begin(for_reads(make_step(given)));
  if (!error && place_.view().leases == lease_mode::none) reads_.confirm_backup();
  return error;
}

void core::end_backup(std::error_code why, const step_context& given) {
  reads_.cancel_backup();
  backup_.fail(why, given);
}

void core::copied(copy_id which, copied_range result) {
  if (persistence_.awaits(which)) return persistence_.copied(std::move(result));
  if (backup_.awaits(which)) return backup_.copied(std::move(result));
  feeds_.copied(which, std::move(result));
}

void core::copy_failed(copy_id which, const step_context& given) {
  if (persistence_.awaits(which)) return persistence_.abandon_copy();
  if (backup_.awaits(which)) return end_backup(errc::store_failed, given);
  if (learner_feed* const feed = feeds_.awaiting(which)) expel(*feed, copy_failure::store_failed, make_step(given));
}

void core::log_read(copy_id which, log_batch result) {
  const auto feed = std::ranges::find_if(feeds_, [which](const learner_feed& f) { return f.disk.awaits(which); });
  if (feed != feeds_.end()) feed->disk.take(std::move(result));
}

// --- the state ---

replica_status core::status() const {
  replica_status now{};
  now.chain = config_.chain;
  now.self = self();
  now.epoch = place_.epoch();
  now.role = place_.role();
  now.view = place_.view();
  now.is_passive = place_.is_passive();
  now.is_redundant = catch_up_.is_redundant(place_, persistence_.disk());
  now.short_of_replicas = place_.is_short_of(config_.replicas_min);
  now.stopped = pipeline_.is_stopped();
  now.successor_up = place_.is_tail() || (place_.has_successor() && links_.successor().open());
  now.lease_until = authority_.lease().until();
  now.lease_requested_at = authority_.lease().requested_at();
  now.authority_went_back = authority_.went_back();
  now.tail = tail_.state(place_);
  now.opens_at = opening().opens_at();
  const value_limit takes = settings_.limits(feeds_, place_).takes;
  now.value_size_max = static_cast<std::size_t>(takes.size);
  now.value_size_set_by = takes.set_by;
  now.without_storage = settings_.without_storage();
  now.readmissions = reconfiguration_.readmissions();
  now.accused = detector_.health().accused();
  now.stored_epoch = persistence_.stored_epoch();
  now.restored = place_.view().epoch == 0 && is_epoch_of_restored(now.stored_epoch) ? now.stored_epoch + 1 : 0;
  // A node must not bootstrap an empty chain beside the data of its engine.
  if (ledger_.is_only_in_engine()) now.stored_epoch = std::max(now.stored_epoch, ledger_.known_committed().epoch);
  attached_.describe(ledger_, place_, now);
  ledger_.describe(now);
  detector_.describe(now, ledger_);
  now.stored = persistence_.disk().on_disk() ? persistence_.disk().synced() : now.last;
  watches_.describe(now);
  feeds_.describe(now, ledger_);
  copy_pause_.describe(now, config_);
  for (const candidate& each : joins_.candidates()) now.candidates.push_back(each.who);
  if (!ledger_.is_whole()) catch_up_.describe(now);
  return now;
}

std::uint64_t core::hash(time_point now, detail::state_hash into) const {
  const hash_scope scope{.views = place_.is_managed(),
                         .disks = place_.is_managed() && (persistence_.disk().on_disk() || place_.waits_for_disks())};
  place_.hash(into, now, scope);
  ledger_.hash(into, now, scope);
  links_.hash(into, now, place_, has_tail_link());
  pipeline_.hash(into, now, ledger_, scope);
  if (links_.to_tail().state() == outgoing_link::phase::greeting) into.add(commit_at_hello_);
  writes_.hash(into);
  answers_.hash(into);
  reads_.hash(into, now, scope);
  authority_.hash(into, now, scope);
  tail_.hash(into, now, scope);
  attached_.hash(into, now);
  calls_.hash(into, now);
  callers_.hash(into, now);
  if (!scope.views) return into.value();
  persistence_.hash(into, now, scope);
  space_.hash(into, now);
  copy_pause_.hash(into, now);
  detector_.hash(into, now);
  replies_.hash(into);
  held_.hash(into, now);
  reconfiguration_.hash(into, now);
  joins_.hash(into, now);
  feeds_.hash(into, now);
  joiner_.hash(into, place_);
  catch_up_.hash(into);
  restart_.hash(into, now, scope);
  return into.add(untaken_.frames.size()).value();
}

std::uint64_t core::hash_of(const authority_question& asked) const {
  return authority_.hash_of(asked, reads_.unconfirmed());
}

}  // namespace artillery::replication
