#include "database.hpp"

#include <fcntl.h>
#include <rocksdb/cache.h>
#include <rocksdb/convenience.h>
#include <rocksdb/table.h>
#include <rocksdb/utilities/options_util.h>
#include <sys/stat.h>
#include <unistd.h>

#include <cerrno>
#include <cstdarg>
#include <stdexcept>
#include <system_error>

namespace example {
namespace {

namespace fs = std::filesystem;

/// Debian's RocksDB aborts the process if its text log meets a full disk.
struct no_text_log final : rocksdb::Logger {
  using Logger::Logv;
  void Logv(const char*, std::va_list) override {}
};

/// RocksDB's own recovery from a full disk can hang. The state machine reopens the database instead.
struct no_automatic_recovery final : rocksdb::EventListener {
  void OnErrorRecoveryBegin(rocksdb::BackgroundErrorReason, rocksdb::Status, bool* is_automatic) override {
    *is_automatic = false;
  }
};

/// Put your own options here. A compaction filter or a TTL would make the copies differ.
rocksdb::Options database_options() {
  rocksdb::BlockBasedTableOptions tables;
  tables.block_cache = rocksdb::NewLRUCache(8 << 20);
  rocksdb::Options options;
  options.table_factory.reset(rocksdb::NewBlockBasedTableFactory(tables));
  options.write_buffer_size = 8 << 20;
  options.max_open_files = 256;
  options.max_file_opening_threads = 1;
  options.allow_fallocate = false;
  options.info_log = std::make_shared<no_text_log>();
  options.listeners.push_back(std::make_shared<no_automatic_recovery>());
  return options;
}

enum class open_mode { read, write, create };

std::unique_ptr<rocksdb::DB> open_database(const fs::path& path, open_mode mode) {
  rocksdb::Options options = database_options();
  options.create_if_missing = mode == open_mode::create;
#if ROCKSDB_MAJOR >= 10
  std::unique_ptr<rocksdb::DB> db;
#else
  rocksdb::DB* db = nullptr;
#endif
  check(mode == open_mode::read ? rocksdb::DB::OpenForReadOnly(options, path, &db)
                                : rocksdb::DB::Open(options, path, &db));
  return std::unique_ptr<rocksdb::DB>{std::move(db)};
}

void make_durable(const fs::path& path) {
  const int file = ::open(path.c_str(), O_RDONLY | O_CLOEXEC);
  const int error = file < 0 || ::fsync(file) != 0 ? errno : 0;
  if (file >= 0) ::close(file);
  if (error != 0) throw std::system_error{error, std::generic_category(), "cannot fsync " + path.string()};
}

/// Returns the file system on which `path` is, or would be created.
dev_t device_of(fs::path path) {
  struct stat about{};
  while (::stat(path.c_str(), &about) != 0 && path.has_relative_path()) path = path.parent_path();
  return about.st_dev;
}

void make_empty_folder(const fs::path& path) {
  fs::remove_all(path);
  fs::create_directories(path);
  fs::permissions(path, fs::perms::owner_all);
}

/// RocksDB never changes a table or a blob file, so the two folders can share those.
void link_or_copy(const fs::path& from, const fs::path& to) {
  if (from.extension() == ".sst" || from.extension() == ".blob") {
    std::error_code error;  // such as for another file system
    fs::create_hard_link(from, to, error);
    if (!error) return;
  }
  fs::copy_file(from, to);
  make_durable(to);
}

}  // namespace

void check(const rocksdb::Status& status) {
  if (!status.ok()) throw std::runtime_error{"RocksDB: " + status.ToString()};
}

fs::path normal_path(const fs::path& path) {
  return (fs::weakly_canonical(fs::absolute(path)) / "").parent_path();
}

database_folder::database_folder(const fs::path& path)
    : path_{normal_path(path)},
      staged_{path_.string() + ".artillery-staged"},
      replaced_{path_.string() + ".artillery-replaced"} {
  if (!fs::exists(path_) && fs::exists(replaced_) && fs::exists(staged_)) fs::rename(staged_, path_);
}

bool database_folder::is_empty() const {
  return !fs::exists(path_) || fs::is_empty(path_);
}

void database_folder::check_file_system(const fs::path& folder) const {
  if (device_of(path_) != device_of(path_.parent_path()))
    throw std::runtime_error{path_.string() + " is a mount point: move the database into a subfolder"};
  if (device_of(path_) != device_of(normal_path(folder)))
    throw std::runtime_error{folder.string() + " must be on the file system of " + path_.string() +
                             ", since snapshots are hard links"};
}

void database_folder::check_options() const {
  const auto refuse = [&](const std::string& reason) {
    throw std::runtime_error{"cannot use the database in " + path_.string() + ": " + reason};
  };
  rocksdb::ConfigOptions how;
  how.ignore_unknown_options = true;
  how.sanity_level = rocksdb::ConfigOptions::kSanityLevelLooselyCompatible;
  rocksdb::DBOptions stored;
  std::vector<rocksdb::ColumnFamilyDescriptor> families;
  check(rocksdb::LoadLatestOptions(how, path_, &stored, &families));
  if (families.size() != 1)
    refuse("it has several column families. Move their rows to the default one, and drop the others");
  if (!stored.wal_dir.empty() && normal_path(stored.wal_dir) != path_)
    refuse("its write-ahead log is in " + stored.wal_dir + ". Flush it, and open it once without wal_dir");
  const rocksdb::Options own = database_options();
  const rocksdb::Status fits = rocksdb::CheckOptionsCompatibility(how, path_, own, {{families[0].name, own}});
  if (!fits.ok()) refuse(fits.ToString() + ". Set that option in database_options()");
}

std::unique_ptr<rocksdb::DB> database_folder::open_to_read() const {
  return open_database(path_, open_mode::read);
}

std::unique_ptr<rocksdb::DB> database_folder::open() const {
  if (is_empty()) {
    make_empty_folder(staged_);
    check(open_database(staged_, open_mode::create)->Close());
    fs::rename(staged_, path_);
  }
  make_durable(path_.parent_path());
  std::unique_ptr<rocksdb::DB> db = open_database(path_, open_mode::write);  // this locks out other processes
  fs::remove_all(replaced_);
  fs::remove_all(staged_);
  return db;
}

std::unique_ptr<rocksdb::DB> database_folder::stage(const fs::path& checkpoint,
                                                    const std::function<void()>& report_progress) const {
  fs::remove_all(replaced_);  // if both folders exist, the constructor relies on the staged one
  make_empty_folder(staged_);
  for (const fs::directory_entry& file : fs::directory_iterator{checkpoint}) {
    link_or_copy(file, staged_ / file.path().filename());
    report_progress();
  }
  return open_database(staged_, open_mode::write);
}

void database_folder::switch_to_staged() const {
  make_durable(staged_);
  if (fs::exists(path_)) fs::rename(path_, replaced_);
  fs::rename(staged_, path_);
}

}  // namespace example
