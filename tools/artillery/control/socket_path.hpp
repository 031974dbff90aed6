#pragma once

#include <string>
#include <string_view>
#include <vector>

/// Path of an agent's socket, derived from the names of the cluster and the agent.
namespace tool::control {

/// `$XDG_RUNTIME_DIR/artillery`, or `/tmp/artillery-<uid>` if that variable names no directory.
[[nodiscard]] std::string default_directory();

/// The file name of an agent's socket, `<name>@<cluster>.sock`. Characters that are unsafe in a file name, and '@', are
/// written as %XX, so two agents never get the same name.
[[nodiscard]] std::string socket_file_name(std::string_view cluster, std::string_view name);

/// Joins the directory and the file name. If that is too long for a socket, a hash replaces the name.
[[nodiscard]] std::string socket_path_in(const std::string& directory, std::string_view cluster, std::string_view name);

/// Fails with exit_code::wrong_use if the path is empty or too long for a socket.
void require_bindable(const std::string& path);

/// Creates the default directory with mode 0700. Fails if the path is a link, belongs to another user, or is accessible
/// to other users.
void make_default_directory();

/// The sockets in `directory`, for error texts; sorted, at most ten.
[[nodiscard]] std::vector<std::string> sockets_in(const std::string& directory);

}  // namespace tool::control
