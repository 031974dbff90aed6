#include "chains/io/chain_route.hpp"

#include <algorithm>
#include <mutex>
#include <utility>
#include <variant>

#include "chains/routing/slot_rules.hpp"
#include "net/driver.hpp"
#include "replication/interface/io/embedding.hpp"

namespace artillery::chains {

replication::plan_result refused_across_slots(std::string text) {
  return {.outcome = replication::encode_outcome({.refusal = {errc::cross_slot, std::move(text)}})};
}

chain_route::chain_route(const asio::any_io_executor& executor, const node_config& node, std::size_t index,
                         std::function<void()> on_first_use)
    : share_{index, node.chains.count},
      reads_{node.reads},
      calls_{std::make_shared<detail::call_table>(net::strand{executor}, node.waiting_calls_max, node.value_size_max)},
      on_first_use_{std::move(on_first_use)} {}

detail::call_table& chain_route::calls() {
  if (!is_used_.load(std::memory_order_relaxed) && !is_used_.exchange(true)) on_first_use_();
  return *calls_;
}

void chain_route::read(bytes key, replication::consistency level, const replication::read_options& options,
                       detail::completion<replication::read_signature> done) {
  if (!share_.holds(key.text())) return done(errc::cross_slot, {});
  const bool is_here = reads_ == read_routing::own_replica && options.where().what() == replication::routing::kind::any;
  if (is_here && level == replication::strong && options.after().is_none()) {
    std::shared_lock guard{mutex_};
    const auto here = own_ == nullptr ? replication::local_read{} : replication::embedding::try_read(*own_, key.text());
    guard.unlock();
    if (here.found()) return done({}, detail::result_of(here));
  }
  calls().read(std::move(key), level, options, std::move(done));
}

void chain_route::write(replication::write&& what, const replication::write_options& options,
                        detail::completion<replication::write_signature> done) {
  if (!share_.holds(what.key.text())) return done(errc::cross_slot, {});
  calls().write(std::move(what), options, std::move(done));
}

void chain_route::run_query(std::shared_ptr<const replication::query> asked, replication::consistency level,
                            const replication::read_options& options,
                            detail::completion<replication::query_signature> done) {
  const key_set keys = keys_of(asked->keys, share_.count);
  if (!keys.is_one_slot()) return done(errc::cross_slot, {.found = {.problem = keys.explain()}});
  if (!keys.empty() && keys.chain() != share_.index) return done(errc::cross_slot, {});
  calls().run_query(std::move(asked), level, options, std::move(done));
}

void chain_route::run_plan(bytes plan, const replication::write_options& options,
                           detail::completion<replication::plan_signature> done) {
  const auto decoded = share_.count == 1 ? std::nullopt : replication::decode_plan(plan);
  if (const auto* changes = decoded ? std::get_if<replication::transaction>(&*decoded) : nullptr) {
    const key_set keys = keys_of(*changes, share_.count);
    if (!keys.is_one_slot()) return done({}, refused_across_slots(keys.explain()));
    if (!keys.empty() && keys.chain() != share_.index)
      return done(
          {}, refused_across_slots("the keys belong to another shard: make the call through at(key) of one of them"));
  }
  calls().run_plan(std::move(plan), options, std::move(done));
}

replication::local_read chain_route::try_read(std::string_view key) const {
  const std::shared_lock guard{mutex_};
  return own_ == nullptr ? replication::local_read{} : own_->try_read(key);
}

std::shared_ptr<replication::replica> chain_route::replica() const {
  const std::shared_lock guard{mutex_};
  return own_;
}

void chain_route::serve(std::shared_ptr<replication::replica> own, std::shared_ptr<replication::client> client) {
  detail::call_targets targets{reads_ == read_routing::own_replica ? own : nullptr, std::move(client), {}};
  if (reads_ == read_routing::round_robin) targets.reads = replication::routing::round_robin();
  net::submit_now(calls_, [targets = std::move(targets)](detail::call_table& table) { table.serve(targets); });
  const std::lock_guard guard{mutex_};
  own_.swap(own);  // the former one ends outside the lock
}

void chain_route::refuse(std::error_code why) {
  net::submit_now(calls_, [why](detail::call_table& table) { why ? table.refuse(why) : table.wait_again(); });
}

void chain_route::close(std::error_code why) {
  net::submit_now(calls_, [why](detail::call_table& table) { table.close(why); });
  std::shared_ptr<replication::replica> former;
  const std::lock_guard guard{mutex_};
  own_.swap(former);
}

}  // namespace artillery::chains
