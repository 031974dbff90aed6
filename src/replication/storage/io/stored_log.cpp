#include "replication/storage/io/stored_log.hpp"

#include <algorithm>
#include <chrono>
#include <exception>
#include <limits>
#include <map>
#include <memory>
#include <new>
#include <string_view>
#include <utility>

#include "artillery/error.hpp"
#include "artillery/replication/slots.hpp"
#include "base/entropy.hpp"
#include "net/file/log_files.hpp"
#include "replication/model/log_window.hpp"
#include "replication/storage/backup_codec.hpp"
#include "replication/storage/io/log_reader.hpp"
#include "replication/storage/io/saved_data.hpp"
#include "replication/storage/io/saved_engine.hpp"
#include "replication/store/engine_fit.hpp"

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

disk_problem unreadable_engine(const std::string& path, const std::exception& error) {
  return {errc::store_failed,
          "the storage engine of the log in " + path + " cannot be read: " + error.what() + use_another};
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
                                 : "Name the directory of an agent, of a replica, or a directory aside-* in it";
  return {error, "the directory " + path + " cannot be opened: " + error.message() + ". " + remedy};
}

disk_problem stored_log::read(const std::string& path, const backup_progress& on_progress,
                              const engine_opener& open_engine) {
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
            "the data in " + path + " needs more memory than this process can get. Use a host with more memory"};
  }
  path_ = path;
  chain_ = reader.end().newest.chain;
  if (reader.end().newest.number == 0) return without_data(path, "has no log of a replica (files log-*)");
  count_ = count_objects(objects_, data_.records);
  has_window_ = objects_.fetch(window_bounds_key).value.has_value();
  if (!data_.in_engine && !is_log_empty()) return {};
  files_ = std::move(files);
  if (disk_problem saved = check_engine_objects(on_progress); saved.code != std::errc::no_such_file_or_directory)
    return saved;
  if (disk_problem problem = find_engine(open_engine)) return problem;
  if (engine_ != nullptr) return check_engine_objects(on_progress);
  files_.reset();
  // A backup of many chains needs a file even for an empty one. Only a member of a chain has its branch points.
  const bool is_one_of_many = chain_share::of_number(chain_).value_or(chain_share{}).count > 1;
  if (last.seq == 0 && is_one_of_many && !data_.branches.empty()) return {};
  if (last.seq == 0) return without_data(path, "has a log without any write");
  if (is_log_empty())
    return without_data(path, "has only an incomplete copy: its replica stopped while it copied the chain's data");
  if (data_.base.seq == 0) return {};  // the log begins with the first write
  return {errc::foreign_data, "the keys of the log in " + path +
                                  " are in a storage engine, which was not found; nothing was changed. Name the "
                                  "directory of RocksDB with --engine-dir. In a program, pass an `engine_opener`"};
}

/// Sets `engine_` if there is an engine with objects. After a crash it lags behind, and the log has the rest.
disk_problem stored_log::find_engine(const engine_opener& open_engine) try {
  auto opened = open_engine ? open_engine(path_) : nullptr;
  if (opened == nullptr) return {};
  in_engine_ = opened->last_applied();
  const engine_fit fit = fit_of_engine(in_engine_, data_);
  if (fit == engine_fit::damaged || fit == engine_fit::foreign) {
    return {errc::foreign_data, "the storage engine and the log in " + path_ +
                                    " do not belong together: the engine ends with record " +
                                    std::to_string(in_engine_.seq) + " of epoch " + std::to_string(in_engine_.epoch) +
                                    ", which the log does not have" + use_another};
  }
  if (fit == engine_fit::rebuilt) return {};
  if (in_engine_.seq > data_.committed.seq) data_.committed = in_engine_;
  engine_ = std::move(opened);
  return {};
} catch (const std::exception& error) {
  return unreadable_engine(path_, error);
}

/// Passes a `kept_copy` and then the parts, from the engine or from the files that were saved from it. An error of `to`
/// has no explanation.
disk_problem stored_log::read_engine_objects(const item_sink& to) const {
  std::error_code of_sink;
  if (engine_ == nullptr) {
    const auto error = read_saved_engine(*files_, [&](const kept_item& what) { return of_sink = to(what); });
    if (!error || of_sink) return {of_sink, {}};
    return {error, "the files objects-* in " + path_ + " cannot be read: " + error.message() + use_another};
  }
  of_sink = to(kept_copy{in_engine_, {}});
  for (std::string from; !of_sink;) {
    kept_part next;
    try {
      next.objects = engine_->read_range(from, backup_group_size);
    } catch (const std::exception& error) {
      return unreadable_engine(path_, error);
    }
    if (next.objects.empty()) break;
    from = std::string{next.objects.back().key.text()} + '\0';  // the next possible key
    of_sink = to(std::move(next));
  }
  return {of_sink, {}};
}

/// Reads the objects once without keeping them, so that damage is found before a backup begins.
disk_problem stored_log::check_engine_objects(const backup_progress& on_progress) {
  const bool is_log_lost = is_log_empty();
  const auto changed = changed_keys(data_.records);
  std::uint64_t bytes_read = 0;
  return read_engine_objects([&](const kept_item& what) {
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

disk_problem stored_log::pass_objects(const item_sink& to) const {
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
  const auto add_part = [&add](const kept_item& what) {
    const auto* part = std::get_if<kept_part>(&what);
    return part == nullptr ? std::error_code{} : add(part->objects);
  };
  if (disk_problem problem = files_ == nullptr ? disk_problem{} : read_engine_objects(add_part)) return problem;
  std::error_code error;
  for (std::size_t part = 0; part < objects_.parts() && !error; ++part)
    error = add(objects_.copy_part(part, std::numeric_limits<std::uint64_t>::max()));
  return {error || next.objects.empty() ? error : to(std::move(next)), {}};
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
  if (const disk_problem failed = pass_objects(add)) {
    info.problem = failed.explanation;
    return failed.code;
  }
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
