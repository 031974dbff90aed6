#include "bench/peers/resp_connection.hpp"

#include <array>
#include <charconv>
#include <deque>

#include "bench/peers/request_stream.hpp"

namespace tool::bench {

class resp_connection::stream final : public request_stream {
public:
  stream(asio::io_context& io, const server_address& server, artillery::duration timeout)
      : request_stream{io, server, timeout}, ping_timer_{io} {}

  void send(std::span<const std::string_view> command, handler done) {
    was_used_ = true;
    append_command(command);
    pending_.push_back(std::move(done));
  }

  void subscribe(std::span<const std::string_view> command, handler each) {
    send(command, [this](const resp_reply& first) {
      if (!first.is_lost) subscriber_(first);
    });
    subscriber_ = std::move(each);
  }

  void before_write(std::function<void()> end_batch) { end_batch_ = std::move(end_batch); }

  void keep_alive(artillery::duration interval) {
    ping_timer_.expires_after(interval);
    ping_timer_.async_wait([this, interval, weak = weak_from_this()](std::error_code error) {
      if (error || weak.expired() || is_closed()) return;
      if (!was_used_ && pending_.empty()) send(std::array<std::string_view, 1>{"PING"}, [](const resp_reply&) {});
      was_used_ = false;
      keep_alive(interval);
    });
  }

private:
  void append_command(std::span<const std::string_view> command) {
    append_length('*', command.size());
    for (const std::string_view word : command) {
      append_length('$', word.size());
      output().append(word).append("\r\n");
    }
    write_soon();
  }

  void append_length(char type, std::size_t length) {
    std::array<char, 24> line{type};
    char* end = std::to_chars(line.data() + 1, line.data() + line.size() - 2, length).ptr;
    *end++ = '\r';
    *end++ = '\n';
    output().append(line.data(), static_cast<std::size_t>(end - line.data()));
  }

  void consume(std::string_view& input) override {
    using enum resp_parser::outcome;
    while (!is_closed()) {
      const resp_parser::outcome result = parser_.parse(input);
      if (result == incomplete) return;
      if (result == malformed) return fail("the reply is not in the Redis protocol");
      if (result == too_large) return fail("a reply is too large: use smaller values or shorter scans");
      const resp_reply& reply = parser_.reply();
      note_reply();
      if (!pending_.empty()) {
        const handler done = std::move(pending_.front());
        pending_.pop_front();
        done(reply);
      } else if (subscriber_) {
        subscriber_(reply);
      } else {
        // A server that has too many clients sends an error without a request.
        return fail(reply.error.empty() ? "the server sent a reply without a request" : reply.error);
      }
    }
  }

  void prepare_write() override {
    if (end_batch_) end_batch_();
  }

  [[nodiscard]] bool awaits_reply() const noexcept override { return !pending_.empty(); }

  void fail_requests(std::string_view reason) override {
    if (subscriber_) pending_.push_back(std::exchange(subscriber_, nullptr));
    for (const handler& done : std::exchange(pending_, {})) {
      if (!is_closed()) done({.error = reason, .is_lost = true});
    }
  }

  resp_parser parser_;
  std::deque<handler> pending_;
  handler subscriber_;
  std::function<void()> end_batch_;
  asio::steady_timer ping_timer_;
  bool was_used_ = false;  ///< since the ping timer last expired
};

resp_connection::resp_connection(asio::io_context& io, const server_address& server, artillery::duration timeout)
    : stream_{std::make_shared<stream>(io, server, timeout)} {
  stream_->open();
}

resp_connection::~resp_connection() {
  stream_->close();
}

void resp_connection::send(std::span<const std::string_view> command, handler done) {
  stream_->send(command, std::move(done));
}

void resp_connection::subscribe(std::initializer_list<std::string_view> command, handler each) {
  stream_->subscribe({command.begin(), command.size()}, std::move(each));
}

void resp_connection::keep_alive(artillery::duration interval) {
  stream_->keep_alive(interval);
}

void resp_connection::before_write(std::function<void()> end_batch) {
  stream_->before_write(std::move(end_batch));
}

}  // namespace tool::bench
