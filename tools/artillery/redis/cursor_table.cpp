#include "redis/cursor_table.hpp"

#include <random>

namespace tool::redis {

cursor_table::cursor_table() : last_{std::uint64_t{std::random_device{}()} << 19U} {}

std::uint64_t cursor_table::add(std::string_view last_key) {
  const std::scoped_lock lock{mutex_};
  if (open_.size() == open_max) open_.erase(open_.begin());
  open_.emplace(++last_, last_key);
  return last_;
}

std::optional<std::string> cursor_table::find(std::uint64_t number) {
  const std::scoped_lock lock{mutex_};
  if (const auto open = open_.find(number); open != open_.end()) {
    if (used_.size() == used_max) used_.erase(used_.begin());
    used_.insert(open_.extract(open));
  }
  const auto used = used_.find(number);
  return used == used_.end() ? std::nullopt : std::optional{used->second};
}

}  // namespace tool::redis
