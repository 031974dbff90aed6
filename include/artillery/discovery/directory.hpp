#pragma once

#include <memory>
#include <string>

namespace artillery::discovery {

class provider;  // artillery/discovery/provider.hpp

/// Returns a provider that exchanges services through files in a directory that all nodes share, such as a network
/// drive. Add it to `config::providers`.
///
/// Each node that announces something has a file there, which it removes when it has withdrawn all its services. A node
/// that only looks for services needs no permission to write. A new service is found within 5 s. The services of a
/// failed node are removed after 15 s. If the clock of a node is more than 10 s behind, its services can be found 5 s
/// later. If the directory or a file cannot be used, the log says why, and it is tried again.
/// The files get the umask of their writer, which must let the other nodes read them.
[[nodiscard]] std::shared_ptr<provider> make_directory_provider(std::string directory);

}  // namespace artillery::discovery
