#include "bench/peers/grpc_channel.hpp"

#ifdef ARTILLERY_HAS_NGHTTP2

#include <nghttp2/nghttp2.h>

#include <array>
#include <cstdint>
#include <list>
#include <new>
#include <utility>

#include "bench/peers/grpc_framing.hpp"
#include "bench/peers/request_stream.hpp"

namespace tool::bench {
namespace {

constexpr std::size_t response_size_max = std::size_t{1} << 30U;

std::string_view text_at(const std::uint8_t* data, std::size_t size) {
  return {reinterpret_cast<const char*>(data), size};
}

/// nghttp2 copies both texts, and does not modify them.
nghttp2_nv header(std::string_view name, std::string_view value) {
  const auto bytes = [](const char* text) { return reinterpret_cast<std::uint8_t*>(const_cast<char*>(text)); };
  return {bytes(&name.front()), bytes(&value.front()), name.size(), value.size(), NGHTTP2_NV_FLAG_NONE};
}

struct grpc_call {
  grpc_channel::handler handler;
  bool is_streaming = false;
  std::string request;  ///< with its framing
  std::size_t sent = 0;
  std::string response = {};        ///< bytes that the handler has not received yet
  std::string status = {};          ///< the trailer grpc-status
  std::string status_message = {};  ///< the trailer grpc-message, still percent-encoded
  std::uint32_t reset_code = NGHTTP2_NO_ERROR;
  bool has_ended = false;
  bool is_ready = false;  ///< it is in the list of calls whose handlers are due
  std::list<grpc_call>::iterator position = {};

  /// Explains an end other than a unary call's success.
  [[nodiscard]] std::string error() const {
    if (status == "0") return is_streaming ? "the server ended the stream" : "the gRPC response is malformed";
    if (!status.empty()) return status_message + " (gRPC status " + status + ')';
    if (reset_code == NGHTTP2_NO_ERROR) return "the response has no gRPC status";
    return std::string{"the HTTP/2 stream was reset: "} + nghttp2_http2_strerror(reset_code);
  }
};

grpc_call* call_of(nghttp2_session* http, std::int32_t stream) {
  return static_cast<grpc_call*>(nghttp2_session_get_stream_user_data(http, stream));
}

ssize_t copy_request(nghttp2_session* /*http*/, std::int32_t /*stream*/, std::uint8_t* buffer, std::size_t capacity,
                     std::uint32_t* flags, nghttp2_data_source* source, void* /*self*/) {
  auto& call = *static_cast<grpc_call*>(source->ptr);
  if (call.sent == call.request.size()) return NGHTTP2_ERR_DEFERRED;  // keeps a streaming call open
  const std::size_t size = call.request.copy(reinterpret_cast<char*>(buffer), capacity, call.sent);
  call.sent += size;
  if (call.sent == call.request.size() && !call.is_streaming) *flags |= NGHTTP2_DATA_FLAG_EOF;
  return static_cast<ssize_t>(size);
}

int on_header(nghttp2_session* http, const nghttp2_frame* frame, const std::uint8_t* name, std::size_t name_size,
              const std::uint8_t* value, std::size_t value_size, std::uint8_t /*flags*/, void* /*self*/) {
  grpc_call* call = call_of(http, frame->hd.stream_id);
  if (call == nullptr) return 0;
  if (text_at(name, name_size) == "grpc-status") call->status = text_at(value, value_size);
  if (text_at(name, name_size) == "grpc-message") call->status_message = text_at(value, value_size);
  return 0;
}

/// gRPC asks a client to reset a stream whose trailers arrive before the request has ended.
int on_frame(nghttp2_session* http, const nghttp2_frame* frame, void* /*self*/) {
  const bool has_trailers = frame->hd.type == NGHTTP2_HEADERS && (frame->hd.flags & NGHTTP2_FLAG_END_STREAM) != 0;
  if (!has_trailers || nghttp2_session_get_stream_local_close(http, frame->hd.stream_id) != 0) return 0;
  return nghttp2_submit_rst_stream(http, NGHTTP2_FLAG_NONE, frame->hd.stream_id, NGHTTP2_NO_ERROR);
}

}  // namespace

/// nghttp2's callbacks only record what arrives. Handlers run afterwards, since they may throw or start calls.
class grpc_channel::session final : public request_stream {
public:
  session(asio::io_context& io, const server_address& server, artillery::duration timeout)
      : request_stream{io, server, timeout}, authority_{server.text()} {
    nghttp2_session_callbacks* callbacks = nullptr;
    if (nghttp2_session_callbacks_new(&callbacks) != 0) throw std::bad_alloc{};
    nghttp2_session_callbacks_set_on_header_callback(callbacks, on_header);
    nghttp2_session_callbacks_set_on_frame_recv_callback(callbacks, on_frame);
    nghttp2_session_callbacks_set_on_data_chunk_recv_callback(callbacks, on_data);
    nghttp2_session_callbacks_set_on_stream_close_callback(callbacks, on_close);
    nghttp2_session* http = nullptr;
    const int error = nghttp2_session_client_new(&http, callbacks, this);
    nghttp2_session_callbacks_del(callbacks);
    if (error != 0) throw std::bad_alloc{};
    http_.reset(http);
    // With these windows, the server never waits for flow control.
    constexpr std::int32_t window = 1 << 30;
    const std::array<nghttp2_settings_entry, 2> settings{
        {{NGHTTP2_SETTINGS_ENABLE_PUSH, 0}, {NGHTTP2_SETTINGS_INITIAL_WINDOW_SIZE, window}}};
    if (nghttp2_submit_settings(http, NGHTTP2_FLAG_NONE, settings.data(), settings.size()) != 0 ||
        nghttp2_session_set_local_window_size(http, NGHTTP2_FLAG_NONE, 0, window) != 0)
      throw std::bad_alloc{};
  }

  void start(std::string_view method, grpc_call call) {
    if (!call.is_streaming) ++unary_calls_;
    const auto added = calls_.insert(calls_.end(), std::move(call));
    added->position = added;
    write_soon();
    if (!http_) return;
    const std::array headers{header(":method", "POST"), header(":scheme", "http"),
                             header(":path", method),   header(":authority", authority_),
                             header("te", "trailers"),  header("content-type", "application/grpc")};
    const nghttp2_data_provider body{{.ptr = &*added}, copy_request};
    check(nghttp2_submit_request(http_.get(), nullptr, headers.data(), headers.size(), &body, &*added));
  }

private:
  static int on_data(nghttp2_session* http, std::uint8_t /*flags*/, std::int32_t stream, const std::uint8_t* data,
                     std::size_t size, void* self) {
    grpc_call* call = call_of(http, stream);
    if (call == nullptr) return 0;
    if (call->response.size() + size > response_size_max) {
      static_cast<session*>(self)->fail("a response is too large: use smaller values or shorter scans");
      return NGHTTP2_ERR_CALLBACK_FAILURE;
    }
    call->response += text_at(data, size);
    if (call->is_streaming) static_cast<session*>(self)->mark_ready(*call);
    return 0;
  }

  static int on_close(nghttp2_session* http, std::int32_t stream, std::uint32_t code, void* self) {
    grpc_call* call = call_of(http, stream);
    if (call == nullptr) return 0;
    call->has_ended = true;
    call->reset_code = code;
    static_cast<session*>(self)->mark_ready(*call);
    return 0;
  }

  void mark_ready(grpc_call& call) {
    if (!std::exchange(call.is_ready, true)) ready_.push_back(&call);
  }

  /// Fails the channel if a result of nghttp2 is an error.
  bool check(ssize_t result) {
    if (result >= 0) return true;
    fail(std::string{"HTTP/2 failed: "} + nghttp2_strerror(static_cast<int>(result)));
    http_.reset();
    return false;
  }

  void consume(std::string_view& input) override {
    check(nghttp2_session_mem_recv(http_.get(), reinterpret_cast<const std::uint8_t*>(input.data()), input.size()));
    input.remove_prefix(input.size());
  }

  /// Sending can close streams, and their handlers can start more calls.
  void prepare_write() override {
    do {
      for (grpc_call* call : ready_) deliver(*call);
      ready_.clear();
      encode_frames();
    } while (!ready_.empty());
  }

  void encode_frames() {
    if (!http_) return;
    const std::uint8_t* data = nullptr;
    while (const ssize_t size = nghttp2_session_mem_send(http_.get(), &data)) {
      if (!check(size)) return;
      output() += text_at(data, static_cast<std::size_t>(size));
    }
    if (nghttp2_session_check_request_allowed(http_.get()) != 0) return;
    fail("the server ended the HTTP/2 session, or uses another protocol");
    ready_.clear();  // these calls fail with the channel
  }

  void deliver(grpc_call& call) {
    call.is_ready = false;
    std::string_view rest = call.response;
    if (call.is_streaming) {
      while (const auto message = take_grpc_message(rest)) notify(call, {.message = *message});
      call.response.erase(0, call.response.size() - rest.size());
      if (!call.has_ended) return;
      notify(call, {.error = call.error()});
    } else {
      --unary_calls_;
      note_reply();
      if (const auto message = take_grpc_message(rest); message && rest.empty() && call.status == "0")
        notify(call, {.message = *message});
      else
        notify(call, {.error = call.error()});
    }
    calls_.erase(call.position);
  }

  void notify(const grpc_call& call, const grpc_reply& reply) const {
    if (!is_closed()) call.handler(reply);
  }

  [[nodiscard]] bool awaits_reply() const noexcept override { return unary_calls_ != 0; }

  void fail_requests(std::string_view reason) override {
    http_.reset();  // it points to the calls
    for (const grpc_call& call : std::exchange(calls_, {})) notify(call, {.error = reason, .is_lost = true});
  }

  std::string authority_;
  std::list<grpc_call> calls_;
  std::vector<grpc_call*> ready_;
  std::size_t unary_calls_ = 0;
  std::unique_ptr<nghttp2_session, void (*)(nghttp2_session*)> http_{nullptr, nghttp2_session_del};  ///< null if failed
};

grpc_channel::grpc_channel(asio::io_context& io, const server_address& server, artillery::duration timeout)
    : session_{std::make_shared<session>(io, server, timeout)} {
  session_->open();
}

grpc_channel::~grpc_channel() {
  session_->close();
}

void grpc_channel::call(std::string_view method, std::string request, handler done) {
  session_->start(method, {.handler = std::move(done), .request = frame_grpc_message(std::move(request))});
}

void grpc_channel::open_stream(std::string_view method, const std::vector<std::string>& requests, handler each) {
  std::string framed;
  for (const std::string& request : requests) framed += frame_grpc_message(request);
  session_->start(method, {.handler = std::move(each), .is_streaming = true, .request = std::move(framed)});
}

}  // namespace tool::bench

#else

#include "exit_code.hpp"

namespace tool::bench {

grpc_channel::grpc_channel(asio::io_context&, const server_address&, artillery::duration) {
  throw failure{
      exit_code::wrong_use,
      "this build cannot measure etcd: install libnghttp2 (Debian: libnghttp2-dev), and build with ARTILLERY_ETCD=ON"};
}

grpc_channel::~grpc_channel() = default;
void grpc_channel::call(std::string_view, std::string, handler) {}
void grpc_channel::open_stream(std::string_view, const std::vector<std::string>&, handler) {}

}  // namespace tool::bench

#endif
