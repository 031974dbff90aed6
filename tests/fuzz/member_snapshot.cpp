#include "membership/io/member_snapshot.hpp"

#include <cstdlib>
#include <string>

#include "base/codec/crc32c.hpp"
#include "base/codec/wire.hpp"
#include "fuzz/file_in_memory.hpp"
#include "fuzz/targets.hpp"

namespace fuzz {
namespace {

/// The input is the text before the line with the checksum.
void run_member_snapshot(bytes_view data) {
  const std::string text =
      std::string{artillery::as_text(data)} + "checksum " + std::to_string(artillery::detail::crc32c(data)) + "\n";
  const file_in_memory file{artillery::as_bytes(text)};
  std::vector<artillery::endpoint> members;
  if (artillery::membership::read_snapshot(file.path(), "shop", members)) return;
  for (const artillery::endpoint& each : members)
    check(artillery::parse_endpoint(to_string(each)) == each, "an address can be written as text");
}

std::vector<input> member_snapshots() {
  const std::string start =
      "artillery members 1\ncluster " + std::to_string(artillery::detail::cluster_tag("shop")) + "\n";
  return {copy_of(artillery::as_bytes(start)),
          copy_of(artillery::as_bytes(start + "192.0.2.1:7946\n[2001:db8::1]:7946\n[fe80::1%2]:7946\n"))};
}

}  // namespace

const target member_snapshot{"member_snapshot", run_member_snapshot, member_snapshots};

}  // namespace fuzz
