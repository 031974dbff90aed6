#include "replication/client/io/composed.hpp"

#include <asio/bind_cancellation_slot.hpp>

#include "net/strand.hpp"

namespace artillery::replication {

plan_answer decode_answer(std::error_code& error, const plan_result& raw) {
  if (error) return {};
  auto outcome = decode_outcome(raw.outcome);
  error = outcome ? outcome->refusal.error : make_error_code(errc::outcome_unknown);
  return {raw.result, std::move(outcome).value_or(plan_outcome{})};
}

composed::composed(const std::shared_ptr<chain_access>& chain)
    : chain_{chain}, user_executor_{chain->access_executor()}, strand_{net::strand{user_executor_}} {}

void composed::on_cancel(asio::cancellation_slot slot, std::function<void()> function) {
  detail::on_cancel(slot, shared_from_this(), [function = std::move(function)](composed&) { function(); });
}

detail::completion<query_signature> composed::resume(std::function<void(std::error_code, query_result)> then,
                                                     asio::cancellation_slot slot) {
  auto ended = [alive = shared_from_this(), then = std::move(then)](std::error_code error, query_result result) {
    const std::error_code why = error ? error : result.refusal;
    then(why, std::move(result));
  };
  return {asio::bind_cancellation_slot(slot, std::move(ended)), strand_};
}

std::shared_ptr<chain_access> composed::admit(const query& asked, const read_options& options,
                                              detail::completion<query_signature>& done) const {
  auto to = chain();
  std::error_code error = check_query(asked).error;
  if (!error && options.timeout() <= duration{0}) error = errc::invalid_argument;
  if (!error && to == nullptr) error = errc::not_running;
  if (!error) return to;
  done(error, {});
  return nullptr;
}

void composed::ask(query asked, consistency level, const read_options& options,
                   std::function<void(std::error_code, query_result)> then, asio::cancellation_slot slot) {
  auto done = resume(std::move(then), slot);
  if (const auto to = admit(asked, options, done))
    to->run_query(std::make_shared<query>(std::move(asked)), level, options, std::move(done));
}

void composed::poll(query asked, const read_options& options, change_receiver early,
                    std::function<void(std::error_code, query_result)> then, asio::cancellation_slot slot) {
  auto done = resume(std::move(then), slot);
  if (const auto to = admit(asked, options, done))
    to->run_poll(std::move(asked), options, std::move(early), std::move(done));
}

void composed::send(const write_plan& plan, const write_options& options,
                    std::function<void(std::error_code, plan_answer)> then) {
  auto ended = [alive = shared_from_this(), then = std::move(then)](std::error_code error, const plan_result& raw) {
    plan_answer answer = decode_answer(error, raw);
    then(error, std::move(answer));
  };
  detail::completion<plan_signature> done{std::move(ended), strand_};
  if (options.timeout() <= duration{0}) return done(errc::invalid_argument, {});
  const auto to = chain();
  if (to == nullptr) return done(errc::not_running, {});
  to->run_plan(encode_plan(plan), options, std::move(done));
}

}  // namespace artillery::replication
