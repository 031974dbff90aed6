#include "worlds/chains/routed_users.hpp"

#include <algorithm>
#include <chrono>
#include <memory>
#include <set>
#include <utility>

#include "artillery/replication/slots.hpp"
#include "replication/model/reserved.hpp"
#include "worlds/nodes/node_load.hpp"
#include "worlds/nodes/node_process.hpp"

namespace artillery::sim {

namespace {

constexpr duration routed_interval = std::chrono::milliseconds{500};

}  // namespace

routed_users::routed_users(const chains_site& site, detail::random random) : site_{site}, random_{random} {
  tick();
}

void routed_users::tick() {
  site_.world.schedule(site_.world.now() + routed_interval, [this] { tick(); });
  std::vector<machine>& all = site_.cluster.machines();
  machine& at = all[static_cast<std::size_t>(random_.below(all.size()))];
  if (at.process == nullptr || site_.config.count == 1) return;
  random_.chance(1, 5) ? write_astray(at) : ask_page(at);
}

// --- M1 ---

void routed_users::write_astray(machine& at) {
  const std::string key = "astray/" + std::to_string(random_.below(1000));
  const std::size_t count = site_.config.count;
  at.process->call(
      [&key](client_program& client, replication::request_id id, time_point now, network_effects& out) {
        client.write(id, replication::write::put(bytes{key}, "x"), now + routed_interval, now, out);
      },
      [this](const call_answer& answer) {
        if (!answer.error) site_.cluster.checks().fail("M1: a chain accepts a key of another one");
        if (answer.error == errc::invalid_argument || answer.error == errc::cross_slot) ++refusals_;
      },
      (replication::chain_share::of_key(key, count).index + 1) % count);
}

void routed_users::check_stores() const {
  for (const machine& at : site_.cluster.machines()) {
    for (std::size_t chain = 0; chain < site_.config.count && at.process != nullptr; ++chain) {
      const replica_program* const own = at.process->replica(chain);
      if (own == nullptr) continue;
      for (const auto& each : own->objects().scan({}, replication::key_order{}, own->objects().size())) {
        const std::string_view key = each.key.text();
        if (!replication::is_reserved(key) && !replication::chain_share{chain, site_.config.count}.holds(key))
          site_.cluster.checks().fail("M1: chain " + std::to_string(chain) + " holds " + std::string{key});
      }
    }
  }
}

// --- M4 ---

void routed_users::ask_page(machine& at) {
  if (!last_key_) {
    scan_ = {.what = replication::query::kind::scan, .range = replication::key_range::prefix("once/")};
    scan_.page.limit(static_cast<std::size_t>(random_.between(2, 40)));
    scan_.page.reverse(random_.chance(1, 2));
  }
  ++attempt_;
  page_ = chains::merged_scan::begin(scan_, site_.config.count).value();
  epochs_.assign(site_.config.count, 0);
  ask_chains(at, site_.world.now());
}

void routed_users::ask_chains(machine& at, time_point asked_at) {
  const std::vector<std::size_t> asked = page_->asked();
  const auto answers = std::make_shared<std::vector<replication::query_result>>(asked.size());
  const auto missing = std::make_shared<std::size_t>(asked.size());
  for (std::size_t i = 0; i < asked.size(); ++i) {
    replication::query part = page_->question();
    // A replica may end a page before its limit.
    if (random_.chance(1, 4)) part.page.limit(static_cast<std::size_t>(random_.between(1, part.page.limit())));
    at.process->call(
        [&part](client_program& client, replication::request_id id, time_point now, network_effects& out) {
          client.query(id, part, replication::strong, {}, now + routed_interval, now, out);
        },
        [this, &at, answers, missing, i, attempt = attempt_, asked_at](const call_answer& answer) {
          if (answer.error || attempt != attempt_) return;
          (*answers)[i] = answer.query;
          epochs_[page_->asked()[i]] = answer.query.found.as_of.epoch;
          if (--*missing == 0) take_answers(at, std::move(*answers), asked_at);
        },
        asked[i]);
  }
}

void routed_users::take_answers(machine& at, std::vector<replication::query_result> answers, time_point asked_at) {
  if (const auto page = page_->take(std::move(answers))) return take_page(page->found, asked_at);
  // Later, since the client that has answered is still in its step.
  site_.world.schedule(site_.world.now(), [this, &at, attempt = attempt_, asked_at] {
    if (attempt == attempt_ && at.process != nullptr) ask_chains(at, asked_at);
  });
}

void routed_users::take_page(const replication::objects_result& page, time_point asked_at) {
  const bool ascends = scan_.page.order() == replication::key_order::ascending;
  const auto follows = [ascends](const std::string& key, const std::optional<std::string>& before) {
    return !before || (ascends ? key > *before : key < *before);
  };
  const std::optional<std::string> begin = last_key_;
  std::set<std::string> returned;
  for (const replication::entry& each : page.objects) {
    const std::string key{each.key.text()};
    if (!follows(key, last_key_)) site_.cluster.checks().fail("M4: a scan returns " + key + " twice, or out of order");
    last_key_ = key;
    returned.insert(key);
  }
  for (std::size_t chain = 0; chain < epochs_.size() && !site_.checks.is_table_lost(); ++chain) {
    node_checks& checks = site_.cluster.checks_of_chains()[chain];
    const auto must_be_there = [&](const answered_call& call) {
      return call.is_write && call.ended_at < asked_at && checks.is_one_history(call.epoch, epochs_[chain]);
    };
    for (const auto& [key, calls] : checks.calls()) {
      const bool is_covered =
          is_written_once(key) && follows(key, begin) && (page.cursor.empty() || !follows(key, last_key_));
      if (is_covered && !returned.contains(key) && std::ranges::any_of(calls, must_be_there))
        checks.fail("M4: a scan misses " + key);
    }
  }
  ++pages_;
  scan_.page.cursor(page.cursor);
  if (page.cursor.empty()) last_key_.reset();
}

}  // namespace artillery::sim
