#include "node/io/node_directory.hpp"

#include <algorithm>
#include <array>
#include <cerrno>
#include <cstddef>
#include <filesystem>
#include <string_view>
#include <system_error>
#include <utility>
#include <vector>

#include "artillery/error.hpp"
#include "artillery/fail_point.hpp"
#include "base/entropy.hpp"
#include "net/file/durable_file.hpp"
#include "net/host/forks.hpp"
#include "node/chain_tags.hpp"
#include "replication/interface/io/directories.hpp"

namespace artillery::detail {

namespace fs = std::filesystem;

namespace {

/// What follows the address in the file `address`, by `directory_mark`.
constexpr std::array<std::string_view, 4> lines_of_marks{"\n", "\ndisplaced\n", "\ndisplaced again\n", "\nclone\n"};

constexpr std::size_t id_digits = 32;
constexpr std::size_t id_file_size_max = 256;
constexpr std::array log_folders{"/chain", "/alone", "/restored", "/root"};
constexpr std::string_view before_cluster = "\ncluster ";

std::string_view first_word(std::string_view text) {
  constexpr std::string_view spaces = " \t\r\n";
  text.remove_prefix(std::min(text.find_first_not_of(spaces), text.size()));
  return text.substr(0, text.find_first_of(spaces));
}

/// True if a power failure may have left this text of an id. Some file systems fill what was not written with zeros.
bool is_beginning_of_id(std::string_view text) {
  const std::string_view written = text.substr(0, text.find('\0'));
  return written.size() < id_digits && written.find_first_not_of("0123456789abcdef") == std::string_view::npos &&
         text.find_first_not_of('\0', written.size()) == std::string_view::npos;
}

}  // namespace

node_id draw_node_id() {
  const std::uint64_t high = entropy();
  const std::uint64_t low = entropy();
  return {high, low | 1U};
}

std::string explain_disk_error(std::error_code error) {
  const std::string remedy{net::remedy_for_disk(error)};
  return error.message() + (remedy.empty() ? "" : "; " + remedy);
}

node_directory::node_directory(std::string path, const node_id& wanted)
    : path_{std::move(path)}, fork_depth_{net::fork_depth()} {
  if (path_.empty()) {
    id_ = wanted.is_none() ? draw_node_id() : wanted;
    make_temporary();
    return;
  }
  make_given();
  if (!problem_.empty()) return;
  const std::string file = path_ + "/node";
  if (read_id(file)) {
    if (!belongs_to(wanted)) return;
    const std::error_code unsynced = net::sync_file(file);
    if (unsynced)
      problem_ = "directory " + path_ + ": the file 'node' cannot be synced: " + explain_disk_error(unsynced);
    return;
  }
  if (!problem_.empty()) return;
  if (read_id_from_vote()) {
    if (!belongs_to(wanted)) return;
    warning_ = "directory " + path_ + ": the file 'node' was lost; the node's id was restored from its vote";
  } else if (problem_.empty() && read_id_from_log()) {
    if (!belongs_to(wanted)) return;
    warning_ = "directory " + path_ + ": the file 'node' was lost; the node's id was restored from its log";
  } else if (problem_.empty()) {
    id_ = wanted.is_none() ? draw_node_id() : wanted;
    if (!warning_.empty()) warning_ += "; the node has never voted, and continues with the id " + to_string(id_);
  }
  is_id_kept_ = false;
}

node_directory::~node_directory() {
  if (!is_temporary_ || fork_depth_ != net::fork_depth()) return;
  // A last write on another thread may create or rename a file meanwhile.
  constexpr int attempts_max = 10;
  std::error_code ignored;
  for (int attempt = 0; attempt < attempts_max && fs::exists(path_, ignored); ++attempt) fs::remove_all(path_, ignored);
}

void node_directory::make_temporary() {
  std::error_code error;
  const fs::path place = fs::temp_directory_path(error);
  if (error) {
    problem_ = "there is no place for temporary files (" + error.message() + "); set TMPDIR, or give a directory";
    return;
  }
  path_ = (place / ("artillery-" + to_string(draw_node_id()))).string();
  is_temporary_ = fs::create_directory(path_, error);
  if (is_temporary_) fs::permissions(path_, fs::perms::owner_all, error);
  if (error || !is_temporary_) problem_ = "directory " + path_ + " cannot be created: " + error.message();
}

void node_directory::make_given() {
  const std::error_code error = net::make_directories(path_);
  if (error) problem_ = "directory " + path_ + " cannot be created: " + explain_disk_error(error);
}

/// Returns false if there is no id, or none that can be used.
bool node_directory::read_id(const std::string& file) {
  std::vector<std::byte> content;
  const std::error_code error = net::read_file(file, id_file_size_max, content);
  if (error == std::errc::no_such_file_or_directory) return false;
  const std::string_view text{reinterpret_cast<const char*>(content.data()), content.size()};
  const auto kept = parse_node_id(first_word(text));
  if (error) {
    problem_ = "directory " + path_ + ": the file 'node' cannot be read: " + explain_disk_error(error);
  } else if (kept && !kept->is_none()) {
    id_ = *kept;
  } else if (is_beginning_of_id(text)) {
    warning_ = "directory " + path_ + ": the file 'node' was cut short, as by a power failure";
  } else {
    problem_ = "directory " + path_ + ": the file 'node' does not hold a node id; put it back as it was, or give " +
               "another directory";
  }
  return !id_.is_none();
}

/// The vote contains the id, too. Commit 27cdf93 synced only the vote, so a power failure could destroy the file with
/// the id. Returns false if there is no vote, or none that can be read.
bool node_directory::read_id_from_vote() {
  const replication::stored_vote vote = replication::read_stored_vote(register_path());
  if (!vote.exists) return false;
  if (!vote.owner) {
    problem_ = "directory " + path_ + ": the node's id is lost, and its vote in 'register' cannot be read; put the " +
               "file 'node' back as it was, or give another directory";
    return false;
  }
  id_ = *vote.owner;
  return true;
}

/// Returns false if there is no log, or none that can be read. The replica reports the latter.
bool node_directory::read_id_from_log() {
  for (const char* folder : log_folders) {
    if (id_.is_none()) id_ = replication::owner_of_log(path_ + folder);
  }
  return !id_.is_none();
}

bool node_directory::belongs_to(const node_id& wanted) {
  if (wanted.is_none() || wanted == id_) return true;
  problem_ = "directory " + path_ + " belongs to node " + to_string(id_) + ", not to " + to_string(wanted) +
             "; give each node a directory of its own, or leave the id out";
  return false;
}

/// The id was chosen without the lock. Another process may have stored its own since.
bool node_directory::has_other_id() const {
  std::vector<std::byte> content;
  if (net::read_file(path_ + "/node", id_file_size_max, content)) return false;
  const auto kept = parse_node_id(first_word(as_text(content)));
  return kept && !kept->is_none() && *kept != id_;
}

/// If the id were lost and the vote beside it kept, a node with another id would have that vote.
std::error_code node_directory::keep_id() {
  fork_depth_ = net::fork_depth();  // a daemon may start a node that its parent has constructed
  if (!is_temporary_ && lock_ == nullptr) {
    auto opened = std::make_shared<net::locked_directory>();
    if (const std::error_code error = opened->open(path_)) return error;
    lock_ = std::move(opened);
  }
  if (is_id_kept_) return {};
  if (has_other_id()) return errc::directory_in_use;
  ARTILLERY_FAIL_POINT("node.keep_id", return {errno, std::system_category()});
  const std::error_code error = net::replace_file(path_ + "/node", to_string(id_) + "\n");
  is_id_kept_ = !error;
  return error;
}

joined_chain node_directory::joined() const {
  constexpr std::size_t size_max = 1024;
  std::vector<std::byte> content;
  const std::error_code error = net::read_file(register_path() + "/joined", size_max, content);
  if (error == std::errc::no_such_file_or_directory) return {};
  const std::string_view text = as_text(content);
  const auto tag = parse_chain_tag(text.substr(0, text.find_first_of("\r\n")));
  if (error || !tag) return {unreadable_genesis, {}};
  const std::size_t name_at = text.find(before_cluster);
  if (name_at == std::string_view::npos) return {tag->genesis, {}};
  const std::string_view name = text.substr(name_at + before_cluster.size());
  return {tag->genesis, std::string{name.substr(0, name.find_last_not_of("\r\n") + 1)}};
}

bool node_directory::has_damaged_log() const {
  return replication::has_log_set_aside(path_ + "/chain");
}

bool node_directory::lacks_log() const {
  for (const char* folder : log_folders) {
    if (replication::has_log_files(path_ + folder)) return false;
  }
  return is_id_kept_;
}

std::function<std::error_code()> node_directory::writer_of(const joined_chain& chain) const {
  const std::string text = to_string(chain_tag{{}, chain.genesis}) + std::string{before_cluster} + chain.cluster + "\n";
  return [lock = lock_, file = register_path() + "/joined", mark = path_ + private_mark_name, text] {
    std::error_code error = net::replace_file(file, text);
    return !error && fs::exists(mark, error) ? net::remove_file(mark) : error;
  };
}

std::function<std::error_code()> node_directory::address_writer(const stored_address& last) const {
  const std::string text = to_string(last.at) + std::string{lines_of_marks[static_cast<std::size_t>(last.mark)]};
  return [lock = lock_, file = path_ + "/address", text] { return net::replace_file(file, text); };
}

std::function<std::error_code()> node_directory::register_writer(const std::string& name, bytes content) const {
  return [lock = lock_, file = register_path() + '/' + name, content = std::move(content)] {
    return net::replace_file(file, content.text());
  };
}

std::vector<std::byte> node_directory::register_file(const std::string& name) const {
  constexpr std::size_t size_max = 4096;
  std::vector<std::byte> content;
  if (net::read_file(register_path() + '/' + name, size_max, content)) content.clear();
  return content;
}

stored_address node_directory::last_address() const {
  constexpr std::size_t file_size_max = 4096;
  std::vector<std::byte> content;
  if (net::read_file(path_ + "/address", file_size_max, content)) return {};
  const std::string_view text = as_text(content);
  stored_address last{parse_endpoint(text.substr(0, text.find('\n'))).value_or(endpoint{})};
  for (std::size_t i = 0; i < lines_of_marks.size(); ++i) {
    if (text.find(lines_of_marks[i]) != std::string_view::npos) last.mark = static_cast<directory_mark>(i);
  }
  return last;
}

}  // namespace artillery::detail
