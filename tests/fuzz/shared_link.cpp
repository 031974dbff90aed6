#include "fuzz/targets.hpp"
#include "net/linked_pair.hpp"

namespace fuzz {
namespace {

using artillery::net::linked_pair;

/// Where a frame of the input arrives.
enum class link_inlet : std::uint8_t { link, accepted_stream, opened_stream, new_stream, new_link };

linked_pair pair_with_two_channels() {
  linked_pair pair;
  pair.open(0);
  pair.talk();
  pair.open(1);
  pair.talk();
  pair.open(0);
  return pair;
}

/// The input is a list of frames, each after its inlet and its length.
void run_shared_link(bytes_view data) {
  static const linked_pair start = pair_with_two_channels();
  linked_pair pair = start;
  artillery::detail::reader in{data};
  while (in.left() != 0 && pair.links.size() < 16) {
    const auto inlet = static_cast<link_inlet>(in.take<std::uint8_t>() % 5);
    const auto frame = artillery::bytes::copy(in.take_sized(data.size()));
    if (inlet == link_inlet::new_link) {
      const std::uint64_t number = 2 * (pair.links.size() + 1);
      pair.links.push_back({.numbers = {0, number}, .inboxes = {{{}, {frame}}}, .is_up = {true, false}});
    } else if (inlet == link_inlet::link) {
      pair.links.front().inboxes[1].emplace_back(frame);
    } else {
      pair.streams[static_cast<std::size_t>(inlet) - 1][1].inbox.emplace_back(frame);
    }
    pair.settle();
  }
  pair.talk(2);
  for (auto& each : pair.links) linked_pair::reset(each);
  pair.settle();
  const auto& fresh = pair.open(0);
  pair.pass(artillery::net::link_set::keep_alive_interval);
  pair.talk();
  check(fresh[0].shared != 0 && fresh[1].received == fresh[0].sent, "a new link works after any input");
}

std::vector<input> shared_link_examples() {
  std::vector<input> all(1);
  const auto add = [&](link_inlet inlet, const linked_pair::wire& frames) {
    for (const auto& each : frames) {
      if (each) artillery::detail::writer{all.back()}.put(static_cast<std::uint8_t>(inlet)).put_sized(each->view());
    }
  };
  linked_pair pair = pair_with_two_channels();
  for (const std::size_t padding : {0U, 100U, 4100U, 1U}) pair.send(pair.streams[0], 0, padding);
  pair.close(pair.streams[1], 0);
  static_cast<void>(pair.sets[0].open(artillery::connection::stream(1), pair.now));
  pair.flush(0);
  add(link_inlet::link, pair.links.front().inboxes[1]);
  add(link_inlet::accepted_stream, pair.streams[0][1].inbox);

  all.emplace_back();
  linked_pair greeting;
  static_cast<void>(greeting.sets[0].open(artillery::connection::stream(1), greeting.now));
  greeting.flush(0);
  greeting.run(greeting.links.front(), 0);
  add(link_inlet::new_link, greeting.links.front().inboxes[1]);
  return all;
}

}  // namespace

const target shared_link{"shared_link", run_shared_link, shared_link_examples};

}  // namespace fuzz
