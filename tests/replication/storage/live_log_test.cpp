#include "replication/storage/io/live_log.hpp"

#include <cstddef>
#include <cstdint>
#include <string>
#include <vector>

#include "catch.hpp"
#include "replication/storage/disk_process.hpp"
#include "replication/storage/segment.hpp"

namespace tests {
namespace {

using seq_list = std::vector<std::uint64_t>;

/// Reads a log as a tail does, one group at a time.
struct log_follower {
  log_follower(simulated_disk& disk, const version& after) : files{disk}, asked{.after = after, .bytes_max = 1} {}

  seq_list read_to(std::uint64_t upto) {
    seq_list found;
    for (asked.upto = upto; gap == log_gap::none && asked.after.seq < upto;) {
      const log_batch batch = read_live_log(files, asked);
      for (const record& each : batch.records) found.push_back(each.seq);
      if (!batch.records.empty()) asked.after = batch.records.back().version();
      asked.from = batch.next;
      gap = batch.gap;
    }
    return found;
  }

  simulated_files files;
  log_request asked;
  log_gap gap = log_gap::none;
};

}  // namespace

TEST_CASE("reading a live log continues within a group, and with records that were written later", "[storage]") {
  simulated_disk disk;
  process writer{disk};
  writer.put(1, 5);
  writer.run();
  log_follower follower{disk, {1, 2}};
  CHECK(follower.read_to(4) == seq_list{3, 4});
  writer.put(6, 7);
  writer.run();
  CHECK(follower.read_to(7) == seq_list{5, 6, 7});
}

TEST_CASE("a live log reaches back to the base of its last complete copy", "[storage]") {
  simulated_disk disk = with_records(3);
  process writer{disk};
  writer.keep({kept_copy{{1, 3}, {}}, kept_part{{}, {held("k1", "v", 1)}}});
  writer.put(4, 5);
  writer.run();
  CHECK(log_follower{disk, {1, 1}}.read_to(5) == seq_list{2, 3, 4, 5});
  log_follower overtaken{disk, {1, 1}};
  CHECK(overtaken.read_to(2) == seq_list{2});

  writer.keep({kept_copied{}});
  writer.run();
  CHECK(log_follower{disk, {1, 3}}.read_to(5) == seq_list{4, 5});
  log_follower late{disk, {1, 2}};
  for (log_follower* each : {&overtaken, &late}) {
    CHECK(each->read_to(5).empty());
    CHECK(each->gap == log_gap::compacted);
  }
}

TEST_CASE("a live log never supplies records from before a checkpoint", "[storage]") {
  simulated_disk disk = with_records(3);
  const auto erased = *disk.files.begin();
  process writer{disk};
  writer.keep({kept_checkpoint{{1, 3}}, kept_whole{}});
  writer.put(4, 4);
  writer.run();
  disk.files.insert(erased);
  log_follower follower{disk, {1, 1}};
  CHECK(follower.read_to(4).empty());
  CHECK(follower.gap == log_gap::compacted);
}

TEST_CASE("a live log does not continue a record of another epoch", "[storage]") {
  simulated_disk disk = with_records(3);
  log_follower follower{disk, {2, 2}};
  CHECK(follower.read_to(3).empty());
  CHECK(follower.gap == log_gap::diverged);
}

TEST_CASE("any damaged byte of a live log is reported", "[storage]") {
  simulated_disk disk = with_records(3);
  std::vector<std::byte>& content = segment_of(disk).seen;
  for (std::size_t at = 0; at < content.size() - group_header_size; ++at) {  // the last group is empty
    content[at] ^= std::byte{0x40};
    log_follower follower{disk, {1, 1}};
    CHECK(follower.read_to(3).size() < 2);
    CHECK(follower.gap == log_gap::damaged);
    content[at] ^= std::byte{0x40};
  }
}

TEST_CASE("a search in a long live log takes several calls", "[storage]") {
  simulated_disk disk;
  process writer{disk};
  writer.keep({kept_record{put(1, "k", std::string(std::size_t{9} << 20U, 'x'))}});
  writer.put(2, 3);
  writer.run();
  log_follower follower{disk, {1, 2}};
  CHECK(read_live_log(follower.files, {.after = {1, 2}, .upto = 3}).records.empty());
  CHECK(follower.read_to(3) == seq_list{3});
}

}  // namespace tests
