#include <linux/neighbour.h>
#include <linux/netlink.h>
#include <linux/rtnetlink.h>
#include <sys/socket.h>
#include <unistd.h>

#include <algorithm>
#include <array>
#include <cerrno>
#include <cstddef>
#include <cstring>

#include "artillery/bytes.hpp"
#include "net/host/interfaces.hpp"

// The kernel's answers are messages, and each message has attributes. Both begin with a header that has their size, and
// both are aligned to four bytes (netlink(7)).

namespace artillery::net {
namespace {

/// The kernel's answers have at most this size.
constexpr std::size_t answer_max = 32'768;

/// Splits the first item off `rest`: a header and what belongs to it. Returns false at the end.
template <class Header>
bool take_item(bytes_view& rest, Header& header, std::size_t (*size_of)(const Header&), bytes_view& content) {
  if (rest.size() < sizeof header) return false;
  std::memcpy(&header, rest.data(), sizeof header);
  const std::size_t size = size_of(header);
  if (size < sizeof header || size > rest.size()) return false;
  content = rest.subspan(sizeof header, size - sizeof header);
  rest = rest.subspan(std::min(rest.size(), (size + 3) / 4 * 4));
  return true;
}

/// Adds the neighbour that a message describes, if it has answered and is link-local.
void add_neighbour(bytes_view message, std::vector<endpoint>& to) {
  constexpr unsigned answered = NUD_REACHABLE | NUD_STALE | NUD_DELAY | NUD_PROBE | NUD_PERMANENT;
  ndmsg about{};
  if (message.size() < sizeof about) return;
  std::memcpy(&about, message.data(), sizeof about);
  if (about.ndm_family != AF_INET6 || (about.ndm_state & answered) == 0) return;
  bytes_view attributes = message.subspan(sizeof about);
  bytes_view content;
  rtattr header{};
  while (take_item<rtattr>(attributes, header, [](const rtattr& h) -> std::size_t { return h.rta_len; }, content)) {
    std::array<std::uint8_t, 16> address{};
    if (header.rta_type != NDA_DST || content.size() != address.size()) continue;
    std::memcpy(address.data(), content.data(), address.size());
    const endpoint at = endpoint::v6(address, 0, static_cast<std::uint32_t>(about.ndm_ifindex));
    if (at.is_link_local()) to.push_back(at);
  }
}

/// Reads all parts of the kernel's answer.
std::vector<endpoint> read_answer(int socket) {
  std::vector<endpoint> all;
  std::array<std::byte, answer_max> space;
  for (;;) {
    const ssize_t size = ::recv(socket, space.data(), space.size(), 0);
    if (size < 0 && errno == EINTR) continue;
    if (size <= 0) return all;
    bytes_view rest{space.data(), static_cast<std::size_t>(size)};
    bytes_view content;
    nlmsghdr header{};
    while (take_item<nlmsghdr>(rest, header, [](const nlmsghdr& h) -> std::size_t { return h.nlmsg_len; }, content)) {
      if (header.nlmsg_type == NLMSG_DONE || header.nlmsg_type == NLMSG_ERROR) return all;
      if (header.nlmsg_type == RTM_NEWNEIGH) add_neighbour(content, all);
    }
  }
}

}  // namespace

std::vector<endpoint> list_neighbours() {
  const int socket = ::socket(AF_NETLINK, SOCK_RAW | SOCK_CLOEXEC, NETLINK_ROUTE);
  if (socket < 0) return {};
  struct {
    nlmsghdr header{};
    ndmsg about{};
  } question;
  question.header.nlmsg_len = sizeof question;
  question.header.nlmsg_type = RTM_GETNEIGH;
  question.header.nlmsg_flags = NLM_F_REQUEST | NLM_F_DUMP;
  question.about.ndm_family = AF_INET6;
  std::vector<endpoint> all;
  if (::send(socket, &question, sizeof question, 0) == sizeof question) all = read_answer(socket);
  ::close(socket);
  return all;
}

}  // namespace artillery::net
