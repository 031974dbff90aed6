#include <algorithm>
#include <charconv>
#include <cstddef>
#include <filesystem>
#include <fstream>
#include <map>
#include <sstream>
#include <vector>

#include "net/host/port_holders.hpp"

namespace artillery::net {
namespace {

namespace fs = std::filesystem;

/// Number of processes that are named.
constexpr std::size_t holders_named_max = 4;
/// State of a listening TCP socket in /proc/net/tcp.
constexpr std::string_view listen_state = "0A";

/// Adds the links that a process has for its sockets at `port`, such as `socket:[123]`. `table` is a file such as
/// /proc/net/udp.
void add_sockets(const char* table, port_kind kind, std::uint16_t port, std::vector<std::string>& links) {
  std::ifstream file{table};
  std::string line;
  std::getline(file, line);  // the names of the columns
  while (std::getline(file, line)) {
    std::istringstream columns{line};
    std::string slot, local, remote, state, queues, timer, retransmits, user, timeout, inode;
    columns >> slot >> local >> remote >> state >> queues >> timer >> retransmits >> user >> timeout >> inode;
    if (kind == port_kind::tcp && state != listen_state) continue;
    const std::size_t colon = local.rfind(':');
    if (colon == std::string::npos) continue;
    std::uint16_t found = 0;
    std::from_chars(local.data() + colon + 1, local.data() + local.size(), found, 16);
    if (found == port) links.push_back("socket:[" + inode + "]");
  }
}

bool has_one_of(const fs::path& process, const std::vector<std::string>& links) {
  std::error_code error;
  for (fs::directory_iterator at{process / "fd", error}, end; !error && at != end; at.increment(error)) {
    std::error_code closed;
    const std::string link = fs::read_symlink(at->path(), closed).string();
    if (std::find(links.begin(), links.end(), link) != links.end()) return true;
  }
  return false;
}

}  // namespace

std::string port_holders(port_kind kind, std::uint16_t port) {
  std::vector<std::string> links;
  const bool is_tcp = kind == port_kind::tcp;
  add_sockets(is_tcp ? "/proc/net/tcp" : "/proc/net/udp", kind, port, links);
  add_sockets(is_tcp ? "/proc/net/tcp6" : "/proc/net/udp6", kind, port, links);
  if (links.empty()) return {};
  std::map<std::string, std::string> pids_by_name;
  std::size_t named = 0;
  std::error_code error;
  for (fs::directory_iterator at{"/proc", error}, end; !error && at != end; at.increment(error)) {
    const std::string pid = at->path().filename().string();
    if (pid.find_first_not_of("0123456789") != std::string::npos || !has_one_of(at->path(), links)) continue;
    std::string name;
    std::getline(std::ifstream{at->path() / "comm"}, name);
    std::string& pids = pids_by_name[name];
    pids += (pids.empty() ? "" : ", ") + pid;
    if (++named == holders_named_max) break;
  }
  std::string text;
  for (const auto& [name, pids] : pids_by_name) text += (text.empty() ? "" : " and ") + name + " (pid " + pids + ")";
  return text;
}

}  // namespace artillery::net
