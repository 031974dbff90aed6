#pragma once

#include <asio/any_io_executor.hpp>
#include <cstddef>
#include <memory>
#include <system_error>
#include <utility>
#include <vector>

#include "artillery/detail/async.hpp"
#include "artillery/replication/object_handle.hpp"

namespace artillery::chains {

/// Changes of one chain.
struct chain_changes {
  std::size_t chain = 0;              ///< index of the chain, as in `each_chain`
  replication::change_batch batch{};  ///< its changes, in their order
};

class watch_set;

/// Reports every committed change of a range of keys once. The changes of a chain come in their order. There is no
/// order between chains. `async_watch_all` begins one.
///
/// Thread safety: as for a socket. The destructor cancels a waiting call.
class watch_all {
public:
  /// An empty watch, which can only be assigned to.
  watch_all() noexcept {}
  /// Continues after a `position`. `chains` is the result of `each_chain`. With another number of versions,
  /// `async_next` fails with `errc::invalid_argument`. Throws `std::out_of_range` if there are no chains.
  watch_all(const std::vector<replication::object_handle>& chains, const replication::key_range& range,
            const std::vector<replication::version>& after);
  watch_all(watch_all&& other) noexcept = default;
  /// Ends this watch as the destructor does, and takes over `other`.
  watch_all& operator=(watch_all&& other) noexcept;
  /// Cancels a waiting call.
  ~watch_all();

  /// Returns the next changes of one chain, and waits for them without a time limit.
  /// Signature: void(std::error_code, chain_changes).
  /// Errors: those of `replication::watch::async_next`, at the chain that the result names. The others go on.
  /// Cancellation: all types. No change is lost.
  template <class Token>
  auto async_next(Token&& token) {
    return detail::initiate<void(std::error_code, chain_changes)>(
        std::forward<Token>(token), get_executor(),
        [self = set_](detail::completion<void(std::error_code, chain_changes)> done) {
          start_next(self, std::move(done));
        });
  }

  /// Returns for each chain the position up to which all changes were reported.
  [[nodiscard]] std::vector<replication::version> position() const;
  /// Returns the executor on which completion handlers run, unless they have one of their own.
  [[nodiscard]] const asio::any_io_executor& get_executor() const noexcept;

  /// Used by `async_watch_all`.
  static void start(std::vector<replication::object_handle> chains, replication::key_range range,
                    detail::completion<void(std::error_code, watch_all)> done);

private:
  static void start_next(const std::shared_ptr<watch_set>& self,
                         detail::completion<void(std::error_code, chain_changes)> done);

  std::shared_ptr<watch_set> set_;
};

/// Begins a watch that reports all changes after its completion. `chains` is the result of `each_chain`.
/// Signature: void(std::error_code, watch_all).
/// Errors: those of `async_watch` at any chain. Cancellation: all types.
template <class Token>
auto async_watch_all(std::vector<replication::object_handle> chains, replication::key_range range, Token&& token) {
  const asio::any_io_executor executor = chains.at(0).get_executor();
  return detail::initiate<void(std::error_code, watch_all)>(
      std::forward<Token>(token), executor,
      [chains = std::move(chains),
       range = std::move(range)](detail::completion<void(std::error_code, watch_all)> done) mutable {
        watch_all::start(std::move(chains), std::move(range), std::move(done));
      });
}

}  // namespace artillery::chains
