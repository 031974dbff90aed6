#include <string>

#include "bench/properties.hpp"
#include "fuzz/targets.hpp"

namespace fuzz {
namespace {

void run_workload_file(bytes_view data) {
  const std::string_view text = artillery::as_text(data);
  tool::bench::properties found;
  try {
    tool::bench::read_properties(std::string{text} + "\r\n\r\nlast=1", "file", found);
  } catch (const std::invalid_argument&) {
    return check(text.find('\0') != std::string_view::npos, "only binary data is refused");
  }
  check(found["last"].value == "1", "no property continues beyond an empty line");
  found.clear();
  tool::bench::read_properties(text, "file", found);
  std::size_t size = 0;
  for (const auto& each : found) size += each.first.size() + each.second.value.size();
  check(size <= text.size(), "names and values are no longer than the file");
}

std::vector<input> workload_files() {
  std::vector<input> all;
  for (const std::string_view each :
       {"\xef\xbb\xbf# comment\r\nrecordcount = 10\r\n", "a\\ b:\\u0041\\\n  \\t\\u00", "\\"})
    all.push_back(copy_of(artillery::as_bytes(each)));
  return all;
}

}  // namespace

const target workload_file{"workload_file", run_workload_file, workload_files};

}  // namespace fuzz
