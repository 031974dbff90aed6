#pragma once

#include <cstddef>
#include <cstdint>
#include <string>
#include <vector>

namespace peers::storage {

/// Number of servers of a product, unless a measurement says otherwise.
inline constexpr std::size_t replicas = 3;

/// A program, and its name in the output.
struct program {
  std::string name;
  std::string path;
};

/// Where servers run, and from which programs.
struct place {
  std::string directory;  ///< for data and logs
  int interrupt = -1;     ///< descriptor that becomes readable to end the run
  /// `artillery` commands: "ours", and perhaps "other".
  std::vector<program> builds = {};
  program redis = {};  ///< Valkey or Redis, with its version

  /// Makes a new directory in this one, whose name begins with `name`.
  [[nodiscard]] place below(const std::string& name) const;
};

/// The `artillery` command that was built with this benchmark.
[[nodiscard]] std::string built_command();
/// Returns the builds of `place`. `other` may be empty.
[[nodiscard]] std::vector<program> builds_of(const std::string& ours, const std::string& other);

/// Looks for `valkey-server` on the path, then where `./dev bench` installs it, and then for Debian's Redis. Throws
/// tool::failure if there is none.
[[nodiscard]] program find_redis(const std::string& remarks_file);
/// Returns the path of Debian's etcd. Throws tool::failure if it is missing.
[[nodiscard]] std::string find_etcd();

/// Returns the first of `count` ports that no earlier call has returned. The benchmark has a network of its own.
[[nodiscard]] std::uint16_t unused_ports(std::size_t count);

}  // namespace peers::storage
