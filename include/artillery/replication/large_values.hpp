#pragma once

#include <asio/any_io_executor.hpp>
#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <system_error>
#include <utility>

#include "artillery/bytes.hpp"
#include "artillery/detail/async.hpp"
#include "artillery/replication/transaction.hpp"

/// @file
/// Values above `value_size_max`, which are written and read in pieces.

namespace artillery::replication {

/// Reads, scans and watches return a short descriptor in place of a large value. If `value` is such a descriptor, this
/// function returns the size of the large value. Read the value with `async_get_stream`.
[[nodiscard]] std::optional<std::uint64_t> large_value_size(const bytes& value) noexcept;

/// Signature of the completion handler of a transaction.
using transaction_signature = void(std::error_code, transaction_result);
class upload_binding;
class download_binding;

/// Writes one large value. Nobody sees the value before `async_finish` has succeeded. If the object is destroyed before
/// that, or its process fails, the chain removes the pieces: at once, or after 30 s.
///
/// Start one call at a time: another one fails with `errc::already_running`. After any other error the upload has
/// ended, and all further calls return that error. Cancellation (all types) ends the upload, too.
class upload {
public:
  /// An empty object, which can only be assigned to, and asked for its `problem`.
  upload() noexcept {}
  /// Only the library calls this constructor. Use `object_operations::async_put_stream`.
  explicit upload(std::shared_ptr<upload_binding> binding) noexcept : binding_{std::move(binding)} {}
  upload(upload&& other) noexcept = default;
  /// Ends this upload as the destructor does, and takes over `other`.
  upload& operator=(upload&& other) noexcept;
  /// Abandons an upload that is not finished. The chain removes its pieces.
  ~upload();

  /// Appends `data`, of any size, to the value.
  /// Completes: when the upload takes more. Up to 512 KiB are then still on their way, in pieces of 128 KiB.
  /// Another write therefore waits behind at most 512 KiB of this upload.
  /// Signature: void(std::error_code).
  /// Errors: `errc::too_large` (the value exceeds its announced size or the chain's limit), `errc::session_ended` (the
  /// chain has removed the pieces, since it was not reached for 30 s), and those of a write.
  template <class Token>
  auto async_write(bytes data, Token&& token) {
    return detail::initiate<void(std::error_code)>(
        std::forward<Token>(token), get_executor(),
        [self = binding_, data = std::move(data)](detail::completion<void(std::error_code)> done) mutable {
          start_write(self, std::move(data), std::move(done));
        });
  }

  /// Makes the whole value visible at once, in place of the object's earlier value.
  /// Signature: void(std::error_code, transaction_result).
  /// Errors: as above, and `errc::invalid_argument` (fewer bytes were written than announced).
  template <class Token>
  auto async_finish(const lifetime& lasts, Token&& token) {
    return detail::initiate<transaction_signature>(
        std::forward<Token>(token), get_executor(),
        [self = binding_, lasts](detail::completion<transaction_signature> done) {
          start_finish(self, lasts, std::move(done));
        });
  }
  /// Overload for a value that never expires.
  template <class Token>
  auto async_finish(Token&& token) {
    return async_finish(lifetime{}, std::forward<Token>(token));
  }

  /// After an error, also of `async_put_stream`: the cause in words, with the limit. Empty if the error code says all.
  [[nodiscard]] std::string problem() const;
  /// Returns the executor on which completion handlers run, unless they have one of their own.
  [[nodiscard]] const asio::any_io_executor& get_executor() const noexcept;

private:
  static void start_write(const std::shared_ptr<upload_binding>& self, bytes data,
                          detail::completion<void(std::error_code)> done);
  static void start_finish(const std::shared_ptr<upload_binding>& self, const lifetime& lasts,
                           detail::completion<transaction_signature> done);

  std::shared_ptr<upload_binding> binding_;
};

/// Reads one version of a value, large or not, piece by piece. If the object is overwritten meanwhile, the old value
/// can be read for another 30 s. If the object is erased, its pieces are removed at once.
class download {
public:
  /// An empty object, which can only be assigned to.
  download() noexcept {}
  /// Only the library calls this constructor. Use `object_operations::async_get_stream`.
  explicit download(std::shared_ptr<download_binding> binding) noexcept : binding_{std::move(binding)} {}
  download(download&& other) noexcept = default;
  /// Ends this download as the destructor does, and takes over `other`.
  download& operator=(download&& other) noexcept;
  /// Cancels a waiting call. The rest of the value need not be read.
  ~download();

  /// Returns false if the object is absent.
  [[nodiscard]] bool found() const noexcept { return !version().is_none(); }
  /// Size of the whole value in bytes.
  [[nodiscard]] std::uint64_t size() const noexcept;
  /// Version of the value; none if the object is absent.
  [[nodiscard]] replication::version version() const noexcept;
  /// Returns the executor on which completion handlers run, unless they have one of their own.
  [[nodiscard]] const asio::any_io_executor& get_executor() const noexcept;

  /// Returns the next piece of the value. An empty piece means that the value has ended.
  /// Signature: void(std::error_code, bytes).
  /// Errors: `errc::value_replaced` (the rest of this version was removed), `errc::already_running` (another call
  /// waits), and those of a read. After an error of a read, the call can be repeated.
  /// Cancellation: all types. No piece is lost.
  template <class Token>
  auto async_read(Token&& token) {
    return detail::initiate<void(std::error_code, bytes)>(
        std::forward<Token>(token), get_executor(),
        [self = binding_](detail::completion<void(std::error_code, bytes)> done) {
          start_read(self, std::move(done));
        });
  }

private:
  static void start_read(const std::shared_ptr<download_binding>& self,
                         detail::completion<void(std::error_code, bytes)> done);

  std::shared_ptr<download_binding> binding_;
};

}  // namespace artillery::replication
