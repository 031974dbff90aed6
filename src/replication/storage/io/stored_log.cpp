#include "replication/storage/io/stored_log.hpp"

#include <algorithm>
#include <chrono>
#include <limits>
#include <map>
#include <memory>
#include <new>
#include <string_view>
#include <utility>

#include "artillery/error.hpp"
#include "base/entropy.hpp"
#include "net/file/log_files.hpp"
#include "replication/model/log_window.hpp"
#include "replication/storage/backup_codec.hpp"
#include "replication/storage/io/log_reader.hpp"
#include "replication/storage/io/saved_data.hpp"
#include "replication/storage/io/saved_engine.hpp"

namespace artillery::replication {
namespace {

constexpr const char* use_another = "; nothing was changed. Use the directory of another replica, or an earlier backup";

/// Replaces the remedies that are meant for a replica that starts.
disk_problem for_backup(disk_problem problem, const std::string& path) {
  if (!problem.cause.empty()) problem.explanation = problem.cause + use_another;
  if (problem.code == errc::foreign_data) {
    problem.explanation = "the files log-* in " + path + " belong to different nodes or chains" + use_another;
  } else if (problem.code == errc::newer_format) {
    problem.explanation = "the log in " + path +
                          " was written by a newer version of artillery; nothing was changed. Make the backup with "
                          "that version, or a newer one";
  }
  return problem;
}

disk_problem without_data(const std::string& path, const std::string& why) {
  std::string text = "the directory " + path + " " + why + use_another;
  for (const std::string& each : saved_in(path).logs) text += ". An earlier log of this replica is in " + each;
  return {std::make_error_code(std::errc::no_such_file_or_directory), text};
}

/// Returns the keys that the records change, and whether each exists afterwards.
std::map<std::string_view, bool> changed_keys(const std::vector<record>& records) {
  std::map<std::string_view, bool> exists;
  for (const record& each : records) {
    for (const object_effect& effect : each.effects)
      exists[effect.key.text()] = effect.what == object_effect::kind::put;
  }
  return exists;
}

/// Returns the number of objects after the records.
std::uint64_t count_objects(const store& objects, const std::vector<record>& records) {
  std::uint64_t count = objects.size();
  for (const auto& [key, is_there] : changed_keys(records)) {
    if (is_there) ++count;
    if (objects.fetch(key).value) --count;
  }
  return count;
}

}  // namespace

disk_problem cannot_back_up(const std::string& path, std::error_code error) {
  if (error == std::errc::device_or_resource_busy) {
    return {errc::directory_in_use,
            "the directory " + path +
                " is in use by a running process; nothing was changed. Run `artillery backup FILE` without --dir at "
                "that agent. If its chain does not serve, stop the agent first"};
  }
  const char* const remedy = error == std::errc::permission_denied
                                 ? "Run this as root, or as the user of the agent"
                                 : "Name the directory of an agent, of a replica, or a folder aside-* in it";
  return {error, "the directory " + path + " cannot be opened: " + error.message() + ". " + remedy};
}

disk_problem stored_log::read(const std::string& path, const backup_progress& on_progress) {
  std::unique_ptr<net::log_files> files;
  if (const auto error = net::open_log_files_to_read(path, files)) return cannot_back_up(path, error);
  log_reader reader{*files, path};
  version last;
  try {
    replay reads{objects_};
    if (disk_problem problem = reader.read(reads, on_progress)) return for_backup(std::move(problem), path);
    last = reads.last();
    auto found = reads.finish();
    if (!found) return for_backup(describe(log_fault::missing, "in " + path), path);
    data_ = *std::move(found);
  } catch (const std::bad_alloc&) {
    return {std::make_error_code(std::errc::not_enough_memory),
            "the data in " + path + " needs more memory than this process can get. Use a machine with more memory"};
  }
  path_ = path;
  chain_ = reader.end().newest.chain;
  if (reader.end().newest.number == 0) return without_data(path, "has no log of a replica (files log-*)");
  count_ = count_objects(objects_, data_.records);
  has_window_ = objects_.fetch(window_bounds_key).value.has_value();
  if (data_.in_engine || (data_.base.seq == 0 && data_.records.empty())) {
    const std::error_code error = check_saved_engine(*files, on_progress);
    if (!error) {
      saved_engine_ = std::move(files);
      return {};
    }
    if (error != std::errc::no_such_file_or_directory)
      return {error, "the files objects-* in " + path + " cannot be read: " + error.message() + use_another};
  }
  if (last.seq == 0) return without_data(path, "has a log without any write");
  if (data_.base.seq == 0 && data_.records.empty())
    return without_data(path, "has only an incomplete copy: its replica stopped while it copied the chain's data");
  if (!data_.in_engine) return {};
  return {errc::foreign_data, "the objects of the log in " + path +
                                  " are in a storage engine, such as RocksDB; nothing was changed. Start the replica "
                                  "with its engine, and make the backup while it runs. Or copy both directories"};
}

/// Reads the objects once without keeping them, so that damage is found before a backup begins.
std::error_code stored_log::check_saved_engine(net::log_files& folder, const backup_progress& on_progress) {
  const bool is_log_lost = data_.base.seq == 0 && data_.records.empty();
  const auto changed = changed_keys(data_.records);
  std::uint64_t bytes_read = 0;
  return read_saved_engine(folder, [&](const kept_item& what) {
    if (const auto* copy = std::get_if<kept_copy>(&what); copy != nullptr && is_log_lost) data_.base = copy->base;
    const auto* part = std::get_if<kept_part>(&what);
    if (part == nullptr) return std::error_code{};
    for (const object& each : part->objects) {
      if (!changed.contains(each.key.text())) ++count_;
      has_window_ = has_window_ || each.key.text() == window_bounds_key;
      // A checkpoint may have brought objects that are newer than the engine's last batch.
      if (is_log_lost && each.newest.version.seq > data_.base.seq) data_.base = each.newest.version;
    }
    bytes_read += weight_of(what);
    if (on_progress) on_progress(bytes_read, 0);
    return std::error_code{};
  });
}

std::error_code stored_log::pass_objects(const item_sink& to) const {
  kept_part next;
  std::size_t weight = 0;
  const auto add = [&](const std::vector<object>& some) {
    for (const object& each : some) {
      weight += weight_of(each);
      next.objects.push_back(each);
      if (weight < backup_group_size) continue;
      if (const auto failed = to(std::exchange(next, {}))) return failed;
      weight = 0;
    }
    return std::error_code{};
  };
  std::error_code error;
  if (saved_engine_ != nullptr) {
    error = read_saved_engine(*saved_engine_, [&add](const kept_item& what) {
      const auto* part = std::get_if<kept_part>(&what);
      return part == nullptr ? std::error_code{} : add(part->objects);
    });
  }
  for (std::size_t part = 0; part < objects_.parts() && !error; ++part)
    error = add(objects_.copy_part(part, std::numeric_limits<std::uint64_t>::max()));
  return error || next.objects.empty() ? error : to(std::move(next));
}

std::error_code stored_log::back_up(const log_group_source& groups, const writer& to, backup_info& info) const {
  info.chain = chain_;
  info.begun_at = std::chrono::time_point_cast<std::chrono::seconds>(std::chrono::system_clock::now());
  info.objects = count_;
  const bool has_log = has_window_ || std::ranges::any_of(data_.records, [](const record& each) {
                         return window_after(each).has_value();
                       });
  backup_writer out{{chain_, info.begun_at.time_since_epoch().count(), detail::entropy(), {}, has_log}};
  std::error_code error;
  const auto pass_on = [&] {
    while (const auto piece = out.take()) {
      if (!error) error = to(*piece);
    }
  };
  const auto add = [&](const kept_item& what) {
    if (!error) out.add(what);
    pass_on();
    return error;
  };
  add(kept_epoch{std::max(data_.epoch, data_.base.epoch)});
  add(kept_copy{data_.base, data_.sessions});
  if (const auto failed = pass_objects(add)) return failed;
  for (const record& each : data_.records) add(kept_record{each});
  add(kept_copied{});
  if (has_log && !error) {
    const machines::backup_group last = groups(path_, out.window(), [&](const bytes& group) {
      out.add_log_group(group);
      pass_on();
      return !error;
    });
    info.problem = last.problem;
    info.log_index = out.window().bounds.last.index;
    if (last.error) return last.error;
  }
  out.end(info.objects);
  pass_on();
  info.last = out.last();
  info.bytes = out.written();
  return error;
}

}  // namespace artillery::replication
