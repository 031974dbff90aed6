#pragma once

#include <asio/buffer.hpp>
#include <asio/detail/config.hpp>
#include <asio/error.hpp>
#include <asio/version.hpp>
#include <cerrno>
#include <cstddef>
#include <span>

#include "net/socket_calls.hpp"

// After each read, Asio tries another one before it waits for the socket. With small requests that one finds nothing,
// and is a third of a connection's system calls. If `report_unread` is set, the system says with each read whether
// more is there. Asio has no public way to use that, so this file specializes one of its functions for a buffer type of
// our own. With versions of Asio that this was not tested with, the type is a plain buffer.

namespace artillery::net {

/// Pass this to `async_read_some` of a TCP socket.
struct counted_buffer : asio::mutable_buffer {
  explicit counted_buffer(std::span<std::byte> space) noexcept : asio::mutable_buffer{space.data(), space.size()} {}
};

}  // namespace artillery::net

#if defined(ASIO_HAS_EPOLL) && !defined(ASIO_HAS_IO_URING_AS_DEFAULT) && ASIO_VERSION / 100 == 1022

#include <asio/detail/reactive_socket_recv_op.hpp>

/// After `done_and_exhausted`, Asio starts no read until epoll reports the socket again.
template <>
inline asio::detail::reactor_op::status
asio::detail::reactive_socket_recv_op_base<artillery::net::counted_buffer>::do_perform(reactor_op* base) {
  auto& op = *static_cast<reactive_socket_recv_op_base*>(base);
  const std::span space{static_cast<std::byte*>(op.buffers_.data()), op.buffers_.size()};
  const artillery::net::received_bytes got = artillery::net::receive_bytes(op.socket_, space);
  if (got.error_number == EAGAIN) return not_done;
  op.bytes_transferred_ = got.size;
  if (got.size != 0) return got.is_all ? done_and_exhausted : done;
  op.ec_ = got.error_number == 0 ? asio::error_code{asio::error::eof}
                                 : asio::error_code{got.error_number, asio::error::get_system_category()};
  return done;
}

#endif
