#include "replication/io/engine_writer.hpp"

#include <cstddef>
#include <system_error>

#include "net/file/durable_file.hpp"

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

disk_problem engine_writer::join(chain_disk& disk, const memory_store& objects, const std::string& where,
                                 bool was_set_aside) {
  const chain_disk::contents& found = disk.found();
  if (buffer_ == nullptr) {
    if (!found.data.in_engine) return {};
    return {errc::foreign_data, "the log in " + where +
                                    " belongs to a replica whose objects are in a storage engine. " +
                                    "Start it with that engine"};
  }
  try {
    const version has = buffer_->behind().last_applied();
    // A process that ended right after it had set a damaged log aside has written no new one.
    if (has.seq != 0 && !found.was_used && !was_set_aside && !chain_disk::has_set_aside(where)) {
      return {errc::foreign_data, "the storage engine has the data of a chain, but there is no log in " + where +
                                      ". Start with the directory that was used with this engine, or with an empty " +
                                      "engine to get a copy from the chain"};
    }
    const std::uint64_t last = found.data.records.empty() ? found.data.base.seq : found.data.records.back().seq;
    only_in_engine_ = last == 0 ? has : version{};
    if (buffer_->resume(found.data)) return {};
    if (found.data.in_engine || found.data.base.seq == 0) {
      return {errc::damaged_data, "the storage engine and the log in " + where +
                                      " do not belong together: the engine ends with record " +
                                      std::to_string(has.seq) + ", and the log begins after record " +
                                      std::to_string(found.data.base.seq) + " and ends with " + std::to_string(last)};
    }
    for (std::size_t part = 0; part < objects.parts() && !disk.is_closing(); ++part) {
      for (const object& each : objects.copy_part(part, static_cast<std::uint64_t>(-1))) {
        buffer_->apply(each.key.text(), each.newest);
        buffer_->commit(each.key.text(), each.newest.version.seq);
      }
    }
  } catch (...) {
    return {errc::store_failed, "the storage engine failed at the start: " + text_of(std::current_exception())};
  }
  return {};
}

void engine_writer::begin(std::function<void(const kept_item&)> to_disk, write_handler on_written) {
  on_written_ = std::move(on_written);
  queue_.emplace(*buffer_, std::move(to_disk));
}

void engine_writer::write(const version& newest, std::optional<std::uint64_t> may_have, time_point now) {
  const auto batch = queue_->end_step(newest, may_have, now);
  if (batch == nullptr) return;
  worker_.run([this, batch] {
    std::exception_ptr failure;
    try {
      buffer_->write(*batch);
    } catch (...) {
      failure = std::current_exception();
    }
    on_written_(failure);
  });
}

engine_writer::write_outcome engine_writer::end_write(const std::exception_ptr& failure) {
  write_outcome result{queue_->is_disk_full(), failure && means_full_disk(failure),
                       failure ? text_of(failure) : std::string{}};
  if (result.is_full) queue_->disk_is_full(clock::now());
  if (!failure) queue_->written();
  return result;
}

}  // namespace artillery::replication
