#include "log/files/trace_file.hpp"

#include <exception>

#include "base/codec/crc32c.hpp"
#include "base/codec/cursor.hpp"
#include "log/files/file_format.hpp"

namespace artillery::replication::machines {

namespace {

constexpr const char* trace_name = "applying";
constexpr std::size_t trace_record_size = 3 * sizeof(std::uint64_t) + sizeof(std::uint32_t);
/// An append is much cheaper than emptying the file. These records fit into one block.
constexpr std::size_t trace_records_max = 128;

constexpr const char* snapshot_trace_name = "saving";
constexpr std::uint64_t snapshot_deaths_max = 3;

std::vector<std::byte> encode_trace(const suspect_entries& of) {
  std::vector<std::byte> record;
  detail::writer out{record};
  out.put(of.range.first).put(of.range.last).put(of.deaths);
  out.put(detail::crc32c(record));
  return record;
}

}  // namespace

suspect_entries trace_file::read() noexcept try {
  const std::uint64_t size = folder_.examine(trace_name).size;
  if (size < trace_record_size) return {};
  const bytes record = read_file_part(folder_, trace_name, size - trace_record_size, trace_record_size);
  detail::reader in{record};
  const suspect_entries found{{in.take<std::uint64_t>(), in.take<std::uint64_t>()}, in.take<std::uint64_t>()};
  return record.text() == as_text(encode_trace(found)) ? found : suspect_entries{};
} catch (const std::exception&) {
  return {};
}

void trace_file::write(const suspect_entries& next) noexcept try {
  if (written_++ % trace_records_max == 0) {
    folder_.append(trace_name, {});
    folder_.truncate(trace_name, 0);
  }
  folder_.append(trace_name, encode_trace(next));
} catch (const std::exception&) {
  written_ = 0;
}

void snapshot_trace::begin_call() {
  folder_.append(snapshot_trace_name, as_bytes("."));
}

void snapshot_trace::end_call() {
  folder_.unlink(snapshot_trace_name);
}

void snapshot_trace::end_failed_call() noexcept try {
  end_call();
} catch (const std::exception&) {  // the next snapshot removes the file
}

bool snapshot_trace::shows_deaths() noexcept try {
  if (folder_.examine(snapshot_trace_name).size < snapshot_deaths_max) return false;
  folder_.truncate(snapshot_trace_name, snapshot_deaths_max - 1);
  return true;
} catch (const std::exception&) {
  return false;
}

}  // namespace artillery::replication::machines
