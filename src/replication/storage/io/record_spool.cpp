#include "replication/storage/io/record_spool.hpp"

#include <cerrno>
#include <cstdio>

#include "replication/storage/backup_codec.hpp"

namespace artillery::replication {
namespace {

constexpr std::uint64_t spool_mark = 1;

}  // namespace

disk_problem record_spool::failure() const {
  const std::error_code error{errno == 0 ? EIO : errno, std::generic_category()};
  return {error, "the temporary file " + path_ + " cannot be used: " + error.message() + ". Check its disk"};
}

disk_problem record_spool::add(kept_item next) {
  weight_ += weight_of(next);
  newest_.push_back(std::move(next));
  if (weight_ < backup_group_size) return {};
  if (!file_.is_open()) {
    file_.open(path_, std::ios::in | std::ios::out | std::ios::trunc | std::ios::binary);
    if (!file_ || std::remove(path_.c_str()) != 0) return failure();
  }
  log_group group;
  for (const kept_item& each : std::exchange(newest_, {})) group.add(each);
  weight_ = 0;
  for (const bytes_view piece : group.seal(spool_mark, group_sizes_.size())) file_ << as_text(piece);
  group_sizes_.push_back(group.size());
  return file_.flush() ? disk_problem{} : failure();
}

disk_problem record_spool::drain(const sink& take) {
  file_.seekg(0);
  std::string content;
  for (const std::size_t size : group_sizes_) {
    content.resize(size);
    errno = 0;
    if (!file_.read(content.data(), static_cast<std::streamsize>(size))) return failure();
    const auto group = group_at(as_bytes(content), 0, spool_mark);
    if (!group) return failure();
    kept_reader encoded{group->items};
    std::vector<kept_item> records;
    while (auto next = encoded.next()) records.push_back(*std::move(next));
    if (!encoded.complete()) return failure();
    if (disk_problem problem = take(records)) return problem;
  }
  return newest_.empty() ? disk_problem{} : take(newest_);
}

}  // namespace artillery::replication
