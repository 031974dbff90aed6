#include "replication/register/io/voter_writer.hpp"

#include <asio/post.hpp>
#include <vector>

namespace artillery::replication {

void voter_writer::use(voter_directory directory, done on_change) {
  place_ = std::make_shared<place>(place{std::move(directory), std::move(on_change), {}});
}

void voter_writer::persist(operation /*op*/, std::span<const bytes> slices, done finished) {
  if (place_ == nullptr) return finished(std::make_error_code(std::errc::no_such_device));
  auto write = [to = place_, file = std::vector<bytes>{slices.begin(), slices.end()}, finished = std::move(finished)] {
    const std::error_code error = to->directory.write(file);
    if (error != to->last) to->on_change(error);
    to->last = error;
    finished(error);
  };
  if (!disk_) return write();
  asio::post(*disk_, std::move(write));
}

std::error_code voter_writer::exchange(const voter_state& former, const voter_state& next, std::string& kept) const {
  if (place_ == nullptr) return std::make_error_code(std::errc::no_such_device);
  return place_->directory.exchange(former, next, kept);
}

}  // namespace artillery::replication
