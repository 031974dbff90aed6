// A backup of a running replica: the core passes the items, and the user's function takes them piece by piece.
#include <asio/post.hpp>
#include <atomic>
#include <chrono>
#include <string>
#include <utility>

#include "base/entropy.hpp"
#include "net/detached_calls.hpp"
#include "replication/io/replica_driver.hpp"
#include "replication/storage/backup_codec.hpp"

namespace artillery::replication {
namespace {

/// The core is asked for more objects while fewer bytes wait.
constexpr std::size_t backup_ahead = std::size_t{4} << 20U;

backup_header new_backup_header(const replica_config& config) {
  const auto now = std::chrono::system_clock::now().time_since_epoch();
  return {config.chain, std::chrono::duration_cast<std::chrono::seconds>(now).count(), detail::entropy(),
          config.cluster};
}

}  // namespace

struct replica_driver::backup_run {
  backup_run(const replica_config& config, backup_sink to, detail::completion<backup_signature> when_over)
      : header{new_backup_header(config)}, out{header}, sink{std::move(to)}, done{std::move(when_over)} {}

  const backup_header header;
  backup_writer out;
  backup_sink sink;
  detail::completion<backup_signature> done;
  std::shared_ptr<backup_file> file;  // null: the user's function takes the pieces
  std::uint64_t objects = 0;
  bool is_awaited = false;  // the core was asked for more objects
  bool is_taking = false;   // the user's function has a piece
  bool is_complete = false;
  std::error_code failure;
  std::atomic<bool> has_ended{false};  // also read on the user's executor
};

void replica_driver::back_up(backup_sink to, detail::completion<backup_signature> done) {
  start_backup(std::make_shared<backup_run>(config_, std::move(to), std::move(done)));
}

void replica_driver::back_up(std::string path, detail::completion<backup_signature> done) {
  const auto file = std::make_shared<backup_file>(std::move(path));
  auto write = [file, on = executor()](const bytes& piece, const std::function<void(std::error_code)>& taken) {
    const auto result = std::make_shared<std::error_code>();
    const auto error = net::detached_calls::run(
        on, [file, piece, result] { *result = file->write(piece); }, [result, taken] { taken(*result); });
    if (error) taken(error);
  };
  const auto next = std::make_shared<backup_run>(config_, std::move(write), std::move(done));
  next->file = file;
  start_backup(next);
}

void replica_driver::start_backup(const std::shared_ptr<backup_run>& next) {
  const auto self = std::static_pointer_cast<replica_driver>(shared_from_this());
  detail::on_cancel(next->done.slot(), self, [weak = std::weak_ptr{next}](replica_driver& own) {
    if (own.backup_ != nullptr && own.backup_ == weak.lock()) own.end_backup(asio::error::operation_aborted);
  });
  submit(self, [next](replica_driver& own) { own.begin_backup(next); });
}

void replica_driver::begin_backup(const std::shared_ptr<backup_run>& next) {
  if (!running()) return next->done(errc::not_running, backup_info{});
  if (backup_ != nullptr) return next->done(errc::already_running, backup_info{});
  backup_ = next;
  std::error_code error = errc::not_running;
  step([&error](core& c, const step_context& at) { error = c.begin_backup(at); });
  if (error) end_backup(error);
}

/// Called in a step of the core.
void replica_driver::add_to_backup(const kept_item& what) {
  if (backup_ == nullptr) return;
  backup_->out.add(what);
  if (std::holds_alternative<kept_part>(what)) backup_->is_awaited = false;
  if (!std::holds_alternative<kept_copied>(what)) return;
  backup_->is_complete = true;
  backup_->objects = objects_.size();
  backup_->out.end(backup_->objects);
}

/// Likewise.
void replica_driver::lose_backup(std::error_code why) noexcept {
  if (backup_ != nullptr) backup_->failure = why;
}

/// Passes on what is ready, and requests more from the core.
void replica_driver::tend_backup() {
  if (backup_ == nullptr) return;
  const std::shared_ptr<backup_run> kept = backup_;  // a step that fails ends the backup
  backup_run& now = *kept;
  if (!now.failure && now.out.waiting() > config_.backlog_bytes_max + 2 * backup_ahead)
    now.failure = errc::would_overflow;
  if (now.failure) return end_backup(now.failure);
  if (!now.is_complete && !now.is_awaited && now.out.waiting() < backup_ahead) {
    now.is_awaited = true;
    if (!step([](core& c, const step_context&) { c.continue_backup(); })) return;
  }
  if (now.is_taking) return;
  auto piece = now.out.take();
  if (!piece) return now.is_complete ? finish_backup() : void();
  now.is_taking = true;
  const auto taken = [weak = weak_from_this(), run = std::weak_ptr{backup_}](std::error_code error) {
    const auto alive = std::static_pointer_cast<replica_driver>(weak.lock());
    if (alive == nullptr) return;
    asio::post(alive->executor(), [alive, run, error] {
      if (alive->backup_ == nullptr || alive->backup_ != run.lock()) return;
      alive->backup_->is_taking = false;
      if (error) return alive->end_backup(error);
      alive->tend_backup();
    });
  };
  asio::post(user_executor(), [run = backup_, piece = *std::move(piece), taken] {
    if (!run->has_ended) run->sink(piece, taken);
  });
}

void replica_driver::finish_backup() {
  if (backup_->file == nullptr) return end_backup({});
  backup_->is_taking = true;
  const auto result = std::make_shared<std::error_code>();
  const auto error = net::detached_calls::run(
      executor(), [file = backup_->file, result] { *result = file->finish(); },
      [result, weak = weak_from_this(), run = std::weak_ptr{backup_}] {
        const auto alive = std::static_pointer_cast<replica_driver>(weak.lock());
        if (alive != nullptr && alive->backup_ != nullptr && alive->backup_ == run.lock()) alive->end_backup(*result);
      });
  if (error) end_backup(error);
}

void replica_driver::end_backup(std::error_code why) {
  const auto ended = std::exchange(backup_, nullptr);
  if (ended == nullptr) return;
  ended->has_ended = true;
  if (!ended->is_complete) with_core(clock::now(), [why](core& c, const step_context& at) { c.end_backup(why, at); });
  backup_info info;
  info.cluster = ended->header.cluster;
  info.chain = ended->header.chain;
  info.begun_at = std::chrono::sys_seconds{std::chrono::seconds{ended->header.begun_at}};
  info.last = ended->out.last();
  info.objects = ended->objects;
  info.bytes = ended->out.written();
  ended->done(why, std::move(info));
}

}  // namespace artillery::replication

namespace artillery::detail {

void start_backup(const std::shared_ptr<replication::replica_driver>& from, replication::backup_sink to,
                  completion<replication::backup_signature> done) {
  from->back_up(std::move(to), std::move(done));
}

void start_backup(const std::shared_ptr<replication::replica_driver>& from, std::string path,
                  completion<replication::backup_signature> done) {
  from->back_up(std::move(path), std::move(done));
}

}  // namespace artillery::detail
