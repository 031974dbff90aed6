#include <algorithm>
#include <chrono>
#include <map>
#include <mutex>
#include <thread>
#include <utility>

#include "artillery/etcd.hpp"
#include "base/entropy.hpp"
#include "base/threads.hpp"
#include "etcd/core.hpp"
#include "etcd/io/http_client.hpp"
#include "etcd/io/settings.hpp"

namespace artillery::etcd {

namespace {

/// Carries calls and results to the core, and its output to the HTTP client and the handlers.
class driver {
public:
  explicit driver(const config& settings)
      : http_{settings}, core_{settings.endpoints, settings.prefix, detail::entropy()} {}

  void submit(question what, duration timeout, chains::table::handler done) {
    const time_point deadline = clock::now() + std::clamp<duration>(timeout, duration{0}, std::chrono::hours{24});
    const std::scoped_lock lock{mutex_};
    inbox_.push_back({std::move(what), deadline, std::move(done)});
    http_.wake();
  }

  void stop() {
    const std::scoped_lock lock{mutex_};
    is_stopped_ = true;
    http_.wake();
  }

  void run() {
    time_point wakes_at = time_point::max();
    while (true) {
      const std::vector<http_result> results = http_.wait(wakes_at - clock::now());
      std::vector<submitted> calls;
      {
        const std::scoped_lock lock{mutex_};
        if (is_stopped_) return;
        calls.swap(inbox_);
      }
      const time_point now = clock::now();
      output out;
      for (const http_result& each : results) core_.on_result(each, now, out);
      for (submitted& each : calls) {
        handlers_[++last_call_] = std::move(each.done);
        core_.start(last_call_, each.what, each.deadline, now, out);
      }
      wakes_at = core_.update(now, out);
      for (http_request& each : out.requests) http_.start(std::move(each));
      for (const request_id each : out.cancelled) http_.cancel(each);
      for (auto& [id, reply] : out.replies) handlers_.extract(id).mapped()(std::move(reply));
    }
  }

private:
  struct submitted {
    question what;
    time_point deadline;
    chains::table::handler done;
  };

  // Only `run` uses these.
  http_client http_;
  core core_;
  std::map<call_id, chains::table::handler> handlers_;
  call_id last_call_ = 0;

  std::mutex mutex_;  // guards the members below
  std::vector<submitted> inbox_;
  bool is_stopped_ = false;
};

class etcd_table final : public chains::table {
public:
  explicit etcd_table(const config& settings)
      : driver_{std::make_shared<driver>(settings)},
        thread_{detail::start_thread("artillery-etcd", [own = driver_] { own->run(); })} {}
  etcd_table(const etcd_table&) = delete;
  etcd_table& operator=(const etcd_table&) = delete;

  ~etcd_table() override {
    driver_->stop();
    // A handler may be the last owner of this table.
    thread_.get_id() == std::this_thread::get_id() ? thread_.detach() : thread_.join();
  }

  void read(std::vector<std::string> keys, duration timeout, handler done) override {
    driver_->submit(std::move(keys), timeout, std::move(done));
  }

  void write(chains::table_write what, duration timeout, handler done) override {
    driver_->submit(std::move(what), timeout, std::move(done));
  }

private:
  const std::shared_ptr<driver> driver_;
  std::thread thread_;
};

}  // namespace

std::shared_ptr<chains::table> open_table(const config& settings) {
  return std::make_shared<etcd_table>(checked_settings(settings));
}

}  // namespace artillery::etcd
