// A replica whose store has an engine: the engine keeps the objects on disk, and the replica's log only what is newer.
#include <asio/post.hpp>
#include <cstddef>
#include <exception>
#include <string>
#include <system_error>

#include "net/file/durable_file.hpp"
#include "replication/io/replica_driver.hpp"

namespace artillery::replication {
namespace {

std::string text_of(const std::exception_ptr& failure) {
  try {
    std::rethrow_exception(failure);
  } catch (const std::exception& error) {
    return error.what();
  } catch (...) {
    return "an exception of an unknown type";
  }
}

bool means_full_disk(const std::exception_ptr& failure) {
  try {
    std::rethrow_exception(failure);
  } catch (const std::system_error& error) {
    return net::is_disk_full(error.code());
  } catch (...) {
    return false;
  }
}

}  // namespace

storage replica_driver::kept_in() const noexcept {
  if (!has_disk()) return storage::memory;
  return engine_ == nullptr ? storage::disk : storage::engine;
}

/// Checks at the start whether the objects and the log in the directory belong together. `objects`: what the log itself
/// had, if it was written without the engine. They go into the engine.
disk_problem replica_driver::join_engine(chain_disk& disk, const memory_store& objects) {
  const chain_disk::contents& found = disk.found();
  const std::string where = options_.directory;
  if (engine_ == nullptr) {
    if (!found.data.in_engine) return {};
    return {errc::foreign_data, "the log in " + where +
                                    " belongs to a replica whose objects are in a storage engine. " +
                                    "Start it with that engine"};
  }
  try {
    const version has = engine_->behind().last_applied();
    // A process that ended right after it had set a damaged log aside has written no new one.
    if (has.seq != 0 && !found.was_used && !was_set_aside_ && !chain_disk::has_set_aside(where)) {
      return {errc::foreign_data, "the storage engine has the data of a chain, but there is no log in " + where +
                                      ". Start with the directory that was used with this engine, or with an empty " +
                                      "engine to get a copy from the chain"};
    }
    const std::uint64_t last = found.data.records.empty() ? found.data.base.seq : found.data.records.back().seq;
    only_in_engine_ = last == 0 ? has : version{};
    if (engine_->resume(found.data)) return {};
    if (found.data.in_engine || found.data.base.seq == 0) {
      return {errc::damaged_data, "the storage engine and the log in " + where +
                                      " do not belong together: the engine ends with record " +
                                      std::to_string(has.seq) + ", and the log begins after record " +
                                      std::to_string(found.data.base.seq) + " and ends with " + std::to_string(last)};
    }
    for (std::size_t part = 0; part < objects.parts() && !disk.is_closing(); ++part) {
      for (const object& each : objects.copy_part(part, static_cast<std::uint64_t>(-1))) {
        engine_->apply(each.key.text(), each.newest);
        engine_->commit(each.key.text(), each.newest.version.seq);
      }
    }
  } catch (...) {
    return {errc::store_failed, "the storage engine failed at the start: " + text_of(std::current_exception())};
  }
  return {};
}

/// Called when the data on disk were read.
void replica_driver::begin_engine() {
  const std::lock_guard guard{mutex_};
  if (user_objects_ != nullptr) engine_queue_.emplace(*engine_, [this](const kept_item& what) { keep_on_disk(what); });
}

void replica_driver::keep(const kept_item& what) {
  if (engine_queue_) return engine_queue_->keep(what);
  keep_on_disk(what);
}

void replica_driver::keep_on_disk(const kept_item& what) {
  if (disk_ == nullptr) return;
  disk_->keep(what);
  if (!disk_watch_.is_busy()) disk_watch_.begins(clock::now());
}

void replica_driver::sync_engine(copy_id which) {
  engine_queue_->sync(core_.committed(), [this, which] {
    asio::post(executor(), [weak = weak_from_this(), which] {
      if (const auto alive = weak.lock()) static_cast<replica_driver&>(*alive).copied(which, copied_range{});
    });
  });
}

/// Called after each step of the core, under the mutex.
void replica_driver::write_to_engine(time_point now) {
  const auto batch = engine_queue_->end_step(core_.committed(), core_.engine_may_have(), now);
  if (batch == nullptr) return;
  engine_writer_.run([this, batch] {
    std::exception_ptr failure;
    try {
      engine_->write(*batch);
    } catch (...) {
      failure = std::current_exception();
    }
    asio::post(executor(), [weak = weak_from_this(), failure] {
      if (const auto alive = weak.lock()) static_cast<replica_driver&>(*alive).engine_written(failure);
    });
  });
}

void replica_driver::engine_written(const std::exception_ptr& failure) {
  const bool was_full = engine_queue_->is_disk_full();
  const bool is_full = failure && means_full_disk(failure);
  const std::string text = failure ? text_of(failure) : std::string{};
  {
    const std::lock_guard guard{mutex_};
    if (user_objects_ == nullptr) return;  // the engine may no longer exist
    if (is_full) engine_queue_->disk_is_full(clock::now());
    if (!failure) engine_queue_->written();
    release_store();
  }
  if (is_full) {
    if (!was_full)
      disk_troubled(event::kind::disk_full, "the disk of the storage engine is full: " + text +
                                                ". Free space there: the replica tries again by itself");
    step([](core& /*c*/, const step_context& /*at*/) {});  // sets the timer for the next try
  } else if (failure) {
    log(log_level::error, "the storage engine failed, and this replica ends: " + text);
    stop(make_error_code(errc::store_failed));
  } else {
    if (was_full) disk_troubled(event::kind::disk_free, {});
    step([](core& c, const step_context& at) { c.store_ready(at); });
  }
}

}  // namespace artillery::replication
