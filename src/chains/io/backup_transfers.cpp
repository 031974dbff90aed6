#include "chains/io/backup_transfers.hpp"

#include <asio/bind_cancellation_slot.hpp>
#include <functional>
#include <mutex>
#include <set>
#include <utility>

#include "artillery/replication/slots.hpp"
#include "base/codec/wire.hpp"
#include "chains/backup/transfer.hpp"
#include "net/detached_calls.hpp"

namespace artillery::chains {

namespace {

using taken_handler = std::function<void(std::error_code)>;

/// Returns a function for any thread that calls `member` on the strand of `driver`, unless that has stopped.
template <class Driver, class... Arguments>
auto while_running(Driver& driver, void (Driver::*member)(Arguments...)) {
  return [weak = driver.weak_from_this(), member](std::decay_t<Arguments>... arguments) {
    const auto alive = std::static_pointer_cast<Driver>(weak.lock());
    if (alive == nullptr) return;
    net::submit(alive, [member, arguments...](Driver& self) {
      if (self.running()) (self.*member)(arguments...);
    });
  };
}

class sending_driver final : public net::driver<backup_sender, backup_sender::event> {
public:
  sending_driver(const asio::any_io_executor& on, const net::driver_options& options,
                 std::weak_ptr<replication::replica> from, const endpoint& port)
      : driver{on, options, backup_sender{clock::now()}}, from_{std::move(from)}, port_{port} {}

private:
  std::error_code on_start() override {
    share_port(port_);
    return {};
  }
  void on_stop(std::error_code /*why*/) override { cancellation_->emit(asio::cancellation_type::all); }
  void on_event(backup_sender::event what) override {
    if (what == backup_sender::event::closed) return shut_down();
    if (what == backup_sender::event::piece_sent) return std::exchange(taken_, nullptr)({});
    const auto own = from_.lock();
    if (own == nullptr) return end(errc::not_serving, {});
    const auto ended = [kept = cancellation_, pass = while_running(*this, &sending_driver::end)](
                           std::error_code error, const replication::backup_info& info) { pass(error, info); };
    replication::async_back_up(*own, replication::backup_sink{while_running(*this, &sending_driver::send_piece)},
                               asio::bind_cancellation_slot(cancellation_->slot(), ended));
  }

  void send_piece(const bytes& piece, const taken_handler& taken) {
    taken_ = taken;
    call([&](backup_sender& sender, time_point now, auto& out) { sender.send(piece, now, out); });
  }
  void end(std::error_code error, const replication::backup_info& info) {
    const backup_outcome how{error, info.begun_at.time_since_epoch().count(), info.last, info.objects, info.bytes};
    call([&](backup_sender& sender, time_point now, auto& out) { sender.end(how, now, out); });
  }

  const std::weak_ptr<replication::replica> from_;
  const endpoint port_;
  const std::shared_ptr<asio::cancellation_signal> cancellation_ = std::make_shared<asio::cancellation_signal>();
  taken_handler taken_;
};

class receiving_driver final : public net::driver<backup_receiver, backup_receiver::event> {
public:
  receiving_driver(const asio::any_io_executor& on, const net::driver_options& options, replication::backup_info of,
                   std::vector<endpoint> replicas, backup_transfers::target to,
                   detail::completion<replication::backup_signature> done)
      : driver{on, options, backup_receiver{detail::cluster_tag(of.cluster), of.chain, std::move(replicas)}},
        info_{std::move(of)},
        done_{std::move(done)} {
    if (auto* const path = std::get_if<std::string>(&to)) {
      file_ = std::make_shared<replication::backup_file>(std::move(*path));
    } else {
      sink_ = std::get<replication::backup_sink>(std::move(to));
    }
  }

private:
  std::error_code on_start() override { return {}; }
  void on_stop(std::error_code why) override {
    file_.reset();
    done_(why, info_);
  }
  void on_event(backup_receiver::event what) override {
    const taken_handler taken = while_running(*this, &receiving_driver::on_taken);
    if (what.end) return end(*what.end, taken);
    if (file_ != nullptr) return use_file([file = file_, what] { return file->write(what.piece); }, taken);
    detail::post_task(
        executor(),
        detail::task::of([what, give = while_running(*this, &receiving_driver::give_to_sink)] { give(what.piece); }));
  }

  void give_to_sink(const bytes& piece) { sink_(piece, while_running(*this, &receiving_driver::on_taken)); }
  void end(const backup_outcome& how, const taken_handler& then) {
    has_ended_ = !how.error;
    info_.begun_at = std::chrono::sys_seconds{std::chrono::seconds{how.begun_at}};
    info_.last = how.last;
    info_.objects = how.objects;
    info_.bytes = how.bytes;
    if (how.error || file_ == nullptr) return stop(how.error);
    use_file([file = file_] { return file->finish(); }, then);
  }
  void on_taken(std::error_code error) {
    if (error || has_ended_) return stop(error);
    call([](backup_receiver& receiver, time_point now, auto& out) { receiver.take_next(now, out); });
  }
  void use_file(const std::function<std::error_code()>& work, const taken_handler& then) {
    const auto result = std::make_shared<std::error_code>(std::make_error_code(std::errc::not_enough_memory));
    if (const auto error = net::detached_calls::run(
            executor(), [work, result] { *result = work(); }, [then, result] { then(*result); }))
      stop(error);
  }

  replication::backup_info info_;
  replication::backup_sink sink_;
  std::shared_ptr<replication::backup_file> file_;  // null if there is a sink
  detail::completion<replication::backup_signature> done_;
  bool has_ended_ = false;
};

}  // namespace

struct backup_transfers::driver_set {
  std::mutex mutex;
  std::set<std::shared_ptr<net::driver_base>> drivers;
  bool is_stopped = false;
};

backup_transfers::backup_transfers(asio::any_io_executor executor, const node_config& node)
    : executor_{std::move(executor)},
      cluster_{node.cluster},
      options_{.component = "chains", .log = node.log, .keys = node.keys, .purpose = "replication/" + node.cluster},
      running_{std::make_shared<driver_set>()} {
  options_.streams.frame_size_max = backup_frame_size_max;
  options_.streams.queue_bytes_high = 2 * backup_frames_max * backup_frame_size_max;  // the core limits what it sends
}

std::shared_ptr<net::driver_base> backup_transfers::send(std::weak_ptr<replication::replica> from,
                                                         const endpoint& port) {
  const auto driver = std::make_shared<sending_driver>(executor_, options_, std::move(from), port);
  return run(driver) ? nullptr : driver;
}

void backup_transfers::receive(std::uint64_t chain, std::vector<endpoint> replicas, target to,
                               detail::completion<replication::backup_signature> done) {
  replication::backup_info of;
  of.cluster = cluster_;
  of.chain = chain;
  const asio::cancellation_slot slot = done.slot();
  const std::shared_ptr<net::driver_base> driver = std::make_shared<receiving_driver>(
      executor_, options_, std::move(of), std::move(replicas), std::move(to), std::move(done));
  detail::on_cancel(slot, driver, [](net::driver_base& self) { self.stop(asio::error::operation_aborted); });
  if (const auto error = run(driver)) net::submit(driver, [error](net::driver_base& self) { self.stop(error); });
}

std::error_code backup_transfers::run(const std::shared_ptr<net::driver_base>& driver) {
  {
    const std::lock_guard guard{running_->mutex};
    if (running_->is_stopped) return errc::not_running;
    if (running_->drivers.size() == replication::chains_max) return errc::already_running;
    running_->drivers.insert(driver);
  }
  const auto forget = [all = running_, ended = std::weak_ptr{driver}](std::error_code /*why*/) {
    const auto last = ended.lock();
    const std::lock_guard guard{all->mutex};
    all->drivers.erase(last);
  };
  driver->run({forget, executor_});
  return {};
}

void backup_transfers::stop() noexcept {
  std::unique_lock guard{running_->mutex};
  running_->is_stopped = true;
  const auto all = std::exchange(running_->drivers, {});
  guard.unlock();
  for (const auto& each : all) each->shut_down();
}

}  // namespace artillery::chains
