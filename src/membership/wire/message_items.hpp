#pragma once

#include <cstddef>
#include <cstdint>
#include <vector>

#include "base/codec/archive.hpp"
#include "membership/wire/message.hpp"

// Encoding of the items in a message: claims and user events. Undecodable input throws `detail::archive_error`, which
// message.cpp turns into an error code.

namespace artillery::membership {

void put_claim(std::vector<std::byte>& buffer, const claim& c);
/// `head` is the claim's first byte, which was already read.
[[nodiscard]] claim take_claim(detail::input_archive& archive, std::uint8_t head);

/// Writes an event up to its payload's bytes. If `whole` is false, it writes a notice.
void put_event_head(std::vector<std::byte>& buffer, const event_record& e, bool whole);

/// Reads the timeout of a query in milliseconds. Fails if it is not within the limits.
[[nodiscard]] std::uint32_t take_query_timeout(detail::reader& in) noexcept;

/// Reads all items until the end of the message.
[[nodiscard]] items take_items(detail::input_archive& archive);

}  // namespace artillery::membership
