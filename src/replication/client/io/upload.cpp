#include <algorithm>
#include <asio/error.hpp>
#include <atomic>
#include <chrono>
#include <mutex>
#include <utility>
#include <vector>

#include "artillery/replication/object_operations.hpp"
#include "replication/client/io/session.hpp"

namespace artillery::replication {

/// The implementation behind an `upload`. Each piece is a write of its own, and only a few are in flight. So the writes
/// of others wait behind these at most.
class upload_binding final : public composed {
public:
  upload_binding(const std::shared_ptr<chain_access>& chain, bytes key, std::optional<std::uint64_t> size,
                 const write_options& options)
      : composed{chain}, key_{std::move(key)}, announced_{size}, options_{options} {}

  void open(detail::completion<object_operations::upload_signature> done) {
    opened_ = std::move(done);
    cancel_by(opened_.slot(), ++calls_);
    on_strand([this] {
      waiting_call_ = 1;
      if (objection why = check_key(key_, expires_after(upload_time_to_live))) return fail(std::move(why));
      send(upload_opening{key_, announced_.value_or(0)}, write_options{options_.timeout()},
           [this](std::error_code error, plan_answer answer) { has_opened(error, std::move(answer)); });
    });
  }

  void write(bytes data, detail::completion<void(std::error_code)> done) {
    const std::uint64_t number = ++calls_;
    cancel_by(done.slot(), number);
    on_strand([this, number, data = std::move(data), done = std::move(done)]() mutable {
      if (const std::error_code error = objection_to_call()) return done(error);
      written_ = std::move(done);
      waiting_call_ = number;
      size_ += data.size();
      if (size_ > announced_.value_or(size_max_)) {
        return fail({errc::too_large, "the value has at least " + std::to_string(size_) + " bytes; " +
                                          (announced_ ? "its announced size is " : "the limit is ") +
                                          std::to_string(announced_.value_or(size_max_))});
      }
      unsent_ = std::move(data);
      pump();
    });
  }

  void finish(const lifetime& lasts, detail::completion<transaction_signature> done) {
    const std::uint64_t number = ++calls_;
    cancel_by(done.slot(), number);
    on_strand([this, number, lasts, done = std::move(done)]() mutable {
      if (const std::error_code error = objection_to_call()) return done(error, {.problem = problem()});
      finished_ = std::move(done);
      waiting_call_ = number;
      lifetime_ = lasts;
      if (objection why = check_key(key_, lasts)) return fail(std::move(why));
      if (size_ != announced_.value_or(size_)) {
        return fail({errc::invalid_argument, "the value has " + std::to_string(size_) +
                                                 " bytes; its announced size is " + std::to_string(*announced_)});
      }
      pump();
    });
  }

  /// Ends the upload. Once the last write was sent, the chain decides which of the two comes first.
  void fail(objection why) {
    if (failure_) return;
    failure_ = why.error;
    {
      const std::lock_guard guard{mutex_};
      problem_ = why.text;
    }
    unsent_ = {};
    if (session_ != nullptr) session_->close({});
    if (opened_) opened_(failure_, handle());
    written_(failure_);
    finished_(failure_, {.problem = std::move(why.text)});
  }

  [[nodiscard]] std::string problem() const {
    const std::lock_guard guard{mutex_};
    return problem_;
  }

private:
  static constexpr std::size_t pieces_in_flight_max = 4;

  [[nodiscard]] upload handle() { return upload{std::static_pointer_cast<upload_binding>(shared_from_this())}; }

  [[nodiscard]] std::error_code objection_to_call() const {
    return written_ || finished_ ? make_error_code(errc::already_running) : failure_;
  }

  void cancel_by(asio::cancellation_slot slot, std::uint64_t number) {
    on_cancel(slot, [this, number] {
      if (number == waiting_call_ && (opened_ || written_ || finished_)) fail({asio::error::operation_aborted});
    });
  }

  void has_opened(std::error_code error, plan_answer answer) {
    const std::vector<std::int64_t>& numbers = answer.outcome.numbers;
    const auto alive = chain();
    if (error) return fail({error, std::move(answer.outcome.refusal.text)});
    if (numbers.size() < 3 || numbers[1] <= 0) return fail({errc::malformed});
    if (alive == nullptr || failure_) return fail({asio::error::operation_aborted});
    piece_size_ = static_cast<std::size_t>(numbers[1]);
    size_max_ = static_cast<std::uint64_t>(numbers[2]);
    session_ = session_binding::keep(alive, static_cast<session_id>(numbers[0]), upload_time_to_live, clock::now());
    opened_({}, handle());
  }

  void pump() {
    while (in_flight_ < pieces_in_flight_max && !unsent_.empty()) {
      const bytes part = unsent_.slice(0, piece_size_ - gathered_.size());
      unsent_ = unsent_.slice(part.size());
      if (part.size() == piece_size_) {
        send_piece(part);
        continue;
      }
      gathered_.insert(gathered_.end(), part.view().begin(), part.view().end());
      if (gathered_.size() == piece_size_) send_gathered();
    }
    if (unsent_.empty()) written_({});
    if (!finished_ || in_flight_ == pieces_in_flight_max) return;
    if (!gathered_.empty()) send_gathered();
    if (in_flight_ == 0) send_end();
  }

  void send_gathered() {
    send_piece(bytes::copy(gathered_));
    gathered_.clear();
  }

  void send_piece(const bytes& data) {
    ++in_flight_;
    send(
        upload_piece{session_->id(), std::exchange(sent_, sent_ + data.size()), data},
        write_options{options_.timeout()}, [this](std::error_code error, plan_answer answer) {
          --in_flight_;
          // A piece is visible to nobody, whether it was written or not.
          if (error == errc::outcome_unknown)
            return fail({errc::timed_out, "a piece was not confirmed before its deadline, or before the client ended"});
          if (error) return fail({error, std::move(answer.outcome.refusal.text)});
          if (!failure_) pump();
        });
  }

  void send_end() {
    send(upload_ending{session_->id(), key_, size_, piece_size_, lifetime_}, options_,
         [this](std::error_code error, plan_answer answer) {
           if (error) return fail({error, std::move(answer.outcome.refusal.text)});
           session_->let_go();
           finished_({}, {true, answer.result.version, std::move(answer.outcome.numbers)});
           session_.reset();
           fail({errc::invalid_argument, "the upload has been finished"});
         });
  }

  const bytes key_;
  const std::optional<std::uint64_t> announced_;
  const write_options options_;
  std::atomic<std::uint64_t> calls_{0};
  mutable std::mutex mutex_;
  std::string problem_;  // under the mutex

  std::shared_ptr<session_binding> session_;
  std::size_t piece_size_ = 0;
  std::uint64_t size_max_ = 0;
  std::uint64_t size_ = 0;  // of all that the user has written
  std::uint64_t sent_ = 0;
  bytes unsent_;                     // of the present call
  std::vector<std::byte> gathered_;  // less than a piece; comes before `unsent_`
  std::size_t in_flight_ = 0;
  lifetime lifetime_;
  std::error_code failure_;
  std::uint64_t waiting_call_ = 0;
  detail::completion<object_operations::upload_signature> opened_;
  detail::completion<void(std::error_code)> written_;
  detail::completion<transaction_signature> finished_;
};

upload& upload::operator=(upload&& other) noexcept {
  upload moved{std::move(other)};
  std::swap(binding_, moved.binding_);
  return *this;
}

upload::~upload() {
  if (binding_) binding_->on_strand([&self = *binding_] { self.fail({asio::error::operation_aborted}); });
}

std::string upload::problem() const {
  return binding_ ? binding_->problem() : std::string{};
}

const asio::any_io_executor& upload::get_executor() const noexcept {
  return binding_->user_executor();
}

void upload::start_write(const std::shared_ptr<upload_binding>& self, bytes data,
                         detail::completion<void(std::error_code)> done) {
  self->write(std::move(data), std::move(done));
}

void upload::start_finish(const std::shared_ptr<upload_binding>& self, const lifetime& lasts,
                          detail::completion<transaction_signature> done) {
  self->finish(lasts, std::move(done));
}

void object_call_detail::start_put_stream(access chain, bytes key, std::optional<std::uint64_t> size,
                                          const write_options& options, completion_with<upload> when_over) {
  const auto one = narrowed(chain, key_range::only(key));
  std::make_shared<upload_binding>(one, std::move(key), size, options)->open(std::move(when_over));
}

}  // namespace artillery::replication
