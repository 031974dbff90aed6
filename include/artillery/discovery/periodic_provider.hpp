#pragma once

#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "artillery/bytes.hpp"
#include "artillery/discovery/provider.hpp"

namespace artillery::discovery {

/// A provider that exchanges services through a place that all nodes can read and write, such as a shared directory, a
/// database or the interface of a cloud. A derived class implements one function, `exchange`:
///
///     std::vector<found> exchange(const std::vector<service>& own) override {
///       store(to_string(node()), to_bytes(own));                    // one value for each node
///       std::vector<found> all;
///       for (auto& value : load_all()) from_bytes(value, all);
///       return all;
///     }
///
/// Create the object with `std::make_shared`.
class periodic_provider : public provider, public std::enable_shared_from_this<periodic_provider> {
public:
  /// `interval` is the time between two calls of `exchange`: at least 100 ms.
  explicit periodic_provider(duration interval = std::chrono::seconds{5});
  /// Releases the timer, and the result of the last exchange.
  ~periodic_provider() override;

  void start(provider_context context) final;
  void stop() noexcept final;
  void announce(const service& what) final;
  void withdraw(const node_id& instance, std::function<void()> done) final;
  void browse(std::string_view type) final;
  void stop_browse(std::string_view type) final;

protected:
  /// Makes the services `own` of this node known, instead of those of the last call, and returns all services that
  /// exist now, also those of other types. The result may contain this node's own services, which are ignored. `own`
  /// has the addresses of this machine instead of wildcards.
  ///
  /// Called at each interval, and soon after a change of `own`. The call may block: it runs on another thread, but
  /// never twice at the same time. If it throws an exception, the message is logged, and the earlier result stays
  /// valid. A program can end while a call blocks.
  virtual std::vector<discovery::found> exchange(const std::vector<service>& own) = 0;

  /// @{
  /// Id of the beacon, and name of its cluster. Valid in `exchange`.
  [[nodiscard]] const node_id& node() const noexcept;
  [[nodiscard]] const std::string& cluster() const noexcept;
  /// @}

  /// Encodes services for storage, with this node's id and the current time.
  [[nodiscard]] std::vector<std::byte> to_bytes(const std::vector<service>& own) const;
  /// Appends the services that `to_bytes` encoded, at any node, to `all`. Ignores damaged bytes, services of other
  /// clusters, and services that were not written for three intervals: their node has failed. If the clock of a node
  /// is behind by more than two intervals, its services count only once they were seen to be written again.
  void from_bytes(bytes_view stored, std::vector<discovery::found>& all) const;

  /// Logs a problem that does not fail the whole exchange, such as a value that cannot be read. Call it in `exchange`.
  /// The same text is logged once for as long as it is repeated.
  void warn(std::string problem) const;

private:
  struct state;

  void begin_exchange();
  void end_exchange(std::optional<std::vector<discovery::found>> all, const std::string& problem);

  std::unique_ptr<state> state_;
};

}  // namespace artillery::discovery
