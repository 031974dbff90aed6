#include "node/size_record.hpp"

#include <vector>

#include "base/codec/crc32c.hpp"
#include "base/codec/cursor.hpp"
#include "replication/interface/sizes.hpp"

namespace artillery::detail {

namespace {

constexpr std::uint8_t size_record_format = 1;

}  // namespace

bytes encode_size_record(const size_record& record) {
  std::vector<std::byte> content;
  writer out{content};
  out.put(size_record_format).put(record.genesis).put_sized(replication::size_to_bytes(record.size).view());
  out.put(crc32c(content));
  return bytes::copy(content);
}

size_record decode_size_record(bytes_view in) {
  reader body{in};
  const auto format = body.take<std::uint8_t>();
  const auto genesis = body.take<std::uint64_t>();
  const auto size = replication::size_from_bytes(body.take_sized(in.size()));
  const auto checksum = body.take<std::uint32_t>();
  if (!body.complete() || format != size_record_format || checksum != crc32c(in.first(in.size() - sizeof checksum)))
    return {};
  return {genesis, size.value_or(replication::chain_size{})};
}

}  // namespace artillery::detail
