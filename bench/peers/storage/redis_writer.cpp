#include "redis_writer.hpp"

#include <charconv>
#include <memory>
#include <utility>

#include "exit_code.hpp"
#include "line.hpp"

namespace peers::storage {
namespace {

class redis_writer final : public line_writer {
public:
  redis_writer(asio::io_context& io, std::uint16_t port, std::optional<std::size_t> waits_for, const payload& what,
               acknowledged done)
      : line_writer{io, port},
        what_{what},
        waits_for_{waits_for},
        done_{std::move(done)},
        value_{bulk_string(std::string(what.value_size, 'v'))},
        wait_{waits_for ? "*3\r\n$4\r\nWAIT\r\n" + bulk_string(std::to_string(*waits_for)) + bulk_string("0") : ""} {}

  void write(std::size_t count) override {
    began_ = artillery::clock::now();
    batch_ = unanswered_ = count;
    for (std::size_t i = 0; i < count; ++i) {
      append_bulk_string(out.append("*3\r\n$3\r\nSET\r\n"), what_.next_key(written_));
      out += value_;
    }
    out += wait_;
    flush();
  }

private:
  /// A line `+OK` for each write. For `WAIT`, then `:` and the number of replicas.
  std::size_t take(std::string_view answers) override {
    std::size_t taken = 0;
    for (std::size_t end = 0; (end = answers.find("\r\n", taken)) != std::string_view::npos; taken = end + 2) {
      const std::string_view line = answers.substr(taken, end - taken);
      const bool is_for_write = unanswered_ != 0;
      if (is_for_write ? line != "+OK" : !names_enough_replicas(line))
        throw tool::failure{tool::exit_code::failed, "a write in the protocol of Redis returned " + std::string{line}};
      if (!is_for_write || (--unanswered_ == 0 && !waits_for_)) done_(began_, batch_);
    }
    return taken;
  }

  [[nodiscard]] bool names_enough_replicas(std::string_view line) const {
    if (!waits_for_ || !line.starts_with(':')) return false;
    std::size_t count = 0;
    std::from_chars(line.data() + 1, line.data() + line.size(), count);
    return count >= *waits_for_;
  }

  payload what_;
  std::optional<std::size_t> waits_for_;
  acknowledged done_;
  std::string value_;
  std::string wait_;
  std::size_t written_ = 0;
  std::size_t batch_ = 0;
  std::size_t unanswered_ = 0;  // writes of the batch
  artillery::time_point began_{};
};

}  // namespace

void append_bulk_string(std::string& to, std::string_view word) {
  to.append("$").append(std::to_string(word.size())).append("\r\n").append(word).append("\r\n");
}

std::string bulk_string(std::string_view word) {
  std::string made;
  append_bulk_string(made, word);
  return made;
}

writer_maker redis_writers(std::uint16_t port, std::optional<std::size_t> waits_for, const payload& what) {
  return [port, waits_for, what = what](asio::io_context& io, writer::acknowledged done) mutable {
    return std::make_unique<redis_writer>(io, port, waits_for, what.for_next_client(), std::move(done));
  };
}

}  // namespace peers::storage
