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
/// A server that takes only a few calls on each connection refuses the others of a deep pipeline many times.
constexpr unsigned refusals_max = 300;

std::string_view text_at(const std::uint8_t* data, std::size_t size) {
  return {reinterpret_cast<const char*>(data), size};
}

/// nghttp2 copies both texts, and does not modify them.
nghttp2_nv header(std::string_view name, std::string_view value) {
  const auto bytes = [](const char* text) { return reinterpret_cast<std::uint8_t*>(const_cast<char*>(text)); };
  return {bytes(&name.front()), bytes(&value.front()), name.size(), value.size(), NGHTTP2_NV_FLAG_NONE};
}

struct grpc_call {
  std::string method;
  grpc_channel::handler handler;
  bool is_streaming = false;
  std::string request;  ///< with its framing
  unsigned refusals = 0;
  std::size_t sent = 0;
  std::string response = {};        ///< bytes that the handler has not received yet
  std::string status = {};          ///< the trailer grpc-status
  std::string status_message = {};  ///< the trailer grpc-message, still percent-encoded
  std::uint32_t reset_code = NGHTTP2_NO_ERROR;
  bool has_ended = false;
  bool is_ready = false;  ///< it is in the list of calls whose handlers are due
  std::list<grpc_call>::iterator position = {};

  /// Returns the call as it was before it was sent.
  [[nodiscard]] grpc_call take_for_retry() {
    return {std::move(method), std::move(handler), is_streaming, std::move(request), refusals + 1};
  }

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

}  // namespace

/// nghttp2's callbacks only record what arrives. Handlers run afterwards, since they may throw or start calls.
class grpc_channel::session final : public request_stream {
public:
  session(grpc_channel& owner, asio::io_context& io, const server_address& server, artillery::duration timeout)
      : request_stream{io, server, timeout}, owner_{owner}, authority_{server.text()} {
    nghttp2_session_callbacks* callbacks = nullptr;
    if (nghttp2_session_callbacks_new(&callbacks) != 0) throw std::bad_alloc{};
    nghttp2_session_callbacks_set_on_header_callback(callbacks, on_header);
    nghttp2_session_callbacks_set_on_frame_recv_callback(callbacks, on_frame);
    nghttp2_session_callbacks_set_on_data_chunk_recv_callback(callbacks, on_data);
    nghttp2_session_callbacks_set_on_stream_close_callback(callbacks, on_close);
    nghttp2_option* options = nullptr;
    int error = nghttp2_option_new(&options);
    // The server's limit of streams is unknown until its SETTINGS arrive. nghttp2 queues the calls above the limit.
    if (error == 0) nghttp2_option_set_peer_max_concurrent_streams(options, 1);
    nghttp2_session* http = nullptr;
    if (error == 0) error = nghttp2_session_client_new2(&http, callbacks, this, options);
    nghttp2_option_del(options);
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

  /// Each call uses up a stream id.
  [[nodiscard]] bool takes_calls() const {
    return http_ && !has_failed() && !has_goaway_ && nghttp2_session_get_next_stream_id(http_.get()) <= INT32_MAX;
  }

  void start(grpc_call call) {
    if (!call.is_streaming) ++unary_calls_;
    const auto added = calls_.insert(calls_.end(), std::move(call));
    added->position = added;
    write_soon();
    if (!http_) return;
    const std::array headers{header(":method", "POST"),      header(":scheme", "http"),
                             header(":path", added->method), header(":authority", authority_),
                             header("te", "trailers"),       header("content-type", "application/grpc")};
    const nghttp2_data_provider body{{.ptr = &*added}, copy_request};
    check(nghttp2_submit_request(http_.get(), nullptr, headers.data(), headers.size(), &body, &*added));
  }

private:
  static int on_frame(nghttp2_session* http, const nghttp2_frame* frame, void* self) {
    if (frame->hd.type == NGHTTP2_GOAWAY) static_cast<session*>(self)->on_goaway(frame->goaway);
    // gRPC asks a client to reset a stream whose trailers arrive before the request has ended.
    const bool has_trailers = frame->hd.type == NGHTTP2_HEADERS && (frame->hd.flags & NGHTTP2_FLAG_END_STREAM) != 0;
    if (!has_trailers || nghttp2_session_get_stream_local_close(http, frame->hd.stream_id) != 0) return 0;
    return nghttp2_submit_rst_stream(http, NGHTTP2_FLAG_NONE, frame->hd.stream_id, NGHTTP2_NO_ERROR);
  }

  /// nghttp2 ends the streams that the server will not process with REFUSED_STREAM. The others complete.
  void on_goaway(const nghttp2_goaway& frame) {
    if (frame.error_code == NGHTTP2_NO_ERROR)
      has_goaway_ = true;
    else
      fail(std::string{"the server ended the HTTP/2 session: "} + nghttp2_http2_strerror(frame.error_code));
  }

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
    if (!takes_calls() && calls_.empty()) return fail("the session is over");
    if (has_goaway_ || nghttp2_session_want_read(http_.get()) != 0) return;
    fail("the server ended the HTTP/2 session, or uses another protocol");
    ready_.clear();  // these calls fail with the channel
  }

  void deliver(grpc_call& call) {
    call.is_ready = false;
    std::string_view rest = call.response;
    if (call.reset_code == NGHTTP2_REFUSED_STREAM && retry(call)) {
      if (!call.is_streaming) --unary_calls_;
    } else if (call.is_streaming) {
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

  /// Returns whether the channel has taken the call over.
  bool retry(grpc_call& call) {
    if (is_closed() || call.refusals == refusals_max) return false;
    owner_.current().start(call.take_for_retry());
    return true;
  }

  void notify(const grpc_call& call, const grpc_reply& reply) const {
    if (!is_closed()) call.handler(reply);
  }

  [[nodiscard]] bool awaits_reply() const noexcept override { return unary_calls_ != 0; }

  void fail_requests(std::string_view reason) override {
    http_.reset();  // it points to the calls
    for (grpc_call& call : std::exchange(calls_, {})) {
      // After GOAWAY, the server may close the connection while calls still wait for a stream.
      if (!has_goaway_ || call.sent != 0 || !retry(call)) notify(call, {.error = reason, .is_lost = true});
    }
  }

  grpc_channel& owner_;  ///< valid until `close`
  std::string authority_;
  std::list<grpc_call> calls_;
  std::vector<grpc_call*> ready_;
  std::size_t unary_calls_ = 0;
  bool has_goaway_ = false;
  std::unique_ptr<nghttp2_session, void (*)(nghttp2_session*)> http_{nullptr, nghttp2_session_del};  ///< null if failed
};

grpc_channel::grpc_channel(asio::io_context& io, const server_address& server, artillery::duration timeout)
    : connect_{[this, &io, server, timeout] { return std::make_shared<session>(*this, io, server, timeout); }} {
  current();
}

grpc_channel::~grpc_channel() {
  for (const auto& each : sessions_) each->close();
}

grpc_channel::session& grpc_channel::current() {
  if (sessions_.empty() || !sessions_.back()->takes_calls()) {
    // A session that has work left is also owned by its pending operations.
    std::erase_if(sessions_, [](const auto& each) { return each.use_count() == 1; });
    sessions_.emplace_back(connect_())->open();
  }
  return *sessions_.back();
}

void grpc_channel::call(std::string_view method, std::string request, handler done) {
  current().start(
      {.method = std::string{method}, .handler = std::move(done), .request = frame_grpc_message(std::move(request))});
}

void grpc_channel::open_stream(std::string_view method, const std::vector<std::string>& requests, handler each) {
  std::string framed;
  for (const std::string& request : requests) framed += frame_grpc_message(request);
  current().start(
      {.method = std::string{method}, .handler = std::move(each), .is_streaming = true, .request = std::move(framed)});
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
