// Creates a RocksDB of incompressible values, without artillery. It ingests table files, so each byte is written once.

#include <rocksdb/db.h>
#include <rocksdb/options.h>
#include <rocksdb/sst_file_writer.h>

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <exception>
#include <functional>
#include <iostream>
#include <memory>
#include <random>
#include <stdexcept>
#include <string>
#include <type_traits>
#include <utility>
#include <vector>

namespace {

constexpr std::size_t value_bytes = std::size_t{32} << 10U;
constexpr std::size_t values_per_mib = (std::size_t{1} << 20U) / value_bytes;
constexpr std::size_t values_per_file = 64 * values_per_mib;  // RocksDB's default size of a table file
constexpr std::size_t first_key = 1'000'000'000;              // all keys have the same length, so they are sorted

/// Older versions of RocksDB return a plain pointer.
template <class Database>
concept opens_unique_ptr =
    requires(std::unique_ptr<Database> opened) { Database::Open(rocksdb::Options{}, "", &opened); };

void check(const rocksdb::Status& status) {
  if (!status.ok()) throw std::runtime_error{status.ToString()};
}

void write_table(const std::string& path, const rocksdb::Options& options, std::size_t from, std::size_t to) {
  rocksdb::SstFileWriter table{rocksdb::EnvOptions{}, options};
  check(table.Open(path));
  std::mt19937_64 random{from};
  std::vector<std::uint64_t> value(value_bytes / sizeof(std::uint64_t));
  for (std::size_t i = from; i < to; ++i) {
    std::ranges::generate(value, std::ref(random));
    check(
        table.Put("data:" + std::to_string(first_key + i), {reinterpret_cast<const char*>(value.data()), value_bytes}));
  }
  check(table.Finish());
}

}  // namespace

int main(int count, char** words) try {
  if (count != 3) throw std::invalid_argument{"expected NEW_DIRECTORY MIB"};
  const std::string directory = words[1];
  const std::size_t values = std::stoul(words[2]) * values_per_mib;
  rocksdb::Options options;
  options.create_if_missing = true;
  options.error_if_exists = true;
  options.compression = rocksdb::kNoCompression;
  std::conditional_t<opens_unique_ptr<rocksdb::DB>, std::unique_ptr<rocksdb::DB>, rocksdb::DB*> opened{};
  check(rocksdb::DB::Open(options, directory, &opened));
  const std::unique_ptr<rocksdb::DB> database{std::exchange(opened, nullptr)};

  rocksdb::IngestExternalFileOptions ingestion;
  ingestion.move_files = true;
  const std::string table = directory + "/next-table";
  for (std::size_t from = 0; from < values; from += values_per_file) {
    write_table(table, options, from, std::min(values, from + values_per_file));
    check(database->IngestExternalFile({table}, ingestion));
  }
  check(database->Close());
} catch (const std::exception& failed) {
  std::cerr << "cannot create the database: " << failed.what() << '\n';
  return 1;
}
