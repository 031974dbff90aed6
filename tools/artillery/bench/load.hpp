#pragma once

#include <asio/io_context.hpp>
#include <asio/signal_set.hpp>
#include <asio/steady_timer.hpp>
#include <cstdint>
#include <functional>
#include <list>
#include <memory>
#include <string>
#include <vector>

#include "bench/options.hpp"
#include "bench/phase.hpp"

namespace tool::bench {

/// Runs the phases of a benchmark in real time, on the calling thread.
///
/// Each phase ends early at the first operation that fails. SIGINT and SIGTERM end all phases but `erase`.
class load final : private phase_driver {
public:
  using target_opener = std::function<std::unique_ptr<target>(asio::io_context&, const run_scope&)>;
  /// Called every few milliseconds with the figures so far, and the time since the start of the phase.
  using observer = std::function<void(const figures&, artillery::duration)>;

  /// Connects all clients. Throws `failure`.
  load(const bench_options& wanted, const target_opener& open);

  /// Writes the objects that exist at the start.
  [[nodiscard]] figures fill(const observer& observe);
  [[nodiscard]] figures measure(const pace& arrivals, const observer& observe);
  /// Erases all objects that were written.
  [[nodiscard]] figures erase(const observer& observe);

  [[nodiscard]] system_description describe() const { return target_->describe(); }
  /// All keys begin with this text, which is new in each run.
  [[nodiscard]] const std::string& prefix() const noexcept { return records_.prefix(); }
  /// Number of objects whose write has begun.
  [[nodiscard]] std::uint64_t objects() const noexcept { return objects_; }
  /// Whether a request that timed out may still take effect.
  [[nodiscard]] bool awaits_replies() const;

private:
  [[nodiscard]] artillery::duration now() override { return artillery::clock::now() - began_; }
  void wake_at(artillery::duration time) override;
  void finished() override { io_.stop(); }

  using client_list = std::vector<std::unique_ptr<client>>;

  [[nodiscard]] figures run(const client_list& clients, const phase_plan& plan, const observer& observe);
  [[nodiscard]] figures run_bulk(const client_list& clients, phase_kind kind, std::uint64_t operations,
                                 const observer& observe);
  void await_tick();
  void await_signal();

  bench_options wanted_;
  request_source requests_;
  record_source records_;
  std::list<phase> phases_;  ///< the current one is last; earlier ones stay while they await replies
  asio::io_context io_{1};
  asio::signal_set signals_{io_};
  asio::steady_timer tick_{io_};
  asio::steady_timer arrival_{io_};
  std::unique_ptr<target> target_;
  client_list clients_;
  client_list cleanup_clients_;  ///< for a second attempt to erase
  observer observe_;
  artillery::time_point began_;
  std::uint64_t objects_ = 0;
  bool awaits_arrival_ = false;
  bool is_erasing_ = false;
};

}  // namespace tool::bench
