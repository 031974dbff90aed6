#pragma once

#include <string>

namespace support {

/// A new, private directory. The destructor removes it with its content, unless `keep` was called. The constructors
/// throw `std::system_error`.
class scratch_directory {
public:
  /// Creates it in $TMPDIR, or in /tmp if $TMPDIR is too long for the paths of Unix sockets below it.
  scratch_directory();
  explicit scratch_directory(const std::string& parent);
  scratch_directory(const scratch_directory&) = delete;
  scratch_directory& operator=(const scratch_directory&) = delete;
  ~scratch_directory();

  [[nodiscard]] const std::string& path() const noexcept { return path_; }
  [[nodiscard]] std::string file(const std::string& name) const { return path_ + '/' + name; }
  void keep() noexcept { is_kept_ = true; }

private:
  std::string path_;
  bool is_kept_ = false;
};

}  // namespace support
