#include "replication/store/check_readers.hpp"

#include <algorithm>
#include <atomic>
#include <exception>
#include <thread>
#include <utility>
#include <vector>

#include "base/codec/crc32c.hpp"

namespace artillery::replication {
namespace {

/// Each batch writes all objects, with a version and a value of its own. So a reader can tell whether it sees one
/// batch.
class whole_batches {
public:
  static std::vector<object> make(std::uint64_t number) {
    const bytes value{std::string(value_size, static_cast<char>('a' + number % 26))};
    std::vector<object> batch;
    for (std::size_t i = 0; i < size; ++i)
      batch.push_back({bytes{key(i)}, {{1, number}, value, detail::crc32c(value)}});
    return batch;
  }
  /// Reads once, and returns what is wrong.
  std::string read(const engine& checked) {
    if (std::string fault = fault_in(checked.read_range({}, 2 * size * value_size)); !fault.empty()) return fault;
    const stored one = checked.fetch(key(turn_++ % size));
    if (is_torn(one))
      return "fetch, called on another thread during `write`, returns a value with another one's checksum";
    if (one.version < seen_) return "fetch, called on another thread during `write`, returns older values than before";
    seen_ = one.version;
    return {};
  }

private:
  static constexpr std::size_t size = 64;
  static constexpr std::size_t value_size = 1000;

  static std::string key(std::size_t number) {
    return {'k', static_cast<char>('0' + number / 10), static_cast<char>('0' + number % 10)};
  }
  static bool is_torn(const stored& one) { return one.value && detail::crc32c(*one.value) != one.checksum; }
  static std::string fault_in(const std::vector<object>& range) {
    if (range.empty()) return {};  // no batch was written yet
    const bool is_whole = range.size() == size && std::all_of(range.begin(), range.end(), [&](const object& each) {
                            return each.newest.version == range.front().newest.version;
                          });
    if (!is_whole)
      return "read_range, called on another thread during `write`, returns a part of a batch. Write each batch in one "
             "transaction, and read each range in one";
    if (std::any_of(range.begin(), range.end(), [](const object& each) { return is_torn(each.newest); }))
      return "read_range, called on another thread during `write`, returns a value with another one's checksum";
    return {};
  }

  std::size_t turn_ = 0;
  version seen_;
};

}  // namespace

std::string fault_seen_by_readers(engine& checked) {
  constexpr int reads_min = 200;  // enough to read at every moment of a batch
  constexpr std::uint64_t batches_min = 50;
  constexpr std::uint64_t batches_max = 5000;  // for engines that let readers wait for long
  std::string fault;
  std::atomic<int> reads{0};
  std::atomic<bool> is_over{false};
  std::thread reader{[&] {
    try {
      for (whole_batches batches; !is_over && fault.empty(); ++reads) fault = batches.read(checked);
    } catch (const std::exception& error) {
      fault = std::string{"a read on another thread during `write` throws an exception: "} + error.what();
    }
    is_over = true;
  }};
  // On a busy machine, all batches could be written before the reader begins.
  while (reads == 0 && !is_over) std::this_thread::yield();
  std::exception_ptr failure;
  try {
    for (std::uint64_t number = 1; number <= batches_max && !is_over; ++number) {
      if (number > batches_min && reads >= reads_min) break;
      checked.write(whole_batches::make(number), {1, number});
    }
  } catch (...) {
    failure = std::current_exception();
  }
  is_over = true;
  reader.join();
  if (failure) std::rethrow_exception(failure);
  return fault;
}

}  // namespace artillery::replication
