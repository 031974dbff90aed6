#include "grpc_line.hpp"

#include <utility>

#include "exit_code.hpp"

namespace peers::storage {
namespace {

enum class frame_type : std::uint8_t {
  data = 0,
  headers = 1,
  reset = 3,
  settings = 4,
  ping = 6,
  go_away = 7,
  window = 8
};
constexpr std::uint8_t acknowledges = 1;  // of settings and pings
constexpr std::uint8_t ends_stream = 1;
constexpr std::uint8_t ends_headers = 4;
constexpr std::size_t frame_header_size = 9;

std::string big_endian(std::uint64_t number, unsigned size) {
  std::string text;
  while (size-- > 0) text += static_cast<char>(number >> (8 * size));
  return text;
}

std::uint32_t number_in(std::string_view text) {
  std::uint32_t number = 0;
  for (const char each : text) number = number << 8U | static_cast<unsigned char>(each);
  return number;
}

std::string frame(frame_type type, std::uint8_t flags, std::uint32_t stream, const std::string& content) {
  return big_endian(content.size(), 3) + static_cast<char>(type) + static_cast<char>(flags) + big_endian(stream, 4) +
         content;
}

/// A header that enters no table. Both texts are shorter than 127 bytes.
std::string header(const std::string& name, const std::string& value) {
  return std::string(1, '\0') + static_cast<char>(name.size()) + name + static_cast<char>(value.size()) + value;
}

}  // namespace

grpc_line::grpc_line(asio::io_context& io, std::uint16_t port) : line_writer{io, port} {
  constexpr std::uint32_t window_max = (1U << 31U) - 1;  // enough for all answers of a run
  constexpr unsigned window_of_streams = 4;              // number of the setting
  out = "PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n" +
        frame(frame_type::settings, 0, 0, big_endian(window_of_streams, 2) + big_endian(window_max, 4)) +
        frame(frame_type::window, 0, 0, big_endian(window_max - 65'535, 4));
}

std::string grpc_line::headers_for(const std::string& method) {
  return header(":method", "POST") + header(":scheme", "http") + header(":path", "/etcdserverpb." + method) +
         header(":authority", "127.0.0.1") + header("content-type", "application/grpc") + header("te", "trailers");
}

void grpc_line::call(const std::string& headers, const std::string& request, artillery::time_point now) {
  out += frame(frame_type::headers, ends_headers, next_stream_, headers);
  out += frame(frame_type::data, ends_stream, next_stream_, '\0' + big_endian(request.size(), 4) + request);
  next_stream_ += 2;
  calls_.push_back({now});
}

void grpc_line::open_stream(const std::string& headers, const std::vector<std::string>& requests) {
  out += frame(frame_type::headers, ends_headers, next_stream_, headers);
  for (const std::string& each : requests)
    out += frame(frame_type::data, 0, next_stream_, '\0' + big_endian(each.size(), 4) + each);
  next_stream_ += 2;
  calls_.push_back({artillery::clock::now()});
}

std::size_t grpc_line::take(std::string_view answers) {
  std::size_t done = 0;
  while (answers.size() - done >= frame_header_size) {
    const std::string_view rest = answers.substr(done);
    const std::size_t size = number_in(rest.substr(0, 3));
    if (rest.size() < frame_header_size + size) break;
    take_frame(static_cast<std::uint8_t>(rest[3]), static_cast<std::uint8_t>(rest[4]), number_in(rest.substr(5, 4)),
               rest.substr(frame_header_size, size));
    done += frame_header_size + size;
  }
  return done;
}

/// A call that succeeded has data in its answer. One that failed has only headers.
void grpc_line::take_frame(std::uint8_t type, std::uint8_t flags, std::uint32_t stream, std::string_view content) {
  const bool is_acknowledgement = (flags & acknowledges) != 0;
  const auto kind = static_cast<frame_type>(type);
  if (kind == frame_type::settings && !is_acknowledgement) out += frame(frame_type::settings, acknowledges, 0, {});
  if (kind == frame_type::ping && !is_acknowledgement)
    out += frame(frame_type::ping, acknowledges, 0, std::string{content});
  if (kind == frame_type::go_away || kind == frame_type::reset)
    throw tool::failure{tool::exit_code::failed, "etcd ended a connection or stream"};
  if (kind != frame_type::data && kind != frame_type::headers) return;
  open_call& answered = calls_.at((stream - oldest_stream_) / 2);
  if (kind == frame_type::data) take_data(answered, content);
  if ((flags & ends_stream) == 0) return;
  if (!answered.is_answered) throw tool::failure{tool::exit_code::failed, "etcd refused a request"};
  const artillery::time_point began = std::exchange(answered.began, {});
  for (; !calls_.empty() && calls_.front().began == artillery::time_point{}; oldest_stream_ += 2) calls_.pop_front();
  call_ended(began);
}

void grpc_line::take_data(open_call& of, std::string_view content) {
  constexpr std::size_t prefix_size = 5;
  of.is_answered = true;
  std::string_view rest = of.partial.empty() ? content : std::string_view{of.partial.append(content)};
  while (rest.size() >= prefix_size) {
    const std::size_t size = number_in(rest.substr(1, 4));
    if (rest.size() < prefix_size + size) break;
    take_message(rest.substr(prefix_size, size));
    rest.remove_prefix(prefix_size + size);
  }
  of.partial = std::string{rest};
}

}  // namespace peers::storage
