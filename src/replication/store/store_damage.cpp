#include "replication/store/store_damage.hpp"

#include <cstddef>
#include <set>
#include <string_view>
#include <system_error>

#include "artillery/error.hpp"
#include "replication/model/log_window.hpp"
#include "replication/model/object_walk.hpp"
#include "replication/model/reserved.hpp"

namespace artillery::replication {

namespace {

void read_whole_range(const engine& objects, key_range rest) {
  constexpr std::size_t bytes_max = std::size_t{1} << 20U;
  for (auto some = objects.read_forwards(rest, bytes_max); !some.empty(); some = objects.read_forwards(rest, bytes_max))
    rest = beyond(rest, some.back().key, key_order::ascending);
}

}  // namespace

bool means_damage(const std::exception_ptr& failure) noexcept {
  try {
    std::rethrow_exception(failure);
  } catch (const std::system_error& error) {
    return error.code() == errc::damaged_data;
  } catch (...) {
    return false;
  }
}

std::string find_damage_at_start(const engine& objects, const restored& found) try {
  if (objects.last_applied().seq == 0) return {};
  // R15: an engine without its log is saved as a whole.
  if (found.base.seq == 0 && found.records.empty()) read_whole_range(objects, {});
  for (const reserved_kind kind : {reserved_kind::clock, reserved_kind::terms, reserved_kind::session})
    read_whole_range(objects, key_range::prefix(reserved_key(kind)));
  std::set<std::string_view> keys{window_bounds_key};
  for (const record& each : found.records) {
    for (const object_effect& effect : each.effects) keys.insert(effect.key.text());
  }
  for (const std::string_view key : keys) static_cast<void>(objects.fetch(key));
  return {};
} catch (const std::system_error& error) {
  if (error.code() != errc::damaged_data) throw;
  return error.what();
}

}  // namespace artillery::replication
