#include <signal.h>
#include <unistd.h>

#include <algorithm>
#include <asio/posix/stream_descriptor.hpp>
#include <asio/read_until.hpp>
#include <asio/streambuf.hpp>
#include <istream>
#include <memory>

#include "catch.hpp"
#include "discovery/meeting.hpp"
#include "support/child_process.hpp"

using namespace meeting;

namespace {

/// A discovery_peer process. The destructor kills it.
class peer {
public:
  peer(asio::io_context& context, std::uint16_t port, const std::string& name) : output_{context} {
    support::pipe_ends from = support::make_pipe();
    process_ = support::child_process::spawn(
        {DISCOVERY_PEER, "processes-" + std::to_string(::getpid()), std::to_string(port), "lo", name},
        {.input = input_.reader.number(), .output = from.writer.number()});
    output_.assign(from.reader.release());
    read();
  }
  peer(const peer&) = delete;
  peer& operator=(const peer&) = delete;

  [[nodiscard]] bool said(const std::string& line) const {
    return std::find(lines_.begin(), lines_.end(), line) != lines_.end();
  }
  void leave() { REQUIRE(::write(input_.writer.number(), "q", 1) == 1); }
  void kill() { process_.signal(SIGKILL); }

private:
  void read() {
    asio::async_read_until(output_, buffer_, '\n', [this](std::error_code error, std::size_t) {
      if (error) return;
      std::istream in{&buffer_};
      std::string line;
      std::getline(in, line);
      lines_.push_back(line);
      read();
    });
  }

  support::child_process process_;
  support::pipe_ends input_ = support::make_pipe();
  asio::posix::stream_descriptor output_;
  asio::streambuf buffer_;
  std::vector<std::string> lines_;
};

}  // namespace

TEST_CASE("processes on one host discover each other, and report when one leaves or is killed",
          "[discovery][processes]") {
  asio::io_context context;
  const auto port = own_port();
  std::vector<std::unique_ptr<peer>> peers;
  for (const char* name : {"a", "b", "c", "d"}) peers.push_back(std::make_unique<peer>(context, port, name));
  const auto all_said = [&](const char* what, std::initializer_list<std::size_t> who) {
    return std::all_of(who.begin(), who.end(), [&](std::size_t i) { return peers[i]->said(what); });
  };
  REQUIRE(run_until(context, [&] {
    return all_said("found a", {1, 2, 3}) && all_said("found b", {0, 2, 3}) && all_said("found c", {0, 1, 3}) &&
           all_said("found d", {0, 1, 2});
  }));
  peers[0]->leave();
  REQUIRE(run_until(context, [&] { return all_said("goodbye a", {1, 2, 3}); }));
  peers[1]->kill();
  REQUIRE(run_until(context, [&] { return all_said("lost b", {2, 3}); }));
}
