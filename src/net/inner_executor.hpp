#pragma once

#include <asio/any_io_executor.hpp>
#include <asio/execution/blocking.hpp>
#include <asio/execution/context.hpp>
#include <asio/execution/outstanding_work.hpp>
#include <asio/io_context.hpp>
#include <asio/prefer.hpp>
#include <asio/require.hpp>
#include <asio/version.hpp>
#include <concepts>
#include <type_traits>
#include <utility>
#include <variant>

namespace artillery::net {

/// The user's executor, as a strand uses it. For each handler, a strand copies its executor and changes its properties
/// several times. With `any_io_executor` each of these is an indirect call. So the executor of an `io_context`, which
/// most programs pass, is taken out of it.
class inner_executor {
public:
  /// A template, since otherwise each copy would ask whether this class converts to `any_io_executor`, and so whether
  /// it can be copied.
  template <std::same_as<asio::any_io_executor> Erased>
  inner_executor(const Erased& given) : target_{unwrapped(given)} {}     // NOLINT(google-explicit-constructor)
  inner_executor(const asio::io_context::executor_type& given) noexcept  // NOLINT(google-explicit-constructor)
      : target_{given} {}
  inner_executor(const inner_executor&) noexcept = default;  // Asio requires `noexcept`, which the variant lacks
  inner_executor(inner_executor&&) noexcept = default;
  inner_executor& operator=(const inner_executor&) noexcept = default;
  inner_executor& operator=(inner_executor&&) noexcept = default;
  ~inner_executor() = default;

  /// Returns an executor that is equal to the one that was given.
  [[nodiscard]] asio::any_io_executor given() const;

  // --- what Asio expects of an executor ---

  template <class Function>
  void execute(Function&& function) const {
#if ASIO_VERSION < 102800  // the member of an `io_context`'s executor may be private
    std::visit([&](const auto& each) { asio::execution::execute(each, std::forward<Function>(function)); }, target_);
#else
    std::visit([&](const auto& each) { each.execute(std::forward<Function>(function)); }, target_);
#endif
  }
  [[nodiscard]] asio::execution_context& query(asio::execution::context_t /*property*/) const noexcept;
  [[nodiscard]] asio::execution::blocking_t query(asio::execution::blocking_t /*property*/) const noexcept;
  [[nodiscard]] asio::execution::outstanding_work_t query(
      asio::execution::outstanding_work_t /*property*/) const noexcept;
  [[nodiscard]] inner_executor require(asio::execution::blocking_t::never_t property) const;
  [[nodiscard]] inner_executor require(asio::execution::blocking_t::possibly_t property) const;
  [[nodiscard]] inner_executor require(asio::execution::outstanding_work_t::tracked_t property) const;
  [[nodiscard]] inner_executor require(asio::execution::outstanding_work_t::untracked_t property) const;

  friend bool operator==(const inner_executor& a, const inner_executor& b) noexcept { return a.equals(b); }

private:
  using of_context = asio::io_context::executor_type;
  using with_work =
      std::decay_t<asio::require_result<of_context, asio::execution::outstanding_work_t::tracked_t>::type>;
  using target = std::variant<of_context, with_work, asio::any_io_executor>;

  [[nodiscard]] static target unwrapped(const asio::any_io_executor& given);
  template <class Executor>
  inner_executor(std::in_place_t /*exactly*/, Executor changed) : target_{std::move(changed)} {}
  template <class Property>
  [[nodiscard]] inner_executor with(Property property) const;
  [[nodiscard]] bool equals(const inner_executor& other) const noexcept;

  target target_;
};

}  // namespace artillery::net
