#include "chains/io/hosted_replicas.hpp"

#include <asio/bind_cancellation_slot.hpp>
#include <asio/error.hpp>
#include <chrono>
#include <exception>
#include <utility>

#include "chains/configs.hpp"
#include "net/detached_calls.hpp"
#include "net/file/durable_file.hpp"
#include "net/shortage.hpp"
#include "replication/interface/io/embedding.hpp"

namespace artillery::chains {

namespace {

constexpr duration tending_interval = std::chrono::seconds{5};

/// A replica and what it needs for as long as a call uses it.
struct replica_parts {
  std::shared_ptr<void> on_release;  // destroyed last
  std::shared_ptr<replication::store> objects;
  replica_seat seat;
  std::optional<replication::replica> here{};
};

log_sink log_of_chain(const log_sink& all, std::size_t chain) {
  if (!all) return {};
  return [all, start = "shard " + std::to_string(chain) + ": "](log_level level, std::string_view component,
                                                                std::string_view text) {
    all(level, component, start + std::string{text});
  };
}

std::uint64_t count_objects(const replication::replica& of) {
  std::uint64_t count = 0;
  of.visit_metrics([&count](const metric& each) {
    if (each.name == "replication.objects") count = each.value;
  });
  return count;
}

}  // namespace

hosted_replicas::hosted_replicas(const node_config& node, const config& chains, const chains_folder& folder,
                                 const detail::strand_handlers& on_strand, strand_poster post, client_pool& clients,
                                 hooks notify)
    : node_{node},
      chains_{chains},
      folder_{folder},
      on_strand_{on_strand},
      post_{std::move(post)},
      clients_{clients},
      notify_{std::move(notify)},
      port_{std::make_shared<replica_port>(on_strand.strand().user_executor(), node, [this, post = post_] {
        post([this] {
          clients_.set_port(port_->bound());
          notify_.changed();
        });
      })} {
  port_->run({on_strand_([this](std::error_code error) {
                if (!is_stopping_) notify_.failed(error);
              }),
              port_->user_executor()});
  static_cast<void>(
      net::detached_calls::run(on_strand_.strand(), folder.locking([folder] { folder.finish_erasures(); }), [] {}));
}

hosted_replicas::~hosted_replicas() {
  port_->shut_down();
}

// --- a replica's life ---

void hosted_replicas::start(const action::start_replica& what) {
  replicas_[what.chain] = {};
  chains_.open_store ? open_store(what) : run(what, nullptr);
}

void hosted_replicas::open_store(const action::start_replica& what) {
  replicas_[what.chain].opening = std::make_shared<opened_store>();
  auto open = [opened = replicas_[what.chain].opening, opener = chains_.open_store,
               path = folder_.engine_of(what.chain)] {
    try {
      if (const auto error = net::make_directories(path)) throw std::system_error{error, "cannot create " + path};
      opened->objects = opener(path);
    } catch (const std::exception& failed) {
      opened->failure = std::string{"its store cannot be opened: "} + failed.what();
    }
  };
  const auto then = [this, what] {
    const auto opened = std::exchange(replicas_[what.chain].opening, nullptr);
    if (opened == nullptr) return;  // the node stops
    if (erased_.contains(what.chain)) return erase_folder(what.chain, {opened, &opened->objects});
    if (opened->objects != nullptr) return run(what, std::move(opened->objects));
    replicas_[what.chain] = {.failure = opened->failure, .unopened = what};
    notify_.changed();
  };
  if (const auto error = net::detached_calls::run(on_strand_.strand(), folder_.locking(std::move(open)),
                                                  [post = post_, then] { post(then); }))
    replicas_[what.chain] = {.failure = "no thread can be started to open its store: " + error.message(),
                             .unopened = what};
}

void hosted_replicas::run(const action::start_replica& what, std::shared_ptr<replication::store> objects) {
  if (is_stopping_) return;
  const std::size_t chain = what.chain;
  auto released = [this, post = post_, chain, objects](void* /*nothing*/) mutable {
    auto last = std::make_shared<std::shared_ptr<replication::store>>(std::move(objects));
    post([this, chain, last = std::move(last)] { erase_folder(chain, last); });
  };
  const auto asker = [this, post = post_, chain](const replication::replica_id& who,
                                                 replication::authority_question question,
                                                 replica_seat::answer_handler done) {
    post([this, next = replica_question{0, chain, who, std::move(question)}, done = std::move(done)] {
      ask(next, done);
    });
  };
  const auto parts = std::make_shared<replica_parts>(
      replica_parts{{nullptr, std::move(released)}, std::move(objects), replica_seat{asker}});
  const replication::replica_config config = replica_config_of(node_, what);
  replication::replica_options options{.advertise = what.at, .log = log_of_chain(node_.log, chain), .keys = node_.keys};
  if (node_.store_objects) options.directory = folder_.path_of(chain);
  const auto make = [&](auto&... store) {
    parts->here.emplace(clients_.executor_of(chain), config, options, parts->seat, store...);
  };
  parts->objects == nullptr ? make() : make(*parts->objects);

  entry& own = replicas_[chain];
  own.failure.clear();
  own.replica = {parts, &*parts->here};
  port_->add(config.chain, own.replica);
  own.replica->set_detours(clients_.detours_of(chain));
  clients_.set_replica(chain, own.replica);
  ++running_;
  const auto closed = [this, chain](std::error_code why) { on_ended(chain, why); };
  replication::embedding::await_release(*own.replica, {on_strand_.even_if_stopped(closed), port_->user_executor()});
  const auto ended = [kept = own.cancellation](std::error_code /*why*/) {};
  own.replica->async_run(asio::bind_cancellation_slot(own.cancellation->slot(), on_strand_.even_if_stopped(ended)));
  pull_events(chain);
}

void hosted_replicas::pull_events(std::size_t chain) {
  replication::replica* const own = find(chain);
  if (own == nullptr) return;
  own->async_next_event(on_strand_([this, chain](std::error_code error, const replication::event& what) {
    if (error) return clients_.set_replica(chain, nullptr);  // the run completes only when the disk is closed
    if (what.what == replication::event::kind::data_set_aside && replicas_.contains(chain))
      replicas_.at(chain).had_damaged_log = true;
    notify_.report(what);
    pull_events(chain);
  }));
}

void hosted_replicas::erase(const action::erase_replica& what) {
  erased_.emplace(what.chain, what);
  entry& own = replicas_.at(what.chain);
  if (std::exchange(own.unopened, std::nullopt) || own.is_released)
    return erase_folder(what.chain, std::make_shared<std::shared_ptr<replication::store>>());
  own.cancellation->emit(asio::cancellation_type::all);
}

void hosted_replicas::on_ended(std::size_t chain, std::error_code why) {
  entry& own = replicas_.at(chain);
  if (why != asio::error::operation_aborted)
    own.failure = why == std::errc::too_many_files_open ? net::explained(why) : why.message();
  clients_.set_replica(chain, nullptr);
  own.replica.reset();
  notify_.changed();
  if (--running_ != 0) return;
  for (const auto& each : std::exchange(on_stopped_, {})) each();
}

/// Called when a replica is destroyed. Closing its store may take long, and the strand must renew the other leases.
void hosted_replicas::erase_folder(std::size_t chain,
                                   const std::shared_ptr<std::shared_ptr<replication::store>>& objects) {
  if (is_stopping_) return;
  if (*objects != nullptr) {
    const auto again = [this, chain, objects] { erase_folder(chain, objects); };
    const auto close = [objects] { objects->reset(); };
    if (!net::detached_calls::run_alone(on_strand_.strand(), folder_.locking(close),
                                        [post = post_, again] { post(again); }))
      return;
  }
  replicas_.at(chain).is_released = true;
  if (!erased_.contains(chain)) return;
  const auto problem = std::make_shared<std::string>();
  const auto then = [this, chain, problem] {
    if (!problem->empty()) notify_.log(log_level::warning, *problem);
    erased_.erase(chain);
    replicas_.erase(chain);
    notify_.changed();
  };
  const auto remove = [folder = folder_, what = erased_.at(chain), problem, objects] {
    objects->reset();
    if (what.deletes_folder) *problem = folder.erase(what.chain);
  };
  const auto error =
      net::detached_calls::run(on_strand_.strand(), folder_.locking(remove), [post = post_, then] { post(then); });
  if (error) replicas_.at(chain).failure = "no thread can be started to delete its directory: " + error.message();
}

void hosted_replicas::stop(std::function<void()> done) {
  is_stopping_ = true;
  port_->shut_down();
  questions_.clear();
  for (auto& [chain, own] : replicas_) own.opening.reset();
  if (running_ == 0) return done();
  on_stopped_.push_back(std::move(done));
  for (auto& [chain, own] : replicas_) own.cancellation->emit(asio::cancellation_type::all);
}

// --- the authority ---

/// A replica asks only after it has read its directory.
void hosted_replicas::ask(replica_question next, replica_seat::answer_handler done) {
  const replication::replica* const asking = find(next.chain);
  if (asking == nullptr || is_stopping_) return;
  std::optional<std::uint64_t>& stored_epoch = replicas_.at(next.chain).stored_epoch;
  if (!stored_epoch) stored_epoch = asking->status().stored_epoch;
  next.call = ++last_question_;
  questions_.emplace(next.call, std::move(done));
  notify_.ask(std::move(next), *stored_epoch);
}

void hosted_replicas::answer(const action::answer_replica& what) {
  const auto asked = questions_.extract(what.call);
  if (!asked.empty() && what.answer) asked.mapped()(*what.answer);
}

// --- the state ---

void hosted_replicas::tend_stores(time_point now) {
  if (!node_.store_objects || now < tends_at_) return;
  const auto free = std::make_shared<std::optional<std::uint64_t>>();
  const auto sizes = std::make_shared<std::map<std::size_t, std::uint64_t>>();
  for (auto& [chain, own] : replicas_) {
    if (chains_.open_store) sizes->emplace(chain, 0);
    if (const auto again = std::exchange(own.unopened, std::nullopt)) open_store(*again);
  }
  const auto measure = [folder = folder_, sizes, free] {
    *free = folder.free_space();
    for (auto& [chain, size] : *sizes) size = folder.size_of_engine(chain);
  };
  const auto then = [this, sizes, free] {
    free_bytes_ = *free;
    for (auto& [chain, own] : replicas_) own.engine_bytes = (*sizes)[chain];
    tends_at_ = clock::now() + tending_interval;
  };
  const auto error = net::detached_calls::run(on_strand_.strand(), measure, [post = post_, then] { post(then); });
  tends_at_ = error ? now + tending_interval : time_point::max();
}

replication::replica* hosted_replicas::find(std::size_t chain) const {
  const auto found = replicas_.find(chain);
  return found == replicas_.end() ? nullptr : found->second.replica.get();
}

void hosted_replicas::for_each(const std::function<void(replication::replica&)>& visit) const {
  for (const auto& [chain, own] : replicas_) {
    if (own.replica != nullptr) visit(*own.replica);
  }
}

void hosted_replicas::describe(facts& into, bool counts_objects) const {
  into.port = port_->bound().port();
  into.free_bytes = free_bytes_;
  for (const auto& [chain, own] : replicas_) {
    hosted_facts& known = into.replicas[chain];
    known.failure = own.failure;
    known.had_damaged_log = own.had_damaged_log;
    known.engine_bytes = own.engine_bytes;
    if (own.replica == nullptr) continue;
    known.status = own.replica->status();
    if (counts_objects) known.objects = count_objects(*own.replica);
  }
}

}  // namespace artillery::chains
