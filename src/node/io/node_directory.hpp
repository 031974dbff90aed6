#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <string>
#include <system_error>
#include <vector>

#include "artillery/bytes.hpp"
#include "artillery/endpoint.hpp"
#include "artillery/node_id.hpp"
#include "net/file/locked_directory.hpp"
#include "node/joined_chain.hpp"
#include "node/procedures/directory_mark.hpp"

namespace artillery::detail {

/// An empty file in the directory of a node whose chain is private.
inline constexpr const char* private_mark_name = "/chain.private";

/// The content of the file `address`.
struct stored_address {
  endpoint at{};  ///< of the membership of the last process that used the directory; none if that is not known
  directory_mark mark = directory_mark::none;
};

/// Stores what must survive the process: the node's id, in the file `node`, and its vote, in `register`. The file
/// `joined` there names the chain that the node was part of, even if it does not vote.
///
/// If no path is given, it uses a private directory among the system's temporary files and removes it in the
/// destructor.
class node_directory {
public:
  /// Creates the directory if necessary. The id is the one stored there, else `wanted`, else a new one.
  node_directory(std::string path, const node_id& wanted);
  node_directory(const node_directory&) = delete;
  node_directory& operator=(const node_directory&) = delete;
  ~node_directory();

  /// Locks the directory against other processes, and stores the id unless it is stored. Fails while the disk is full
  /// or another process uses the directory, for example; call it again until it succeeds, before the id is used.
  /// `errc::directory_in_use` is final: another process has stored its id meanwhile.
  [[nodiscard]] std::error_code keep_id();
  /// Unlocks the directory, so that another process can use it. A `writer_of` keeps it locked.
  void release() noexcept { lock_ = {}; }
  /// If the directory is locked, it stays so for as long as the result exists.
  [[nodiscard]] std::shared_ptr<void> lock() const noexcept { return lock_; }

  [[nodiscard]] joined_chain joined() const;
  /// Returns true if a damaged log of a chain has been moved aside here.
  [[nodiscard]] bool has_damaged_log() const;
  /// Returns true if a node has run here before, and there is no log. Call this before `keep_id`.
  [[nodiscard]] bool lacks_log() const;
  /// Returns a function that writes the file `joined`, and removes the file `chain.private`. It may run on any thread,
  /// and after the end of this object.
  [[nodiscard]] std::function<std::error_code()> writer_of(const joined_chain& chain) const;
  /// Likewise for the file `address`.
  [[nodiscard]] std::function<std::error_code()> address_writer(const stored_address& last) const;
  [[nodiscard]] stored_address last_address() const;
  /// Likewise for a small file of the folder `register`, such as `size`.
  [[nodiscard]] std::function<std::error_code()> register_writer(const std::string& name, bytes content) const;
  /// Returns the content of such a file; nothing if it cannot be read.
  [[nodiscard]] std::vector<std::byte> register_file(const std::string& name) const;

  /// Returns why the directory cannot be used, as text for users. Empty if it can.
  [[nodiscard]] const std::string& problem() const noexcept { return problem_; }
  /// Returns a message for the log if the id was lost and replaced. Otherwise empty.
  [[nodiscard]] const std::string& warning() const noexcept { return warning_; }
  [[nodiscard]] const node_id& id() const noexcept { return id_; }
  [[nodiscard]] const std::string& path() const noexcept { return path_; }
  [[nodiscard]] std::string register_path() const { return path_ + "/register"; }

private:
  void make_temporary();
  void make_given();
  [[nodiscard]] bool read_id(const std::string& file);
  [[nodiscard]] bool read_id_from_vote();
  [[nodiscard]] bool read_id_from_log();
  [[nodiscard]] bool has_other_id() const;
  [[nodiscard]] bool belongs_to(const node_id& wanted);

  std::string path_;
  node_id id_;
  std::string problem_;
  std::string warning_;
  std::shared_ptr<net::locked_directory> lock_;
  bool is_id_kept_ = true;
  bool is_temporary_ = false;
  std::uint32_t fork_depth_ = 0;  ///< of the process that removes a temporary directory
};

[[nodiscard]] node_id draw_node_id();

/// Returns the message of an error of a directory, with what to do about it.
[[nodiscard]] std::string explain_disk_error(std::error_code error);

}  // namespace artillery::detail
