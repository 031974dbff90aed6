#include "net/stream/frame_decoder.hpp"

#include <algorithm>

#include "base/codec/cursor.hpp"
#include "fuzz/targets.hpp"

namespace fuzz {
namespace {

namespace net = artillery::net;

constexpr std::size_t frame_size_max = 2000;
constexpr std::size_t chunk_size = 256;

/// The frames of a stream, cut in the simplest way.
std::vector<input> cut(bytes_view stream, bool& is_oversized) {
  std::vector<input> frames;
  artillery::detail::reader in{stream};
  while (in.left() >= net::frame_decoder::length_size) {
    const auto length = in.take<std::uint32_t>();
    is_oversized = length > frame_size_max;
    if (is_oversized || length > in.left()) break;
    frames.push_back(copy_of(in.take_raw(length)));
  }
  return frames;
}

/// The first byte is the size of the pieces in which the stream arrives.
void run_frame_decoder(bytes_view data) {
  if (data.empty()) return;
  const std::size_t piece_size = std::to_integer<std::size_t>(data.front()) + 1;
  const bytes_view stream = data.subspan(1);
  bool is_oversized = false;
  const std::vector<input> expected = cut(stream, is_oversized);
  net::frame_decoder decoder{frame_size_max, chunk_size};
  std::vector<artillery::bytes> frames;  // all are kept, so that none may be overwritten
  auto last = net::frame_decoder::outcome::incomplete;
  for (bytes_view left = stream; !left.empty() && last != net::frame_decoder::outcome::oversized;) {
    const std::span<std::byte> space = decoder.prepare();
    check(!space.empty(), "there is always space for more bytes");
    const std::size_t count = std::min({space.size(), piece_size, left.size()});
    std::copy_n(left.begin(), count, space.begin());
    decoder.commit(count);
    left = left.subspan(count);
    artillery::bytes frame;
    while ((last = decoder.next(frame)) == net::frame_decoder::outcome::frame) frames.push_back(std::move(frame));
    check(decoder.allocated() <= 2 * (stream.size() + chunk_size), "memory grows only as bytes arrive");
  }
  check((last == net::frame_decoder::outcome::oversized) == is_oversized, "a frame that is too long ends the stream");
  const auto is_same = [](const artillery::bytes& a, const input& b) { return a == artillery::bytes::copy(b); };
  check(std::equal(frames.begin(), frames.end(), expected.begin(), expected.end(), is_same), "the frames are complete");
}

std::vector<input> framed_streams() {
  std::vector<input> all;
  for (const std::size_t piece_size : {1U, 7U, 255U}) {
    input stream{static_cast<std::byte>(piece_size)};
    for (const std::size_t length : {0U, 3U, 300U, 1U, 1999U}) {
      artillery::detail::writer{stream}.put(static_cast<std::uint32_t>(length));
      stream.resize(stream.size() + length, static_cast<std::byte>(length));
    }
    all.push_back(std::move(stream));
  }
  return all;
}

}  // namespace

const target frame_decoder{"frame_decoder", run_frame_decoder, framed_streams};

}  // namespace fuzz
