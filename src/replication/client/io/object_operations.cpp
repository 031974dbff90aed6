// The calls of `object_operations` that have a result and no object of their own.
#include <algorithm>
#include <asio/error.hpp>
#include <memory>
#include <tuple>
#include <utility>

#include "artillery/replication/object_operations.hpp"
#include "replication/client/io/composed.hpp"
#include "replication/wire/put_series.hpp"

namespace artillery::replication {
namespace {

/// A handler that only converts its result, and completes another call with it. That completion is posted, so this
/// one need not be. `Convert`: Result(std::error_code&, Raw&&).
template <class Raw, class Result, class Convert>
class converting_handler final : public detail::held_handler<std::error_code, Raw> {
public:
  converting_handler(detail::completion<void(std::error_code, Result)> done, Convert convert) noexcept
      : detail::held_handler<std::error_code, Raw>{done.slot()}, done_{std::move(done)}, convert_{convert} {}

  void post(std::tuple<std::error_code, Raw>&& values) override {
    auto done = std::move(done_);
    Convert convert = convert_;
    drop();
    auto [error, raw] = std::move(values);
    Result result = convert(error, std::move(raw));
    done(error, std::move(result));
  }
  void drop() noexcept override { delete this; }

private:
  ~converting_handler() = default;

  detail::completion<void(std::error_code, Result)> done_;
  Convert convert_;
};

template <class Raw, class Result, class Convert>
detail::completion<void(std::error_code, Raw)> converted(detail::completion<void(std::error_code, Result)> done,
                                                         Convert convert) {
  return detail::completion<void(std::error_code, Raw)>{
      new converting_handler<Raw, Result, Convert>{std::move(done), convert}};
}

/// Sends a plan, and completes with `convert(plan_answer)`.
template <class Result, class Convert>
void send_once(chain_access& chain, bytes plan, const write_options& options,
               detail::completion<void(std::error_code, Result)> done, Convert convert) {
  if (options.timeout() <= duration{0}) return done(errc::invalid_argument, {});
  const auto decode = [convert](std::error_code& error, const plan_result& raw) {
    return convert(decode_answer(error, raw));
  };
  chain.run_plan(std::move(plan), options, converted<plan_result>(std::move(done), decode));
}

void ask_once(chain_access& chain, query asked, consistency level, const read_options& options,
              detail::completion<object_operations::objects_signature> done) {
  if (objection why = check_query(asked)) return done(why.error, {.problem = std::move(why.text)});
  if (options.timeout() <= duration{0}) return done(errc::invalid_argument, {});
  const auto unwrap = [](std::error_code& error, query_result result) {
    if (!error) error = result.refusal;
    return std::move(result.found);
  };
  chain.run_query(std::make_shared<query>(std::move(asked)), level, options,
                  converted<query_result>(std::move(done), unwrap));
}

class range_count final : public composed {
public:
  range_count(const std::shared_ptr<chain_access>& chain, key_range range, consistency level,
              const read_options& options, detail::completion<object_operations::count_signature> done)
      : composed{chain}, range_{std::move(range)}, level_{level}, options_{options}, done_{std::move(done)} {}

  void start() {
    on_cancel(done_.slot(), [this] { done_(asio::error::operation_aborted, {}); });
    next({});
  }

private:
  void next(const bytes& cursor) {
    query asked{.what = query::kind::count, .range = range_};
    asked.page.limit(scan_options::limit_max).cursor(cursor);
    ask(std::move(asked), level_, options_, [this](std::error_code error, const query_result& page) {
      if (error || !done_) return done_(error, {});
      if (sum_.is_atomic) sum_.as_of = page.found.as_of;
      sum_.count += page.count;
      if (page.found.cursor.empty()) return done_({}, sum_);
      sum_.is_atomic = false;
      next(page.found.cursor);
    });
  }

  key_range range_;
  consistency level_;
  read_options options_;
  detail::completion<object_operations::count_signature> done_;
  count_result sum_;
};

class range_erase final : public composed {
public:
  range_erase(const std::shared_ptr<chain_access>& chain, const write_options& options,
              detail::completion<object_operations::erase_signature> done)
      : composed{chain}, options_{options}, done_{std::move(done)} {}

  void start(const key_range& range) {
    on_cancel(done_.slot(), [this] { done_(asio::error::operation_aborted, sum_); });
    next(range);
  }

private:
  void next(const key_range& range) {
    send(range_erasure{range}, options_, [this, to = range.to()](std::error_code error, const plan_answer& batch) {
      if (error || !done_) return done_(error, sum_);
      if (!batch.outcome.numbers.empty()) sum_.erased += static_cast<std::uint64_t>(batch.outcome.numbers.front());
      sum_.version = batch.result.version;
      if (batch.outcome.value.empty()) return done_({}, sum_);
      next({batch.outcome.value, to});
    });
  }

  write_options options_;
  detail::completion<object_operations::erase_signature> done_;
  erase_result sum_;
};

}  // namespace

const asio::any_io_executor& object_operations::access_executor() const noexcept {
  return access_->access_executor();
}

void object_call_detail::start_write(access chain, write&& what, const write_options& options,
                                     completion_with<write_result> when_over) {
  if (!is_valid_object_call(what.key, options.timeout())) return when_over(errc::invalid_argument, {});
  if (what.value.size() > chain->value_size_max()) return when_over(errc::too_large, {});
  chain->write(std::move(what), options, std::move(when_over));
}

void object_call_detail::start_transact(access chain, const transaction& what, const write_options& options,
                                        completion_with<transaction_result> when_over) {
  if (objection why = check_transaction(what, chain->value_size_max()))
    return when_over(why.error, {.problem = std::move(why.text)});
  send_once(*chain, encode_plan(what), options, std::move(when_over), [](plan_answer answer) {
    return transaction_result{answer.result.applied, answer.result.version, std::move(answer.outcome.numbers),
                              std::move(answer.outcome.refusal.text)};
  });
}

object_call_detail::encoded_puts object_call_detail::encode_puts(access chain, std::span<const key_value> puts) {
  const auto objection_to = [value_size_max = chain->value_size_max()](const key_value& put) -> std::error_code {
    if (put.key.empty() || put.key.size() > key_size_max || put.key.starts_with(reserved_prefix))
      return errc::invalid_argument;
    return put.value.size() > value_size_max ? make_error_code(errc::too_large) : std::error_code{};
  };
  if (puts.empty()) return {{}, errc::invalid_argument};
  if (const std::error_code error = objection_to(puts.front())) return {{}, error};
  puts = puts.first(std::min(puts.size(), series_puts_max));
  const auto is_refused = [&](const key_value& put) { return static_cast<bool>(objection_to(put)); };
  return {encode_series({puts.begin(), std::ranges::find_if(puts, is_refused)}), {}};
}

void object_call_detail::start_put_some(access chain, encoded_puts puts, const write_options& options,
                                        completion_with<std::size_t> when_over) {
  if (puts.error) return when_over(puts.error, 0);
  const std::size_t sent = puts_of_series(puts.plan);
  send_once(*chain, std::move(puts.plan), options, std::move(when_over), [sent](const plan_answer& answer) {
    const std::vector<std::int64_t>& written = answer.outcome.numbers;
    return written.empty() ? 0 : std::min(sent, static_cast<std::size_t>(written.front()));
  });
}

void object_call_detail::start_execute(access chain, std::string name, bytes argument, const write_options& options,
                                       completion_with<command_result> when_over) {
  command_call call{std::move(name), std::move(argument)};
  if (objection why = check_call(call, chain->value_size_max()))
    return when_over(why.error, {.problem = std::move(why.text)});
  send_once(*chain, encode_plan(write_plan{std::move(call)}), options, std::move(when_over), [](plan_answer answer) {
    return command_result{std::move(answer.outcome.value), answer.result.version,
                          std::move(answer.outcome.refusal.text)};
  });
}

void object_call_detail::start_erase_range(access chain, key_range range, const write_options& options,
                                           completion_with<erase_result> when_over) {
  if (const objection why = check_range(range)) return when_over(why.error, {});
  std::make_shared<range_erase>(chain, options, std::move(when_over))->start(range);
}

void object_call_detail::start_read_keys(access chain, std::vector<bytes> keys, consistency level,
                                         const read_options& options, completion_with<objects_result> when_over) {
  ask_once(*chain, {.keys = std::move(keys)}, level, options, std::move(when_over));
}

void object_call_detail::start_scan(access chain, key_range range, consistency level, const scan_options& page,
                                    const read_options& options, completion_with<objects_result> when_over) {
  ask_once(*chain, {.what = query::kind::scan, .range = std::move(range), .page = page}, level, options,
           std::move(when_over));
}

void object_call_detail::start_count(access chain, key_range range, consistency level, const read_options& options,
                                     completion_with<count_result> when_over) {
  std::make_shared<range_count>(chain, std::move(range), level, options, std::move(when_over))->start();
}

}  // namespace artillery::replication
