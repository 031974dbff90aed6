// The functions for nodes.
#include "artillery/chains.hpp"

#include <chrono>

#include "chains/configs.hpp"
#include "chains/io/chains_driver.hpp"

namespace artillery::chains {

namespace {

class driver_factory final : public detail::chains_factory {
public:
  explicit driver_factory(config chains) : chains_{std::move(chains)} {}

  [[nodiscard]] std::string validate(const node_config& node) const override {
    if (std::string problem = problem_of(chains_, node); !problem.empty() || node.directory.empty()) return problem;
    stored_layout stored;
    std::string problem = chains_folder{node.directory, chains_.count, chains_.table == nullptr}.read(stored);
    if (!problem.empty() || stored.backup == 0 || (node.expect != 0 && node.store_objects)) return problem;
    return "the directory " + node.directory +
           " holds a restored backup, but this node keeps no data on its disk: set `expect`, and `store_objects` to "
           "true (artillery agent: leave out --in-memory)";
  }
  [[nodiscard]] std::unique_ptr<detail::chains_module> make(
      const net::strand& strand, const node_config& node,
      std::shared_ptr<replication::object_access> root) const override {
    return std::make_unique<chains_driver>(strand, node, chains_, std::move(root));
  }

private:
  const config chains_;
};

/// Finishes a call exactly once. One that its node drops ends with `operation_aborted`.
template <class Completion, class Finish>
class open_call {
public:
  open_call(net::strand strand, Completion done, Finish finish)
      : strand_{std::move(strand)}, done_{std::move(done)}, finish_{std::move(finish)} {}
  open_call(const open_call&) = delete;
  open_call& operator=(const open_call&) = delete;
  ~open_call() { end({0, asio::error::operation_aborted}); }

  [[nodiscard]] const net::strand& executor() const noexcept { return strand_; }
  void end(call_result result) {
    if (Completion done = std::move(done_)) finish_(done, std::move(result));
  }

private:
  net::strand strand_;
  Completion done_;
  Finish finish_;
};

/// `finish` receives the completion and the result.
template <class Request = operator_calls::request, class Completion, class Finish>
void begin_call(const call_detail::chains_at& at, const Request& asked, Completion done, Finish finish) {
  if (at == nullptr) return finish(done, call_result{0, errc::invalid_configuration});
  const auto driver = std::static_pointer_cast<chains_driver>(at);
  const asio::cancellation_slot slot = done.slot();
  const auto call = std::make_shared<open_call<Completion, Finish>>(driver->strand(), std::move(done), finish);
  detail::on_cancel(slot, call, [](auto& own) { own.end({0, asio::error::operation_aborted}); });
  // A queued call must not keep the node alive.
  auto begin = [weak = std::weak_ptr{driver}, asked, call] {
    if (const auto alive = weak.lock())
      alive->begin(asked, [call](call_result result) { call->end(std::move(result)); });
  };
  net::dispatch_task(driver->strand(), detail::task::of(std::move(begin)));
}

}  // namespace

chain_layout layout(config chains) {
  if (chains.count == 1 && chains.table == nullptr && !chains.open_store) return {};
  // With a count of 0, the node would not ask the factory what is wrong.
  return {std::max<std::size_t>(chains.count, 1), chains.table == nullptr,
          std::make_shared<driver_factory>(std::move(chains))};
}

std::vector<replication::object_handle> each_chain(const node& at) {
  const auto driver = std::static_pointer_cast<chains_driver>(call_detail::chains_of(at));
  return driver == nullptr ? std::vector{at.at({})} : driver->each_chain();
}

status status_of(const node& at) {
  const auto driver = std::static_pointer_cast<chains_driver>(call_detail::chains_of(at));
  return driver == nullptr ? status{} : driver->status();
}

std::optional<std::size_t> fewest_copies(const node& at) {
  const auto driver = std::static_pointer_cast<chains_driver>(call_detail::chains_of(at));
  return driver == nullptr ? std::nullopt : std::optional{driver->fewest_copies()};
}

call_detail::chains_at call_detail::chains_of(const node& at) {
  return detail::node_access::chains_of(at);
}

void call_detail::start_survey(const chains_at& at, detail::completion<survey_signature> done) {
  begin_call(at, {operator_calls::kind::survey, clock::now() + shard_recovery::survey_timeout}, std::move(done),
             [](auto& ended, call_result result) { ended(result.error, std::move(result.surveyed)); });
}

void call_detail::start_drain(const chains_at& at, const node_id& which, bool drains,
                              detail::completion<drain_signature> done) {
  const auto what = drains ? operator_calls::kind::drain : operator_calls::kind::cancel_drain;
  begin_call(at, {what, clock::now() + call_options::default_timeout, which}, std::move(done),
             [](auto& ended, call_result result) { ended(result.error, std::move(result.text)); });
}

void call_detail::start_rebuild(const chains_at& at, const rebuild_options& how,
                                detail::completion<rebuild_signature> done) {
  begin_call(at, how, std::move(done),
             [](auto& ended, call_result result) { ended(result.error, std::move(result.rebuilt)); });
}

void call_detail::start_restart(const chains_at& at, std::size_t chain,
                                detail::completion<void(std::error_code)> done) {
  if (at == nullptr) return done(errc::invalid_configuration);
  const auto own = at->replica_of(chain);
  if (own == nullptr) return done(errc::not_serving);
  const auto restart = [own, chain](detail::completion<void(std::error_code)>& ended, const call_result& survey) {
    if (survey.error) return ended(survey.error);
    if (survey.surveyed.chains.at(chain).fuller_copy) return ended(errc::stale_epoch);
    own->async_change(replication::view_change::restart(), shard_recovery::restart_timeout,
                      [ended = std::move(ended)](std::error_code error) mutable { ended(error); });
  };
  begin_call(at, {operator_calls::kind::survey, clock::now() + shard_recovery::survey_timeout}, std::move(done),
             restart);
}

}  // namespace artillery::chains
