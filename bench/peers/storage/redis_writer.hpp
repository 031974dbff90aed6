#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include "writer.hpp"

namespace peers::storage {

/// Appends a word of a request in the protocol of Redis.
void append_bulk_string(std::string& to, std::string_view word);
[[nodiscard]] std::string bulk_string(std::string_view word);

/// Clients that send SET. Writes that begin together are sent in one pipeline, and reported together. If `waits_for`
/// is set, the pipeline ends with one `WAIT` for this many further replicas.
[[nodiscard]] writer_maker redis_writers(std::uint16_t port, std::optional<std::size_t> waits_for,
                                         const payload& what = {});

}  // namespace peers::storage
