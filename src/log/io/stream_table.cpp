#include "log/io/stream_table.hpp"

#include <algorithm>
#include <utility>

#include "artillery/error.hpp"
#include "log/apply/machine_worker.hpp"

namespace artillery::replication::machines {

namespace {

job_failure lost_stream(const std::string& name, const std::string& fault) {
  return {errc::damaged_data, "the streamed file '" + name.substr(name.rfind('/') + 1) + "' " + fault};
}

}  // namespace

void read_streamed(streamed_file& content, const std::string& name, std::uint64_t offset, std::span<std::byte> into) {
  for (std::size_t filled = 0; filled < into.size();) {
    const std::span<std::byte> rest = into.subspan(filled);
    std::size_t count = 0;
    try {
      count = call_machine("streamed_file::read", [&] { return content.read(offset + filled, rest); });
    } catch (const job_failure& failed) {
      throw lost_stream(name, std::string{"cannot be read: "} + failed.what() + ". Check the database and its disk");
    }
    if (count == 0 || count > rest.size()) {
      throw lost_stream(name, "ends early, at byte " + std::to_string(offset + filled) +
                                  ". streamed_file::read must return all bytes up to its size");
    }
    filled += count;
  }
}

void stream_table::add(const std::string& name, std::unique_ptr<streamed_file> content) {
  const std::uint64_t size = call_machine("streamed_file::size", [&] { return content->size(); });
  const std::scoped_lock guard{calls_mutex_, sizes_mutex_};
  sizes_[name] = size;
  contents_[name] = std::move(content);
}

std::optional<std::uint64_t> stream_table::size_of(const std::string& name) {
  const std::lock_guard guard{sizes_mutex_};
  const auto found = sizes_.find(name);
  return found == sizes_.end() ? std::nullopt : std::optional{found->second};
}

std::optional<std::size_t> stream_table::read(const std::string& name, std::uint64_t offset,
                                              std::span<std::byte> into) {
  const std::optional<std::uint64_t> size = size_of(name);
  if (!size) return std::nullopt;
  const auto count = static_cast<std::size_t>(std::min<std::uint64_t>(into.size(), *size - std::min(*size, offset)));
  const std::lock_guard guard{calls_mutex_};
  const auto found = contents_.find(name);
  if (found == contents_.end())
    throw lost_stream(name, "has ended, since the database was closed. The next request gets a new snapshot");
  read_streamed(*found->second, name, offset, into.first(count));
  return count;
}

void stream_table::remove(const std::string& name) {
  {
    const std::lock_guard guard{sizes_mutex_};
    if (sizes_.erase(name) == 0) return;
  }
  const std::lock_guard guard{calls_mutex_};
  contents_.erase(name);
}

void stream_table::end_all() noexcept {
  const std::lock_guard guard{calls_mutex_};
  contents_.clear();
}

}  // namespace artillery::replication::machines
