#pragma once

#include <atomic>
#include <filesystem>
#include <fstream>
#include <functional>
#include <iterator>
#include <map>
#include <string>

#include "artillery/replication/disk_state_machine.hpp"
#include "node/storing_nodes.hpp"
#include "replication/io/running_log.hpp"

namespace engine_tests {

namespace fs = std::filesystem;
using namespace log_tests;

inline std::string text_of(const fs::path& file) {
  std::string text(fs::exists(file) ? fs::file_size(file) : 0, ' ');
  std::ifstream{file}.read(text.data(), std::ssize(text));
  return text;
}

inline void replace_file(const fs::path& file, const std::string& text) {
  fs::create_directories(file.parent_path());
  std::ofstream{file.string() + ".new"} << text;
  fs::rename(file.string() + ".new", file);
}

inline std::map<fs::path, std::string> files_in(const fs::path& directory) {
  std::map<fs::path, std::string> all;
  for (const auto& each : fs::recursive_directory_iterator{directory})
    all[each] = each.is_directory() ? "" : text_of(each);
  return all;
}

/// A database of one file, "<marker>\n<all entries>", which each write replaces. It is copied while it is closed.
class file_engine : public disk_state_machine {
public:
  enum class layout { owns_directory, shares_directory };

  explicit file_engine(const fs::path& path, layout kind = layout::owns_directory)
      : disk_state_machine{kind == layout::owns_directory ? path : fs::path{}}, file_{path / "rows.table"} {}

  opened open() override {
    if (fails_to_open) throw std::runtime_error{"cannot open"};
    const std::string all = text_of(file_);
    rows_ = all.substr(all.find('\n') + 1);
    return {all.substr(0, all.find('\n')), !rows_.empty()};
  }
  void close() override { rows_ = "closed"; }
  void apply(std::span<const committed_entry> entries, std::string_view marker, std::vector<bytes>& results) override {
    if (fails_to_apply) throw std::runtime_error{"cannot write"};
    const auto has_no_effect = lock_for_reading();
    const std::lock_guard guard{mutex_};
    results = {};
    for (const committed_entry& each : entries)
      results.emplace_back(std::to_string((rows_ += each.data.text()).size()));
    replace_file(file_, std::string{marker} + '\n' + rows_);
  }
  void sync() override {}
  void save(const fs::path& snapshot, save_context& context) override {
    context.close_database();
    if (in_save) in_save();
    context.copy_directory(file_.parent_path(), snapshot, {".table"});
  }
  void load(const fs::path& snapshot, load_context& context) override {
    if (directory().empty()) return replace_file(file_, text_of(snapshot / "rows.table"));
    context.copy_directory(snapshot, context.target(), {".table"});
  }
  std::optional<std::uint64_t> digest(digest_context& /*context*/) override { return std::hash<std::string>{}(rows()); }

  [[nodiscard]] std::string rows() const {
    const auto lock = lock_for_reading();
    const std::lock_guard guard{mutex_};
    return rows_;
  }

  std::atomic<bool> fails_to_open = false;
  std::atomic<bool> fails_to_apply = false;
  std::function<void()> in_save;

protected:
  fs::path file_;

private:
  mutable std::mutex mutex_;
  std::string rows_;
};

/// Starts a node like `storing_nodes::start`.
inline node_world::watched& start_with_snapshots_in(const std::string& snapshots, node_world::storing_nodes& of,
                                                    const std::string& name, std::size_t expect) {
  node_config config = of.all.config(expect);
  config.name = name;
  config.directory = of.folder(name);
  config.snapshot_directory = snapshots;
  return of.all.start(config);
}

/// An engine and its log.
template <class Engine>
struct running {
  running(node_world::storing_nodes& of, artillery::node& at, const fs::path& path,
          const log_config& config = small_log, const std::function<void(Engine&)>& prepare = {})
      : nodes{of}, engine{path}, log{at, engine, config} {
    if (prepare) prepare(engine);
    log.async_run(ended);
  }

  void write(const std::string& entry) {
    const log_answer<submit_result> done{nodes.all.context};
    log.async_submit(entry, 50s, done);
    done.result();
  }
  /// Writes until the journal lacks the first entries.
  void write_past_trim() {
    while (log.status().first == 1) write(std::string(500, 'x'));
  }
  std::string read() {
    const log_answer<std::uint64_t> passed{nodes.all.context};
    log.async_barrier(50s, passed);
    passed.result();
    return engine.rows();
  }
  std::error_code snapshot() {
    const log_answer<std::uint64_t> done{nodes.all.context};
    log.async_snapshot(done);
    return done.error();
  }
  std::error_code back_up(artillery::node& at, const std::string& file) {
    const auto [error, made] = nodes.all.result_of<backup_info>([&](auto done) { at.async_back_up(file, done); });
    UNSCOPED_INFO(made.problem);
    return error;
  }
  bool reports(const std::string& text) {
    return nodes.all.until([&] { return log.status().problem.find(text) != std::string::npos; });
  }
  std::string refusal(errc expected) {
    CHECK(ended.error() == expected);
    return log.status().problem;
  }

  node_world::storing_nodes& nodes;
  log_answer<> ended{nodes.all.context};
  Engine engine;
  replicated_log log;
};
using running_engine = running<file_engine>;

}  // namespace engine_tests
