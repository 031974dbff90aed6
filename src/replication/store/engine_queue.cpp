#include "replication/store/engine_queue.hpp"

#include <chrono>
#include <cstddef>
#include <optional>
#include <utility>
#include <variant>

#include "replication/mutant.hpp"

namespace artillery::replication {
namespace {

constexpr duration retry_pause = std::chrono::seconds{1};

/// Whether an item says nothing about the replica's data.
bool is_lasting(const kept_item& what) noexcept {
  return std::holds_alternative<kept_name>(what) || std::holds_alternative<kept_epoch>(what);
}

}  // namespace

void engine_queue::keep(const kept_item& what) {
  if (std::holds_alternative<kept_nothing>(what)) {
    has_checkpoint_ = false;
    // The items are counted, so others take the place of those that have lost their meaning.
    for (const kept_item& each : std::exchange(held_, {})) disk_(is_lasting(each) ? each : kept_mark{});
    // A spare gets no other batch, and would find the same objects at each start.
    if (buffer_.was_used() && !buffer_.is_without_log()) buffer_.end_batch_to_sync({}, true);
  }
  if (const auto* checkpoint = std::get_if<kept_checkpoint>(&what)) {
    base_ = checkpoint->base;
    has_checkpoint_ = true;
  }
  const auto* next = std::get_if<kept_record>(&what);
  if (next != nullptr) base_ = next->record.version();  // perhaps between its parts
  const bool begins_anew = next != nullptr && next->record.seq == 1 && !has_checkpoint_ && buffer_.was_used();
  const bool holds =
      begins_anew || (std::holds_alternative<kept_whole>(what) && !mutant(mutation::whole_before_engine));
  if (held_.empty() && !holds) return disk_(what);
  held_.push_back(what);
  if (held_.size() > 1) return;
  buffer_.end_batch_to_sync(begins_anew ? version{} : base_, true);
  waiting_.push_back([this, hold = ++holds_] {
    if (held_.empty() || hold != holds_) return;
    const std::vector<kept_item> items = std::exchange(held_, {});
    disk_(items.front());
    for (std::size_t i = 1; i < items.size(); ++i) keep(items[i]);
  });
}

void engine_queue::sync(const version& newest, std::function<void()> done) {
  buffer_.end_batch_to_sync(newest, false);
  waiting_.push_back(std::move(done));
}

std::shared_ptr<const engine_buffer::batch> engine_queue::end_step(const version& newest,
                                                                   std::optional<std::uint64_t> may_have,
                                                                   time_point now) {
  if (again_at_) {
    if (now < *again_at_) return nullptr;
    again_at_.reset();
    return writing_;
  }
  buffer_.end_step(newest, now);
  if (writing_ != nullptr || !may_have || !buffer_.has_batch(*may_have)) return nullptr;
  writing_ = std::make_shared<const engine_buffer::batch>(buffer_.take_batch());
  if (writing_->syncs) synced_ = std::exchange(waiting_, {});
  return writing_;
}

std::optional<std::uint64_t> engine_queue::reached(std::uint64_t committed) const noexcept {
  if (buffer_.hides_engine()) return std::nullopt;
  if (writing_ == nullptr && !buffer_.has_changes()) return committed;
  return written_in_ == buffer_.life() ? std::optional{written_} : std::nullopt;
}

void engine_queue::written() {
  written_ = writing_->newest.seq;
  written_in_ = writing_->life;
  writing_.reset();
  is_full_ = false;
  for (const std::function<void()>& done : std::exchange(synced_, {})) done();
}

void engine_queue::disk_is_full(time_point now) {
  is_full_ = true;
  retry_later(now);
}

void engine_queue::retry_later(time_point now) {
  again_at_ = now + retry_pause;
}

std::optional<time_point> engine_queue::next_deadline() const noexcept {
  return again_at_ ? again_at_ : buffer_.batch_ends_at();
}

}  // namespace artillery::replication
