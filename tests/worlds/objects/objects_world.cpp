#include "worlds/objects/objects_world.hpp"

#include <algorithm>
#include <chrono>
#include <map>
#include <memory>
#include <utility>

#include "worlds/objects/objects_load.hpp"
#include "worlds/objects/piece_checks.hpp"
#include "worlds/slewed_clock.hpp"
#include "worlds/views/view_histories.hpp"
#include "worlds/views/view_world.hpp"

namespace artillery::sim {
namespace {

using namespace std::chrono_literals;

/// Time for which a chain keeps the pieces of an abandoned upload, or of a large value that was overwritten.
constexpr duration pieces_last = 30s;
/// Time in which a healed chain must answer a call. It is shorter than a replica holds the query of a watch.
constexpr duration last_call_patience = 20s;

class objects_users final : public view_users {
public:
  objects_users(world& in, const chain_swarm& swarm, const objects_mix& mix, const run_options& options,
                std::uint64_t first_block, std::uint64_t seed)
      : world_{in}, swarm_{swarm}, mix_{mix}, load_{in, swarm, mix, options, first_block, seed} {
    if (swarm.has_slew) load_.seen().drift_ppm = chrony_slew_ppm;
  }

  void begin(std::vector<host> replicas, std::vector<host> clients) override {
    load_.begin(clients);
    for (const chain_swarm::backup_wish& each : swarm_.backups) {
      world_.schedule(world_.now() + each.at, [this, at = replicas[each.replica % replicas.size()]] { back_up(at); });
    }
  }
  std::unique_ptr<client_program> client(std::size_t /*index*/, std::uint64_t seed,
                                         client_program::ended on_end) override {
    return load_.client(seed, std::move(on_end));
  }
  replica_callers callers() override { return {}; }
  void client_crashed(std::size_t index) override { load_.client_crashed(index); }
  [[nodiscard]] bool ended() const override { return load_.ended(); }
  [[nodiscard]] const std::optional<std::string>& fault() const override { return load_.fault(); }
  [[nodiscard]] std::uint64_t blocks() const override { return load_.blocks(); }

  void observe(const replica_program& replica) override {
    const replication::version last = replica.core().log().last();
    if (made_at_.try_emplace(last, world_.now()).second || last == made_at_.rbegin()->first) {
      newest_objects_ = replica.share_objects();
    }
  }

  std::optional<std::string> finish(const healed_chain& chain) override {
    load_.watchers().calm_down();
    load_.seen().calm_from = world_.now();
    const duration longest = std::max(mix_.lifetime_max, objects_mix::session_time_min);
    const duration expiry_takes = longest + load_.seen().late_max + 100ms;
    const auto is_clean = [this] { return !has_reserved_objects(); };
    // Large values must outlast the deadlines of their uploads.
    const duration at_head = mix_.has_uploads ? pieces_last + expiry_takes : expiry_takes;
    const bool goes_on = chain.run(swarm_.has_slew ? at_head * 12 / 11 : at_head, is_clean);
    load_.seen().ended_at = world_.now();
    if (!goes_on) return std::nullopt;

    if (!call_until_answered(chain, {{.what = objects_call::kind::erase_range}, replication::range_erasure{}}))
      return last_fault_;
    // Every watch has a key of this transaction in its range.
    objects_call everything{.what = objects_call::kind::transaction};
    for (const std::string_view key : simulated_keys) everything.changes.put(bytes{std::string{key}}, bytes{"last"});
    if (!call_until_answered(chain, {everything, everything.changes})) return last_fault_;
    const std::uint64_t written = load_.seen().calls.back().position.seq;
    if (!chain.run(last_call_patience, [&] { return load_.watchers().have_reached(written); })) return std::nullopt;
    if (!load_.watchers().have_reached(written)) return "a watch of a healed chain does not catch up";

    if (!chain.run(expiry_takes, is_clean)) return std::nullopt;
    if (has_reserved_objects()) last_fault_ = "reserved objects are left when nothing can expire any more";
    return std::nullopt;  // the judge may know the cause
  }

  std::optional<std::string> check(const view_observer& observer, chain_figures& /*figures*/) override {
    journal committed;
    if (auto fault = observer.committed_log(committed)) return fault;
    if (auto fault = check_pieces(committed)) return fault;
    for (const made_backup& each : backups_) {
      if (auto fault = check_backup(each, {}, committed)) return fault;
    }
    for (const applied_effect& each : committed) {
      if (each.key.starts_with(replication::reserved_prefix)) continue;
      replication::change made{.key = bytes{each.key}, .version = each.version};
      if (!each.erased) made.value = bytes{each.value};
      const auto seen = made_at_.lower_bound(each.version);
      load_.seen().log.push_back({std::move(made), seen == made_at_.end() ? world_.now() : seen->second});
    }
    verdict_ = judge_objects(load_.seen());
    return verdict_.violation ? verdict_.violation : last_fault_;
  }

  counters count(chain_figures& figures) const override {
    using kind = objects_call::kind;
    const std::vector<objects_call>& calls = load_.seen().calls;
    const auto answered = [&](const auto& counts) {
      return static_cast<std::uint64_t>(std::count_if(calls.begin(), calls.end(), [&](const objects_call& each) {
        return each.came_to == objects_call::outcome::answered && counts(each);
      }));
    };
    const auto done = [&](kind what) {
      return answered([what](const objects_call& each) { return each.what == what && !each.refusal; });
    };
    counters all{{"operations", verdict_.writes + verdict_.reads},
                 {"transactions", done(kind::transaction)},
                 {"commands", done(kind::command)},
                 {"range_erasures", done(kind::erase_range)},
                 {"sessions", done(kind::open_session)},
                 {"uploads", done(kind::finish_upload)},
                 {"pages", done(kind::scan)},
                 {"later_pages", answered([](const objects_call& each) { return each.last_key.has_value(); })},
                 {"refusals", answered([](const objects_call& each) { return static_cast<bool>(each.refusal); })},
                 {"unknown_applied", verdict_.unknown_applied},
                 {"expired", verdict_.expired},
                 {"changes_watched", verdict_.changes_watched},
                 {"watches_compacted", load_.watchers().compactions()},
                 {"backups", backups_.size()}};
    for (auto& each : figures.all({}, world_.counters())) {
      if (each.first != "operations") all.push_back(std::move(each));
    }
    return all;
  }

private:
  void back_up(host replica) {
    world_.call(replica, [this, asked_at = world_.now()](program& p, time_point now, network_effects& out) {
      const auto done = [this, asked_at](restored_backup whole) { backups_.push_back({asked_at, std::move(whole)}); };
      static_cast<replica_program&>(p).back_up(done, now, out);
    });
  }

  /// Returns false if the run must end.
  bool call_until_answered(const healed_chain& chain, const drawn_call& what) {
    for (const time_point until = world_.now() + last_call_patience; world_.now() < until;) {
      load_.send_last(what);
      if (!chain.run(last_call_patience, [this] { return load_.ended(); })) return false;
      if (load_.ended() && load_.seen().calls.back().came_to == objects_call::outcome::answered) return true;
    }
    last_fault_ = "a healed chain takes no writes";
    return false;
  }

  /// Whether the newest record leaves any reserved object besides the chain's clock.
  [[nodiscard]] bool has_reserved_objects() {
    const replication::version newest = made_at_.rbegin()->first;
    if (counted_at_ != newest) {
      const auto reserved = replication::key_range::prefix(bytes{std::string{replication::reserved_prefix}});
      const auto found = newest_objects_->scan(reserved, replication::key_order::ascending, newest_objects_->size());
      reserved_ = std::count_if(found.begin(), found.end(),
                                [](const replication::object& each) { return each.newest.value.has_value(); });
      counted_at_ = newest;
    }
    return reserved_ > 1;
  }

  world& world_;
  const chain_swarm& swarm_;
  objects_mix mix_;
  objects_load load_;
  std::vector<made_backup> backups_;
  std::map<replication::version, time_point> made_at_;  // when a record was first the last one of any replica
  std::shared_ptr<const chain_store> newest_objects_;   // of a replica with the newest record
  std::optional<replication::version> counted_at_;
  std::ptrdiff_t reserved_ = 0;
  std::optional<std::string> last_fault_;
  objects_verdict verdict_;
};

}  // namespace

run_result run_objects(std::uint64_t seed, const run_options& options, const objects_swarm& swarm) {
  const auto make_users = [&swarm](world& in, const view_swarm& views, const run_options& given,
                                   std::uint64_t first_block, std::uint64_t users_seed) {
    return std::make_unique<objects_users>(in, views.chain, swarm.mix, given, first_block, users_seed);
  };
  return run_views(seed, options, swarm.views, make_users);
}

run_result run_objects_seed(std::uint64_t seed, const run_options& options) {
  return run_objects(seed, options, draw_objects_swarm(seed, options));
}

}  // namespace artillery::sim
