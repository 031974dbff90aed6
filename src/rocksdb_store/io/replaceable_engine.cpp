#include "rocksdb_store/io/replaceable_engine.hpp"

#include <atomic>
#include <exception>
#include <filesystem>
#include <mutex>
#include <shared_mutex>
#include <stdexcept>
#include <utility>
#include <vector>

#include "artillery/error.hpp"
#include "replication/store/store_damage.hpp"

namespace artillery::replication {
namespace {

/// If a crash leaves this folder behind, the next start completes the move.
constexpr const char* unfinished_move = "damaged-partial";

/// The files stay within the directory, which may be a mount point.
void move_database_aside(const std::filesystem::path& directory) {
  namespace fs = std::filesystem;
  std::vector<fs::path> names;
  for (const auto& each : fs::directory_iterator{directory}) {
    if (each.is_regular_file() && each.path().filename() != "LOCK") names.push_back(each.path().filename());
  }
  const fs::path folder = directory / unfinished_move;
  if (names.empty() && !fs::exists(folder)) return;
  fs::create_directory(folder);
  for (const fs::path& each : names) fs::rename(directory / each, folder / each);
  fs::path finished;
  for (int number = 1; finished.empty() || fs::exists(finished); ++number)
    finished = directory / ("damaged-" + std::to_string(number));
  fs::rename(folder, finished);
}

/// RocksDB would take such a directory for a new one, and delete its tables.
void refuse_tables_without_current(const std::filesystem::path& directory) {
  std::error_code error;
  if (std::filesystem::exists(directory / "CURRENT", error) || error) return;
  for (const auto& each : std::filesystem::directory_iterator{directory, error}) {
    if (each.path().extension() == ".sst")
      throw std::system_error{errc::damaged_data,
                              "RocksDB: " + directory.string() + " has tables, but no file CURRENT"};
  }
}

class replaceable_engine final : public engine {
public:
  replaceable_engine(std::string path, engine_opener open, const engine_opener& open_to_read,
                     const std::function<bool()>& may_have_lost_tables)
      : path_{std::move(path)}, open_{std::move(open)} {
    try {
      open_first(open_to_read, may_have_lost_tables);
    } catch (...) {
      failure_ = std::current_exception();
      if (!means_damage(failure_)) throw;
    }
  }

  [[nodiscard]] stored fetch(std::string_view key) const override { return use()->fetch(key); }
  [[nodiscard]] std::vector<object> read_range(std::string_view from, std::size_t bytes_max) const override {
    return use()->read_range(from, bytes_max);
  }
  [[nodiscard]] std::vector<object> read_forwards(const key_range& range, std::size_t bytes_max) const override {
    return use()->read_forwards(range, bytes_max);
  }
  [[nodiscard]] std::vector<object> read_backwards(const key_range& range, std::size_t bytes_max) const override {
    return use()->read_backwards(range, bytes_max);
  }
  [[nodiscard]] std::size_t size() const override { return use()->size(); }
  [[nodiscard]] version last_applied() const override { return use()->last_applied(); }
  void write(std::span<const object> changes, const version& newest) override {
    use_to_write()->write(changes, newest);
  }
  void sync() override { use_to_write()->sync(); }
  void clear() override {
    if (!keeps_tables_ || !set_files_aside()) use_to_write()->clear();
  }
  void reclaim_space() override {
    if (!is_read_only_) use()->reclaim_space();
  }
  [[nodiscard]] std::optional<engine_space> report_space() const noexcept override {
    const std::shared_lock lock{mutex_};
    return database_ == nullptr ? std::nullopt : database_->report_space();
  }

  [[nodiscard]] bool set_files_aside() override {
    // The lock is not held meanwhile, since the event loop must not wait for the disk.
    exchange(nullptr);
    if (!is_moved_) move_database_aside(path_);
    is_moved_ = true;
    exchange(open_());
    is_moved_ = false;
    keeps_tables_ = false;
    return true;
  }

private:
  /// Keeps the database open for one call.
  struct in_use {
    std::shared_lock<std::shared_mutex> lock;
    engine* database;
    engine* operator->() const noexcept { return database; }
  };

  [[nodiscard]] in_use use() const {
    std::shared_lock lock{mutex_};
    if (failure_) std::rethrow_exception(failure_);
    if (database_ == nullptr) throw std::runtime_error{"RocksDB: the database is being replaced"};
    return {std::move(lock), database_.get()};
  }

  [[nodiscard]] in_use use_to_write() {
    if (is_read_only_) exchange(open_());
    keeps_tables_ = false;
    return use();
  }

  void open_first(const engine_opener& open_to_read, const std::function<bool()>& may_have_lost_tables) try {
    if (std::error_code unknown; std::filesystem::exists(path_ + '/' + unfinished_move, unknown))
      move_database_aside(path_);
    refuse_tables_without_current(path_);
    keeps_tables_ = may_have_lost_tables && may_have_lost_tables();
    is_read_only_ = keeps_tables_;
    database_ = keeps_tables_ ? open_to_read() : open_();
  } catch (const std::system_error& error) {
    if (error.code() != std::errc::no_space_on_device || !open_to_read || !std::filesystem::exists(path_ + "/CURRENT"))
      throw;
    database_ = open_to_read();
    is_read_only_ = true;
  }

  std::shared_ptr<engine> exchange(std::shared_ptr<engine> next) {
    const std::lock_guard lock{mutex_};
    failure_ = nullptr;
    is_read_only_ = false;
    return std::exchange(database_, std::move(next));
  }

  const std::string path_;
  const engine_opener open_;
  bool is_moved_ = false;      // but the new database could not be created yet
  bool keeps_tables_ = false;  // that the manifest does not list
  std::atomic<bool> is_read_only_{false};
  mutable std::shared_mutex mutex_;
  std::shared_ptr<engine> database_;
  std::exception_ptr failure_;  // of the first opening
};

}  // namespace

std::shared_ptr<engine> make_replaceable(std::string path, engine_opener open, const engine_opener& open_to_read,
                                         const std::function<bool()>& may_have_lost_tables) {
  return std::make_shared<replaceable_engine>(std::move(path), std::move(open), open_to_read, may_have_lost_tables);
}

}  // namespace artillery::replication
