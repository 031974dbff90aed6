#include "worlds/views/view_users.hpp"

#include <chrono>

#include "worlds/chain/chain_load.hpp"
#include "worlds/views/view_histories.hpp"

namespace artillery::sim {
namespace {

constexpr std::uint64_t order_searched_one_in = 4;

class plain_users final : public view_users {
public:
  plain_users(world& in, const chain_swarm& swarm, const run_options& options, std::uint64_t first_block,
              std::uint64_t seed)
      : world_{in},
        swarm_{swarm},
        is_searched_{seed % order_searched_one_in == 0},
        load_{in, swarm, options, first_block, is_searched_, seed} {}

  void begin(std::vector<host> replicas, std::vector<host> clients) override {
    load_.begin(std::move(replicas), std::move(clients));
  }
  std::unique_ptr<client_program> client(std::size_t index, std::uint64_t seed, client_program::ended on_end) override {
    return load_.client(index, seed, std::move(on_end));
  }
  replica_callers callers() override { return load_.callers(); }
  void client_crashed(std::size_t index) override { load_.client_crashed(index); }
  void replica_crashed(std::size_t replica) override { load_.replica_crashed(replica); }
  void replica_is_back(std::size_t replica) override { load_.replica_is_back(replica); }
  [[nodiscard]] bool ended() const override { return load_.ended(); }
  [[nodiscard]] const std::optional<std::string>& fault() const override { return load_.fault(); }
  [[nodiscard]] std::uint64_t blocks() const override { return load_.blocks(); }

  /// A healed chain must serve a client that knows only the addresses of its nodes. If others end the client's session,
  /// as happens where few sessions are allowed, the outcome of its write is unknown, and it writes again.
  std::optional<std::string> finish(const healed_chain& chain) override {
    using replication::request_id;
    std::optional<std::error_code> answer;
    const host writer = world_.add(
        endpoint::v4(10, 0, 2, 0, 9000),
        std::make_unique<client_program>(
            swarm_.client, chain.next_seed(), [](request_id, std::error_code, const replication::read_result&) {},
            [&](request_id, std::error_code error, const replication::write_result&) { answer = error; }));
    const time_point until = world_.now() + std::chrono::seconds{20};
    request_id request = 0;
    bool goes_on = true;
    do {
      answer.reset();
      world_.call(writer, [until, number = ++request](program& p, time_point now, network_effects& out) {
        const auto last = replication::write::put(bytes{"z"}, bytes{"the last one"});
        static_cast<client_program&>(p).write(number, last, until, now, out);
      });
      goes_on = chain.run(std::chrono::seconds{25}, [&] { return answer.has_value(); });
    } while (answer == errc::outcome_unknown && world_.now() < until && goes_on);
    const bool is_written = answer && !*answer;
    world_.crash(writer);
    if (!is_written && goes_on) return "a healed chain takes no writes";
    return std::nullopt;
  }

  std::optional<std::string> check(const view_observer& observer, chain_figures& figures) override {
    return check_view_histories(observer, load_, is_searched_ ? static_cast<std::size_t>(swarm_.keys) : 0, figures);
  }

  counters count(chain_figures& figures) const override {
    figures.reads_cancelled = load_.cancelled();
    figures.tries_sent_on = load_.asked_after_try();
    figures.void_tokens = load_.void_tokens();
    figures.values_refused = load_.values_refused();
    figures.whole_series = load_.series().whole();
    figures.partial_series = load_.series().partial();
    counters all = figures.all(load_.seen(), world_.counters());
    all.emplace_back("backups", load_.backups().size());
    return all;
  }

private:
  world& world_;
  const chain_swarm& swarm_;
  bool is_searched_;
  chain_load load_;
};

}  // namespace

std::unique_ptr<view_users> make_plain_users(world& in, const view_swarm& swarm, const run_options& options,
                                             std::uint64_t first_block, std::uint64_t seed) {
  return std::make_unique<plain_users>(in, swarm.chain, options, first_block, seed);
}

}  // namespace artillery::sim
