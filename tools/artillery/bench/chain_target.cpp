#include "bench/chain_target.hpp"

#include <asio/detached.hpp>
#include <deque>
#include <utility>

#include "exit_code.hpp"
#include "notation.hpp"

namespace tool::bench {

namespace {

namespace replication = artillery::replication;

constexpr std::chrono::seconds chain_contact_timeout{5};
/// A read at the head or the tail is retried after this time, since another replica may have that place now.
constexpr artillery::duration place_timeout = std::chrono::milliseconds{500};

std::string explain_chain_timeout(artillery::duration timeout) {
  return "the chain did not complete an operation within " + to_text(timeout) +
         " (--timeout): see `artillery status` and the agents' logs. A chain also refuses writes while it is full "
         "(--memory-max)";
}

/// What the requests of all clients have in common.
struct chain_requests {
  run_scope scope;
  artillery::bytes scan_end;
  replication::consistency level;
  read_place read_at;
  replication::read_options reading;
  bool retries_reads = read_at != read_place::any;
};

/// `Native` is the library's client of one chain, or of many.
template <class Native>
class chain_client final : public client {
public:
  chain_client(Native& native, const chain_requests& common) : native_{native}, common_{common} {}

  void read(std::string_view key, reply_handler& then) override {
    native_.async_read(artillery::bytes{key}, common_.level, common_.reading,
                       [this, key, &then](std::error_code error, const replication::read_result& result) {
                         if (is_retried(error)) return read(key, then);
                         complete(then, error, result.found() ? 1 : 0);
                       });
  }
  void insert(std::string_view key, std::string_view value, reply_handler& then) override { update(key, value, then); }
  void update(std::string_view key, std::string_view value, reply_handler& then) override {
    const artillery::bytes& values = common_.scope.values;
    const auto offset = static_cast<std::size_t>(value.data() - values.text().data());
    write(replication::write::put(key, values.slice(offset, value.size())), then);
  }
  void scan(std::string_view first, std::size_t count, reply_handler& then) override {
    scan_page({first, count}, then);
  }
  void erase(std::string_view key, reply_handler& then) override { write(replication::write::erase(key), then); }

private:
  struct scan_state {
    std::string_view first;
    std::size_t wanted = 0;
    std::size_t found = 0;
    artillery::bytes cursor{};
  };

  /// A page has a limit in bytes, so a scan of large values needs several.
  void scan_page(const scan_state& state, reply_handler& then) {
    const auto page = replication::scan_options{}.limit(state.wanted - state.found).cursor(state.cursor);
    native_.async_scan(replication::key_range{state.first, common_.scan_end}, common_.level, page, common_.reading,
                       [this, state, &then](std::error_code error, const replication::objects_result& result) {
                         if (is_retried(error)) return scan_page(state, then);
                         const std::size_t found = state.found + result.objects.size();
                         if (error || found >= state.wanted || result.cursor.empty())
                           return complete(then, error, found);
                         scan_page({state.first, state.wanted, found, result.cursor}, then);
                       });
  }

  void write(replication::write change, reply_handler& then) {
    native_.async_write(
        std::move(change), replication::write_options{common_.scope.timeout},
        [this, &then](std::error_code error, const replication::write_result&) { complete(then, error, 0); });
  }

  [[nodiscard]] bool is_retried(std::error_code error) const {
    return common_.retries_reads && error == artillery::errc::timed_out;
  }

  void complete(reply_handler& then, std::error_code error, std::size_t records) const {
    using artillery::errc;
    if (!error) return then.succeeded(records);
    if (error == errc::too_large)
      return then.failed("the chain refuses values of " + to_size_text(common_.scope.value_size_max) +
                         ": lower --value-size, or raise the agents' --value-size-max");
    if (error == errc::timed_out || error == errc::outcome_unknown)
      return then.failed(explain_chain_timeout(common_.scope.timeout));
    then.failed("an operation failed: " + error.message());
  }

  Native& native_;
  const chain_requests& common_;
};

class chain_target final : public target {
public:
  chain_target(asio::io_context& io, chain_location at, replication::client_options options, chain_requests common)
      : io_{io}, at_{std::move(at)}, options_{std::move(options)}, common_{std::move(common)} {}

  [[nodiscard]] std::unique_ptr<client> connect(std::uint64_t /*number*/) override {
    if (!at_.many) return start(clients_of_one_.emplace_back(io_.get_executor(), at_.chain, options_));
    artillery::chains::client_config many = *at_.many;
    many.log = options_.log;
    many.keys = options_.keys;
    return start(clients_of_many_.emplace_back(io_.get_executor(), std::move(many)));
  }

  [[nodiscard]] system_description describe() const override {
    if (at_.many) return describe(at_.state);
    const std::size_t replicas = view_.replicas.size();
    replica_disks::chain nodes;
    for (const replication::member& each : view_.replicas) nodes.push_back(artillery::to_string(each.id.node));
    return describe({replicas, replicas, view_.storage != replication::storage_mode::memory, view_.epoch, {nodes}});
  }

  [[nodiscard]] system_description survey() const override { return describe(at_.ask_state(disks_)); }
  [[nodiscard]] target_limits limits() const override { return at_.limits; }

  bool refresh() override {
    const std::uint64_t before = view_.epoch;
    for (const replication::client& each : clients_of_one_) {
      if (replication::view known = each.view(); known.epoch > view_.epoch) view_ = std::move(known);
    }
    if (view_.epoch == before) return false;
    if (common_.read_at != read_place::any) {
      const auto& replica = common_.read_at == read_place::head ? view_.replicas.front() : view_.replicas.back();
      common_.reading.where(replication::routing::to(replica.id.node)).timeout(place_timeout);
    }
    return true;
  }

  void stop_retries() override { common_.retries_reads = false; }

  [[nodiscard]] std::string explain_timeout(artillery::duration timeout) const override {
    return explain_chain_timeout(timeout);
  }

private:
  [[nodiscard]] system_description describe(const chain_state& state) const {
    const std::string count = std::to_string(state.replicas);
    std::string writers = state.replicas == 1 ? "the only replica" : "all " + count + " replicas";
    if (state.replicas != state.replicas_most) writers = "all replicas of their chain, at least " + count + ',';
    const std::string level = to_text(common_.level);
    const std::string place{read_place_names.at(static_cast<std::size_t>(common_.read_at))};
    system_description system{.name = "artillery",
                              .version = at_.version,
                              .guarantees = {},
                              .replicas = state.replicas,
                              .epoch = at_.many ? 0 : state.epoch_sum,
                              .chains = at_.many ? at_.many->count : 0,
                              .changes = state.epoch_sum,
                              .may_miss = level != "strong",
                              .synced_replicas = 0,
                              .memory_file_system = at_.memory_file_system};
    const std::string storage = state.is_durable ? disks_.describe(state.holders, system) : " from memory";
    if (writers.ends_with(',') && storage.starts_with(',')) writers.pop_back();
    system.guarantees = "Writes are acknowledged by " + writers + storage + ". Reads are " +
                        (level == "strong" ? "linearizable" : level) +
                        (common_.read_at == read_place::any ? ", at any replica." : ", at the " + place + '.') +
                        (at_.many ? " Chains: " + std::to_string(at_.many->count) + '.' : "") +
                        (options_.keys ? " Traffic is encrypted." : "");
    return system;
  }

  template <class Native>
  std::unique_ptr<client> start(Native& native) {
    native.async_run(asio::detached);
    if (!is_reached_) {
      native.async_read(
          artillery::bytes{common_.scope.prefix}, common_.level, replication::read_options{chain_contact_timeout},
          [this](std::error_code error, const replication::read_result&) { is_reached_ = is_reached_ || !error; });
      await_contact();
    }
    return std::make_unique<chain_client<Native>>(native, common_);
  }

  /// Waits for the first view of the chain, or for the reply to the first read.
  void await_contact() {
    const artillery::time_point deadline = artillery::clock::now() + chain_contact_timeout;
    while (!refresh() && !is_reached_) {
      if (artillery::clock::now() >= deadline)
        throw failure{exit_code::failed,
                      "no replica of the chain answers. If the agents have a key, give the same with --key. Otherwise "
                      "see `artillery status`"};
      io_.run_one_for(std::chrono::milliseconds{20});
    }
    is_reached_ = true;
  }

  asio::io_context& io_;
  chain_location at_;
  mutable replica_disks disks_ = at_.disks;  // surveys update it, between the phases
  replication::client_options options_;
  chain_requests common_;
  std::deque<replication::client> clients_of_one_;
  std::deque<artillery::chains::client> clients_of_many_;
  replication::view view_;
  bool is_reached_ = false;
};

}  // namespace

std::unique_ptr<target> open_chain(asio::io_context& io, chain_location at, replication::client_options options,
                                   const bench_options& wanted, const run_scope& scope) {
  return std::make_unique<chain_target>(
      io, std::move(at), std::move(options),
      chain_requests{scope, replication::key_range::prefix(scope.prefix).to(), wanted.consistency, wanted.read_at,
                     replication::read_options{scope.timeout}});
}

}  // namespace tool::bench
