#include "replication/register/io/voter_writer.hpp"

#include <asio/post.hpp>

namespace artillery::replication {

void voter_writer::use(voter_directory directory, const net::strand& on, done on_change) {
  directory_ = std::make_shared<const voter_directory>(std::move(directory));
  strand_ = on;
  is_in_memory_ = false;
  calls_.emplace(on);
  on_change_ = std::move(on_change);
}

bool voter_writer::release() {
  directory_.reset();
  return !calls_ || calls_->wait() != std::errc::timed_out;
}

void voter_writer::persist(operation /*op*/, std::span<const bytes> slices, done finished) {
  if (is_in_memory_) return finished({});
  if (directory_ == nullptr) return finished(std::make_error_code(std::errc::no_such_device));
  newest_.assign(slices.begin(), slices.end());
  waiting_.push_back(std::move(finished));
  if (!is_writing_) write_newest();
}

void voter_writer::write_newest() {
  is_writing_ = true;
  run([to = directory_, file = std::exchange(newest_, {})] { return to->write(file); },
      [this, covered = std::exchange(waiting_, {})](std::error_code error) {
        is_writing_ = false;
        if (!waiting_.empty()) write_newest();
        if (std::exchange(last_, error) != error) on_change_(error);
        for (const done& each : covered) each(error);
      });
}

void voter_writer::exchange(const voter_state& former, const voter_state& next,
                            std::function<void(std::error_code, const std::string&)> finished) {
  if (directory_ == nullptr) return finished(std::make_error_code(std::errc::no_such_device), {});
  const auto kept = std::make_shared<std::string>();
  run([to = directory_, former, next, kept] { return to->exchange(former, next, *kept); },
      [kept, then = std::move(finished)](std::error_code error) { then(error, *kept); });
}

void voter_writer::run(std::function<std::error_code()> work, done finished) {
  done report = [weak = weak_from_this(), then = std::move(finished)](std::error_code error) {
    if (const auto self = weak.lock(); self != nullptr && self->has_directory()) then(error);
  };
  if (!disk_) return calls_->run(std::move(work), std::move(report));
  asio::post(disk_, [weak = weak_from_this(), write = std::move(work), then = std::move(report)] {
    const std::error_code error = write();
    if (const auto self = weak.lock()) asio::post(*self->strand_, [then, error] { then(error); });
  });
}

}  // namespace artillery::replication
