#include "bench/cli/preconditions.hpp"

#include <sys/resource.h>

#include <algorithm>
#include <cmath>
#include <string>

#include "exit_code.hpp"

namespace tool::bench {

namespace {

std::string mebibytes_text(double bytes) {
  return decimal_text(std::round(bytes / (1 << 20) * 10) / 10) + " MiB";
}

/// With `zipfian`, this is a lower bound.
double mean_of(const length_range& range) {
  const auto least = static_cast<double>(range.least);
  const auto most = static_cast<double>(range.most);
  if (range.spread == length_distribution::constant) return most;
  return range.spread == length_distribution::uniform ? (least + most) / 2 : least;
}

double mean_value_size(const record_layout& record) {
  return static_cast<double>(record.fields) * mean_of(record.field_length);
}

}  // namespace

void require_memory(const bench_options& wanted, const memory_limit& limit) {
  const double scans = wanted.mix.share_of(operation::scan) / 100;
  const double scanned = std::min(mean_of(wanted.mix.scan_length), static_cast<double>(wanted.objects));
  const std::uint64_t in_flight = std::min(wanted.clients * wanted.depth, wanted.operations.value_or(UINT64_MAX));
  // While it loads, each client has a write in flight. Each thread also has a block of values.
  const double values =
      std::max(static_cast<double>(in_flight) * (1 - scans + scans * scanned), static_cast<double>(wanted.clients)) +
      static_cast<double>(wanted.threads);
  // A buffer that grows takes up to twice its content.
  const double needed = 2 * values * mean_value_size(wanted.record);
  if (needed <= static_cast<double>(limit.bytes)) return;
  throw failure{exit_code::failed, "the values in flight need about " + mebibytes_text(needed) +
                                       " of memory, but the limit is " +
                                       mebibytes_text(static_cast<double>(limit.bytes)) + " (" + limit.source +
                                       "): lower --value-size, --clients or --depth"};
}

void require_room(const bench_options& wanted, const target_limits& limits) {
  constexpr double key_size_min = 16;
  // With a time limit, the number of inserts is unknown.
  const double operations = wanted.length ? 0 : static_cast<double>(wanted.operations.value_or(0));
  const double objects =
      static_cast<double>(wanted.objects) + operations * wanted.mix.share_of(operation::insert) / 100;
  const double needed = objects * (key_size_min + mean_value_size(wanted.record));
  if (!limits.room_bytes || needed <= static_cast<double>(*limits.room_bytes)) return;
  throw failure{exit_code::failed, "the keys need at least " + mebibytes_text(needed) +
                                       ", but the system has room for " +
                                       mebibytes_text(static_cast<double>(*limits.room_bytes)) +
                                       ": lower --key-count or --value-size, or raise " + limits.room_setting};
}

void require_connections(const bench_options& wanted, const target_limits& limits) {
  const std::uint64_t connections = wanted.clients * limits.connections_per_client;
  if (const std::uint64_t left = limits.connections_left.value_or(connections); connections > left)
    throw failure{exit_code::failed, "the system has room for " + std::to_string(left / limits.connections_per_client) +
                                         " more clients: lower --clients, or raise " + limits.connections_setting};
  rlimit files{};
  if (::getrlimit(RLIMIT_NOFILE, &files) != 0) return;
  if (const rlimit raised{files.rlim_max, files.rlim_max}; ::setrlimit(RLIMIT_NOFILE, &raised) == 0) files = raised;
  // An event loop takes three descriptors.
  const std::uint64_t needed = connections + 3 * wanted.threads + 16;
  if (needed <= files.rlim_cur) return;
  throw failure{exit_code::failed, std::to_string(wanted.clients) + " clients need about " + std::to_string(needed) +
                                       " open files, but the limit is " + std::to_string(files.rlim_cur) +
                                       ": raise `ulimit -n`, or lower --clients"};
}

}  // namespace tool::bench
