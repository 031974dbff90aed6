#include "redis/client_table.hpp"

#include <algorithm>
#include <ctime>
#include <utility>
#include <vector>

namespace tool::redis {
namespace {

/// Each command reads this clock. It is several times cheaper than an exact one.
std::int64_t coarse_milliseconds() noexcept {
  timespec now{};
  ::clock_gettime(CLOCK_MONOTONIC_COARSE, &now);
  return std::int64_t{now.tv_sec} * 1000 + now.tv_nsec / 1'000'000;
}

std::string seconds_since(std::int64_t milliseconds) {
  return std::to_string((coarse_milliseconds() - milliseconds) / 1000);
}

}  // namespace

client_record::client_record(std::uint64_t id, std::string addresses, command_count& of_thread)
    : id_{id},
      addresses_{std::move(addresses)},
      connected_at_{coarse_milliseconds()},
      active_at_{connected_at_},
      commands_{of_thread.value} {}

std::string client_record::name() const {
  const std::lock_guard guard{mutex_};
  return name_;
}

std::string client_record::line() const {
  const std::string_view* const last = last_command_.load(std::memory_order_relaxed);
  return "id=" + std::to_string(id_) + ' ' + addresses_ + " name=" + name() + " age=" + seconds_since(connected_at_) +
         " idle=" + seconds_since(active_at_.load(std::memory_order_relaxed)) +
         " db=0 cmd=" + std::string{last == nullptr ? "NULL" : *last} +
         " user=default resp=" + std::to_string(static_cast<int>(spoken_.load(std::memory_order_relaxed))) + '\n';
}

void client_record::rename(std::string_view name) {
  const std::lock_guard guard{mutex_};
  name_ = name;
}

void client_record::note_command(const std::string_view& name) noexcept {
  commands_.store(commands_.load(std::memory_order_relaxed) + 1, std::memory_order_relaxed);
  last_command_.store(&name, std::memory_order_relaxed);
  active_at_.store(coarse_milliseconds(), std::memory_order_relaxed);
}

command_count& client_table::add_thread() {
  const std::lock_guard guard{mutex_};
  return commands_.emplace_back();
}

std::shared_ptr<client_record> client_table::add(std::uint64_t id, std::string addresses, command_count& of_thread) {
  auto made = std::make_shared<client_record>(id, std::move(addresses), of_thread);
  const std::lock_guard guard{mutex_};
  open_.insert(made);
  ++added_;
  return made;
}

void client_table::remove(const std::shared_ptr<client_record>& record) {
  const std::lock_guard guard{mutex_};
  open_.erase(record);
}

std::string client_table::lines() const {
  std::vector<std::shared_ptr<client_record>> all;
  {
    const std::lock_guard guard{mutex_};
    all.assign(open_.begin(), open_.end());
  }
  std::sort(all.begin(), all.end(), [](const auto& a, const auto& b) { return a->id() < b->id(); });
  std::string text;
  for (const auto& each : all) text += each->line();
  return text;
}

client_table::totals client_table::since_start() const {
  const std::lock_guard guard{mutex_};
  totals sum{.connections = added_};
  for (const command_count& each : commands_) sum.commands += each.value.load(std::memory_order_relaxed);
  return sum;
}

}  // namespace tool::redis
