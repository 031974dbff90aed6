#include "membership/io/map_service.hpp"

#include <algorithm>
#include <asio/error.hpp>

#include "membership/maps/own_map.hpp"

namespace artillery::membership {

namespace {

/// No further write waits for the start above this size.
constexpr std::size_t early_writes_bytes_max = 8 * map_size_max;

std::size_t size_of_write(std::span<const map_change> changes) noexcept {
  std::size_t size = changes.size_bytes();
  for (const map_change& each : changes) size += each.key.size() + (each.value ? each.value->size() : 0);
  return size;
}

}  // namespace

// ---- snapshots ----

std::optional<member_map> map_service::map_of(const node_id& owner) const {
  const std::lock_guard lock{mutex_};
  const auto found = maps_.find(owner);
  return found == maps_.end() ? std::nullopt : std::optional{found->second};
}

std::vector<member_map> map_service::maps() const {
  std::vector<member_map> all;
  const std::lock_guard lock{mutex_};
  all.reserve(maps_.size());
  for (const auto& each : maps_) all.push_back(each.second);
  return all;
}

std::size_t map_service::incomplete() const {
  const std::lock_guard lock{mutex_};
  return static_cast<std::size_t>(
      std::ranges::count_if(maps_, [](const auto& each) { return needs_more_memory(each.second); }));
}

bool map_service::publish(const member_map& map) {
  if (closed_) return false;
  member_map before;  // is freed outside the lock
  {
    const std::lock_guard lock{mutex_};
    before = std::exchange(maps_[map.owner], map);
    if (map.status == map_status::forgotten) maps_.erase(map.owner);
  }
  for (const auto& each : streams_) each->change([&](map_reader& reader) { reader.on_map(map); });
  return needs_more_memory(map) && !needs_more_memory(before);
}

// ---- subscriptions ----

void map_service::subscribe(std::shared_ptr<map_stream> stream) {
  stream->change([all = maps()](map_reader& reader) {
    for (const member_map& each : all) reader.on_map(each);
  });
  if (closed_) return stream->close(closed_);
  streams_.push_back(std::move(stream));
}

void map_service::unsubscribe(const std::shared_ptr<map_stream>& stream) {
  stream->close(asio::error::operation_aborted);
  std::erase(streams_, stream);
}

// ---- writes ----

void map_service::write(std::uint64_t call, map_write what, detail::completion<void(std::error_code)> done) {
  if (closed_) return done(errc::not_running);
  if (early_.size() >= own_map::writes_waiting_max || early_bytes_ >= early_writes_bytes_max)
    return done(errc::would_overflow);
  writing_.add(call, std::move(done));
  if (to_core_) return pass_on(call, what);
  early_bytes_ += size_of_write(what.changes);
  early_.emplace(call, std::move(what));
}

void map_service::pass_on(std::uint64_t call, const map_write& what) {
  if (const auto error = to_core_(call, what)) finish_write(call, error);
}

void map_service::cancel_write(std::uint64_t call) {
  if (const auto dropped = early_.extract(call)) early_bytes_ -= size_of_write(dropped.mapped().changes);
  writing_.cancel(call);
}

// ---- start and end ----

void map_service::start(writer to_core) {
  to_core_ = std::move(to_core);
  early_bytes_ = 0;
  for (const auto& [call, what] : std::exchange(early_, {})) pass_on(call, what);
}

void map_service::close(std::error_code why) {
  if (closed_) return;
  closed_ = why;
  for (const auto& each : std::exchange(early_, {})) finish_write(each.first, errc::not_running);
  abandon_writes();
  for (const auto& each : std::exchange(streams_, {})) each->close(why);
}

}  // namespace artillery::membership
