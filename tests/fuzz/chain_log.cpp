#include <algorithm>

#include "artillery/replication/memory_store.hpp"
#include "fuzz/stored_groups.hpp"
#include "fuzz/targets.hpp"
#include "replication/storage/io/interrupted_copy.hpp"
#include "replication/storage/io/live_log.hpp"
#include "replication/storage/io/log_reader.hpp"
#include "replication/storage/made_up_items.hpp"
#include "replication/storage/simulated_files.hpp"

// The files of a replica's log: what a restart makes of any items in valid groups and segments.

namespace fuzz {
namespace {

namespace replication = artillery::replication;

constexpr std::uint64_t log_chain = 7;
constexpr artillery::node_id log_node{1, 2};
constexpr std::uint64_t first_mark = 0x5eed000000000000U;

/// Puts groups into the segments of a log. The first byte of a group, which belongs to its mark, says whether the group
/// begins a segment (1) and how that segment begins (2, 4).
tests::simulated_disk disk_with(bytes_view groups) {
  tests::simulated_disk disk;
  replication::segment_header header{.chain = log_chain, .node = log_node, .mark = first_mark};
  input segment;
  const auto finish = [&] {
    if (header.number != 0) disk.files[replication::segment_name(header.number)].write(0, segment);
  };
  for (std::uint64_t position = 1; !groups.empty(); ++position) {
    const auto start = std::to_integer<unsigned>(groups.front());
    if (position == 1 || (start & 1U) != 0) {
      finish();
      ++header.number;
      header.begins = static_cast<replication::segment_begin>((start >> 1U & 3U) % 3);
      header.mark_before = std::exchange(header.mark, header.mark + 1);
      header.position = position;
      segment = encode_segment_header(header);
    }
    const input group = take_group(groups, header.mark, position);
    segment.insert(segment.end(), group.begin(), group.end());
  }
  finish();
  return disk;
}

/// What a restart finds.
struct found_log {
  bool is_readable = false;
  std::optional<replication::restored> data;
  std::vector<std::string> objects;
};

found_log read_log(tests::simulated_files& files, replication::needed_segments& needed) {
  replication::memory_store store{1};
  replication::replay into{store};
  replication::log_reader reader{files, "DIR", log_chain, log_node};
  found_log found;
  found.is_readable = !reader.read(into, {});
  if (found.is_readable) found.data = into.finish();
  if (found.data) found.objects = storage_items::objects_in(store);
  needed = reader.end().needed;
  return found;
}

void follow_live_log(tests::simulated_files& files) {
  replication::log_request asked{.after = {1, 1}, .upto = 100};
  for (bool has_gap = false; !has_gap && asked.after.seq < asked.upto;) {
    const replication::log_batch batch = replication::read_live_log(files, asked);
    for (const replication::record& each : batch.records) {
      check(each.seq == asked.after.seq + 1, "a learner gets the records of a log without gaps");
      asked.after = each.version();
    }
    asked.from = batch.next;
    has_gap = batch.gap != replication::log_gap::none;
  }
}

void run_chain_log(bytes_view data) {
  replication::segment_header ignored;
  static_cast<void>(replication::decode_segment_header(data, ignored));
  tests::simulated_disk disk = disk_with(data);
  tests::simulated_files files{disk};
  follow_live_log(files);
  replication::needed_segments needed;
  const found_log before = read_log(files, needed);
  if (!before.data) return;
  replication::remove_interrupted_copies(files, needed);
  const found_log after = read_log(files, needed);
  check(after.data.has_value(), "a log without the parts of interrupted copies is readable");
  check(after.data->base == before.data->base && after.data->records == before.data->records &&
            after.objects == before.objects,
        "a log without the parts of interrupted copies has the same meaning");
}

std::vector<input> logs() {
  using namespace storage_items;
  const auto log_of = [](std::initializer_list<std::pair<unsigned, std::vector<kept_item>>> groups) {
    input all;
    for (const auto& [start, items] : groups) {
      input group = group_of(items);
      group.front() = static_cast<std::byte>(start);
      all.insert(all.end(), group.begin(), group.end());
    }
    return all;
  };
  constexpr unsigned begins_state = 1 + 2;
  constexpr unsigned begins_copy = 1 + 4;
  const kept_copy copy{{1, 2}, {session(7, 2)}};
  const kept_part part{{}, {held("a", "1", 1), held("b", "2", 2)}};
  return {log_of({{1, {kept_name{5}, kept_epoch{1}}}, {0, {kept_record{put(1, "a", "1")}, kept_committed{1}}}}),
          log_of({{begins_state, {kept_checkpoint{{1, 2}}, part, kept_whole{}}}, {0, {kept_record{put(3, "a", "3")}}}}),
          log_of({{1, {kept_record{put(1, "a", "1")}, kept_record{put(2, "b", "2")}}},
                  {begins_copy, {copy, part}},
                  {0, {kept_copied{}, kept_record{erase(3, "a")}}}}),
          log_of({{1, {kept_record{put(1, "a", "1")}, kept_record{put(2, "b", "2")}}},
                  {begins_copy, {copy, part}},
                  {begins_copy, {copy, part, kept_copied{}}}}),
          log_of({{begins_state, {kept_nothing{}, kept_mark{}}}})};
}

}  // namespace

const target chain_log{"chain_log", run_chain_log, logs};

}  // namespace fuzz
