#include "rehearsal.hpp"

#include <chrono>
#include <csignal>

#include "base/random.hpp"

namespace failover {
namespace {

constexpr artillery::duration drop_limit = std::chrono::seconds{20};

}  // namespace

fault_account rehearsal::carry_out(const fault& what) {
  artillery::detail::random random{what.draw};
  const auto up_to = [&](artillery::duration most) {
    return artillery::duration{random.below(static_cast<std::uint64_t>(most.count()))};
  };
  const artillery::duration lease = stage_.lease();
  stage_.pause(lease / 2 + up_to(lease));  // a while without faults
  stage_.require_whole();
  demo::agent& victim = stage_.chain().at(what.role);
  const std::size_t number = stage_.number_of(victim);
  fault_account came_to;
  came_to.victim = victim.name;
  const artillery::time_point began = artillery::clock::now();
  stage_.load().fault_begins(number);
  begin(what, victim);
  if (what.is_short) {
    stage_.pause(lease + lease / 10 + up_to(lease));
    came_to.was_dropped = stage_.comes_true([&] { return stage_.chain().has_dropped(victim); }, {});
  } else {
    came_to.was_dropped = stage_.comes_true([&] { return stage_.chain().has_dropped(victim); }, drop_limit);
    came_to.dropped = artillery::clock::now() - began;
    stage_.pause(lease + up_to(2 * lease));
  }
  end(what, victim);
  const artillery::time_point ended = artillery::clock::now();
  stage_.load().fault_ends();
  stage_.recover({&victim}, ended);
  const artillery::time_point whole = artillery::clock::now();
  came_to.whole = whole - ended;
  came_to.shortest = stage_.chain().shortest_since(began);
  came_to.gap = stage_.load().longest_gap(began, whole);
  came_to.answered_after = stage_.load().answers_after(number, began, ended);
  return came_to;
}

void rehearsal::begin(const fault& what, demo::agent& victim) {
  switch (what.kind) {
    case fault_kind::kill:
      victim.expected_to_end = true;
      victim.process->signal(SIGKILL);
      (void)victim.process->wait();
      return;
    case fault_kind::stop: return victim.process->signal(SIGSTOP);
    case fault_kind::cut:
    case fault_kind::cut_in:
    case fault_kind::cut_out: return net_.cut(victim.name, what.kind);
    case fault_kind::remove: net_.cut(victim.name, what.kind); return stage_.remove(victim);
  }
}

void rehearsal::end(const fault& what, demo::agent& victim) {
  switch (what.kind) {
    case fault_kind::kill: return crowd_.restart(victim);
    case fault_kind::stop: return victim.process->signal(SIGCONT);
    case fault_kind::cut:
    case fault_kind::cut_in:
    case fault_kind::cut_out:
    case fault_kind::remove: return net_.heal(victim.name);
  }
}

}  // namespace failover
