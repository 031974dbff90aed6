#pragma once

#include <algorithm>
#include <cstdint>
#include <string>
#include <utility>
#include <vector>

#include "base/codec/crc32c.hpp"
#include "replication/chain/durability.hpp"

// Items as a replica keeps them, for the tests of what reads and writes them.

namespace storage_items {

using artillery::bytes;
using namespace artillery::replication;

inline record put(std::uint64_t seq, const std::string& key, const std::string& value, std::uint64_t epoch = 1) {
  record made;
  made.seq = seq;
  made.epoch = epoch;
  made.session = 7;
  made.number = seq;
  made.lowest = 1;
  made.result = {true, {epoch, seq}};
  made.effects = {{object_effect::kind::put, key, value, artillery::detail::crc32c(bytes{value})}};
  return made;
}

inline record erase(std::uint64_t seq, const std::string& key, std::uint64_t epoch = 1) {
  record made = put(seq, key, "", epoch);
  made.effects.front().what = object_effect::kind::erase;
  made.effects.front().checksum = 0;
  return made;
}

inline object held(const std::string& key, const std::string& value, std::uint64_t seq, std::uint64_t epoch = 1) {
  return {key, {{epoch, seq}, bytes{value}, artillery::detail::crc32c(bytes{value})}};
}

inline session_row session(std::uint64_t key, std::uint64_t used) {
  return {key, used, 1, {{1, used, {true, {1, used}}}}};
}

inline std::vector<std::uint64_t> numbers(const std::vector<record>& records) {
  std::vector<std::uint64_t> all;
  for (const record& each : records) all.push_back(each.seq);
  return all;
}

/// The objects in a store, sorted: "key=value".
inline std::vector<std::string> objects_in(const store& from) {
  std::vector<std::string> all;
  for (std::size_t part = 0; part < from.parts(); ++part) {
    for (const object& each : from.copy_part(part, static_cast<std::uint64_t>(-1))) {
      all.push_back(std::string{each.key.text()} + "=" + std::string{each.newest.value->text()});
    }
  }
  std::sort(all.begin(), all.end());
  return all;
}

}  // namespace storage_items
