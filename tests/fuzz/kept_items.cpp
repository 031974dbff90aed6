#include "replication/storage/kept_codec.hpp"

#include "fuzz/stored_groups.hpp"
#include "fuzz/targets.hpp"
#include "replication/storage/made_up_items.hpp"

namespace fuzz {
namespace {

using artillery::replication::kept_item;

/// Items have no operator ==, so their encodings are compared.
struct list_of_items {
  std::vector<kept_item> all;
};

void run_kept_items(bytes_view data) {
  check_round_trip(
      data,
      [](bytes_view encoded) {
        artillery::replication::kept_reader in{encoded};
        list_of_items items;
        while (auto item = in.next()) items.all.push_back(*std::move(item));
        return in.complete() ? std::optional{std::move(items)} : std::nullopt;
      },
      [](const list_of_items& items) {
        input group = group_of(items.all);
        group.erase(group.begin(), group.begin() + static_cast<std::ptrdiff_t>(group_header_size));
        return group;
      });
}

std::vector<input> lists_of_items() {
  using namespace storage_items;
  record failed = put(7, "k", "v", 3);
  failed.result = {false, {2, 5}};
  record closed;
  closed.what = record::kind::close_session;
  closed.seq = 8;
  closed.epoch = 3;
  const std::vector<kept_item> all{
      kept_name{12},
      kept_epoch{1U << 30U},
      kept_record{put(6, "key", "value")},
      kept_record{failed},
      kept_record{erase(9, "key")},
      kept_record{closed},
      kept_nothing{},
      kept_checkpoint{{3, 9}},
      kept_part{{session(7, 9)},
                {held("a", "", 1), held("b", "v", 2), held("c", "", 3), held("d", "", 4), held("e", "", 5)}},
      kept_whole{},
      kept_copy{{3, 9}, {session(7, 9)}},
      kept_copied{},
      kept_mark{},
      kept_committed{300},
      kept_elsewhere{},
      kept_branches{},
      kept_branches{{{4, {3, 9}, false, 77}, {1U << 30U, {4, 12}, true}}},
      kept_aside{{3, 9}},
      kept_unconfirmed{{1, 5}, {put(6, "key", "value")}}};
  std::vector<input> inputs;
  for (const kept_item& each : all) {
    const input group = group_of({each});
    inputs.push_back(copy_of(bytes_view{group}.subspan(group_header_size)));
  }
  return inputs;
}

}  // namespace

const target kept_items{"kept_items", run_kept_items, lists_of_items};

}  // namespace fuzz
