#include "worlds/log/hashing_database.hpp"

#include <algorithm>
#include <array>
#include <memory>
#include <string>
#include <utility>

#include "log/apply/history_id.hpp"
#include "log/files/file_format.hpp"

namespace artillery::sim {

namespace {

/// The adapter makes the path absolute. The simulated disk knows only its last two parts.
std::string state_file_in(const std::filesystem::path& snapshot) {
  return (snapshot.parent_path().filename() / snapshot.filename() / "current").string();
}

std::string text_of(const hashed_state& state, std::size_t padding) {
  return std::to_string(state.index) + ' ' + std::to_string(state.hash) + ' ' + std::to_string(state.flaw) + ' ' +
         state.history + ' ' + std::string(padding, ' ');
}

hashed_state state_of(std::string_view text) {
  std::array<std::string, 4> words;
  for (std::string& each : words) {
    each = text.substr(0, text.find(' '));
    text.remove_prefix(each.size() + 1);
  }
  return {std::stoull(words[0]), std::stoull(words[1]), std::stoull(words[2]), words[3]};
}

}  // namespace

class hashing_database::frozen_state final : public replication::streamed_file {
public:
  frozen_state(std::string text, std::uint64_t& count) noexcept : text_{std::move(text)}, count_{++count} {}
  ~frozen_state() override { --count_; }

  std::uint64_t size() override { return text_.size(); }
  std::size_t read(std::uint64_t offset, std::span<std::byte> into) override {
    std::ranges::copy(as_bytes(text_).subspan(static_cast<std::size_t>(offset), into.size()), into.begin());
    return into.size();
  }

private:
  std::string text_;
  std::uint64_t& count_;
};

replication::disk_state_machine::opened hashing_database::open() {
  content_.throw_if_ill();
  if (has_failed_) static_cast<void>(content_.recover_after_exception());
  has_failed_ = false;
  const hashed_state& state = content_.state();
  const bool has_marker = state.index != 0 || !state.history.empty();
  return {has_marker ? replication::make_marker(state.index, state.history) : "", state.hash != 0};
}

void hashing_database::close() {
  if (streams_ != 0) checks_.fail(on_, "closes a database that still streams a snapshot");
}

void hashing_database::apply(std::span<const replication::committed_entry> entries, std::string_view marker,
                             std::vector<bytes>& results) {
  if (has_failed_) checks_.fail(on_, "passes entries to a database that has failed");
  // The marker is "m1-<index>-<history>-<checksum>".
  const std::string_view fields = marker.substr(3, marker.rfind('-') - 3);
  const std::uint64_t index = std::stoull(std::string{fields});
  has_failed_ = true;
  const hashed_state before = content_.state();
  try {
    content_.throw_if_ill();
    content_.apply(entries, results);
  } catch (...) {
    content_.store(before);  // one transaction
    throw;
  }
  has_failed_ = false;
  hashed_state next = content_.state();
  if (next.index + 1 == index) next = next.after({index, {}});  // a skip, or the entry of an adoption
  if (next.index != index) checks_.fail(on_, "stores a marker that does not fit the entries");
  next.history = fields.substr(fields.find('-') + 1);
  content_.store(next);
}

void hashing_database::save(const std::filesystem::path& snapshot, replication::save_context& context) {
  if (streams_ != 0) checks_.fail(on_, "saves a database that still streams a snapshot");
  const std::string text = text_of(content_.state(), on_.log.snapshot_padding);
  if (on_.log.resumes_applying) context.resume_applying();
  content_.fail_snapshot_if_ill();
  if (on_.log.streams) return context.stream("current", std::make_unique<frozen_state>(text, streams_));
  on_.directory.entries.files.append(state_file_in(snapshot), as_bytes(text));
}

void hashing_database::load(const std::filesystem::path& snapshot, replication::load_context& /*context*/) {
  content_.throw_if_ill();
  simulated_files& files = on_.directory.entries.files;
  const std::string name = state_file_in(snapshot);
  const hashed_state loaded = state_of(logs::read_file_part(files, name, 0, 300).text());
  if (on_.directory.entries.is_irreplaceable) checks_.fail(on_, "overwrites a database from elsewhere");
  const hashed_state& former = content_.state();
  if (former.index != 0 && logs::history_id::from_text(former.history).position_at(former.index).epoch == foreign_epoch)
    checks_.fail(on_, "overwrites a database of another history");
  content_.store(loaded);
}

}  // namespace artillery::sim
