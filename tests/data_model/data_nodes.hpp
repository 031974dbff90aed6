#pragma once

#include <algorithm>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <system_error>
#include <utility>
#include <vector>

#include "artillery/node.hpp"
#include "catch.hpp"
#include "node/node_world.hpp"

namespace data_model {

using namespace artillery;
using namespace artillery::replication;
using namespace std::chrono_literals;

template <class Result>
struct ended {
  std::error_code error;
  Result result;
};

/// The result of a call that may still be running.
template <class Result>
class pending {
public:
  void operator()(std::error_code error, Result result = {}) const { state_->emplace(error, std::move(result)); }
  [[nodiscard]] bool has_ended() const { return state_->has_value(); }
  [[nodiscard]] ended<Result> take() const { return {(*state_)->first, std::move((*state_)->second)}; }

private:
  std::shared_ptr<std::optional<std::pair<std::error_code, Result>>> state_ =
      std::make_shared<std::optional<std::pair<std::error_code, Result>>>();
};

/// The nodes of one chain in this process. `at(0)` is the head.
class data_nodes {
public:
  using adapter = std::function<void(node_config&, std::size_t)>;

  explicit data_nodes(std::size_t count, const adapter& adapt = {}) {
    bool has_leases = true;
    for (std::size_t i = 0; i < count; ++i) {
      node_config config = all.config(count);
      if (adapt) adapt(config, i);
      has_leases = config.leases != lease_mode::none;
      nodes_.push_back(&all.start(std::move(config)));
    }
    REQUIRE(eventually([&] {
      return std::all_of(nodes_.begin(), nodes_.end(), [&](const node_world::watched* each) {
        const std::optional<view> chain = each->node->chain();
        return chain && chain->replicas.size() == count && (!has_leases || each->node->try_read("none").absent());
      });
    }));
    const view chain = *nodes_.front()->node->chain();
    for (std::size_t i = 0; i < count; ++i) {
      const auto is_it = [&](const node_world::watched* each) {
        return each->node->self().id == chain.replicas[i].id.node;
      };
      std::swap(nodes_[i], *std::find_if(nodes_.begin(), nodes_.end(), is_it));
    }
  }

  [[nodiscard]] node& at(std::size_t place) { return *nodes_.at(place)->node; }
  [[nodiscard]] node& tail() { return at(nodes_.size() - 1); }
  void kill(std::size_t place) { nodes_.at(place)->node.reset(); }

  /// Runs until `holds` is true, and checks it every few milliseconds.
  [[nodiscard]] bool eventually(const std::function<bool()>& holds) {
    const time_point end = clock::now() + 30s;
    while (!holds()) {
      if (clock::now() > end) return false;
      all.context.restart();
      all.context.run_for(2ms);
    }
    return true;
  }

  template <class Result>
  ended<Result> wait_for(const pending<Result>& call) {
    REQUIRE(all.until([&] { return call.has_ended(); }, 30s));
    return call.take();
  }
  /// Runs a call to its end. `start(handler)` begins it.
  template <class Result, class Start>
  ended<Result> attempt(Start start) {
    const pending<Result> call;
    start(call);
    return wait_for(call);
  }
  /// Likewise for a call that must succeed.
  template <class Result, class Start>
  Result run(Start start) {
    ended<Result> call = attempt<Result>(start);
    INFO(call.error.message());
    REQUIRE_FALSE(call.error);
    return std::move(call.result);
  }

  ended<transaction_result> try_transact(const transaction& what) {
    return attempt<transaction_result>([&](auto done) { tail().async_transact(what, call_options{20s}, done); });
  }
  transaction_result transact(const transaction& what) {
    ended<transaction_result> call = try_transact(what);
    INFO(call.error.message() << ": " << call.result.problem);
    REQUIRE_FALSE(call.error);
    return call.result;
  }
  version put(const bytes& key, const bytes& value) {
    return run<write_result>([&](auto done) { tail().async_put(key, value, call_options{20s}, done); }).version;
  }
  std::vector<entry> read(const std::vector<bytes>& keys) {
    return run<objects_result>([&](auto done) { tail().async_read(keys, strong, call_options{20s}, done); }).objects;
  }
  std::string value_of(const bytes& key) {
    const entry found = read({key}).at(0);
    return found.value ? std::string{found.value->text()} : "(absent)";
  }
  ended<objects_result> try_scan(const key_range& range, const scan_options& page = {}) {
    return attempt<objects_result>([&](auto done) { tail().async_scan(range, strong, page, done); });
  }
  ended<change_batch> next(watch& of) {
    return attempt<change_batch>([&](auto done) { of.async_next(done); });
  }
  client_session open_session(node& by, const session_options& options = {}) {
    return run<client_session>([&](auto done) { by.async_open_session(options, done); });
  }
  [[nodiscard]] static std::uint64_t metric(const node& of, std::string_view wanted) {
    std::optional<std::uint64_t> found;
    of.metrics([&](std::string_view name, std::uint64_t value) {
      if (name == wanted) found = value;
    });
    if (!found) FAIL("there is no metric " << wanted);
    return found.value_or(0);
  }

  node_world::world all;

private:
  std::vector<node_world::watched*> nodes_;
};

/// Returns the keys, separated by spaces.
inline std::string keys_of(const std::vector<entry>& objects) {
  std::string text;
  for (const entry& each : objects) text += (text.empty() ? "" : " ") + std::string{each.key.text()};
  return text;
}

inline bool mentions(const std::string& text, std::string_view part) {
  return text.find(part) != std::string::npos;
}

}  // namespace data_model
