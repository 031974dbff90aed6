#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <string>

#include "admin/served_node.hpp"

namespace artillery::admin {

/// A query for a client of the control socket. The destructor cancels it.
class question : public std::enable_shared_from_this<question> {
public:
  /// Receives the next line, with its newline; nothing if the node has ended or the query was cancelled.
  using take_line = std::function<void(std::optional<std::string> line, bool is_last)>;

  question(served_node& node, std::uint64_t number);
  question(const question&) = delete;
  question& operator=(const question&) = delete;
  ~question();

  /// Requests the next line. Call again only after `take` was called.
  void next(take_line take);

private:
  [[nodiscard]] std::string line_of(const artillery::membership::query_progress& what) const;

  served_node& node_;
  std::uint64_t number_;
  artillery::time_point asked_at_;
  std::map<artillery::node_id, std::string> names_;  ///< of the members when the query was sent
};

}  // namespace artillery::admin
