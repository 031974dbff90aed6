#pragma once

#include <cstdint>
#include <span>
#include <string>
#include <string_view>
#include <system_error>
#include <vector>

#include "artillery/bytes.hpp"
#include "net/file/locked_directory.hpp"
#include "replication/register/voter_state.hpp"

namespace artillery::replication {

inline constexpr const char* voter_file_name = "voter";

/// Why a voter's directory was not opened, and what the user can do.
struct voter_problem {
  std::error_code code;
  std::string explanation;

  explicit operator bool() const noexcept { return static_cast<bool>(code); }
};

/// Keeps a voter's durable state: the file `voter`, in a directory that is locked against other processes.
class voter_directory {
public:
  struct meaning {
    std::uint64_t chain = 0;
    node_id node;
    std::vector<member> voters;  ///< as configured; empty: not compared
    std::uint64_t fresh = 0;     ///< incarnation for a voter whose directory is empty
  };

  /// Locks the directory at `path` and reads the voter's file in it. In an empty directory it writes the file of a
  /// voter that was not founded yet. If it fails, it has written nothing, and the directory is unlocked.
  [[nodiscard]] voter_problem open(const std::string& path, const meaning& meant);

  /// The state in the file when it was opened. The file may have been in a cache only: write it again before anything
  /// relies on it.
  [[nodiscard]] const voter_state& found() const noexcept { return found_; }
  /// Replaces the file (`encode_voter`) durably, also on a full disk. After an error the file has either its former
  /// contents or these, and may be written again.
  [[nodiscard]] std::error_code write(std::span<const bytes> file) const;
  /// Replaces the file durably by `next`, the state for a register that replaces a lost one. If `former` was founded,
  /// it is kept in another file beside it, and `kept` is set to that file's path. After an error the file has either
  /// its former contents or those of `next`.
  [[nodiscard]] std::error_code exchange(const voter_state& former, const voter_state& next, std::string& kept) const;

private:
  [[nodiscard]] voter_problem begin(const meaning& meant);

  net::locked_directory directory_;
  voter_state found_;
};

}  // namespace artillery::replication
