#include "model_clients.hpp"

#include <utility>

#include "exit_code.hpp"

namespace peers::replication {
namespace {

/// A writer and all watchers. It writes the next burst of changes when the last one is acknowledged and has arrived at
/// every watcher.
class fan_out final : public storage::writer {
public:
  fan_out(asio::io_context& io, const model_product& of, const model_product& watched_by, const model_load& wanted,
          acknowledged done)
      : wanted_{wanted}, done_{std::move(done)}, unready_{wanted.watchers} {
    writer_ = of.client(io, model_work::changes, 0, [this](artillery::time_point, std::size_t writes) {
      unacknowledged_ -= writes;
      send_if_idle();
    });
    const watch_reports reports{[this] {
                                  --unready_;
                                  send_if_idle();
                                },
                                [this](std::size_t changes) { arrived(changes); }};
    for (std::size_t i = 0; i < wanted.watchers / watchers_per_connection; ++i) {
      watchers_.push_back(watched_by.watchers(io, i, reports));
      watchers_.back()->write(1);
    }
  }

  void write(std::size_t /*count*/) override { send_if_idle(); }

private:
  /// A report for each change would take too much of the load's time.
  static constexpr std::size_t changes_per_report = 100;

  void send_if_idle() {
    if (unready_ != 0 || unacknowledged_ != 0 || under_way_ != 0) return;
    began_ = artillery::clock::now();
    unacknowledged_ = wanted_.burst;
    under_way_ = wanted_.burst * wanted_.watchers;
    writer_->write(wanted_.burst);
  }

  void arrived(std::size_t changes) {
    if (changes > under_way_) throw tool::failure{tool::exit_code::failed, "a watcher received too many changes"};
    under_way_ -= changes;
    unreported_ += changes;
    if (unreported_ >= changes_per_report || under_way_ == 0) done_(began_, std::exchange(unreported_, 0));
  }

  model_load wanted_;
  acknowledged done_;
  std::size_t unready_;
  std::size_t unacknowledged_ = 0;
  std::size_t under_way_ = 0;
  std::size_t unreported_ = 0;
  artillery::time_point began_{};
  std::unique_ptr<storage::writer> writer_;
  std::vector<std::unique_ptr<storage::writer>> watchers_;
};

}  // namespace

storage::writer_maker model_clients(const model_product& of, const model_product& watched_by,
                                    const model_load& wanted) {
  return [&of, &watched_by, wanted, made = std::size_t{0}](
             asio::io_context& io, storage::writer::acknowledged done) mutable -> std::unique_ptr<storage::writer> {
    if (wanted.work == model_work::changes)
      return std::make_unique<fan_out>(io, of, watched_by, wanted, std::move(done));
    return of.client(io, wanted.work, made++, std::move(done));
  };
}

}  // namespace peers::replication
