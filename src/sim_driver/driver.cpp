#include "artillery/sim/driver.hpp"

#include <asio/post.hpp>
#include <exception>
#include <mutex>
#include <vector>

#include "base/failure.hpp"
#include "net/detached_calls.hpp"
#include "net/driver.hpp"
#include "net/shortage.hpp"
#include "sim_driver/record_file.hpp"

namespace artillery::sim {
namespace {

constexpr std::size_t unwritten_bytes_max = std::size_t{64} << 20U;
constexpr std::size_t bytes_per_unwritten_record = 64;
/// The same limit as in a world.
constexpr std::uint32_t driven_expiries_max = 10'000;

class program_failure final : public detail::failure {
public:
  program_failure(errc why, std::string text) : failure{make_error_code(why)}, text_{std::move(text)} {}
  [[nodiscard]] const char* what() const noexcept override { return text_.c_str(); }

private:
  std::string text_;
};

net::driver_options options_of_program(const driver_config& config) {
  net::driver_options options{.component = "program", .log = config.log, .keys = config.keys, .purpose = "program"};
  options.streams.frame_size_max = config.streams.frame_size_max;
  options.streams.queue_bytes_high = config.streams.queue_bytes_high;
  options.streams.queue_bytes_low = config.streams.queue_bytes_low;
  options.streams.queue_bytes_max = config.streams.queue_bytes_max;
  return options;
}

}  // namespace

class driver::inside final : public net::driver_base {
public:
  inside(asio::any_io_executor executor, driver_config config, std::unique_ptr<program> what)
      : driver_base{std::move(executor), options_of_program(config)},
        config_{std::move(config)},
        program_{std::move(what)} {}

  std::error_code call(const std::function<void(program&, time_point, network_effects&)>& function) {
    if (!running()) return errc::not_running;
    return input([&](time_point now) { guarded([&] { function(*program_, now, out_); }); }) ? std::error_code{}
                                                                                            : stopped();
  }

  [[nodiscard]] endpoint bound() const {
    const std::lock_guard lock{bound_guard_};
    return bound_;
  }

private:
  /// Passes the effects on the network to the generic driver, and queues the records.
  class effects_of_program final : public network_effects {
  public:
    explicit effects_of_program(inside& owner) : owner_{owner}, network_{owner} {}

    using network_effects::send;
    void send(const connection& to, bytes_view header, std::span<const bytes> body) override {
      network_.send(to, header, body);
    }
    void open(std::uint64_t number, const endpoint& to) override { network_.open(number, to); }
    void close(std::uint64_t number) override { network_.close(number); }
    void persist(operation op, std::span<const bytes> slices) override { owner_.queue_record(op, slices); }

  private:
    struct network_sink final : sink_for<network_effects> {
      explicit network_sink(driver_base& of) : sink_for{of} {}
    };

    inside& owner_;
    network_sink network_;
  };

  /// What the strand shares with the thread that writes.
  struct shared_file {
    std::mutex guard;
    record_file file;
  };
  struct batch {
    std::vector<std::pair<operation, bool>> calls;  // true: the record was accepted
    std::vector<bytes> records;
    std::size_t size = 0;
    std::error_code error = std::make_error_code(std::errc::not_enough_memory);  // stays if the write throws
    bool breaks_file = false;
  };

  template <class Function>
  static void guarded(const Function& function) {
    try {
      function();
    } catch (const program_failure&) {
      throw;
    } catch (const std::exception& thrown) {
      throw program_failure{errc::invariant_broken, "the program threw an exception: " + std::string{thrown.what()}};
    }
  }

  std::error_code refuse(std::error_code why, const std::string& text) const {
    log(log_level::error, text);
    return why;
  }

  std::error_code on_start() override {
    const sim::stream_limits& limits = config_.streams;
    if (program_ == nullptr) return refuse(errc::invalid_configuration, "the driver was given no program");
    if (limits.frame_size_max == 0 || limits.queue_bytes_low > limits.queue_bytes_high ||
        limits.queue_bytes_high > limits.queue_bytes_max) {
      return refuse(errc::invalid_configuration,
                    "invalid stream limits: expected frame_size_max > 0 and queue_bytes_low <= high <= max");
    }
    record_file::contents found;
    if (const auto error = open_file(found)) return error;
    if (const auto error = open_both(config_.bind)) {
      return refuse(error, "cannot listen on " + to_string(config_.bind) + ": " + error.message() +
                               ". Set driver_config::bind to a free port on an address of this host");
    }
    {
      const std::lock_guard lock{bound_guard_};
      bound_ = datagrams_bound();
    }
    input([&](time_point) { guarded([&] { recover(found.records); }); });
    input([&](time_point now) { guarded([&] { program_->start(now, out_); }); });
    return {};
  }

  [[nodiscard]] std::string file_path() const { return config_.directory + "/" + record_file::name; }

  std::error_code open_file(record_file::contents& found) {
    if (config_.directory.empty()) return {};
    const std::error_code error = disk_->file.open(config_.directory, found);
    if (error == errc::checksum_mismatch) {
      return refuse(error, file_path() + " is damaged at byte " + std::to_string(found.damaged_at) +
                               ". Restore it, or remove it if the program can start without its records");
    }
    if (error == errc::unsupported_version)
      return refuse(error, file_path() + " is no file of records in format 1. Use another directory");
    if (error == std::errc::device_or_resource_busy)
      return refuse(error, "another driver uses " + config_.directory + ". Give each program its own directory");
    if (error) return refuse(error, "cannot use " + file_path() + ": " + error.message());
    if (found.torn_bytes != 0) {
      log(log_level::warning, "removed " + std::to_string(found.torn_bytes) + " bytes at the end of " + file_path() +
                                  ": the last write is incomplete, as after a crash");
    }
    return {};
  }

  void recover(const std::vector<bytes>& records) {
    const std::size_t kept = program_->recover(records);
    if (kept >= records.size()) return;
    if (const auto error = disk_->file.replace(std::span{records}.first(kept)))
      stop(refuse(error, "cannot remove records from " + file_path() + ": " + error.message()));
  }

  /// Waits for a write in progress, so that the directory is free when `async_run` completes.
  void on_stop(std::error_code /*why*/) override {
    const std::lock_guard lock{disk_->guard};
    disk_->file.close();
  }

  void queue_record(operation op, std::span<const bytes> slices) {
    if (config_.directory.empty())
      throw program_failure{errc::invalid_configuration, "the program calls persist: set driver_config::directory"};
    std::size_t size = bytes_per_unwritten_record;
    for (const bytes& each : slices) size += each.size();
    const bool fits = size <= unwritten_bytes_max - unwritten_;
    next_.calls.emplace_back(op, fits);
    if (!fits) return;
    std::string record;
    for (const bytes& each : slices) record += each.text();
    next_.records.emplace_back(record);
    next_.size += size;
    unwritten_ += size;
  }

  void after_input(time_point /*now*/) override {
    if (is_writing_ || next_.calls.empty()) return;
    is_writing_ = true;
    const auto taken = std::make_shared<batch>(std::exchange(next_, batch{}));
    const auto write = [disk = disk_, taken] {
      const std::lock_guard lock{disk->guard};
      taken->error = taken->records.empty() ? std::error_code{} : disk->file.append(taken->records);
      taken->breaks_file = disk->file.is_broken();
    };
    const auto written = [weak = weak_from_this(), taken] {
      if (const auto alive = weak.lock()) static_cast<inside&>(*alive).report(*taken);
    };
    if (const auto error = net::detached_calls::run(executor(), write, written)) {
      taken->error = error;
      asio::post(executor(), written);
    }
  }

  void report(const batch& done) {
    if (!running()) return;
    if (done.error && done.error != disk_error_) {
      log(log_level::error, "cannot write to " + file_path() + ": " + done.error.message() +
                                (done.breaks_file ? ". All further records fail: repair the disk and restart" : ""));
    }
    disk_error_ = done.error;
    unwritten_ -= done.size;
    for (const auto& each : done.calls) {
      const std::error_code error = each.second ? done.error : make_error_code(errc::would_overflow);
      input([&](time_point now) { core_completed(each.first, error, now); });
    }
    is_writing_ = false;
    input([](time_point) {});
  }

  void core_receive(const connection& from, const bytes& message, time_point now) override {
    guarded([&] { program_->receive(from, message, now, out_); });
  }
  void core_link(const connection& which, link_state link, time_point now) override {
    guarded([&] { program_->link(which, link, now, out_); });
  }
  void core_not_opened(const connection& which, std::error_code why, time_point now) override {
    // In a world, only a shortage of this host is reported so. An unreachable peer takes the link down.
    if (!net::is_shortage(why)) return core_link(which, link_state::down, now);
    guarded([&] { program_->not_opened(which, now, out_); });
  }
  void core_transfer(const connection& which, artillery::transfer what, time_point now) override {
    guarded([&] { program_->transfer(which, what, now, out_); });
  }
  void core_completed(operation op, std::error_code error, time_point now) override {
    guarded([&] { program_->completed(op, error, now, out_); });
  }
  void core_expire(time_point now) override {
    for (std::uint32_t calls = 0; core_deadline().value_or(time_point::max()) <= now; ++calls) {
      if (calls > driven_expiries_max)
        throw program_failure{errc::invariant_broken, "after expire, the program's deadline must be in the future"};
      guarded([&] { program_->expire(now, out_); });
    }
  }
  [[nodiscard]] std::optional<time_point> core_deadline() const override {
    // The timer cannot wait until the end of time, which a program may use for "never".
    const auto deadline = program_->next_deadline();
    return deadline && *deadline > time_point::max() - std::chrono::hours{24 * 365 * 100} ? std::nullopt : deadline;
  }
  void hand_on_events() override {}
  void drop_events() noexcept override {}

  driver_config config_;
  std::unique_ptr<program> program_;
  effects_of_program out_{*this};
  std::shared_ptr<shared_file> disk_ = std::make_shared<shared_file>();
  batch next_{};
  std::size_t unwritten_ = 0;
  bool is_writing_ = false;
  std::error_code disk_error_;  // of the last write
  mutable std::mutex bound_guard_;
  endpoint bound_;
};

driver::driver(asio::any_io_executor executor, driver_config config, std::unique_ptr<program> what)
    : executor_{executor}, inside_{std::make_shared<inside>(std::move(executor), std::move(config), std::move(what))} {}

driver::~driver() {
  if (inside_ != nullptr) inside_->shut_down();
}

driver::driver(driver&& other) noexcept = default;

driver& driver::operator=(driver&& other) noexcept {
  driver taken{std::move(other)};
  std::swap(executor_, taken.executor_);
  std::swap(inside_, taken.inside_);
  return *this;
}

endpoint driver::local_endpoint() const {
  return inside_->bound();
}

void driver::start_run(const std::shared_ptr<inside>& self, detail::completion<void(std::error_code)> done) {
  self->run(std::move(done));
}

void driver::start_call(const std::shared_ptr<inside>& self,
                        std::function<void(program&, time_point, network_effects&)> input,
                        detail::completion<void(std::error_code)> done) {
  asio::post(self->executor(),
             [self, input = std::move(input), done = std::move(done)]() mutable { done(self->call(input)); });
}

}  // namespace artillery::sim
