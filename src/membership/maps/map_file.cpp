#include "membership/maps/map_file.hpp"

#include <cstdint>
#include <optional>
#include <string_view>
#include <utility>

#include "artillery/error.hpp"
#include "base/codec/crc32c.hpp"

namespace artillery::membership {

namespace {

constexpr std::string_view map_file_magic = "ARTILMAP";
constexpr std::uint32_t map_file_format = 1;

}  // namespace

std::vector<std::byte> encode_map_file(const versioned_map& map) {
  std::vector<std::byte> file;
  file.reserve(4096);  // also avoids a false warning of g++ 12
  detail::writer out{file};
  out.put_raw(as_bytes(map_file_magic)).put(map_file_format);
  put_map_delta(out, map.delta_for({}).value());
  out.put(detail::crc32c(file));
  return file;
}

/// The checksum is tested first, so that a damaged number is not taken for a newer format.
std::error_code decode_map_file(bytes_view file, versioned_map& into) {
  constexpr std::size_t checksum_size = sizeof(std::uint32_t);
  if (file.size() < checksum_size) return errc::damaged_data;
  const bytes_view body = file.first(file.size() - checksum_size);
  if (detail::reader{file.last(checksum_size)}.take<std::uint32_t>() != detail::crc32c(body)) return errc::damaged_data;
  detail::reader in{body};
  if (as_text(in.take_raw(map_file_magic.size())) != map_file_magic) return errc::damaged_data;
  const auto number = in.take<std::uint32_t>();
  if (number > map_file_format) return errc::newer_format;
  const map_delta whole = take_map_delta(in);
  if (number == 0 || !in.complete() || whole.from != 0 || whole.head.generation == 0) return errc::damaged_data;
  std::optional<versioned_map> map = versioned_map{}.after(whole);
  if (!map) return errc::damaged_data;
  into = *std::move(map);
  return {};
}

}  // namespace artillery::membership
