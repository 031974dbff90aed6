#include "own_network.hpp"

#include <fcntl.h>
#include <sched.h>
#include <unistd.h>

#include <fstream>
#include <sstream>
#include <utility>

#include "child.hpp"
#include "exit_code.hpp"
#include "program_path.hpp"
#include "system_failure.hpp"

namespace peers {

using demo::path_of;
using tool::exit_code;
using tool::failure;

namespace {

constexpr std::uint64_t header_bytes = 20 + 8;  // headers of IPv4 and UDP, which nftables counts, too

}  // namespace

std::string own_network::missing() {
  if (::geteuid() != 0) return "root";
  if (path_of("ip").empty()) return "the command ip (Debian: apt-get install iproute2)";
  if (path_of("nft").empty()) return "the command nft (Debian: apt-get install nftables)";
  return {};
}

own_network::own_network(std::string remarks, std::string device)
    : remarks_{std::move(remarks)}, device_{std::move(device)} {
  if (::unshare(CLONE_NEWNET) != 0) demo::throw_system_error("cannot make a network namespace");
  space_ = support::file_descriptor{::open("/proc/thread-self/ns/net", O_RDONLY | O_CLOEXEC)};
  if (!space_) demo::throw_system_error("cannot keep the network namespace");
  require({path_of("ip"), "link", "set", "lo", "up"});
  require({path_of("nft"),
           "add table inet bench;"
           "add chain inet bench received { type filter hook input priority 0; };"
           "add chain inet bench sent { type filter hook output priority 0; };"
           "add rule inet bench sent oifname " +
               device_ + " meta l4proto udp counter"});
}

void own_network::enter() const {
  if (::setns(space_.number(), CLONE_NEWNET) != 0) demo::throw_system_error("cannot enter the network namespace");
}

void own_network::lose(unsigned percent) const {
  require({path_of("nft"), "flush chain inet bench received"});
  if (percent == 0) return;
  require({path_of("nft"), "add rule inet bench received iifname " + device_ +
                               " meta l4proto udp numgen random mod 100 < " + std::to_string(percent) + " drop"});
}

traffic own_network::sent() const {
  enter();
  demo::child list{{path_of("nft"), "list", "chain", "inet", "bench", "sent"}, remarks_};
  (void)list.wait();
  while (const auto line = list.take_line()) {
    const std::size_t counter = line->find("packets ");
    if (counter == std::string::npos) continue;
    std::istringstream counted{line->substr(counter)};
    std::string word;
    traffic found;
    if (!(counted >> word >> found.datagrams >> word >> found.payload_bytes)) break;
    found.payload_bytes -= found.datagrams * header_bytes;
    return found;
  }
  throw failure{exit_code::failed, "nft did not report what it counted"};
}

std::uint64_t own_network::bytes_sent() const {
  enter();
  std::ifstream devices{"/proc/thread-self/net/dev"};
  for (std::string word; devices >> word;) {
    if (word == device_ + ':') break;
  }
  constexpr int bytes_sent_column = 9;
  std::uint64_t count = 0;
  for (int i = 0; i < bytes_sent_column; ++i) devices >> count;
  if (!devices) throw failure{exit_code::failed, "/proc/thread-self/net/dev has no counters for " + device_};
  return count;
}

std::string own_network::path() const {
  return "/proc/" + std::to_string(::getpid()) + "/fd/" + std::to_string(space_.number());
}

void own_network::require(const std::vector<std::string>& words) const {
  enter();
  if (demo::child{words, remarks_}.wait() == 0) return;
  std::string text;
  for (const std::string& word : words) text += (text.empty() ? "" : " ") + word;
  throw failure{exit_code::failed, "'" + text + "' failed; what it said is in " + remarks_};
}

}  // namespace peers
