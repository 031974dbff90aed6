#include "membership/maps/map_file.hpp"

#include <algorithm>
#include <chrono>
#include <cstdint>
#include <optional>
#include <string_view>
#include <utility>

#include "artillery/error.hpp"
#include "base/codec/crc32c.hpp"
#include "membership/maps/map_mutant.hpp"

namespace artillery::membership {

namespace {

constexpr std::string_view map_file_magic = "ARTILMAP";
constexpr std::uint32_t map_file_format_plain = 1;
constexpr std::uint32_t map_file_format_with_expiry = 2;

/// Returns zero if the wall clock was set back.
duration time_since_save(std::uint64_t saved_ms, std::uint64_t now_ms) noexcept {
  using std::chrono::milliseconds;
  if (now_ms < saved_ms || mutant(map_mutation::ignores_downtime)) return {};
  const auto passed = std::min<std::uint64_t>(now_ms - saved_ms, map_ttl_max / milliseconds{1});
  return milliseconds{static_cast<milliseconds::rep>(passed)};
}

}  // namespace

std::vector<std::byte> encode_map_file(const versioned_map& map, const map_file_time& time) {
  std::vector<std::byte> file;
  file.reserve(4096);  // also avoids a false warning of g++ 12
  detail::writer out{file};
  const bool expires = map.entries().next_expiry() != no_expiry;
  out.put_raw(as_bytes(map_file_magic)).put(expires ? map_file_format_with_expiry : map_file_format_plain);
  map_delta whole = map.delta_for({}).value();
  put_map_delta(out, whole);
  if (expires) {
    shift_expiries(whole, -time.now.time_since_epoch());
    put_map_expiries(out.put(time.wall_ms), whole);
  }
  out.put(detail::crc32c(file));
  return file;
}

/// The checksum is tested first, so that a damaged number is not taken for a newer format.
std::error_code decode_map_file(bytes_view file, const map_file_time& time, versioned_map& into) {
  constexpr std::size_t checksum_size = sizeof(std::uint32_t);
  if (file.size() < checksum_size) return errc::damaged_data;
  const bytes_view body = file.first(file.size() - checksum_size);
  if (detail::reader{file.last(checksum_size)}.take<std::uint32_t>() != detail::crc32c(body)) return errc::damaged_data;
  detail::reader in{body};
  if (as_text(in.take_raw(map_file_magic.size())) != map_file_magic) return errc::damaged_data;
  const auto number = in.take<std::uint32_t>();
  if (number > map_file_format_with_expiry) return errc::newer_format;
  map_delta whole = take_map_delta(in);
  if (number == map_file_format_with_expiry) {
    const duration passed = time_since_save(in.take<std::uint64_t>(), time.wall_ms);
    take_map_expiries(in, whole);
    shift_expiries(whole, time.now.time_since_epoch() - passed);
  }
  if (number == 0 || !in.complete() || whole.from != 0 || whole.head.generation == 0) return errc::damaged_data;
  std::optional<versioned_map> map = versioned_map{}.after(whole);
  if (!map) return errc::damaged_data;
  into = *std::move(map);
  return {};
}

}  // namespace artillery::membership
