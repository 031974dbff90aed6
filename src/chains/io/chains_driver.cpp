#include "chains/io/chains_driver.hpp"

#include <algorithm>
#include <asio/post.hpp>
#include <chrono>
#include <set>
#include <utility>
#include <variant>

#include "base/entropy.hpp"
#include "chains/configs.hpp"
#include "chains/io/root_table.hpp"
#include "chains/metrics.hpp"
#include "chains/reports.hpp"
#include "net/detached_calls.hpp"
#include "node/chain_role.hpp"
#include "node/io/part_configs.hpp"

namespace artillery::chains {

namespace {

constexpr duration route_check_interval = std::chrono::seconds{1};

/// `chains_factory::validate` has reported the problems of this folder.
stored_layout stored_in(const chains_folder& folder, const node_config& node) {
  stored_layout stored;
  if (node.expect != 0) static_cast<void>(folder.read(stored));
  return stored;
}

}  // namespace

chains_driver::chains_driver(const net::strand& strand, node_config node, config chains,
                             std::shared_ptr<replication::chain_access> root)
    : strand_{strand},
      node_{std::move(node)},
      chains_{std::move(chains)},
      table_{chains_.table != nullptr ? chains_.table : table_in_root(std::move(root))},
      folder_{node_.directory, chains_.count, chains_.table == nullptr},
      post_{strand},
      router_{std::make_shared<router>(
          strand.user_executor(), node_,
          [this, post = post_](std::size_t chain) { post([this, chain] { clients_.note_use(chain); }); })},
      core_{settings_of(chains_, node_), stored_in(folder_, node_), detail::random{detail::entropy()}},
      clients_{router_, node_},
      timer_{strand} {}

chains_driver::~chains_driver() {
  post_.close();
}

std::vector<net::strand> chains_driver::strands() const {
  std::vector<net::strand> all;
  all.reserve(chains_.count);
  for (std::size_t chain = 0; chain < chains_.count; ++chain) all.emplace_back(clients_.executor_of(chain));
  return all;
}

// --- life ---

void chains_driver::start(node_parts parts) {
  parts_ = std::move(parts);
  post_.start(parts_.on_strand->owner());
  folder_.set_lock(parts_.directory_lock);
  for (std::size_t i = 0; i < chains_.count; ++i) {
    if (router_->routes()[i]->is_used()) clients_.note_use(i);
  }
  if (node_.expect != 0) host_replicas();
  update_soon();
}

void chains_driver::host_replicas() {
  hosted_replicas::hooks notify{
      .ask = [this](replica_question next,
                    std::uint64_t stored_epoch) { input([&] { core_.ask(std::move(next), stored_epoch); }); },
      .changed = [this] { update_soon(); },
      .report =
          [this](const replication::event& what) {
            // An event does not name its chain.
            if (chains_.count == 1) parts_.report(what);
            update_soon();
          },
      .failed = parts_.failed,
      .log = [this](log_level level, const std::string& text) { log(level, text); }};
  replicas_ =
      std::make_unique<hosted_replicas>(node_, chains_, folder_, *parts_.on_strand, post_, clients_, std::move(notify));
}

void chains_driver::stop(std::function<void()> done) {
  is_stopped_ = true;
  timer_.cancel();
  backups_.stop();
  clients_.close(errc::not_running);
  for (const auto& [call, ended] : std::exchange(calls_, {})) ended({call, errc::not_running});
  replicas_ == nullptr ? done() : replicas_->stop(std::move(done));
}

// --- inputs ---

template <class Input>
void chains_driver::input(Input&& give) {
  if (!runs()) return;
  {
    const std::lock_guard guard{mutex_};
    give();
  }
  update_soon();
}

void chains_driver::on_event(const membership::event& what) {
  if (std::holds_alternative<membership::user_event>(what) || std::holds_alternative<membership::message>(what)) return;
  output out;
  input([&] { core_.on_event(what, out); });
  carry_out(std::move(out));
}

void chains_driver::leave(std::optional<detail::leave_notice> notice) {
  input([&] { core_.leave(std::move(notice)); });
}

void chains_driver::swap_replica(const replica_swaps::request& asked, result_handler done) {
  if (!runs()) return done({0, errc::not_running});
  calls_.emplace(++last_call_, std::move(done));
  input([&] { core_.swap_replica(last_call_, asked); });
}

void chains_driver::call(const detail::action::call_shards& asked, std::function<void(detail::call_result)> done) {
  begin(asked.what, [call = asked.call, done = std::move(done)](call_result result) {
    done(as_node_result(call, std::move(result)));
  });
}

void chains_driver::begin(const operator_calls::request& asked, result_handler done) {
  if (!runs()) return done({0, errc::not_running});
  calls_.emplace(++last_call_, std::move(done));
  input([&] { core_.begin(last_call_, asked); });
}

void chains_driver::begin(const rebuild_options& how, result_handler done) {
  if (!runs()) return done({0, errc::not_running});
  calls_.emplace(++last_call_, std::move(done));
  input([&] { core_.rebuild(last_call_, how); });
}

// --- the core ---

/// One update covers all inputs that arrive before it.
void chains_driver::update_soon() {
  if (!runs() || std::exchange(is_update_posted_, true)) return;
  post_([this] {
    is_update_posted_ = false;
    if (runs()) update();
  });
}

void chains_driver::update() {
  facts now{clock::now(), detail::time_of_day()};
  now.is_root_head = parts_.is_root_head && parts_.is_root_head();
  if (parts_.root) now.root = parts_.root();
  if (replicas_ != nullptr) {
    replicas_->tend_stores(now.now);
    replicas_->describe(now, core_.is_surveyed());
  }
  const bool checks_routes = now.now >= checks_routes_at_;
  if (checks_routes) checks_routes_at_ = now.now + route_check_interval;
  output out;
  {
    const std::lock_guard guard{mutex_};
    if (parts_.cluster != nullptr && core_.has_old_members()) core_.set_members(parts_.cluster->members(), now.now);
    if (checks_routes) core_.set_clients(clients_.states(), now.now);
    core_.update(now, out);
  }
  // A timer that fires too early is set again. That spares a system call for most updates.
  if (core_.next_deadline() < timer_set_for_) {
    timer_set_for_ = core_.next_deadline();
    timer_.expires_after(timer_set_for_ - clock::now());
    timer_.async_wait((*parts_.on_strand)([this](std::error_code error) {
      if (error) return;
      timer_set_for_ = time_point::max();
      update();
    }));
  }
  if (!std::exchange(is_formed_, core_.is_formed()) && is_formed_ && chains_.table != nullptr && parts_.report)
    parts_.report(chain_formed{core_.table().view_of(0)});
  carry_out(std::move(out));
}

void chains_driver::carry_out(output out) {
  for (const auto& [level, text] : out.logs) log(level, text);
  for (any_action& each : out.actions) {
    if (runs()) std::visit([this](auto& what) { this->perform(what); }, each);
  }
  for (call_result& each : out.results) {
    const auto call = calls_.extract(each.call);
    if (!call.empty()) call.mapped()(std::move(each));
  }
}

void chains_driver::log(log_level level, const std::string& text) const {
  try {
    if (node_.log) node_.log(level, "chains", text);
  } catch (...) {  // NOLINT(bugprone-empty-catch): the user's sink must not end the node
  }
}

// --- actions ---

table::handler chains_driver::reply_to(request_id request) {
  return [this, post = post_, request](table_reply reply) {
    post([this, request, reply = std::move(reply)]() mutable {
      input([&] { core_.on_reply(request, std::move(reply)); });
    });
  };
}

void chains_driver::perform(action::read_table& what) {
  table_->read(std::move(what.keys), what.timeout, reply_to(what.request));
}

void chains_driver::perform(action::write_table& what) {
  table_->write(std::move(what.what), what.timeout, reply_to(what.request));
}

void chains_driver::perform(const action::store_cluster& what) {
  const auto problem = std::make_shared<std::string>("no thread can be started to write the file chains/layout");
  const auto then = [this, post = post_, problem] {
    post([this, problem] { input([&] { core_.on_cluster_stored(*problem, clock::now()); }); });
  };
  const auto store = [folder = folder_, what, problem] { *problem = folder.store_cluster(what); };
  if (net::detached_calls::run(strand_, folder_.locking(store), then)) then();
}

void chains_driver::perform(const action::halt& /*what*/) {
  if (parts_.cluster != nullptr) return clients_.suspend(errc::table_mismatch);  // a node goes on, and shows the cause
  clients_.close(errc::table_mismatch);
  parts_.failed(errc::table_mismatch);
}

void chains_driver::perform(const action::set_copies& what) {
  if (replication::replica* const own = replicas_->find(what.chain)) own->set_replicas_wanted(what.copies);
}

void chains_driver::perform(const action::retire& what) {
  if (replication::replica* const own = replicas_->find(what.chain))
    what.retires ? own->retire() : own->cancel_retire();
}

void chains_driver::perform(const action::change_view& what) {
  const auto ended = [this, call = what.call](std::error_code error) {
    if (call != 0) input([&] { core_.on_changed(call, error); });
  };
  replication::replica* const own = replicas_->find(what.chain);
  own == nullptr ? ended(errc::not_serving) : own->async_change(what.what, what.timeout, (*parts_.on_strand)(ended));
}

void chains_driver::perform(const action::hint& what) {
  if (replicas_ == nullptr) return;
  if (!what.chain) return replicas_->for_each([&](replication::replica& each) { each.hint(what.about, what.what); });
  if (replication::replica* const own = replicas_->find(*what.chain)) own->hint(what.about, what.what);
}

void chains_driver::perform(const action::move_replicas& what) {
  replicas_->for_each([&](replication::replica& each) { static_cast<void>(each.change_address(what.to)); });
}

void chains_driver::perform(action::set_tag& what) {
  if (parts_.set_tag) parts_.set_tag(std::move(what.rest));
}

void chains_driver::perform(action::ask_members& what) {
  membership::query_options options{.members = std::move(what.members), .timeout = what.timeout};
  parts_.cluster->async_query(std::string{survey_topic}, std::move(what.payload), std::move(options),
                              (*parts_.on_strand)([this, call = what.call](std::error_code error, std::uint64_t query) {
                                if (!error) return collect_answers(call, query, {});
                                input([&] { core_.on_survey(call, error, {}); });
                              }));
}

void chains_driver::collect_answers(call_id call, std::uint64_t query, std::vector<membership::answer> so_far) {
  auto take = [this, call, query, so_far = std::move(so_far)](std::error_code error,
                                                              membership::query_progress next) mutable {
    auto* const answer = error ? nullptr : std::get_if<membership::answer>(&next);
    if (answer == nullptr) return input([&] { core_.on_survey(call, error, so_far); });
    so_far.push_back(std::move(*answer));
    collect_answers(call, query, std::move(so_far));
  };
  parts_.cluster->async_next_answer(query, (*parts_.on_strand)(std::move(take)));
}

/// An answer that is lost counts as a node that does not serve.
void chains_driver::perform(action::answer_query& what) {
  parts_.cluster->async_answer(what.asked, std::move(what.payload), [](std::error_code) {});
}

// --- other threads ---

std::shared_ptr<replication::replica> chains_driver::replica_of(std::size_t index) const {
  return index < chains_.count ? router_->routes()[index]->replica() : nullptr;
}

std::vector<replication::object_handle> chains_driver::each_chain() const {
  std::vector<replication::object_handle> all;
  for (const auto& each : router_->routes()) all.emplace_back(each);
  return all;
}

void chains_driver::fetch_backup(std::size_t chain, backup_transfers::target to,
                                 detail::completion<replication::backup_signature> done) {
  std::unique_lock guard{mutex_};
  std::vector<endpoint> replicas = core_.contacts_of(chain);
  guard.unlock();
  backups_.receive(replication::chain_share{chain, chains_.count}.number(), std::move(replicas), std::move(to),
                   std::move(done));
}

chains::status chains_driver::status() const {
  const std::lock_guard guard{mutex_};
  return core_.status(clock::now());
}

std::size_t chains_driver::fewest_copies() const {
  const std::lock_guard guard{mutex_};
  return core_.fewest_copies();
}

detail::data_chains_health chains_driver::health() const {
  const std::lock_guard guard{mutex_};
  return core_.health(clock::now());
}

std::vector<node_id> chains_driver::drained() const {
  const std::lock_guard guard{mutex_};
  return core_.drained();
}

void chains_driver::visit_metrics(const metric_sink& visit) const {
  std::unique_lock guard{mutex_};
  const chains::status known = core_.status(clock::now());
  const counters counted = core_.counters();
  guard.unlock();
  visit_chains(known, counted, node_.id, visit);
  for (std::size_t i = 0; i < chains_.count; ++i) {
    const auto own = replica_of(i);
    if (own != nullptr) own->visit_metrics([&](const metric& each) { visit_of_chain(i, each, visit); });
  }
}

}  // namespace artillery::chains
