#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "worlds/nodes/stored_keys.hpp"
#include "worlds/operations/site.hpp"

namespace artillery::sim::operations {

/// The clients of one chain, which write and read keys at all hosts in turn, and judge the results.
///
/// Versions order the writes of a key. So its calls are linearizable if none returns a version below that of a call
/// which had ended before it began.
class key_clients {
public:
  key_clients(site& where, chain_choice chain);
  key_clients(const key_clients&) = delete;
  key_clients& operator=(const key_clients&) = delete;

  /// Writes a key that no other write has.
  void write_new_key(host_record& at, std::size_t size);
  /// Makes a call that is not judged.
  void call_unchecked(host_record& at, bool is_write, const answer_handler& done);
  /// Reads some small keys whose writes were acknowledged. Returns false once each of them has been read.
  bool read_back(host_record& at);

  /// Checks that some disk still has each acknowledged key.
  void on_destroyed(const destruction& why);
  /// A recovery may begin a new history. Only the keys that one of these hosts has must remain, and nothing else is
  /// judged.
  void on_recovery(const std::vector<host_record*>& running);
  /// The reads at this host must find those keys from now on.
  void on_recovered(host_record& at) { recovered_ = recovery{&at, site_.now()}; }

  [[nodiscard]] chain_choice chain() const noexcept { return chain_; }
  /// Whether a strong read, a small write and a large write have succeeded at this host, each begun since then.
  [[nodiscard]] bool serves(const host_record& at, time_point since) const;
  /// Returns the hosts whose disks had the newest write when it was acknowledged.
  [[nodiscard]] const std::vector<host_record*>& holders() const noexcept { return holders_; }
  /// Whether any acknowledged key must still exist.
  [[nodiscard]] bool has_keys() const noexcept { return !acknowledged_.empty(); }
  [[nodiscard]] std::uint64_t answered() const noexcept { return answered_; }

private:
  enum class call_kind : std::uint8_t { read, small_write, large_write };
  enum class write_state : std::uint8_t { unknown, seen, refused };
  struct open_call {
    host_record* at;
    call_kind kind;
    std::string key;
    replication::version least;  ///< of the calls that had ended before
    time_point began_at;
  };
  enum class history_state : std::uint8_t { first, recovered };
  struct recovery {
    const host_record* at;
    time_point ended_at;
  };

  void tick();
  [[nodiscard]] open_call begin_call(host_record& at, call_kind kind, const std::string& key);
  void write(host_record& at, const std::string& key, std::size_t size);
  void read(host_record& at, const std::string& key);
  void on_written(const open_call& call, std::size_t number, const call_answer& answer);
  void on_read(const open_call& call, const call_answer& answer);
  void on_success(const open_call& call, const replication::version& seen, bool is_in_order);
  void on_stale(const open_call& call);
  void note_shortage();
  void on_full_disk();
  [[nodiscard]] bool is_overruled_by_reverted_disk(const std::string& key);

  site& site_;
  chain_choice chain_;
  detail::random random_;
  std::string tag_;                 ///< ends each key, so that it belongs to the chain
  host_record* current_ = nullptr;  ///< gets one call of each kind
  std::uint64_t turn_ = 0;
  history_state history_ = history_state::first;
  std::optional<recovery> recovered_;
  std::vector<write_state> writes_;  ///< by the number with which their value begins
  std::map<std::string, replication::version, std::less<>> newest_;
  key_set acknowledged_;           ///< only keys that are written once
  key_set large_keys_;             ///< reading all of them would take as long as a copy
  std::optional<key_set> unread_;  ///< by `read_back`
  std::map<std::pair<std::size_t, call_kind>, time_point> served_;  ///< by host: when the last successful call began
  std::vector<host_record*> holders_;
  time_point had_old_shortage_at_{};
  std::uint64_t answered_ = 0;
};

}  // namespace artillery::sim::operations
