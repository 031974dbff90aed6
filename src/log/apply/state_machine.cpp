#include "artillery/replication/state_machine.hpp"

#include <array>
#include <system_error>

// The functions that use real files are in io/user_files.cpp.

namespace artillery::replication {

std::string snapshot_writer::folder() {
  throw std::system_error{std::make_error_code(std::errc::not_supported), "this snapshot_writer offers no directory"};
}

void state_machine::pass_skipped_entry(std::uint64_t index) {
  std::vector<bytes> ignored;
  apply(std::array{committed_entry{index, {}}}, ignored);
}

std::string snapshot_reader::read_text() {
  std::string text;
  std::array<std::byte, 4096> buffer{};
  while (const std::size_t count = read(buffer)) text += as_text({buffer.data(), count});
  return text;
}

}  // namespace artillery::replication
