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
    const bool is_new = !found.was_used && !was_set_aside && !chain_disk::has_set_aside(where);
    // Otherwise, objects without a position are those of an interrupted checkpoint.
    const bool must_be_empty = is_new || (found.data.base.seq != 0 && !found.data.in_engine);
    if (must_be_empty && has.seq == 0 && !buffer_->behind().read_range({}, 1).empty()) {
      return {errc::foreign_data,
              "the storage engine has objects that do not belong to a log in " + where +
                  "; nothing was changed. Start with an empty engine, and write existing data through the chain"};
    }
    if (is_new && has.seq != 0) {
      return {errc::foreign_data, "the storage engine has the data of a chain, but there is no log in " + where +
                                      ". Start with the directory that was used with this engine, or with an empty " +
                                      "engine to get a copy from the chain"};
    }
    const std::uint64_t last = found.data.records.empty() ? found.data.base.seq : found.data.records.back().seq;
    const engine_fit fit = buffer_->resume(found.data);
    only_in_engine_ = fit == engine_fit::without_log ? has : version{};
    if (fit == engine_fit::foreign) {
      return {errc::foreign_data, "the storage engine has data of another history than the log in " + where +
                                      "; nothing was changed. Start with the directory that was used with this engine, "
                                      "or move the engine's files away: the log then fills an empty engine"};
    }
    if (fit == engine_fit::damaged) {
      return {errc::damaged_data, "the storage engine and the log in " + where +
                                      " do not belong together: the engine ends with record " +
                                      std::to_string(has.seq) + ", and the log begins after record " +
                                      std::to_string(found.data.base.seq) + " and ends with " + std::to_string(last)};
    }
    if (fit != engine_fit::rebuilt) return {};
    for (std::size_t part = 0; part < objects.parts() && !disk.is_closing(); ++part)
      buffer_->load(objects.copy_part(part, static_cast<std::uint64_t>(-1)));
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
