#include <fstream>

#include "fuzz/targets.hpp"
#include "node/io/node_directory.hpp"
#include "support/scratch_directory.hpp"

namespace fuzz {
namespace {

void run_node_id_file(bytes_view data) {
  const support::scratch_directory directory;
  std::ofstream{directory.file("node"), std::ios::binary} << artillery::as_text(data);
  const artillery::detail::node_directory node{directory.path(), {}};
  check(node.problem().empty() != node.id().is_none(), "a node has an id, or a problem");
}

std::vector<input> node_id_files() {
  std::vector<input> all;
  for (const std::string_view each : {"0123456789abcdef0123456789abcdef\n", "0123", ""})
    all.push_back(copy_of(artillery::as_bytes(each)));
  return all;
}

}  // namespace

const target node_id_file{"node_id_file", run_node_id_file, node_id_files};

}  // namespace fuzz
