#include <asio/read_until.hpp>
#include <asio/write.hpp>
#include <charconv>
#include <initializer_list>
#include <utility>

#include "exit_code.hpp"
#include "line.hpp"
#include "model_clients.hpp"
#include "redis_writer.hpp"

namespace peers::replication {
namespace {

/// `SCAN` visits a whole database, so scans have one without the keys of the other groups. An agent has only the first.
constexpr std::string_view scanned_database = "1";

void append_command(std::string& to, std::initializer_list<std::string_view> words) {
  to.append("*").append(std::to_string(words.size())).append("\r\n");
  for (const std::string_view each : words) storage::append_bulk_string(to, each);
}

/// Removes one reply from `rest`, and appends its texts and numbers to `parts`. Returns false if it is incomplete.
bool take_reply(std::string_view& rest, std::vector<std::string_view>& parts) {
  for (long missing = 1; missing > 0; --missing) {
    const std::size_t end = rest.find('\n');
    if (end == std::string_view::npos) return false;
    const char type = rest.front();
    const std::string_view line = rest.substr(1, end - 2);
    rest.remove_prefix(end + 1);
    long size = 0;
    if (type == '*' || type == '$') std::from_chars(line.data(), line.data() + line.size(), size);
    if (type == '-' || size < 0) throw tool::failure{tool::exit_code::failed, "Redis answered: " + std::string{line}};
    const auto length = static_cast<std::size_t>(size);
    if (type == '*') {
      missing += size;
    } else if (type != '$') {
      parts.push_back(line);
    } else if (rest.size() < length + 2) {
      return false;
    } else {
      parts.push_back(rest.substr(0, length));
      rest.remove_prefix(length + 2);
    }
  }
  return true;
}

/// A connection that passes each reply to `take_parts`.
class redis_line : public storage::line_writer {
protected:
  using line_writer::line_writer;
  virtual void take_parts(const std::vector<std::string_view>& parts) = 0;

private:
  std::size_t take(std::string_view answers) final {
    for (std::string_view rest = answers;;) {
      const std::size_t taken = answers.size() - rest.size();
      parts_.clear();
      if (!take_reply(rest, parts_)) return taken;
      take_parts(parts_);
    }
  }

  std::vector<std::string_view> parts_;
};

/// Sends its writes and one `WAIT` in a pipeline.
class redis_model_writer final : public redis_line {
public:
  redis_model_writer(asio::io_context& io, const std::vector<std::uint16_t>& ports, model_work work, std::size_t number,
                     acknowledged done)
      : redis_line{io, ports.front()},
        work_{work},
        keys_{number},
        done_{std::move(done)},
        replicas_{std::to_string(ports.size() - 1)} {}

  void write(std::size_t count) override {
    began_ = artillery::clock::now();
    count_ = count;
    if (work_ == model_work::transactions) {
      send({"MULTI"});
      for (std::size_t i = 0; i < objects_per_transaction; ++i) send({"SET", keys_.existing(), value_});
      send({"EXEC"});
    } else if (work_ == model_work::expiring) {
      send({"SET", keys_.unused(), value_, "PX", lifetime_});
    } else {
      for (std::size_t i = 0; i < count; ++i) send({"SET", watched_key, value_});
    }
    send({"WAIT", replicas_, "0"});
    flush();
  }

private:
  void send(std::initializer_list<std::string_view> words) {
    append_command(out, words);
    ++unanswered_;
  }

  void take_parts(const std::vector<std::string_view>& parts) override {
    if (--unanswered_ != 0) return;
    if (parts.at(0) != replicas_) throw tool::failure{tool::exit_code::failed, "Redis lacks a replica"};
    done_(began_, count_);
  }

  model_work work_;
  model_keys keys_;
  acknowledged done_;
  std::string replicas_;
  std::string value_ = std::string(storage::payload{}.value_size, 'v');
  std::string lifetime_ = std::to_string(std::chrono::milliseconds{object_lifetime}.count());
  std::size_t unanswered_ = 0;
  std::size_t count_ = 0;
  artillery::time_point began_{};
};

/// Asks for the values of one page and for the keys of the next one together, so that a page takes one round trip.
/// `COUNT` is only a hint, so each `objects_per_scan` values count as one scan.
class redis_scanner final : public redis_line {
public:
  redis_scanner(asio::io_context& io, std::uint16_t port, acknowledged done)
      : redis_line{io, port}, done_{std::move(done)} {
    append_command(out, {"SELECT", scanned_database});
  }

  void write(std::size_t /*count*/) override {
    began_ = artillery::clock::now();
    expects_values_ = !get_values_.empty();
    out += get_values_;
    append_command(out, {"SCAN", cursor_, "COUNT", count_});
    flush();
  }

private:
  void take_parts(const std::vector<std::string_view>& parts) override {
    if (!std::exchange(is_selected_, true)) return;
    if (std::exchange(expects_values_, false)) {
      values_ += parts.size();
      return;
    }
    cursor_ = parts.at(0);
    get_values_.clear();
    if (parts.size() > 1) get_values_.append("*").append(std::to_string(parts.size())).append("\r\n$4\r\nMGET\r\n");
    for (std::size_t i = 1; i < parts.size(); ++i) storage::append_bulk_string(get_values_, parts[i]);
    done_(began_, std::exchange(values_, values_ % objects_per_scan) / objects_per_scan);
  }

  acknowledged done_;
  std::string count_ = std::to_string(objects_per_scan);
  std::string cursor_ = "0";
  std::string get_values_;
  bool is_selected_ = false;
  bool expects_values_ = false;
  std::size_t values_ = 0;
  artillery::time_point began_{};
};

/// A connection can subscribe to a channel only once. So one watcher takes the key's channel, and one the command's.
class redis_watchers final : public redis_line {
public:
  redis_watchers(asio::io_context& io, std::uint16_t port, watch_reports reports)
      : redis_line{io, port}, reports_{std::move(reports)} {}

  void write(std::size_t /*count*/) override {
    static_assert(watchers_per_connection == 2);
    append_command(out, {"SUBSCRIBE", std::string{"__keyspace@0__:"} + watched_key, "__keyevent@0__:set"});
    flush();
  }

private:
  void take_parts(const std::vector<std::string_view>& parts) override {
    if (parts.at(0) == "subscribe") return reports_.ready();
    reports_.changed(1);
  }

  watch_reports reports_;
};

/// Sends the commands, and waits until the server has run them.
void run_at_redis(std::uint16_t port, std::string commands) {
  asio::io_context io;
  asio::ip::tcp::socket socket{io};
  socket.connect({asio::ip::address_v4::loopback(), port});
  append_command(commands, {"PING"});
  asio::write(socket, asio::buffer(commands));
  std::string answers;
  asio::read_until(socket, asio::dynamic_buffer(answers), "+PONG\r\n");
  if (answers.find('-') != std::string::npos) throw tool::failure{tool::exit_code::failed, "Redis refused its set-up"};
}

class redis_model final : public model_product {
public:
  redis_model(std::vector<std::uint16_t> ports, model_work work) : ports_{std::move(ports)} {
    if (work == model_work::changes) notify("KE$");
    if (work != model_work::scans) return;
    const storage::payload what;
    std::string fill;
    append_command(fill, {"SELECT", scanned_database});
    for (std::size_t i = 0; i < what.keys; ++i)
      append_command(fill, {"SET", storage::payload::key(i), std::string(what.value_size, 'v')});
    append_command(fill, {"WAIT", std::to_string(ports_.size() - 1), "0"});
    run_at_redis(ports_.front(), std::move(fill));
  }
  redis_model(const redis_model&) = delete;
  redis_model& operator=(const redis_model&) = delete;
  ~redis_model() override {
    try {
      notify("");
    } catch (const std::exception&) {  // NOLINT(bugprone-empty-catch): the next load reports a server that has failed
    }
  }

  [[nodiscard]] std::unique_ptr<storage::writer> client(asio::io_context& io, model_work work, std::size_t number,
                                                        storage::writer::acknowledged done) const override {
    if (work == model_work::scans) return std::make_unique<redis_scanner>(io, ports_.front(), std::move(done));
    return std::make_unique<redis_model_writer>(io, ports_, work, number, std::move(done));
  }
  [[nodiscard]] std::unique_ptr<storage::writer> watchers(asio::io_context& io, std::size_t number,
                                                          watch_reports reports) const override {
    return std::make_unique<redis_watchers>(io, ports_[number % ports_.size()], std::move(reports));
  }

private:
  void notify(std::string_view events) const {
    std::string command;
    append_command(command, {"CONFIG", "SET", "notify-keyspace-events", events});
    for (const std::uint16_t port : ports_) run_at_redis(port, command);
  }

  std::vector<std::uint16_t> ports_;
};

}  // namespace

std::unique_ptr<model_product> redis_product(std::vector<std::uint16_t> ports, model_work work) {
  return std::make_unique<redis_model>(std::move(ports), work);
}

}  // namespace peers::replication
