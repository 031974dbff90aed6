#include "bare_chain.hpp"

#include <asio/write.hpp>
#include <chrono>
#include <memory>
#include <utility>

#include "exit_code.hpp"
#include "line.hpp"
#include "load.hpp"
#include "redis_writer.hpp"

namespace peers::storage {
namespace {

/// Sends a batch to the head, and reports it when the tail has answered all of it.
class writer_with_two_lines final : public line_writer {
public:
  writer_with_two_lines(asio::io_context& io, std::uint16_t head, std::uint16_t tail, const payload& what,
                        acknowledged done)
      : line_writer{io, tail},
        what_{what},
        done_{std::move(done)},
        head_{io},
        after_key_{bulk_string(std::string(what.value_size, 'v')) + bulk_string(std::to_string(local_port()))} {
    head_.connect({asio::ip::address_v4::loopback(), head});
    head_.set_option(asio::ip::tcp::no_delay{true});
  }

  void write(std::size_t count) override {
    began_ = artillery::clock::now();
    batch_ = count;
    requests_.clear();
    for (std::size_t i = 0; i < count; ++i) {
      append_bulk_string(requests_.append("*4\r\n$3\r\nSET\r\n"), what_.next_key(written_));
      requests_ += after_key_;
    }
    asio::write(head_, asio::buffer(requests_));
  }

private:
  std::size_t take(std::string_view answers) override {
    if (answers.size() < batch_ * std::string_view{"+OK\r\n"}.size()) return 0;
    done_(began_, batch_);
    return answers.size();
  }

  payload what_;
  acknowledged done_;
  asio::ip::tcp::socket head_;
  std::string after_key_;
  std::string requests_;
  std::size_t written_ = 0;
  std::size_t batch_ = 0;
  artillery::time_point began_{};
};

}  // namespace

void wait_until_ready(demo::child& started, int interrupt) {
  while (!started.take_line()) {
    if (!started.running()) throw tool::failure{tool::exit_code::failed, "the program of a floor did not start"};
    pause(interrupt, std::chrono::milliseconds{2});
  }
}

bare_chain::bare_chain(const place& at, const std::string& mode) : first_port_{unused_ports(replicas)} {
  const std::string directory = at.below("bare").directory;
  for (std::size_t i = replicas; i-- > 0;) {
    running_.emplace_back(std::vector<std::string>{BARE_REPLICA, mode, std::to_string(i), std::to_string(first_port_),
                                                   directory + "/records" + std::to_string(i)},
                          directory + "/bare.log");
    wait_until_ready(running_.back(), at.interrupt);
  }
}

writer_maker bare_chain::clients_of_tail() const {
  return [head = first_port_, what = payload{}](asio::io_context& io, writer::acknowledged done) mutable {
    const auto tail = static_cast<std::uint16_t>(head + replicas - 1);
    return std::make_unique<writer_with_two_lines>(io, head, tail, what.for_next_client(), std::move(done));
  };
}

std::vector<pid_t> bare_chain::processes() const {
  std::vector<pid_t> found;
  for (const demo::child& each : running_) found.push_back(each.pid());
  return found;
}

}  // namespace peers::storage
