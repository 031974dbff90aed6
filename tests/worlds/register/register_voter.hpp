#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <utility>

#include "artillery/sim.hpp"
#include "replication/register/acceptor.hpp"
#include "worlds/register/register_checks.hpp"

namespace artillery::sim {

/// What the run records about a voter's disk, in addition to the disk itself.
///
/// The file is replaced as a whole. So it is the last version that was written and synced with its name, or a later
/// one. A later one can be read when the process starts again. It is lost if the machine loses power before the voter
/// has written it anew. (The world's disk is a log. It could not distinguish a torn write from a completed one that was
/// damaged later.)
struct voter_disk {
  std::size_t synced = 0;            ///< records up to the last one that is certainly written; 0: none
  replication::voter_state durable;  ///< contents of that record
  replication::voter_state found;    ///< what could be read at the last start, or was written since
  bool loses_power = false;          ///< the machine lost power: what was not synced is gone
  bool is_damaged = false;           ///< the voter refused to start with it
};

/// A voter as a program of the simulator, on a disk that may fail.
class voter_program final : public program {
public:
  struct identity {
    std::size_t index = 0;
    std::uint32_t cluster = 0;
    std::uint64_t chain = 0;
    replication::replica_id fresh;  ///< its id if the disk is empty
    bool is_of_first_release = false;
  };
  /// `around`: provides the true time.
  voter_program(const identity& self, voter_disk& disk, register_checks& checks, const world& around)
      : self_{self}, disk_{disk}, checks_{checks}, world_{around} {}

  std::size_t recover(const std::vector<bytes>& records) override;
  void start(time_point now, network_effects& out) override;
  void receive(const connection& from, const bytes& message, time_point now, network_effects& out) override;
  void completed(artillery::operation op, std::error_code error, time_point now, network_effects& out) override;
  void expire(time_point now, network_effects& out) override;
  [[nodiscard]] std::optional<time_point> next_deadline() const override;

  /// Handles a well-formed question from a faulty sender, for the last possible ballot.
  void receive_last_ballot(const connection& from, time_point now, network_effects& out);

  /// Null until the voter knows its disk, and if it refused to start with it.
  [[nodiscard]] const replication::acceptor* acceptor() const noexcept { return acceptor_ ? &*acceptor_ : nullptr; }

private:
  class sink;
  void begin(time_point now, network_effects& out);
  void write_first(network_effects& out);
  void answered(const connection& to, bytes_view datagram);
  [[nodiscard]] bytes as_first_release(replication::register_request& question, const bytes& message) const;

  identity self_;
  voter_disk& disk_;
  register_checks& checks_;
  const world& world_;
  std::optional<replication::voter_state> found_;
  bool is_known_durable_ = false;
  std::size_t records_ = 0;  // in the disk's log, whose persists have ended
  std::optional<replication::acceptor> acceptor_;
  std::optional<time_point> begins_again_;                           // set after a failed first write to an empty disk
  std::map<artillery::operation, replication::voter_state> writes_;  // in progress
  std::map<std::pair<endpoint, std::uint64_t>, replication::register_request> asked_;
};

}  // namespace artillery::sim
