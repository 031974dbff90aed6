#include "http/syntax.hpp"

#include <httplib.h>

#include <functional>
#include <limits>
#include <utility>

namespace tool::http {

class syntax::engine : public httplib::Server {
public:
  using answerer = std::function<void(const httplib::Request&, httplib::Response&)>;

  explicit engine(std::string_view policy) {
    set_default_headers({{"Cache-Control", "no-store"},
                         {"Content-Security-Policy", std::string{policy}},
                         {"Cross-Origin-Resource-Policy", "same-origin"},
                         {"X-Content-Type-Options", "nosniff"}});
    set_keep_alive_timeout(client_timeout_seconds);
    set_keep_alive_max_count(std::numeric_limits<int>::max());
    set_pre_routing_handler([this](const httplib::Request& asked, httplib::Response& made) {
      answer_(asked, made);
      return HandlerResponse::Handled;
    });
  }

  /// Calls `answer` if the request is valid. Returns the response. Sets `is_last` if the client asks for that.
  std::string exchange(std::string_view head, bool& is_last, answerer answer) {
    answer_ = std::move(answer);
    httplib::detail::BufferStream stream;  // reads from the start of its buffer, and writes to the end
    stream.write(head.data(), head.size());
    process(stream, is_last, [](httplib::Request& asked) {
      // Compression would take far more processor time than all other work.
      asked.headers.erase("Accept-Encoding");
      asked.headers.erase("Expect");
      asked.ranges.clear();
    });
    answer_ = nullptr;
    return stream.get_buffer().substr(head.size());
  }

private:
  /// Later versions of the library take the addresses of the connection.
  template <class Prepare>
  void process(httplib::Stream& stream, bool& is_last, Prepare prepare) {
    if constexpr (requires { this->process_request(stream, is_last, is_last, prepare); }) {
      this->process_request(stream, is_last, is_last, prepare);
    } else {
      this->process_request(stream, std::string{}, 0, std::string{}, 0, is_last, is_last, prepare);
    }
  }

  answerer answer_;
};

syntax::syntax(std::string_view policy) : engine_{std::make_unique<engine>(policy)} {}

syntax::~syntax() = default;

std::optional<request> syntax::parse(std::string_view head) {
  std::optional<request> parsed;
  bool is_last = false;
  engine_->exchange(head, is_last, [&](const httplib::Request& asked, httplib::Response&) {
    // A body is never read, so the next request could not be found.
    const bool has_body = asked.has_header("Transfer-Encoding") ||
                          (asked.has_header("Content-Length") && asked.get_header_value("Content-Length") != "0");
    // By default, HAProxy checks health with OPTIONS.
    parsed = request{.path = asked.path,
                     .host = asked.get_header_value("Host"),
                     .after = asked.get_param_value("after"),
                     .reads = asked.method == "GET" || asked.method == "HEAD" || asked.method == "OPTIONS",
                     .is_last = is_last || has_body || asked.version != "HTTP/1.1"};
  });
  return parsed;
}

std::string syntax::write(std::string_view head, response answer, bool is_last) {
  return engine_->exchange(head, is_last, [&answer](const httplib::Request&, httplib::Response& made) {
    made.status = answer.status;
    made.body = std::move(answer.body);
    made.set_header("Content-Type", answer.type);
    made.set_header("Accept-Ranges", "none");
    if (answer.status == 405) made.set_header("Allow", "GET, HEAD, OPTIONS");
  });
}

}  // namespace tool::http
