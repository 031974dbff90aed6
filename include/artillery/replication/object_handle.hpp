#pragma once

#include <asio/any_io_executor.hpp>
#include <memory>
#include <system_error>
#include <utility>

#include "artillery/replication/object_operations.hpp"

namespace artillery::replication {

class object_access;

/// All calls for objects, as `node::at` returns them for one chain. Results, errors and cancellation are as described
/// for `client`. A call with a key of another chain fails with `errc::cross_slot`, and changes nothing.
///
/// A handle is cheap to copy, and any thread may use it. Its calls continue when it is destroyed. They fail when its
/// node or router has ended.
class object_handle : public object_operations {
public:
  using object_operations::async_read;

  /// Only the library calls this constructor. Use `node::at`.
  explicit object_handle(std::shared_ptr<object_access> to) noexcept;
  /// @{
  /// The copy makes its calls at the same chain.
  object_handle(const object_handle& other) noexcept : object_handle{other.objects_} {}
  object_handle& operator=(const object_handle& other) noexcept { return *this = object_handle{other}; }
  /// @}
  object_handle(object_handle&& other) noexcept = default;
  object_handle& operator=(object_handle&& other) noexcept = default;
  ~object_handle() = default;

  /// Returns the executor on which completion handlers run, unless they have one of their own.
  [[nodiscard]] const asio::any_io_executor& get_executor() const noexcept;

  /// Reads an object. An absent object is a valid result, not an error.
  /// Signature: void(std::error_code, read_result).
  template <class Token>
  auto async_read(bytes key, consistency level, const read_options& options, Token&& token) {
    return detail::initiate<void(std::error_code, read_result)>(
        std::forward<Token>(token), get_executor(),
        [to = objects_, key = std::move(key), level, options](completion_with<read_result> done) mutable {
          start_read(*to, std::move(key), level, options, std::move(done));
        });
  }
  /// Overload with default options.
  template <class Token>
  auto async_read(bytes key, consistency level, Token&& token) {
    return async_read(std::move(key), level, read_options{}, std::forward<Token>(token));
  }

private:
  template <class Result>
  using completion_with = detail::completion<void(std::error_code, Result)>;

  static void start_read(object_access& to, bytes key, consistency level, const read_options& options,
                         completion_with<read_result> done);

  std::shared_ptr<object_access> objects_;
};

}  // namespace artillery::replication
