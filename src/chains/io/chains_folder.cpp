#include "chains/io/chains_folder.hpp"

#include <algorithm>
#include <filesystem>
#include <sstream>
#include <system_error>
#include <vector>

#include "net/file/durable_file.hpp"
#include "node/io/node_directory.hpp"

namespace artillery::chains {

namespace fs = std::filesystem;

namespace {

constexpr int layout_format = 1;
constexpr std::size_t layout_size_max = 4096;

bool is_there(const std::string& path) {
  std::error_code ignored;
  return fs::exists(path, ignored);
}

bool is_saved_data(const std::string& name) {
  return name.starts_with("aside-") || name.starts_with("unconfirmed-") || name.starts_with("damaged-");
}

std::vector<fs::path> entries_of(const std::string& folder, std::error_code& error) {
  std::vector<fs::path> all;
  for (fs::directory_iterator each{folder, error}; !error && each != fs::directory_iterator{}; each.increment(error))
    all.push_back(each->path());
  return all;
}

std::string free_name(const std::string& start) {
  std::size_t number = 1;
  while (is_there(start + std::to_string(number))) ++number;
  return start + std::to_string(number);
}

/// An engine sets damaged files aside within its own folder. Moves them up, where they count as saved data.
std::error_code lift_saved_data(const fs::path& engine) {
  std::error_code error;
  if (!is_there(engine)) return error;
  for (const fs::path& each : entries_of(engine, error)) {
    if (!error && is_saved_data(each.filename()))
      fs::rename(each, free_name(engine.parent_path() / "damaged-engine-"), error);
  }
  return error;
}

/// Deletes the folder, or gives it a free name that begins with `saved` if it has saved data.
std::error_code clear_folder(const std::string& folder, const std::string& saved) {
  if (!is_there(folder)) return {};
  std::error_code error;
  for (const fs::path& each : entries_of(folder, error)) {
    if (!error && !is_saved_data(each.filename())) fs::remove_all(each, error);
  }
  if (error || fs::remove(folder, error) || error != std::errc::directory_not_empty) return error;
  fs::rename(folder, free_name(saved), error);
  return error;
}

}  // namespace

std::string chains_folder::read(stored_layout& into) const {
  for (const char* each : {"/chain", "/alone", "/restored"}) {
    if (!is_there(directory_ + each)) continue;
    return "the directory " + directory_ +
           " holds the data of one chain with its own voters; nothing was changed. Start this node as before. To "
           "change to shards, restore a backup into a new cluster";
  }
  for (std::size_t chain = 0; chain < count_; ++chain) {
    if (is_there(path_of(chain))) into.chains.insert(chain);
  }
  if (is_there(path() + "/layout")) return read_layout(into);
  if (into.chains.empty()) return {};
  return "the file " + path() +
         "/layout is missing, so the replicas beside it may be of another cluster; nothing was "
         "changed. Copy that file from another node of this cluster";
}

std::string chains_folder::read_layout(stored_layout& into) const {
  const std::string file = path() + "/layout";
  std::vector<std::byte> content;
  if (const auto error = net::read_file(file, layout_size_max, content))
    return "the file " + file + " cannot be read: " + detail::explain_disk_error(error);
  std::istringstream words{std::string{as_text(content)}};
  std::string name;
  std::string table;
  int format = 0;
  std::size_t count = 0;
  words >> name >> format >> name >> count >> name >> table >> name;
  words >> (table == "any" ? into.backup : into.cluster);
  if (format > layout_format)
    return "the file " + file + " is from a later release; nothing was changed. Upgrade this node";
  if (!words || (into.cluster == 0 && into.backup == 0))
    return "the file " + file + " is damaged; nothing was changed. Copy it from another node of this cluster";
  // The file of 0.3 ends here.
  if (!(words >> name >> into.size.copies >> name >> into.size.resized_at) ||
      into.size.copies > node_config::expect_max)
    into.size = {};
  if (count != count_) {
    return "the directory " + directory_ + " belongs to a cluster with " + std::to_string(count) +
           " shards, but this node is configured for " + std::to_string(count_) +
           "; nothing was changed. The number changes only by restoring a backup into a new cluster";
  }
  if (table == "any" || (table == "root") == has_root_) return {};
  return "the directory " + directory_ + " belongs to a cluster whose placement table is " +
         (has_root_ ? "outside, as in etcd" : "in its root") + "; nothing was changed. Start this node with that table";
}

std::error_code chains_folder::write_layout(const std::string& rest) const {
  if (const auto error = net::make_directories(path())) return error;
  const std::string start = "format " + std::to_string(layout_format) + "\nchains " + std::to_string(count_);
  return net::replace_file(path() + "/layout", start + "\ntable " + rest + '\n');
}

std::error_code chains_folder::store_backup(std::uint64_t mark) const {
  return write_layout("any\nbackup " + std::to_string(mark));
}

std::string chains_folder::store_cluster(const action::store_cluster& what) const {
  const auto error =
      write_layout(std::string{has_root_ ? "root" : "outside"} + "\ncluster " + std::to_string(what.id) + "\ncopies " +
                   std::to_string(what.size.copies) + "\nresized " + std::to_string(what.size.resized_at));
  return error ? "the file " + path() +
                     "/layout cannot be written, so this node takes no replicas: " + detail::explain_disk_error(error)
               : "";
}

std::string chains_folder::erase(std::size_t chain) const {
  std::error_code error = clear_erased(chain);
  if (!error) error = lift_saved_data(engine_of(chain));
  std::error_code unlisted;
  const bool keeps_data = std::ranges::any_of(entries_of(path_of(chain), unlisted),
                                              [](const fs::path& each) { return is_saved_data(each.filename()); });
  if (!error && is_there(path_of(chain))) fs::rename(path_of(chain), path_of(chain) + ".erased", error);
  if (!error) error = net::sync_file(path());
  if (!error) error = clear_erased(chain);
  if (!error && keeps_data) {
    return "the deleted replica of shard " + std::to_string(chain) +
           " had saved data that the shard may lack. It is now in " + path() + "/saved-" + std::to_string(chain) +
           "-*: see docs/operating/recovery.md";
  }
  return error ? "the directory " + path_of(chain) +
                     " is no longer needed, but cannot be deleted: " + detail::explain_disk_error(error)
               : "";
}

std::error_code chains_folder::replace(std::size_t chain, const std::string& restored, std::string& former) const {
  std::error_code error;
  if (is_there(path_of(chain))) {
    const std::string saved = free_name(path() + "/saved-" + std::to_string(chain) + '-');
    fs::rename(path_of(chain), saved, error);
    if (!error) former = saved;
  }
  if (!error) fs::rename(restored, path_of(chain), error);
  if (error && !former.empty()) {  // or the replica would start without its older copy
    std::error_code stays_saved;
    fs::rename(former, path_of(chain), stays_saved);
    if (!stays_saved) former.clear();
  }
  return error ? error : net::sync_file(path_of(chain));
}

/// Evidence (durable): only the deletion in `replica_host::tend_outsider` names a directory `<index>.erased`.
void chains_folder::finish_erasures() const {
  for (std::size_t chain = 0; chain < count_; ++chain) {
    std::error_code ignored = clear_erased(chain);
    fs::remove_all(restoring_of(chain), ignored);
  }
}

std::uint64_t chains_folder::size_of_engine(std::size_t chain) const {
  std::uint64_t sum = 0;
  std::error_code error;
  for (fs::recursive_directory_iterator each{engine_of(chain), error}, end; !error && each != end;
       each.increment(error)) {
    std::error_code is_no_file;
    const std::uintmax_t size = each->file_size(is_no_file);
    if (!is_no_file) sum += size;
  }
  return sum;
}

std::optional<std::uint64_t> chains_folder::free_space() const {
  std::error_code error;
  const fs::space_info disk = fs::space(is_there(path()) ? path() : directory_, error);
  return error || disk.capacity == 0 ? std::nullopt : std::optional<std::uint64_t>{disk.available};
}

std::error_code chains_folder::clear_erased(std::size_t chain) const {
  return clear_folder(path_of(chain) + ".erased", path() + "/saved-" + std::to_string(chain) + '-');
}

}  // namespace artillery::chains
