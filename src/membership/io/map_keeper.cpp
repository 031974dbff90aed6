#include "membership/io/map_keeper.hpp"

#include <asio/bind_executor.hpp>
#include <chrono>
#include <filesystem>
#include <utility>
#include <vector>

#include "membership/maps/map_file.hpp"
#include "net/file/durable_file.hpp"

namespace artillery::membership {

namespace {

constexpr const char* map_lock_suffix = ".lock";
constexpr const char* damaged_map_suffix = ".damaged";

map_file_time map_file_time_now() {
  const auto wall = std::chrono::system_clock::now().time_since_epoch();
  return {clock::now(), static_cast<std::uint64_t>(wall / std::chrono::milliseconds{1})};
}

bool may_exist(const std::string& path) {
  std::error_code error;
  return std::filesystem::exists(path, error) || error;
}

/// After `errc::damaged_data`, the file has been set aside.
std::error_code read_map_file(const std::string& path, versioned_map& into) {
  std::vector<std::byte> contents;
  if (const auto error = net::read_file(path, map_file_size_max, contents)) return error;
  const std::error_code fault = decode_map_file(contents, map_file_time_now(), into);
  if (!fault) return net::sync_file(path);  // M4: the last process may have ended before its sync
  std::error_code unmoved;
  if (fault == errc::damaged_data) std::filesystem::rename(path, path + damaged_map_suffix, unmoved);
  return unmoved ? unmoved : fault;
}

std::string explain_map_file_error(std::error_code error) {
  if (error == errc::newer_format) return "a newer release has written it. Run that release";
  if (error == std::errc::timed_out) return "the disk hangs. Check the disk";
  return error.message() +
         (net::is_disk_full(error) ? ". Free space on the disk" : ". Check the path, its permissions and the disk");
}

}  // namespace

map_keeper::map_keeper(net::driver_base& driver, std::string path)
    : driver_{driver}, path_{std::move(path)}, disk_{driver.executor()}, hang_timer_{driver.executor()} {}

std::error_code map_keeper::load(std::optional<versioned_map>& into) {
  if (path_.empty()) return {};
  const bool has_lock = may_exist(path_ + map_lock_suffix);
  if (!has_lock && !may_exist(path_)) return {};
  const auto found = std::make_shared<versioned_map>();
  disk_.run(
      [path = path_, found, has_lock] {
        const auto read_it = [&] { return read_map_file(path, *found); };
        return has_lock ? net::with_file_lock(path + map_lock_suffix, read_it) : read_it();
      },
      [](std::error_code) {});
  const std::error_code error = disk_.wait();
  if (!error) {
    into = std::move(*found);
  } else if (error == errc::damaged_data) {
    log_error(" is damaged, and is set aside as " + path_ + damaged_map_suffix +
              ". This node begins with an empty map, which replaces the copies at other members. Check the disk, and "
              "write the keys again");
  } else if (error != std::errc::no_such_file_or_directory) {
    log_error(", or its lock " + path_ + map_lock_suffix + ", cannot be read: " + explain_map_file_error(error) +
              ", or remove both to begin with an empty map");
    return error;
  }
  return {};
}

void map_keeper::save(shared_map map, std::function<void(std::error_code)> saved) {
  is_saving_ = true;
  const std::weak_ptr<void> owner = driver_.weak_from_this();
  hang_timer_.expires_after(net::disk_calls::default_timeout);
  hang_timer_.async_wait(asio::bind_executor(driver_.executor(), [this, owner](std::error_code error) {
    const auto alive = owner.lock();
    if (error || alive == nullptr || !is_saving_) return;
    logged_ = std::make_error_code(std::errc::timed_out);
    log_error(" is not written yet: " + explain_map_file_error(logged_) + ". Writes to the map wait meanwhile");
  }));
  disk_.run(
      [path = path_, is_closed = is_closed_, whole = std::move(map)] {
        const std::vector<std::byte> contents = encode_map_file(*whole, map_file_time_now());
        return net::with_file_lock(path + map_lock_suffix, [&] {
          return *is_closed ? make_error_code(errc::not_running) : net::replace_file(path, as_text(contents));
        });
      },
      [this, owner, report = std::move(saved)](std::error_code error) {
        const auto alive = owner.lock();
        if (alive == nullptr || *is_closed_) return;
        on_saved(error);
        report(error);
      });
}

void map_keeper::on_saved(std::error_code error) {
  is_saving_ = false;
  hang_timer_.cancel();
  if (std::exchange(logged_, error) == error) return;
  if (!error) return driver_.log(log_level::warning, "the map's file " + path_ + " is written again");
  log_error(" cannot be written: " + explain_map_file_error(error) + ". Writes to the map fail meanwhile");
}

void map_keeper::stop() {
  close();
  hang_timer_.cancel();
  static_cast<void>(disk_.wait());  // the writes in that save end with `outcome_unknown`
}

}  // namespace artillery::membership
