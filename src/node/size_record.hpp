#pragma once

#include <cstdint>

#include "artillery/replication/types.hpp"

namespace artillery::detail {

/// The newest committed size that a node knows of a chain. It may be outdated.
struct size_record {
  std::uint64_t genesis = 0;
  replication::chain_size size{};

  friend bool operator==(const size_record&, const size_record&) = default;
};

/// Converts a record to and from the content of the file `register/size`. A damaged file yields an empty record.
[[nodiscard]] bytes encode_size_record(const size_record& record);
[[nodiscard]] size_record decode_size_record(bytes_view in);

}  // namespace artillery::detail
