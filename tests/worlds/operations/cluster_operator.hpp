#pragma once

#include <cstddef>
#include <map>
#include <optional>
#include <string>

#include "worlds/operations/clients.hpp"

namespace artillery::sim::operations {

/// An operator who follows the manual, but waits for no operation before the next one. It repeats calls that fail.
class cluster_operator {
public:
  cluster_operator(site& where, clients& users) noexcept : site_{where}, clients_{users}, size_{where.plan.size} {}

  void begin(const step& what);
  /// Sends the signals and makes the calls that are due.
  void update();
  /// Starts empty hosts until this many will stay. Returns false if there are not enough.
  bool provide_hosts(std::size_t count);

  /// The size that the chains must reach.
  [[nodiscard]] std::size_t size() const noexcept { return size_; }
  /// Whether a host is still to be stopped or started.
  [[nodiscard]] bool plans_restarts() const noexcept { return site_.now() < restarts_until_; }
  [[nodiscard]] bool is_resizing() const noexcept { return resize_.has_value(); }
  /// Names an operation that has not ended; empty if there is none.
  [[nodiscard]] std::string unfinished() const;

private:
  /// A call ends without an answer if its process does.
  struct open_call {
    std::weak_ptr<node_process> at;
    time_point may_repeat_at{};
  };

  /// The single attempt of a second operator, at the same moment.
  struct rival_resize {
    std::size_t size = 0;
    open_call call{};
    bool has_succeeded = false;
  };

  [[nodiscard]] std::vector<host_record*> choose_members(const step& what);
  [[nodiscard]] std::size_t staying() const;
  [[nodiscard]] bool may_retire(const host_record& which) const;
  void leave(host_record& which, const leave_options& how);
  void signal(host_record& which, host_role next);
  void restart(host_record& which, time_point returns_at);
  [[nodiscard]] host_record* begin_call(open_call& call);
  void end_call(open_call& call) const noexcept;
  void call_drain(host_record& which);
  void on_drain_ended(host_record& which, bool undoes, std::error_code error);
  void await_drain(host_record& which);
  [[nodiscard]] bool may_have_forgotten_drain(const host_record& which);
  void finish_drain(host_record& which);
  void call_resize();
  void call_rival_resize(std::size_t size);
  void on_resizes_ended();
  [[nodiscard]] std::size_t hosts_to_stay() const;

  site& site_;
  clients& clients_;
  std::size_t size_;
  std::optional<open_call> resize_;  ///< until a resize to `size_` has succeeded
  std::optional<rival_resize> rival_;
  bool has_resized_ = false;                 ///< the last attempt has succeeded, and the rival has not ended yet
  std::map<std::size_t, open_call> drains_;  ///< by host
  time_point restarts_until_{};
  std::size_t turn_ = 0;
};

}  // namespace artillery::sim::operations
