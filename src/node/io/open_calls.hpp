#pragma once

#include <asio/error.hpp>
#include <cstddef>
#include <functional>
#include <map>
#include <memory>
#include <utility>

#include "artillery/detail/async.hpp"
#include "artillery/error.hpp"
#include "node/node_actions.hpp"

namespace artillery::detail {

/// The user's calls that wait for a `call_result` of a node's core. Each completes exactly once. Use it on the strand.
class open_calls {
public:
  /// Further calls fail with `errc::would_overflow`.
  static constexpr std::size_t calls_max = 1024;

  open_calls() = default;
  open_calls(const open_calls&) = delete;
  open_calls& operator=(const open_calls&) = delete;
  ~open_calls() { end_all(asio::error::operation_aborted, asio::error::operation_aborted); }

  /// `parts` take the further arguments of the handler from the result. Returns false if the call was refused.
  template <class... Results, class... Parts>
  [[nodiscard]] bool add(call_id call, completion<void(std::error_code, Results...)> done, Parts... parts) {
    const auto kept = std::make_shared<decltype(done)>(std::move(done));
    calls_.emplace(call, entry{[kept, parts...](call_result& result) {
                                 (*kept)(result.error, std::move(std::invoke(parts, result))...);
                               },
                               sizeof...(Results) != 0});
    if (calls_.size() <= calls_max) return true;
    complete({call, errc::would_overflow});
    return false;
  }

  /// Does nothing if the call has ended.
  void complete(call_result result) {
    if (const auto open = calls_.extract(result.call)) open.mapped().done(result);
  }

  /// The calls without a value end with the first error, and the others with the second.
  void end_all(std::error_code of_plain, std::error_code of_others) {
    while (!calls_.empty()) complete({calls_.begin()->first, calls_.begin()->second.has_value ? of_others : of_plain});
  }

private:
  struct entry {
    std::function<void(call_result&)> done;
    bool has_value = false;
  };

  std::map<call_id, entry> calls_;
};

}  // namespace artillery::detail
