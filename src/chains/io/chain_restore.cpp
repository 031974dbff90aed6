// Restores one chain into a running cluster: the backup becomes this node's older copy, and the chain restarts with it.
#include <chrono>
#include <functional>
#include <future>
#include <memory>
#include <utility>

#include "artillery/chains/backup.hpp"
#include "chains/io/chains_driver.hpp"
#include "chains/io/staged_replica.hpp"
#include "net/detached_calls.hpp"
#include "net/mailbox.hpp"

namespace artillery::chains {

namespace {

using replication::disk_problem;

/// Carries out the steps of one restore on the node's strand, in the order of its functions. It does not keep the node
/// alive, and ends with it.
class chain_restore : public std::enable_shared_from_this<chain_restore> {
public:
  chain_restore(const std::shared_ptr<chains_driver>& at, const restore_checks& checks, std::string path,
                backup_supplier from, detail::completion<call_detail::restore_signature> done)
      : driver_{at},
        strand_{at->strand()},
        chain_{checks.chain},
        staged_{
            std::make_shared<staged_replica>(at->folder(), checks, at->configuration().id, at->has_engines(), strand_)},
        path_{std::move(path)},
        supplier_{std::move(from)},
        done_{std::move(done)} {}
  chain_restore(const chain_restore&) = delete;
  chain_restore& operator=(const chain_restore&) = delete;
  ~chain_restore() {
    mailbox_->close();
    done_(asio::error::operation_aborted, {});
  }

  void begin() { survey(&chain_restore::stage); }

private:
  using next_step = void (chain_restore::*)(const call_result&);

  void swap_replica(replica_swaps::kind how, next_step next) {
    if (const auto driver = driver_.lock()) driver->swap_replica({how, chain_}, then(next));
  }

  void stage(const call_result& found) {
    if (const disk_problem problem = staged_->checks().check_chain(found.surveyed)) return end(problem);
    const auto write = [staged = staged_, path = path_, source = supplier_ ? blocking_source() : nullptr] {
      auto file = source ? replication::backup_reader{source, "file"} : replication::backup_reader{path, {}};
      return staged->write(file);
    };
    // Reading takes long, and a replica may have returned meanwhile.
    on_thread(write,
              [this](const disk_problem& problem) { problem ? end(problem) : survey(&chain_restore::close_replica); });
  }

  void close_replica(const call_result& found) {
    const disk_problem problem = staged_->check(found);
    if (problem || staged_->checks().how.is_dry_run) return end(problem);
    swap_replica(replica_swaps::kind::close, &chain_restore::install);
  }

  void install(const call_result& /*closed*/) {
    on_thread([staged = staged_] { return staged->install(); },
              [this](const disk_problem& problem) {
                install_problem_ = problem;
                is_installed_ = !problem;
                swap_replica(replica_swaps::kind::open, &chain_restore::restart);
              });
  }

  void restart(const call_result& /*opened*/) {
    if (install_problem_) return end(install_problem_);
    const auto driver = driver_.lock();
    const auto own = driver == nullptr ? nullptr : driver->replica_of(chain_);
    if (own == nullptr) return end({errc::not_serving, {}});
    // A replica sets a damaged log aside, and would restart the chain without data.
    if (own->status().last < staged_->result().info.last.seq) {
      is_installed_ = false;
      return end({errc::damaged_data,
                  "the replica has not kept the restored data. See the node's log, and `artillery status`"});
    }
    own->async_change(replication::view_change::restart(), shard_recovery::restart_timeout,
                      [self = shared_from_this()](std::error_code error) { self->end({error, {}}); });
  }

  /// Any thread.
  void end(const disk_problem& problem) {
    restore_result result = staged_->result();
    if (problem) result.explanation = problem.explanation.empty() ? problem.code.message() : problem.explanation;
    if (problem && is_installed_) {
      result.explanation +=
          ". This node keeps the restored copy. If the shard does not serve, run `artillery recover` here";
    }
    const auto clean_up = [staged = staged_] {
      staged->clean_up();
      return disk_problem{};
    };
    on_thread(clean_up, [this, error = problem.code, result](const disk_problem&) { done_(error, result); });
  }

  void survey(next_step next) {
    if (const auto driver = driver_.lock())
      driver->begin({operator_calls::kind::survey, clock::now() + shard_recovery::survey_timeout}, then(next));
  }

  [[nodiscard]] chains_driver::result_handler then(next_step next) {
    return [self = shared_from_this(), next](const call_result& result) {
      result.error ? self->end({result.error, result.text}) : (*self.*next)(result);
    };
  }

  void on_thread(const std::function<disk_problem()>& work, const std::function<void(const disk_problem&)>& next) {
    const auto driver = driver_.lock();
    if (driver == nullptr) return;  // the next start cleans up
    const auto result = std::make_shared<disk_problem>();
    result->code = std::make_error_code(std::errc::not_enough_memory);  // stays if `work` throws
    const auto error =
        net::detached_calls::run_alone(strand_, driver->folder().locking([work, result] { *result = work(); }),
                                       [self = shared_from_this(), next, result] { next(*result); });
    if (error) next({error, "no thread can be started for the restore: " + error.message()});
  }

  /// Returns a function with which another thread waits for the supplier.
  [[nodiscard]] replication::backup_reader::source blocking_source() {
    return [to = mailbox_, weak = weak_from_this(),
            node = std::weak_ptr<void>{driver_}](bytes& piece) -> std::error_code {
      auto given = std::make_shared<std::promise<std::pair<std::error_code, bytes>>>();
      auto awaited = given->get_future();
      to->post([weak, given = std::move(given)] {
        if (const auto self = weak.lock())
          self->supplier_([given](std::error_code error, bytes next) { given->set_value({error, std::move(next)}); });
      });
      // The thread keeps the directory locked, and the executor of a destroyed node may never run again.
      while (awaited.wait_for(std::chrono::milliseconds{100}) == std::future_status::timeout) {
        if (node.expired()) return asio::error::operation_aborted;
      }
      try {
        auto [error, next] = awaited.get();
        piece = std::move(next);
        return error;
      } catch (const std::future_error&) {  // the supplier or the executor was destroyed
        return asio::error::operation_aborted;
      }
    };
  }

  const std::weak_ptr<chains_driver> driver_;
  const net::strand strand_;
  const std::size_t chain_;
  const std::shared_ptr<staged_replica> staged_;
  const std::string path_;
  const backup_supplier supplier_;
  const std::shared_ptr<net::mailbox> mailbox_ = net::mailbox::open(strand_);
  detail::completion<call_detail::restore_signature> done_;
  disk_problem install_problem_;
  bool is_installed_ = false;
};

}  // namespace

void call_detail::start_restore(const chains_at& at, std::size_t chain, std::string path, backup_supplier from,
                                const restore_options& how, detail::completion<restore_signature> done) {
  if (at == nullptr) {
    return done(errc::invalid_configuration,
                {"this node has one chain with its own voters. Stop all nodes, and use `artillery restore`"});
  }
  const auto driver = std::static_pointer_cast<chains_driver>(at);
  const node_config& node = driver->configuration();
  if (node.expect == 0 || !node.store_objects)
    return done(errc::invalid_configuration,
                {"this node keeps no replicas on a disk. Restore the shard at one that does"});
  const auto job = std::make_shared<chain_restore>(driver, restore_checks{node.cluster, node.chains.count, chain, how},
                                                   std::move(path), std::move(from), std::move(done));
  net::dispatch_task(driver->strand(), detail::task::of([job] { job->begin(); }));
}

}  // namespace artillery::chains
