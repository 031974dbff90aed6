#include "net/inner_executor.hpp"

#include <asio/query.hpp>
#include <typeinfo>

namespace artillery::net {

namespace execution = asio::execution;

inner_executor::target inner_executor::unwrapped(const asio::any_io_executor& given) {
#ifndef ASIO_NO_TYPEID
  if (given && given.target_type() == typeid(of_context)) return *given.target<of_context>();
#endif
  return given;
}

asio::any_io_executor inner_executor::given() const {
  return std::visit([](const auto& each) { return asio::any_io_executor{each}; }, target_);
}

asio::execution_context& inner_executor::query(execution::context_t /*property*/) const noexcept {
  return std::visit([](const auto& each) -> asio::execution_context& { return asio::query(each, execution::context); },
                    target_);
}

execution::blocking_t inner_executor::query(execution::blocking_t /*property*/) const noexcept {
  return std::visit([](const auto& each) -> execution::blocking_t { return asio::query(each, execution::blocking); },
                    target_);
}

execution::outstanding_work_t inner_executor::query(execution::outstanding_work_t /*property*/) const noexcept {
  return std::visit(
      [](const auto& each) -> execution::outstanding_work_t { return asio::query(each, execution::outstanding_work); },
      target_);
}

template <class Property>
inner_executor inner_executor::with(Property property) const {
  return std::visit(
      [property](const auto& each) { return inner_executor{std::in_place, asio::prefer(each, property)}; }, target_);
}

inner_executor inner_executor::require(execution::blocking_t::never_t property) const {
  return std::visit(
      [property](const auto& each) { return inner_executor{std::in_place, asio::require(each, property)}; }, target_);
}

inner_executor inner_executor::require(execution::blocking_t::possibly_t property) const {
  return with(property);
}

inner_executor inner_executor::require(execution::outstanding_work_t::tracked_t property) const {
  return with(property);
}

inner_executor inner_executor::require(execution::outstanding_work_t::untracked_t property) const {
  return with(property);
}

bool inner_executor::equals(const inner_executor& other) const noexcept {
  return target_ == other.target_;
}

}  // namespace artillery::net
