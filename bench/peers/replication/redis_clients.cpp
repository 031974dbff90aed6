#include "redis_clients.hpp"

#include <algorithm>
#include <asio/steady_timer.hpp>
#include <chrono>
#include <memory>
#include <string>
#include <utility>

#include "exit_code.hpp"
#include "line.hpp"
#include "processor_time.hpp"

namespace peers::replication {
namespace {

/// Sends a batch of reads, and reports it when all are answered.
class redis_reader final : public storage::line_writer {
public:
  redis_reader(asio::io_context& io, std::uint16_t port, const storage::payload& what, acknowledged done)
      : line_writer{io, port},
        what_{what},
        done_{std::move(done)},
        command_{"*2\r\n$3\r\nGET\r\n$" + std::to_string(storage::payload::key_size) + "\r\n"},
        answer_head_{'$' + std::to_string(what.value_size) + "\r\n"} {}

  void write(std::size_t count) override {
    began_ = artillery::clock::now();
    batch_ = pending_ = count;
    for (std::size_t i = 0; i < count; ++i) out.append(command_).append(what_.next_key(sent_)).append("\r\n");
    flush();
  }

private:
  std::size_t take(std::string_view answers) override {
    const std::size_t answer_size = answer_head_.size() + what_.value_size + 2;
    for (std::size_t taken = 0;; taken += answer_size) {
      const std::string_view rest = answers.substr(taken);
      if (!answer_head_.starts_with(rest.substr(0, answer_head_.size())))
        throw tool::failure{tool::exit_code::failed, "GET returned " + std::string{rest.substr(0, rest.find('\r'))}};
      if (rest.size() < answer_size) return taken;
      if (--pending_ == 0) done_(began_, batch_);
    }
  }

  storage::payload what_;
  acknowledged done_;
  std::string command_;
  std::string answer_head_;
  std::size_t sent_ = 0;
  std::size_t batch_ = 0;
  std::size_t pending_ = 0;
  artillery::time_point began_{};
};

/// Sends the writes that are due, without waiting for earlier ones. It sends no `WAIT`, which would hold up later
/// writes.
class paced_writer final : public storage::line_writer {
public:
  /// Writers with different numbers begin with different objects.
  paced_writer(asio::io_context& io, paced_writes& writes, std::size_t number)
      : line_writer{io, writes.port},
        writes_{writes},
        number_{number},
        next_key_{number * writes.what.keys / paced_writes::connections},
        timer_{io},
        command_{"*3\r\n$3\r\nSET\r\n$" + std::to_string(storage::payload::key_size) + "\r\n"},
        value_{"\r\n$" + std::to_string(writes.what.value_size) + "\r\n" + std::string(writes.what.value_size, 'v') +
               "\r\n"} {}

  void write(std::size_t /*count*/) override {
    began_ = artillery::clock::now();
    send_due();
  }

private:
  /// Keeps the connection's buffer from filling if the chain is too slow.
  static constexpr std::size_t pending_max = 64;

  [[nodiscard]] double elapsed() const { return storage::seconds(artillery::clock::now() - began_); }

  void send_due() {
    const auto due_at_all = static_cast<std::size_t>(elapsed() * writes_.wanted_per_second);
    const std::size_t due = std::min((due_at_all + number_) / paced_writes::connections, acknowledged_ + pending_max);
    for (; sent_ < due; ++sent_) out.append(command_).append(writes_.what.next_key(next_key_)).append(value_);
    flush();
    timer_.expires_after(std::chrono::milliseconds{5});
    timer_.async_wait([this](std::error_code error) {
      if (!error) send_due();
    });
  }

  std::size_t take(std::string_view answers) override {
    constexpr std::string_view done = "+OK\r\n";
    std::string_view rest = answers;
    for (; rest.starts_with(done); rest.remove_prefix(done.size())) {
      ++acknowledged_;
      ++writes_.acknowledged;
    }
    if (!done.starts_with(rest))
      throw tool::failure{tool::exit_code::failed, "SET returned " + std::string{rest.substr(0, rest.find('\r'))}};
    writes_.reached_per_second = static_cast<double>(writes_.acknowledged) / elapsed();
    return answers.size() - rest.size();
  }

  paced_writes& writes_;
  std::size_t number_;
  std::size_t next_key_;
  asio::steady_timer timer_;
  std::string command_;
  std::string value_;
  artillery::time_point began_{};
  std::size_t sent_ = 0;
  std::size_t acknowledged_ = 0;
};

}  // namespace

storage::writer_maker readers_at(std::vector<std::uint16_t> ports, const storage::payload& what) {
  return [ports = std::move(ports), what = what, made = std::size_t{0}](asio::io_context& io,
                                                                        storage::writer::acknowledged done) mutable {
    return std::make_unique<redis_reader>(io, ports[made++ % ports.size()], what.for_next_client(), std::move(done));
  };
}

storage::writer_maker with_writers(paced_writes& writes, storage::writer_maker others) {
  return [&writes, others = std::move(others), made = std::size_t{0}](
             asio::io_context& io, storage::writer::acknowledged done) mutable -> std::unique_ptr<storage::writer> {
    if (made < paced_writes::connections) return std::make_unique<paced_writer>(io, writes, made++);
    return others(io, std::move(done));
  };
}

}  // namespace peers::replication
