#include "node/io/calls.hpp"

#include <algorithm>
#include <asio/bind_cancellation_slot.hpp>
#include <asio/bind_executor.hpp>
#include <asio/error.hpp>
#include <utility>

#include "net/driver.hpp"
#include "replication/interface/io/embedding.hpp"

namespace artillery::detail {

namespace {

/// Completes a call, whatever the type of its result.
template <class Result>
class call_of : public call {
public:
  using done = completion<void(std::error_code, Result)>;

  call_of(duration timeout, done when_over)
      : call{deadline_after(timeout), when_over.slot().is_connected()}, done_{std::move(when_over)} {}

  void fail(std::error_code why) override { done_(why, {}); }

protected:
  /// Returns the handler for the operation that carries out this call. It runs on the strand, so that calls complete in
  /// the order of their answers. It must not own the table or its targets: they own the handler.
  auto handler(const std::shared_ptr<call_table>& table, std::uint64_t number) {
    auto ended = [this, self = shared_from_this(), weak = std::weak_ptr{table}, number](std::error_code error,
                                                                                        Result result) {
      const auto alive = weak.lock();
      if (alive != nullptr && try_again(alive, number, error)) return;
      done_(error, std::move(result));
      if (alive != nullptr) alive->forget(number);
    };
    return asio::bind_executor(table->any_executor(), asio::bind_cancellation_slot(slot(), std::move(ended)));
  }

  /// Called when an operation has ended. Returns whether another one carries out this call now.
  virtual bool try_again(const std::shared_ptr<call_table>& table, std::uint64_t number, std::error_code error) {
    // The client was destroyed: another chain has replaced the one that it used, or the node has ended.
    const bool is_orphan = error == asio::error::operation_aborted && !is_cancelled();
    if (is_orphan) table->start_over(number, shared_from_this());
    return is_orphan;
  }

private:
  static time_point deadline_after(duration timeout) noexcept {
    const time_point now = clock::now();
    return timeout > time_point::max() - now ? time_point::max() : now + timeout;
  }

  done done_;
};

/// A read or a query. It goes to this node's replica first, unless the caller selects another one.
template <class Result>
class reading_call : public call_of<Result> {
public:
  reading_call(const replication::read_options& options, typename call_of<Result>::done when_over)
      : call_of<Result>{options.timeout(), std::move(when_over)}, options_{options} {}

  void begin(const call_targets& with, const std::shared_ptr<call_table>& table, std::uint64_t number) final {
    if (with.own == nullptr || is_routed()) return ask_others(with, table, number);
    is_at_own_replica_ = true;
    ask(*with.own, options_.timeout(this->time_left()), {this->handler(table, number), table->any_executor()});
  }

private:
  virtual void ask(const replication::replica& own, const replication::read_options& options,
                   typename call_of<Result>::done then) = 0;
  virtual void ask(const replication::client& others, const replication::read_options& options,
                   typename call_of<Result>::done then) = 0;

  [[nodiscard]] bool is_routed() const noexcept { return options_.where().what() != replication::routing::kind::any; }

  bool try_again(const std::shared_ptr<call_table>& table, std::uint64_t number, std::error_code error) final {
    const bool elsewhere =
        error == errc::not_serving || error == errc::busy || error == errc::not_head || error == errc::not_running;
    if (!is_at_own_replica_ || !elsewhere) return call_of<Result>::try_again(table, number, error);
    if (this->is_cancelled()) {
      this->fail(asio::error::operation_aborted);
      return false;
    }
    if (table->targets().client != nullptr)
      ask_others(table->targets(), table, number);
    else
      table->start_over(number, this->shared_from_this());
    return true;
  }

  void ask_others(const call_targets& with, const std::shared_ptr<call_table>& table, std::uint64_t number) {
    replication::read_options options = options_.timeout(this->time_left());
    if (!is_routed()) options.where(with.reads);
    is_at_own_replica_ = false;
    ask(*with.client, options, {this->handler(table, number), table->any_executor()});
  }

  replication::read_options options_;
  bool is_at_own_replica_ = false;
};

class read_call final : public reading_call<replication::read_result> {
public:
  read_call(bytes key, replication::consistency level, const replication::read_options& options, done when_over)
      : reading_call{options, std::move(when_over)}, key_{std::move(key)}, level_{level} {}

private:
  void ask(const replication::replica& own, const replication::read_options& options, done then) override {
    replication::embedding::read(own, key_, level_, options, std::move(then));
  }
  void ask(const replication::client& others, const replication::read_options& options, done then) override {
    replication::embedding::read(others, key_, level_, options, std::move(then));
  }

  bytes key_;
  replication::consistency level_;
};

class query_call final : public reading_call<replication::query_result> {
public:
  query_call(std::shared_ptr<const replication::query> asked, replication::consistency level,
             const replication::read_options& options, done when_over)
      : reading_call{options, std::move(when_over)}, asked_{std::move(asked)}, level_{level} {}

private:
  void ask(const replication::replica& own, const replication::read_options& options, done then) override {
    replication::embedding::run_query(own, asked_, level_, options, std::move(then));
  }
  void ask(const replication::client& others, const replication::read_options& options, done then) override {
    replication::embedding::run_query(others, asked_, level_, options, std::move(then));
  }

  std::shared_ptr<const replication::query> asked_;
  replication::consistency level_;
};

class write_call final : public call_of<replication::write_result> {
public:
  write_call(replication::write what, const replication::write_options& options, done when_over)
      : call_of{options.timeout(), std::move(when_over)}, what_{std::move(what)}, options_{options} {}

  void begin(const call_targets& with, const std::shared_ptr<call_table>& table, std::uint64_t number) override {
    with.client->async_write(what_, options_.timeout(time_left()), handler(table, number));
  }

private:
  replication::write what_;
  replication::write_options options_;
};

class plan_call final : public call_of<replication::plan_result> {
public:
  plan_call(bytes plan, const replication::write_options& options, done when_over)
      : call_of{options.timeout(), std::move(when_over)}, plan_{std::move(plan)}, options_{options} {}

  void begin(const call_targets& with, const std::shared_ptr<call_table>& table, std::uint64_t number) override {
    replication::embedding::run_plan(*with.client, plan_, options_.timeout(time_left()),
                                     {handler(table, number), table->any_executor()});
  }

private:
  bytes plan_;
  replication::write_options options_;
};

}  // namespace

replication::read_result result_of(const replication::local_read& here) {
  replication::read_result result;
  result.value = here.value;
  result.version = here.version;
  result.as_of = here.as_of;
  result.local = true;
  return result;
}

duration call::time_left() const noexcept {
  // Never 0: a timeout of 0 is an invalid argument, but a late call has only timed out.
  return std::max<duration>(deadline_ - clock::now(), std::chrono::nanoseconds{1});
}

call_table::call_table(net::strand strand, std::size_t waiting_max, std::size_t value_size_max)
    : strand_{std::move(strand)}, waiting_max_{waiting_max}, value_size_max_{value_size_max}, timer_{strand_} {}

void call_table::run_query(std::shared_ptr<const replication::query> asked, replication::consistency level,
                           const replication::read_options& options, completion<replication::query_signature> done) {
  const auto number = reserve(done.slot());
  submit_read(number, std::make_shared<query_call>(std::move(asked), level, options, std::move(done)));
}

void call_table::run_plan(bytes plan, const replication::write_options& options,
                          completion<replication::plan_signature> done) {
  const auto number = reserve(done.slot());
  submit_write(number, std::make_shared<plan_call>(std::move(plan), options, std::move(done)));
}

void call_table::read(bytes key, replication::consistency level, const replication::read_options& options,
                      completion<void(std::error_code, replication::read_result)> done) {
  const auto number = reserve(done.slot());
  submit_read(number, std::make_shared<read_call>(std::move(key), level, options, std::move(done)));
}

void call_table::write(replication::write&& what, const replication::write_options& options,
                       completion<replication::write_signature> done) {
  if (!done.slot().is_connected() && submitted_writes_ == 0) {
    const std::lock_guard guard{mutex_};
    if (direct_ != nullptr) return replication::embedding::write(*direct_, std::move(what), options, std::move(done));
  }
  const auto number = reserve(done.slot());
  submit_write(number, std::make_shared<write_call>(std::move(what), options, std::move(done)));
}

void call_table::inherit_writes_of(const replication::client& client) {
  replication::embedding::leave_writes_to(
      client, [weak = weak_from_this()](replication::write what, duration left,
                                        completion<replication::write_signature> done, std::error_code why) {
        const auto table = weak.lock();
        if (table == nullptr) return done(why, {});
        auto again = std::make_shared<write_call>(std::move(what), replication::write_options{left}, std::move(done));
        net::submit(table, [again = std::move(again)](call_table& self) { self.start_over(self.reserve({}), again); });
      });
}

std::uint64_t call_table::reserve(asio::cancellation_slot slot) {
  const std::uint64_t number = next_.fetch_add(1, std::memory_order_relaxed);
  if (slot.is_connected()) on_cancel(slot, shared_from_this(), [number](call_table& self) { self.cancel(number); });
  return number;
}

void call_table::submit_read(std::uint64_t number, std::shared_ptr<call> what) {
  net::submit(shared_from_this(),
              [number, what = std::move(what)](call_table& self) mutable { self.start(number, std::move(what)); });
}

void call_table::submit_write(std::uint64_t number, std::shared_ptr<call> what) {
  ++submitted_writes_;
  net::submit(shared_from_this(), [number, what = std::move(what)](call_table& self) mutable {
    self.start(number, std::move(what));
    --self.submitted_writes_;
  });
}

void call_table::publish_client() {
  auto client = refusal_ ? nullptr : targets_.client;
  const std::lock_guard guard{mutex_};
  direct_.swap(client);  // the former one ends outside the lock
}

void call_table::start(std::uint64_t number, std::shared_ptr<call> what) {
  if (refusal_) return what->fail(refusal_);
  if (targets_.client != nullptr) return begin(number, what);
  if (waiting_.size() >= waiting_max_) return what->fail(errc::would_overflow);
  deadlines_.emplace(what->deadline(), number);
  waiting_.emplace(number, std::move(what));
  arm();
}

void call_table::begin(std::uint64_t number, const std::shared_ptr<call>& what) {
  if (what->can_be_cancelled()) under_way_.emplace(number, what);
  what->begin(targets_, shared_from_this(), number);
}

void call_table::cancel(std::uint64_t number) {
  if (const auto waits = waiting_.extract(number)) {
    waits.mapped()->fail(asio::error::operation_aborted);
    return;
  }
  const auto runs = under_way_.find(number);
  if (runs == under_way_.end()) return;
  const auto kept = runs->second;
  kept->cancel();
}

void call_table::start_over(std::uint64_t number, std::shared_ptr<call> what) {
  forget(number);
  start(number, std::move(what));
}

void call_table::serve(call_targets with) {
  if (closed_) return;
  targets_ = std::move(with);
  if (targets_.client == nullptr) return publish_client();
  refusal_.clear();
  for (auto& [number, what] : std::exchange(waiting_, {})) begin(number, what);
  publish_client();
  arm();
}

void call_table::refuse(std::error_code why) {
  if (closed_) return;
  refusal_ = why;
  publish_client();
  fail_waiting(why);
}

void call_table::wait_again() {
  if (closed_) return;
  refusal_.clear();
  publish_client();
}

void call_table::close(std::error_code why) {
  if (closed_) return;
  closed_ = true;
  refusal_ = why;
  targets_ = {};
  publish_client();
  fail_waiting(why);
  ending_.give(why);
}

void call_table::fail_waiting(std::error_code why) {
  for (auto& [number, what] : std::exchange(waiting_, {})) what->fail(why);
  arm();
}

void call_table::arm() {
  while (!deadlines_.empty() && !waiting_.contains(deadlines_.begin()->second)) deadlines_.erase(deadlines_.begin());
  if (deadlines_.empty()) {
    timer_.cancel();
    return;
  }
  timer_.expires_after(std::max<duration>(deadlines_.begin()->first - clock::now(), duration{0}));
  timer_.async_wait([weak = weak_from_this()](std::error_code error) {
    const auto self = weak.lock();
    if (!error && self != nullptr) self->expire();
  });
}

void call_table::expire() {
  const time_point now = clock::now();
  while (!deadlines_.empty() && deadlines_.begin()->first <= now) {
    if (const auto late = waiting_.extract(deadlines_.begin()->second)) late.mapped()->fail(errc::timed_out);
    deadlines_.erase(deadlines_.begin());
  }
  arm();
}

}  // namespace artillery::detail
