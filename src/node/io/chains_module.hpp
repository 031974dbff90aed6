#pragma once

#include <functional>
#include <memory>
#include <string>
#include <string_view>
#include <system_error>
#include <vector>

#include "artillery/node.hpp"
#include "net/strand.hpp"
#include "node/io/strand_handlers.hpp"
#include "node/node_actions.hpp"
#include "node/node_facts.hpp"
#include "node/root_state.hpp"
#include "replication/interface/io/object_access.hpp"

// All that a node knows of the component `chains`. A program with one chain links none of its code.

namespace artillery::detail {

/// Hosts the replicas of many chains at a node, and routes its calls. Unless a comment says "any thread", call the
/// functions on the node's strand.
class chains_module {
public:
  /// What the module needs of a node that is up. It calls the functions on the strand.
  struct node_parts {
    const strand_handlers* on_strand = nullptr;
    membership::cluster* cluster = nullptr;  ///< null: the program is a client, and no member
    std::weak_ptr<void> directory_lock{};
    std::function<bool()> is_root_head{};
    std::function<void(std::string)> set_tag{};  ///< see `node_core::set_chains_tag`
    std::function<void(node_event)> report{};
    std::function<void(std::error_code)> failed{};
    std::function<root_state()> root{};
    std::function<void()> revive_root{};  ///< see `node_core::revive_root`
    std::function<void(departure_report)> on_departure{};
  };

  chains_module(const chains_module&) = delete;
  chains_module& operator=(const chains_module&) = delete;
  virtual ~chains_module() = default;

  /// Returns the strands of the data chains.
  [[nodiscard]] virtual std::vector<net::strand> strands() const = 0;

  virtual void start(node_parts parts) = 0;
  virtual void on_event(const membership::event& what) = 0;
  /// See `action::leave_shards`.
  virtual void leave(std::optional<leave_notice> notice) = 0;
  /// See `action::call_shards`.
  virtual void call(const action::call_shards& asked, std::function<void(call_result)> done) = 0;
  /// Fails all calls, and ends the replicas. `done` follows when their directories are free.
  virtual void stop(std::function<void()> done) = 0;

  // --- any thread ---
  /// The calls for all objects.
  [[nodiscard]] virtual std::shared_ptr<replication::object_access> objects() const = 0;
  /// The calls of the chain that holds `key`.
  [[nodiscard]] virtual std::shared_ptr<replication::object_access> objects_at(std::string_view key) const = 0;
  [[nodiscard]] virtual replication::local_read try_read(std::string_view key) const = 0;
  /// Returns this node's replica of a chain; null if it has none.
  [[nodiscard]] virtual std::shared_ptr<replication::replica> replica_of(std::size_t index) const = 0;
  [[nodiscard]] virtual data_chains_health health() const = 0;
  /// See `node_facts::drained`. `node_parts::set_tag` is called after each change.
  [[nodiscard]] virtual std::vector<node_id> drained() const = 0;
  virtual void visit_metrics(const metric_sink& visit) const = 0;

protected:
  chains_module() = default;
};

class chains_factory {
public:
  chains_factory(const chains_factory&) = delete;
  chains_factory& operator=(const chains_factory&) = delete;
  virtual ~chains_factory() = default;

  /// Returns what is wrong with the configuration or its directory, or an empty text.
  [[nodiscard]] virtual std::string validate(const node_config& node) const = 0;
  /// `root` reads and writes the node's own chain.
  [[nodiscard]] virtual std::unique_ptr<chains_module> make(const net::strand& strand, const node_config& node,
                                                            std::shared_ptr<replication::object_access> root) const = 0;

protected:
  chains_factory() = default;
};

struct node_access {
  /// Returns null if the node has one chain, or an invalid configuration. The result keeps the node alive.
  [[nodiscard]] static std::shared_ptr<chains_module> chains_of(const node& at);
};

}  // namespace artillery::detail
