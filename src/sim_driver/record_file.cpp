#include "sim_driver/record_file.hpp"

#include <algorithm>
#include <array>
#include <optional>
#include <string_view>
#include <utility>

#include "artillery/error.hpp"
#include "base/codec/crc32c.hpp"
#include "net/file/durable_file.hpp"

namespace artillery::sim {
namespace {

constexpr std::string_view record_file_mark = "artillery records 1\n";
constexpr std::size_t batch_header_size = 12;

void put_number(std::string& to, std::uint64_t number, std::size_t size = 4) {
  for (std::size_t i = 0; i < size; ++i) to += static_cast<char>(number >> (8 * i) & 0xffU);
}

std::uint32_t number_at(const bytes& from, std::size_t at) {
  std::uint32_t number = 0;
  for (std::size_t i = 0; i < 4; ++i) number |= std::to_integer<std::uint32_t>(from.data()[at + i]) << (8 * i);
  return number;
}

/// The header's checksum covers its offset. So a record that contains a batch is never taken for one.
std::string batch_header(std::uint64_t offset, std::size_t size, std::uint32_t checksum) {
  std::string covered;
  put_number(covered, size);
  put_number(covered, checksum);
  std::string header = covered;
  put_number(covered, offset, 8);
  put_number(header, detail::crc32c(as_bytes(covered)));
  return header;
}

std::string encode_batch(std::uint64_t offset, std::span<const bytes> records) {
  std::string batch(batch_header_size, '\0');
  for (const bytes& each : records) {
    put_number(batch, each.size());
    batch += each.text();
  }
  const bytes_view body = as_bytes(batch).subspan(batch_header_size);
  return std::move(batch.replace(0, batch_header_size, batch_header(offset, body.size(), detail::crc32c(body))));
}

bool has_header_at(const bytes& file, std::size_t at) {
  if (file.size() - at < batch_header_size || number_at(file, at) == 0) return false;
  return file.text().substr(at, batch_header_size) == batch_header(at, number_at(file, at), number_at(file, at + 4));
}

/// Adds the records of the batch at this offset, and returns its end. Returns nothing if the batch is not whole.
std::optional<std::size_t> decode_batch(const bytes& file, std::size_t at, std::vector<bytes>& records) {
  if (!has_header_at(file, at)) return std::nullopt;
  const bytes body = file.slice(at + batch_header_size, number_at(file, at));
  if (body.size() != number_at(file, at) || detail::crc32c(body) != number_at(file, at + 4)) return std::nullopt;
  for (std::size_t next = 0; next + 4 <= body.size(); next += 4 + records.back().size())
    records.push_back(body.slice(next + 4, number_at(body, next)).compact());
  return at + batch_header_size + body.size();
}

}  // namespace

std::error_code record_file::open(const std::string& directory, contents& found) {
  if (const auto error = net::make_directories(directory)) return error;
  if (const auto error = net::open_log_files(directory, files_)) return error;
  std::vector<net::log_files::file> all;
  if (const auto error = files_->list(all)) return error;
  const auto own = std::find_if(all.begin(), all.end(), [](const auto& each) { return each.name == name; });
  if (own == all.end()) return replace({});
  if (const auto error = read(own->size, found)) return error;
  if (const auto error = files_->use(name)) return error;
  if (const auto error = files_->cut(end_)) return error;
  return net::sync_file(directory + "/" + name);
}

std::error_code record_file::read(std::uint64_t size, contents& found) {
  bytes_buffer buffer{static_cast<std::size_t>(size)};
  std::size_t count = 0;
  if (size == 0) return errc::unsupported_version;
  if (const auto error = files_->read(name, 0, {buffer.data(), static_cast<std::size_t>(size)}, count)) return error;
  const bytes file = std::move(buffer).freeze(count);
  if (!file.text().starts_with(record_file_mark)) return errc::unsupported_version;
  std::size_t end = record_file_mark.size();
  while (const auto next = decode_batch(file, end, found.records)) end = *next;
  end_ = end;
  // The file may end with zeroes. A batch is written only when the one before is durable, so only the last can be torn.
  const std::size_t used = std::max(end, file.text().find_last_not_of('\0') + 1);
  for (std::size_t at = end + 1; at < used; ++at) {
    if (!has_header_at(file, at)) continue;
    found.damaged_at = end;
    return errc::checksum_mismatch;
  }
  found.torn_bytes = used - end;
  return {};
}

std::error_code record_file::replace(std::span<const bytes> records) {
  std::string file{record_file_mark};
  for (const bytes& each : records) file += encode_batch(file.size(), {&each, 1});
  const bytes whole{file};
  end_ = file.size();
  return files_->create(name, {&whole, 1});
}

std::error_code record_file::append(std::span<const bytes> records) {
  if (broken_) return broken_;
  const std::string batch = encode_batch(end_, records);
  const std::array pieces{as_bytes(batch)};
  if (const auto error = files_->write(end_, pieces)) {
    if (files_->cut(end_)) broken_ = error;
    return error;
  }
  broken_ = files_->sync();
  if (broken_) {
    // The system may still return these bytes from its cache, although they never reach the disk.
    static_cast<void>(files_->cut(end_));
    return broken_;
  }
  end_ += batch.size();
  return {};
}

void record_file::close() noexcept {
  files_.reset();
  broken_ = std::make_error_code(std::errc::operation_canceled);
}

}  // namespace artillery::sim
