#pragma once

#include <cstdint>
#include <map>
#include <set>
#include <string>
#include <vector>

#include "artillery/sim.hpp"
#include "membership/core.hpp"
#include "worlds/membership/membership_bounds.hpp"

namespace artillery::sim {

/// The actual state of a process that a member suspects or reports as failed.
struct membership_truth {
  bool living = false;       ///< its process runs
  bool left = false;         ///< it has left, and another member knows that
  bool undisturbed = false;  ///< no recent disturbance of it or of the network explains a suspicion
};

/// Checks what every process of a membership run observes, as it happens: one function per guarantee. The checks at the
/// end of a run are in membership_liveness.hpp.
class membership_checkers {
public:
  /// Registers a process that starts. Its number is the number of processes before it.
  void started(const node_id& id, std::uint64_t boot, const membership::config& settings);
  /// Allows members to accept this id for a while, although the member does not exist.
  void allow_made_up(const node_id& id) { known_.insert(id); }

  /// The event of this number is a query, which is not delivered to every member.
  void asked(std::size_t process, std::uint64_t number_of_all) { processes_[process].questions.insert(number_of_all); }
  /// The event of this number is only for the processes that started with these tags.
  void sent_to_group(std::size_t process, std::uint64_t number_of_all, const membership::tag_map& group) {
    processes_[process].groups[number_of_all] = group;
  }

  void saw(std::size_t process, const membership::event& event, const membership_truth& truth, time_point now);
  void sent_datagram(std::size_t process, std::size_t size, time_point now);
  void heard_datagram(std::size_t process, bytes_view datagram, time_point now);
  /// M6: checks how much a process holds.
  void holds(std::size_t process, const membership::core& core, time_point now);

  /// For a run in which no member gives a reason for a suspicion.
  void expect_no_suspicions(bool expected) { no_suspicions_ = expected; }
  /// Names the one member that crashes for good in such a run. A failure that arrives by repair begins as a suspicion.
  void expect_crash_of(const node_id& id) { crashed_ = id; }
  /// For a run whose network loses nothing: there is no reason to suspect an undisturbed member.
  void expect_no_baseless_suspicions(bool expected) { no_baseless_suspicions_ = expected; }
  /// For a run whose network loses so little that no undisturbed member can be reported as failed.
  void expect_no_false_positives(bool expected) { no_false_positives_ = expected; }
  /// None of these members, given with their processes, may report another one of them as failed.
  void expect_no_failures_among(std::map<node_id, std::size_t> healthy) { healthy_ = std::move(healthy); }

  [[nodiscard]] bool reported_failed(std::size_t process, const node_id& id) const;
  [[nodiscard]] bool reported_left(std::size_t process, const node_id& id) const;
  /// Numbers of the events on `topic` from the process `origin` that were delivered to `process`, in order.
  [[nodiscard]] const std::vector<std::uint64_t>& events_seen(std::size_t process, std::size_t origin,
                                                              const std::string& topic);
  /// Number of the first event of `origin` that `process` received or missed with a `gap`. None: the highest number
  /// there is.
  [[nodiscard]] std::uint64_t first_known(std::size_t process, std::size_t origin) const;
  /// Checks that `process` received each event of `origin` or missed it with a `gap`, from the first known one up to
  /// `last`. Returns an empty string if so, otherwise a description of the first other event.
  [[nodiscard]] std::string unaccounted(std::size_t process, std::size_t origin, std::uint64_t last) const;
  /// True if `process` received this event of `origin`, or missed it with a `gap`.
  [[nodiscard]] bool is_accounted(std::size_t process, std::size_t origin, std::uint64_t number) const;

  void violate(time_point now, std::string what);
  [[nodiscard]] const std::vector<std::string>& violations() const noexcept { return violations_; }

  /// Payload of a test event: the process that sent it, its number within the topic, and its number over all topics of
  /// the process. Then `more` further bytes.
  [[nodiscard]] static bytes payload(std::size_t process, std::uint64_t number, std::uint64_t number_of_all,
                                     std::size_t more = 0);

  struct totals {
    std::uint64_t joined = 0;
    std::uint64_t suspected = 0;
    std::uint64_t recovered = 0;
    std::uint64_t failed = 0;
    std::uint64_t false_positives = 0;  ///< reports of a failure while the member's process runs
    std::uint64_t left = 0;
    std::uint64_t updated = 0;
    std::uint64_t user_events = 0;
    std::uint64_t gaps = 0;
    std::uint64_t second_bytes_max = 0;               ///< the most datagram bytes that a process sent in a second
    std::uint64_t second_datagrams_permille_max = 0;  ///< the same for datagrams, in thousandths of the allowed number
    std::uint64_t held_max = 0;
  };
  [[nodiscard]] const totals& seen() const noexcept { return totals_; }

private:
  enum class told : std::uint8_t { nothing, alive, suspected, failed, left };
  struct sight {
    told last = told::nothing;
    std::uint64_t boot = 0;     // of the process that was reported last
    membership::standing dead;  // the highest at which it was reported as gone
    bool was_gone = false;
  };
  /// The events of one process that another process received, and those that it missed with a `gap`.
  struct account {
    std::map<std::string, std::vector<std::uint64_t>> by_topic;
    std::set<std::uint64_t> given;
    std::map<std::uint64_t, std::uint64_t> missed;  // first and last number
  };
  struct process_state {
    node_id id;
    std::uint64_t boot = 0;
    std::size_t datagram_max = 0;
    std::size_t members_max = 0;
    std::size_t held_max = 0;
    membership::config settings;
    std::map<node_id, sight> sights;
    std::map<std::size_t, account> events;                // by origin
    std::set<std::uint64_t> questions;                    // queries among its own events
    std::map<std::uint64_t, membership::tag_map> groups;  // of its own events that have one
    time_point second_begins;
    load second_sent;
    std::uint64_t second_answers = 0;
    std::vector<time_point> queries_until;  // ends of the queries that were delivered to it
  };

  void check_transition(std::size_t process, told next, const membership::member& about, time_point now);
  void check_is_one_of_us(std::size_t process, const membership::member& about, time_point now);
  void check_no_resurrection(std::size_t process, const membership::member& about, time_point now);
  void check_suspicion(std::size_t process, const membership::member& about, const membership_truth& truth,
                       time_point now);
  void check_failure(std::size_t process, const membership::member& about, const membership_truth& truth,
                     time_point now);
  void check_event_order(std::size_t process, const membership::user_event& event, time_point now);
  [[nodiscard]] bool is_in_group(std::size_t process, std::size_t origin, std::uint64_t number_of_all) const;
  void check_gap(std::size_t process, const membership::gap& gap, time_point now);
  void check_earlier_process(std::size_t process, const membership::member& about, time_point now);
  void check_second(std::size_t process, time_point now);
  void note_gone(std::size_t process, const membership::member& about);

  std::vector<process_state> processes_;
  std::map<std::pair<node_id, std::uint64_t>, std::size_t> by_life_;
  std::set<node_id> known_;
  std::vector<std::string> violations_;
  totals totals_;
  std::map<node_id, std::size_t> healthy_;
  node_id crashed_;
  bool no_suspicions_ = false;
  bool no_baseless_suspicions_ = false;
  bool no_false_positives_ = false;
};

}  // namespace artillery::sim
