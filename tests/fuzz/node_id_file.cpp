#include <filesystem>
#include <fstream>

#include "fuzz/targets.hpp"
#include "node/io/node_directory.hpp"

namespace fuzz {
namespace {

/// A directory that contains only the file with the node's id.
class directory_of_node {
public:
  explicit directory_of_node(bytes_view contents) {
    std::filesystem::create_directory(path_);
    std::ofstream{path_ / "node", std::ios::binary} << artillery::as_text(contents);
  }
  directory_of_node(const directory_of_node&) = delete;
  directory_of_node& operator=(const directory_of_node&) = delete;
  ~directory_of_node() {
    std::error_code ignored;
    std::filesystem::remove_all(path_, ignored);
  }

  [[nodiscard]] std::string path() const { return path_.string(); }

private:
  std::filesystem::path path_ =
      std::filesystem::temp_directory_path() / ("artillery-fuzz-" + to_string(artillery::detail::draw_node_id()));
};

void run_node_id_file(bytes_view data) {
  const directory_of_node directory{data};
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
