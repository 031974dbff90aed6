#include "membership/maps/map_file.hpp"

#include <cstdint>
#include <optional>
#include <vector>

#include "base/codec/crc32c.hpp"
#include "fuzz/membership_examples.hpp"
#include "fuzz/targets.hpp"

namespace fuzz {
namespace {

constexpr membership::map_file_time time_of_files{.wall_ms = 1'000};

input encoded_map(const membership::versioned_map& map) {
  return membership::encode_map_file(map, time_of_files);
}

std::optional<membership::versioned_map> decoded_map(bytes_view file) {
  membership::versioned_map map;
  if (!membership::decode_map_file(file, time_of_files, map)) return map;
  check(map.head().generation == 0 && map.weight() == 0, "a damaged file leaves the map unchanged");
  return std::nullopt;
}

/// The input is tried as a whole file, and as the part before the checksum.
void run_map_file(bytes_view data) {
  check_round_trip(data, decoded_map, encoded_map);
  input file = copy_of(data);
  artillery::detail::writer{file}.put(artillery::detail::crc32c(data));
  check_round_trip(file, decoded_map, encoded_map);
}

std::vector<input> map_files() {
  std::vector<input> all;
  for (const unsigned version : {0U, 2U, 3U}) {
    const input file = encoded_map(a_map(version));
    check(decoded_map(file).has_value(), "a saved map can be read");
    all.push_back(copy_of(bytes_view{file}.first(file.size() - sizeof(std::uint32_t))));
  }
  return all;
}

}  // namespace

const target map_file{"map_file", run_map_file, map_files};

}  // namespace fuzz
