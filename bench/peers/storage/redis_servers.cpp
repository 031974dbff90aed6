#include <asio/buffer.hpp>
#include <asio/io_context.hpp>
#include <asio/ip/tcp.hpp>
#include <asio/write.hpp>
#include <chrono>
#include <csignal>

#include "exit_code.hpp"
#include "load.hpp"
#include "redis_writer.hpp"
#include "servers.hpp"

namespace peers::storage {

using namespace std::chrono_literals;

namespace {

/// Returns an empty text if the server does not answer.
std::string answer_of(std::uint16_t port, std::string_view request) {
  asio::io_context io;
  asio::ip::tcp::socket socket{io};
  std::error_code error;
  socket.connect({asio::ip::address_v4::loopback(), port}, error);
  std::string answer(4096, '\0');
  if (!error) asio::write(socket, asio::buffer(request), error);
  if (!error) answer.resize(socket.read_some(asio::buffer(answer), error));
  return error ? std::string{} : answer;
}

}  // namespace

redis_servers::redis_servers(const place& at, std::size_t count, const payload& what, bool is_durable)
    : port_{unused_ports(count)}, interrupt_{at.interrupt}, remarks_{at.directory + "/redis.log"}, what_{what} {
  for (std::size_t i = 0; i < count; ++i) {
    const std::string port = std::to_string(port_ + i);
    directories_.push_back(at.below("redis").directory);
    words_.push_back({at.redis.path, "--port", port, "--bind", "127.0.0.1", "--dir", directories_.back(),
                      "--appendonly", is_durable ? "yes" : "no", "--appendfsync", "always", "--save", "",
                      "--repl-diskless-sync-delay", "0", "--loglevel", "warning"});
    if (i != 0) words_.back().insert(words_.back().end(), {"--replicaof", "127.0.0.1 " + std::to_string(port_)});
  }
  start();
}

void redis_servers::start() {
  processes_.clear();
  for (const auto& words : words_) processes_.push_back(std::make_unique<demo::child>(words, remarks_));
  wait_until_loaded();
}

void redis_servers::wait_until_loaded() const {
  const artillery::time_point deadline = artillery::clock::now() + start_limit;
  for (std::size_t i = 0; i < processes_.size(); ++i) {
    while (!answer_of(static_cast<std::uint16_t>(port_ + i), "PING\r\n").starts_with("+PONG")) {
      if (!processes_[i]->running() || artillery::clock::now() > deadline)
        throw tool::failure{tool::exit_code::failed, words_[i].front() + " did not start"};
      pause(interrupt_, 2ms);
    }
  }
}

/// The first `WAIT` of a client ends when the replicas are connected.
writer_maker redis_servers::clients() const {
  return redis_writers(port_, processes_.size() - 1, what_);
}

std::vector<pid_t> redis_servers::processes() const {
  std::vector<pid_t> found;
  for (const auto& each : processes_) found.push_back(each->pid());
  return found;
}

std::vector<std::string> redis_servers::directories() const {
  return directories_;
}

void redis_servers::wait_until_at_rest() const {
  const artillery::time_point deadline = artillery::clock::now() + start_limit;
  do {
    if (artillery::clock::now() > deadline) throw tool::failure{tool::exit_code::failed, "a rewrite does not end"};
    pause(interrupt_, 150ms);  // a server looks every 100 ms whether a rewrite is due
  } while (answer_of(port_, "INFO persistence\r\n").find("aof_rewrite_in_progress:0") == std::string::npos);
}

artillery::duration redis_servers::restart() {
  for (const auto& each : processes_) {
    each->signal(SIGKILL);
    (void)each->wait();
  }
  const artillery::time_point began = artillery::clock::now();
  start();
  return artillery::clock::now() - began;
}

}  // namespace peers::storage
