// A node that submits entries to a machine that counts them, or that puts objects. All settings are the defaults.

#include <algorithm>
#include <asio/io_context.hpp>
#include <asio/posix/stream_descriptor.hpp>
#include <atomic>
#include <chrono>
#include <cstddef>
#include <cstdint>
#include <iostream>
#include <optional>
#include <span>
#include <stdexcept>
#include <string>
#include <string_view>
#include <system_error>
#include <utility>
#include <vector>

#include "../../random_values.hpp"
#include "artillery/chains.hpp"
#include "artillery/node.hpp"
#include "artillery/replication/replicated_log.hpp"
#include "counting_database.hpp"
#include "member_load.hpp"

namespace {

namespace replication = artillery::replication;

/// With `padding_mib`, it stands for an engine on disk: its snapshot has so many generated MiB, which it checks.
class entry_counter final : public replication::state_machine {
public:
  explicit entry_counter(std::uint64_t padding_mib) noexcept : padding_mib_{padding_mib} {}

  void apply(std::span<const replication::committed_entry> entries, std::vector<artillery::bytes>& results) override {
    count_ += entries.size();
    if (count_ != entries.back().index) peers::fail_member("apply", "the count is not the index");
    results.resize(entries.size());
  }
  std::uint64_t last_applied() override { return count_; }
  bool sync() override { return padding_mib_ > 0; }

  void write_snapshot(replication::snapshot_writer& out) override {
    const std::uint64_t count = count_;
    out.resume_applying();
    for (std::uint64_t i = 0; i < padding_mib_; ++i) out.write_text(padding(count + i));
    out.write_text(std::to_string(count));
  }
  void load_snapshot(std::uint64_t index, replication::snapshot_reader& in) override {
    std::string part = padding(0);
    for (std::uint64_t i = 0; i < padding_mib_; ++i) {
      if (in.read(std::as_writable_bytes(std::span{part})) != part.size() || part != padding(index + i))
        peers::fail_member("load_snapshot", "it has other bytes than were written");
    }
    count_ = std::stoull(in.read_text());
  }

private:
  static std::string padding(std::uint64_t number) {
    std::string part = std::to_string(number);
    part.resize(std::size_t{1} << 20U, part.back());
    return part;
  }

  const std::uint64_t padding_mib_;
  std::atomic<std::uint64_t> count_{0};
};

bool is_placed(const artillery::chains::chain_status& chain) {
  return chain.copies == 3 && !chain.wanted.empty() && chain.view.replicas.front().id.node == chain.wanted.front();
}

class log_member {
public:
  /// Without a log, each write is a put.
  log_member(artillery::node_config config, bool has_log, std::uint64_t padding_mib)
      : machine_{padding_mib}, node_{context_.get_executor(), std::move(config)} {
    if (has_log) log_.emplace(node_, machine_);
  }

  /// Starts a log for a `disk_state_machine` in this folder.
  void use_database(const std::string& folder) { log_.emplace(node_, database_.emplace(folder)); }

  /// Makes this member a candidate: it writes only while it leads, and in its term.
  void campaign() {
    load_.set_role(peers::member_role::candidate);
    log_->async_lead([this](std::error_code error, std::uint64_t term) {
      if (error) peers::fail_member("async_lead", error.message());
      options_.term = term;
      load_.set_role(peers::member_role::writer);
      submit(load_.begin_writes());
    });
  }

  void run() {
    node_.async_run([](std::error_code error) { peers::fail_member("the node", error.message()); });
    if (log_) log_->async_run([this](std::error_code) { peers::fail_member("the log", log_->status().problem); });
    when_readable(commands_, &log_member::obey);
    when_readable(pace_, &log_member::submit_paced);
    context_.run();
  }

private:
  void when_readable(asio::posix::stream_descriptor& source, void (log_member::*handle)()) {
    source.async_wait(asio::posix::descriptor_base::wait_read, [this, &source, handle](std::error_code error) {
      if (error) peers::fail_member("waiting for input", error.message());
      (this->*handle)();
      when_readable(source, handle);
    });
  }

  void obey() {
    load_.read_command();
    if (load_.role() == peers::member_role::resigning) hand_over();
    answer();
    submit(load_.begin_writes());
    read();
  }

  /// The call that takes it copies it.
  [[nodiscard]] std::string_view next_entry() const { return bench::random_value(load_.size()); }

  std::size_t place_in(const replication::view& chain) const {
    const auto own = std::ranges::find(chain.replicas, node_.self().id, [](const auto& each) { return each.id.node; });
    return static_cast<std::size_t>(own - chain.replicas.begin());
  }

  /// The successor is the next replica; after the tail, the head.
  void hand_over() {
    load_.set_role(peers::member_role::candidate);
    const replication::view chain = node_.chain().value_or(replication::view{});
    const artillery::node_id successor = chain.replicas.at((place_in(chain) + 1) % 3).id.node;
    log_->async_resign(options_.term, successor, [this](std::error_code error) {
      if (error) peers::fail_member("async_resign", error.message());
      campaign();
    });
  }

  void answer() {
    const replication::view chain = node_.chain().value_or(replication::view{});
    const std::uint64_t place = place_in(chain);
    bool is_ready = place < 3 && chain.replicas.size() == 3;
    std::uint64_t epochs = chain.epoch;
    for (const auto& each : artillery::chains::status_of(node_).chains) {
      is_ready = is_ready && is_placed(each);
      epochs += each.view.epoch;
    }
    if (!log_) return load_.answer({{"ready", is_ready}, {"epoch", epochs}, {"place", place}});
    const replication::log_status status = log_->status();
    load_.answer({{"ready", is_ready && status.state == replication::machine_state::complete},
                  {"epoch", epochs},
                  {"place", place},
                  {"count", applied()},
                  {"first", status.first},
                  {"loaded", status.snapshots_loaded}});
  }

  std::uint64_t applied() { return database_ ? database_->count() : machine_.last_applied(); }

  void submit_paced() { submit(load_.begin_paced_writes()); }
  void submit(std::uint64_t count) {
    for (; count > 0; --count) log_ ? submit_entry() : put();
  }
  void submit_entry() {
    log_->async_submit(next_entry(), options_, [this](std::error_code error, const replication::submit_result& result) {
      if (error || !result.value) peers::fail_member("async_submit", error.message() + ' ' + result.problem);
      end_write();
    });
  }
  void put() {
    constexpr std::uint64_t keys = 1000;
    node_.async_put("key:" + std::to_string(keys + puts_++ % keys), next_entry(),
                    [this](std::error_code error, const auto&) {
                      if (error) peers::fail_member("async_put", error.message());
                      end_write();
                    });
  }
  void end_write() {
    load_.end_write();
    submit(load_.begin_writes());
  }

  void read() {
    for (auto left = load_.begin_reads(); left > 0; --left) {
      if (!log_) peers::fail_member("a read", "only a member with a log reads");
      log_->async_barrier([this](std::error_code error, std::uint64_t /*index*/) {
        if (error) peers::fail_member("async_barrier", error.message());
        load_.end_read(applied());
        read();
      });
    }
  }

  replication::submit_options options_;
  std::uint64_t puts_ = 0;
  peers::member_load load_;
  asio::io_context context_{1};
  asio::posix::stream_descriptor commands_{context_, STDIN_FILENO};
  asio::posix::stream_descriptor pace_{context_, load_.pace()};
  entry_counter machine_;
  std::optional<peers::counting_database> database_;
  artillery::node node_;
  std::optional<replication::replicated_log> log_;
};

}  // namespace

int main(int count, char** words) try {
  const std::string variant = count < 5 ? "" : words[1];
  const bool has_terms = variant == "terms";
  const bool has_log = has_terms || variant.starts_with("log=");
  const bool has_database = variant == "database";
  if (!has_log && !has_database && !variant.starts_with("puts="))
    throw std::invalid_argument{
        "expected log=PADDING_MIB|terms|database|puts=CHAINS DIRECTORY OWN_ADDRESS ALL_ADDRESSES..."};
  const std::size_t number = has_terms || has_database ? 0 : std::stoul(variant.substr(variant.find('=') + 1));
  artillery::node_config config;
  if (!has_log && number > 1) config.chains = artillery::chains::layout({.count = number});
  config.directory = words[2];
  config.bind = artillery::parse_endpoint(words[3]).value();
  for (int i = 4; i < count; ++i) config.seeds.push_back(artillery::parse_endpoint(words[i]).value());
  std::erase(config.seeds, config.bind);
  config.expect = 3;
  config.log = [](artillery::log_level level, std::string_view component, std::string_view message) {
    if (level == artillery::log_level::debug) return;
    const auto now = artillery::clock::now().time_since_epoch() / std::chrono::milliseconds{1};
    std::cerr << now << " ms " << component << ": " << message << '\n';
  };
  log_member member{std::move(config), has_log, has_log ? number : 0};
  if (has_database) member.use_database(std::string{words[2]} + "/database");
  if (has_terms) member.campaign();
  member.run();
} catch (const std::exception& failed) {
  peers::fail_member("the member", failed.what());
}
