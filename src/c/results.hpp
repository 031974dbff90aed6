#pragma once

#include <cstdint>
#include <list>
#include <memory>
#include <optional>
#include <stdexcept>
#include <string>
#include <string_view>
#include <system_error>
#include <vector>

#include "artillery.h"
#include "artillery/membership/member_map.hpp"
#include "artillery/node/types.hpp"
#include "artillery/replication/lock_loss.hpp"
#include "artillery/replication/queries.hpp"

namespace artillery::c_api {

/// An argument or a setting is wrong. `what()` is the message for the user.
class refusal : public std::runtime_error {
public:
  refusal(int status, const std::string& why) : std::runtime_error{why}, status_{status} {}
  [[nodiscard]] int status() const noexcept { return status_; }

private:
  int status_;
};

/// An `artillery_result` with the memory to which it points.
class result : public artillery_result {
public:
  result() noexcept;
  result(const result&) = delete;
  result& operator=(const result&) = delete;

  void fail(int why, std::string_view explanation);
  /// Removes an error.
  void succeed() noexcept;
  /// Fails with the exception that is being handled.
  void fail_by_exception() noexcept;

  // Each sets the members that artillery.h names for the call.
  void take(const replication::read_result& read);
  void take(const replication::write_result& written);
  void take(const replication::transaction_result& written);
  void take(const replication::objects_result& page);
  void take(const replication::change_batch& batch);
  void take(const replication::lock_loss& lost);
  void take(const health_report& health);
  void take(const std::vector<membership::member>& all, const node_id& self);
  void take(const membership::map_update& update, const node_id& self);
  /// Adds a map with the entries that have this prefix.
  void take(const membership::member_map& map, std::string_view prefix, const node_id& self);
  void take_value(const std::optional<bytes>& content);
  /// Returns false if the C interface does not report such events.
  [[nodiscard]] bool take(const node_event& what, const node_id& self);
  void take_log(log_level level, std::string_view component, std::string_view line);

private:
  artillery_bytes keep(std::string_view text);
  void add_object(const bytes& key, const std::optional<bytes>& content, const replication::version& of, int change);
  const artillery_member* add_member(const membership::member& one, const node_id& self);
  void add_map(const membership::member_map& map, const std::vector<membership::map_change>& entries,
               int change_of_values, const node_id& self);
  bool take_membership(const membership::event& what, const node_id& self);
  bool set_event(int kind, std::string_view payload = {}, std::uint64_t number = 0);

  // Lists, since their elements never move.
  std::list<std::string> texts_;
  std::list<artillery_object> objects_;
  std::list<artillery_member> members_;
  std::list<std::vector<artillery_tag>> tags_;
  std::list<artillery_map> maps_;
  std::list<artillery_finding> findings_;
  std::vector<const artillery_finding*> finding_pointers_;
  std::list<std::vector<const artillery_object*>> entry_pointers_;
  std::vector<const artillery_map*> map_pointers_;
  std::vector<const artillery_object*> object_pointers_;
  std::vector<const artillery_member*> member_pointers_;
  std::vector<std::int64_t> numbers_;
  artillery_event event_;
};

[[nodiscard]] int status_of(std::error_code error) noexcept;
/// Returns the status for the exception that is being handled.
[[nodiscard]] int status_of_exception() noexcept;
/// Returns a static result with this error, which needs no memory.
[[nodiscard]] const artillery_result* static_result(int status) noexcept;

}  // namespace artillery::c_api
