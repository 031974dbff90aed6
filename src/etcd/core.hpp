#pragma once

#include <cstddef>
#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <system_error>
#include <utility>
#include <variant>
#include <vector>

#include "artillery/chains/table.hpp"
#include "etcd/gateway.hpp"
#include "etcd/http.hpp"
#include "etcd/version_check.hpp"

namespace artillery::etcd {

using call_id = std::uint64_t;
/// The keys of `table::read`, or the argument of `table::write`.
using question = std::variant<std::vector<std::string>, chains::table_write>;

/// Start the requests before you cancel any.
struct output {
  std::vector<http_request> requests;
  std::vector<request_id> cancelled;
  std::vector<std::pair<call_id, chains::table_reply>> replies;
};

/// Turns the calls of a table into requests to etcd's members. Calls never share a request.
class core {
public:
  static constexpr std::size_t calls_max = 256;
  /// A member with this many open requests gets no further read of some rows. Each would need a new connection, and
  /// TLS handshakes make a slow member slower.
  static constexpr std::size_t member_requests_max = 4;

  /// `first` chooses the member that is tried first. A random number spreads the nodes over the members.
  core(std::vector<std::string> endpoints, std::string prefix, std::uint64_t first);

  // Call `update` after these two.
  void start(call_id id, const question& what, time_point deadline, time_point now, output& out);
  void on_result(const http_result& result, time_point now, output& out);
  /// Sends the requests that are due, and ends the calls that cannot succeed. Returns when to call it again.
  [[nodiscard]] time_point update(time_point now, output& out);

private:
  /// The state of one call at one member.
  struct attempt {
    request_id open = 0;
    time_point allowed_from = time_point::min();  // max: never again
    unsigned failures = 0;
    std::string problem{};
  };

  /// The highest revision that an etcd cluster has answered with.
  struct revision_mark {
    std::uint64_t cluster = 0;
    std::uint64_t revision = 0;
  };

  enum class call_kind : std::uint8_t { some_rows, all_rows, write };

  struct call {
    call_kind kind = call_kind::some_rows;
    gateway_request request{};
    time_point deadline{};
    revision_mark known_before{};  // calls overtake each other, so only later ones must reach a revision
    std::vector<attempt> attempts{};
    std::size_t next_member = 0;
    time_point sends_at = time_point::min();
    bool is_queued = false;   // it waits for a member with too many requests
    std::error_code error{};  // it cannot go on
    chains::table_reply so_far{};
    std::uint64_t pages_revision = 0;
  };

  struct open_request {
    call_id call = 0;
    std::size_t member = 0;
    std::optional<time_point> cancels_at{};  // set once its call no longer needs it
  };

  void send(call_id id, call& which, time_point now, output& out);
  void on_failure(call& which, std::size_t member, const http_result& result, time_point now);
  /// Returns whether the call is complete.
  bool on_answer(call& which, std::size_t member, gateway_answer answer);
  void check_revision(const call& which, const gateway_answer& answer);
  [[nodiscard]] chains::table_reply failure_reply(const call& which) const;
  [[nodiscard]] bool is_full(std::size_t member) const noexcept;
  void abandon_requests(call& which, time_point now);
  /// Returns when the next one is due.
  time_point cancel_abandoned(time_point now, output& out);

  std::vector<std::string> endpoints_;
  std::string prefix_;
  std::size_t preferred_;  // the member that has answered last
  std::map<call_id, call> calls_;
  std::map<request_id, open_request> requests_;
  request_id last_request_ = 0;

  version_check versions_;
  time_point reviews_at_ = time_point::min();
  revision_mark newest_;
  std::string rollback_;  // why the open calls fail
};

}  // namespace artillery::etcd
