#include <asio/bind_cancellation_slot.hpp>
#include <asio/error.hpp>
#include <atomic>
#include <iterator>
#include <optional>
#include <utility>
#include <vector>

#include "artillery/replication/object_operations.hpp"
#include "net/outlet.hpp"
#include "replication/client/io/composed.hpp"

namespace artillery::replication {

/// The changes of a watch that no call has returned yet.
class unreported_changes {
public:
  explicit unreported_changes(const version& after) : reported_{after}, reached_{after} {}

  void add(query_result&& answer) {
    reached_ = answer.found.as_of;
    if (changes_.empty())
      changes_ = std::move(answer.changes);
    else
      std::move(answer.changes.begin(), answer.changes.end(), std::back_inserter(changes_));
    if (changes_.empty()) reported_ = reached_;
  }
  void fail(std::error_code error, const version& position) { failure_.emplace(error, change_batch{{}, position}); }

  [[nodiscard]] const version& reported() const noexcept { return reported_; }
  [[nodiscard]] const version& reached() const noexcept { return reached_; }

  // --- for the outlet ---
  [[nodiscard]] bool empty() const noexcept { return changes_.empty() && !failure_; }
  [[nodiscard]] change_batch placeholder() const { return {{}, reported_}; }
  [[nodiscard]] net::taken<change_batch> take() {
    if (changes_.empty()) return std::exchange(failure_, {});
    reported_ = reached_;
    return std::pair{std::error_code{}, change_batch{std::exchange(changes_, {}), reported_}};
  }

private:
  version reported_;
  version reached_;  // with `changes_`
  std::vector<change> changes_;
  net::taken<change_batch> failure_;
};

/// The implementation behind a `watch`. While a call waits, it asks for the changes after its position. A query may
/// outlast the call, and bring changes for the next ones. These pass only the outlet. Queries begin and end on the
/// strand.
class watch_binding final : public composed {
public:
  watch_binding(const std::shared_ptr<chain_access>& chain, key_range range, const version& after, const routing& where)
      : composed{chain}, range_{std::move(range)}, where_{where}, changes_{unreported_changes{after}, 1} {}

  void next(detail::completion<changes_signature> done) {
    ++calls_;
    has_timed_out_ = false;
    changes_.read(std::move(done));
    if (begins_query()) on_strand([this] { ask_at(where_); });
  }

  void close() {
    changes_.close(asio::error::operation_aborted);
    on_strand([this] { cancellation_.emit(asio::cancellation_type::all); });
  }

  [[nodiscard]] version position() const {
    return changes_.inspect([](const unreported_changes& known) { return known.reported(); });
  }

private:
  [[nodiscard]] bool begins_query() { return changes_.is_starved() && !is_asking_.exchange(true); }

  void ask_at(const routing& where) {
    asked_at_ = clock::now();
    const bool is_continued = calls_ > 1 || has_waited_;
    const version after = changes_.inspect([](const unreported_changes& known) { return known.reached(); });
    query asked{.what = query::kind::changes, .range = range_, .after = after, .is_continued = is_continued};
    change_receiver early;
    // A replica does not learn that a watch has ended. So a new one gets only one answer.
    if (is_continued) early = [alive = shared_from_this(), this](query_result&& result) { take(std::move(result)); };
    poll(
        std::move(asked), read_options{poll_timeout}.where(where), std::move(early),
        [this](std::error_code error, query_result result) { ended(error, std::move(result)); }, cancellation_.slot());
  }

  /// An error that no call waits for is dropped. The next query meets it again.
  void ended(std::error_code error, query_result result) {
    has_waited_ = has_waited_ || clock::now() - asked_at_ >= std::chrono::seconds{1};
    // A query that was sent again after a lost link is held anew, and may time out on a healthy chain.
    const bool is_first_timeout = error == errc::timed_out && !has_timed_out_.exchange(true);
    // The selected replica lacks these changes. The head may have them.
    const bool asks_head = error == errc::not_head;
    if (!error) {
      take(std::move(result));
    } else if (!is_first_timeout && !asks_head && changes_.is_starved()) {
      changes_.change([&](unreported_changes& known) {
        known.fail(error, error == errc::compacted ? result.found.as_of : known.reported());
      });
    }
    is_asking_ = false;
    if (begins_query()) ask_at(asks_head ? routing::any() : where_);
  }

  void take(query_result&& answer) {
    has_timed_out_ = false;
    changes_.change([&](unreported_changes& known) { known.add(std::move(answer)); });
  }

  const key_range range_;
  const routing where_;

  // used on any thread
  net::outlet<change_batch, unreported_changes> changes_;
  std::atomic<std::uint64_t> calls_{0};
  std::atomic<bool> is_asking_{false};
  std::atomic<bool> has_timed_out_{false};  // the last query

  // used on the strand
  asio::cancellation_signal cancellation_;  // of the query
  time_point asked_at_{};
  bool has_waited_ = false;  // a replica has held one of its queries
};

watch& watch::operator=(watch&& other) noexcept {
  watch moved{std::move(other)};
  std::swap(binding_, moved.binding_);
  return *this;
}

watch::~watch() {
  if (binding_) binding_->close();
}

version watch::position() const {
  return binding_ ? binding_->position() : version{};
}

const asio::any_io_executor& watch::get_executor() const noexcept {
  return binding_->user_executor();
}

void watch::start_next(const std::shared_ptr<watch_binding>& self, detail::completion<changes_signature> done) {
  self->next(std::move(done));
}

watch object_call_detail::make_watch(access chain, key_range range, const version& after, const routing& where) {
  const auto one = narrowed(chain, range);
  return watch{std::make_shared<watch_binding>(one, std::move(range), after, where)};
}

/// A strong read of no objects returns the position after which all later writes come.
void object_call_detail::start_watch(access chain, key_range range, const read_options& options,
                                     completion_with<watch> when_over) {
  if (const objection why = check_range(range)) return when_over(why.error, {});
  if (options.timeout() <= duration{0}) return when_over(errc::invalid_argument, {});
  const asio::cancellation_slot slot = when_over.slot();
  const auto one = narrowed(chain, range);
  auto ended = [weak = std::weak_ptr{one}, range = std::move(range), where = options.where(),
                when_over = std::move(when_over)](std::error_code error, const query_result& now) mutable {
    const auto alive = weak.lock();
    if (error || alive == nullptr) return when_over(error ? error : asio::error::operation_aborted, {});
    when_over({}, make_watch(alive, range, now.found.as_of, where));
  };
  one->run_query(std::make_shared<query>(), strong, options,
                 {asio::bind_cancellation_slot(slot, std::move(ended)), chain->access_executor()});
}

}  // namespace artillery::replication
