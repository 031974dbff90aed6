// The floor: a member of a chain of three that only sends the messages of a durable write, and syncs. It has one
// thread, or like a node also one for the disk and one for the machine.

#include <unistd.h>

#include <algorithm>
#include <array>
#include <asio/io_context.hpp>
#include <asio/ip/tcp.hpp>
#include <asio/posix/stream_descriptor.hpp>
#include <asio/post.hpp>
#include <asio/read.hpp>
#include <asio/thread_pool.hpp>
#include <asio/write.hpp>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <span>
#include <stdexcept>
#include <string>
#include <system_error>
#include <utility>
#include <vector>

#include "../../random_values.hpp"
#include "../ring_file.hpp"
#include "member_load.hpp"

namespace {

using asio::ip::tcp;

tcp::endpoint endpoint_of(const std::string& text) {
  const std::size_t colon = text.find(':');
  return {asio::ip::make_address(text.substr(0, colon)), static_cast<std::uint16_t>(std::stoi(text.substr(colon + 1)))};
}

/// The members form a ring. Entries go from the head to the tail. The notice that they are synced follows them, and
/// continues to the head. Acknowledgements go from the tail back to the head.
class bare_member {
public:
  bare_member(const std::string& directory, std::size_t place, std::span<char*> all, bool has_threads)
      : place_{place}, has_threads_{has_threads}, file_{directory + "/entries"} {
    tcp::acceptor acceptor{context_, endpoint_of(all[place])};
    for (std::error_code error; next_.connect(endpoint_of(all[(place + 1) % 3]), error), error;) next_.close();
    acceptor.accept(previous_);
    for (tcp::socket* each : {&previous_, &next_}) each->set_option(tcp::no_delay{true});
  }

  void run() {
    obey();
    receive(previous_, from_previous_);
    receive(next_, from_next_);
    context_.run();
  }

private:
  enum class kind : std::uint8_t { entries, synced, acknowledged };
  struct header {
    kind what;
    std::uint64_t count;
  };
  static constexpr std::size_t head = 0;
  static constexpr std::size_t tail = 2;

  void obey() {
    commands_.async_wait(asio::posix::descriptor_base::wait_read, [this](std::error_code) {
      load_.read_command();
      load_.answer({{"ready", 1}, {"epoch", 1}, {"place", place_}, {"count", count_}});
      submit();
      obey();
    });
  }

  void receive(tcp::socket& from, header& into) {
    asio::async_read(from, asio::buffer(&into, sizeof into), [this, &from, &into](std::error_code error, std::size_t) {
      if (error) peers::fail_member("receiving", error.message());
      handle(into);
      receive(from, into);
    });
  }

  void handle(const header& got) {
    if (got.what == kind::entries) {
      entries_.resize(got.count * load_.size());
      asio::read(previous_, asio::buffer(entries_));
      store(got.count);
    } else if (place_ == head) {
      if (got.what == kind::synced) apply(got.count);
    } else if (got.what == kind::synced) {
      is_synced_before_ = true;
      report_synced();
    } else {
      send(previous_, got);
      apply(got.count);
    }
  }

  void submit() {
    const std::uint64_t count = load_.begin_writes();
    if (count == 0) return;
    const std::string_view values = bench::random_value(count * load_.size());
    entries_.assign(values.begin(), values.end());
    store(count);
  }

  void store(std::uint64_t count) {
    if (place_ != tail) send(next_, {kind::entries, count}, asio::buffer(entries_));
    const auto write = [this] {
      file_.write(entries_);
      file_.sync();
    };
    run_on(disk_, write, [this, count] {
      synced_ = count;
      report_synced();
    });
  }

  void report_synced() {
    if (synced_ == 0 || (place_ != head && !std::exchange(is_synced_before_, false))) return;
    const std::uint64_t count = std::exchange(synced_, 0);
    count_ += count;
    send(next_, {kind::synced, count});
    if (place_ != tail) return;
    send(previous_, {kind::acknowledged, count});
    apply(count);
  }

  void apply(std::uint64_t count) {
    run_on(machine_, [] {}, [this, count] { end_writes(count); });
  }

  void end_writes(std::uint64_t count) {
    if (place_ != head) return;
    for (std::uint64_t i = 0; i < count; ++i) load_.end_write();
    submit();
  }

  void run_on(asio::thread_pool& thread, std::function<void()> work, std::function<void()> then) {
    if (!has_threads_) {
      work();
      return then();
    }
    asio::post(thread, [this, work = std::move(work), then = std::move(then)]() mutable {
      work();
      asio::post(context_, std::move(then));
    });
  }

  static void send(tcp::socket& to, const header& first, asio::const_buffer rest = {}) {
    asio::write(to, std::array{asio::const_buffer{&first, sizeof first}, rest});
  }

  const std::size_t place_;
  const bool has_threads_;
  peers::ring_file file_;
  peers::member_load load_;
  asio::io_context context_{1};
  asio::posix::stream_descriptor commands_{context_, STDIN_FILENO};
  tcp::socket previous_{context_};
  tcp::socket next_{context_};
  header from_previous_{};
  header from_next_{};
  std::vector<char> entries_;
  std::uint64_t count_ = 0;
  std::uint64_t synced_ = 0;  // entries that are on this disk, and not reported yet
  bool is_synced_before_ = false;
  asio::thread_pool disk_{1};
  asio::thread_pool machine_{1};
};

}  // namespace

int main(int count, char** words) try {
  if (count != 7) throw std::invalid_argument{"expected alone|threads DIRECTORY OWN_ADDRESS HEAD MIDDLE TAIL"};
  const std::span all{words + 4, 3};
  const auto own = std::find(all.begin(), all.end(), std::string{words[3]});
  if (own == all.end()) throw std::invalid_argument{"the own address is none of the three"};
  bare_member{words[2], static_cast<std::size_t>(own - all.begin()), all, std::string{words[1]} == "threads"}.run();
} catch (const std::exception& failed) {
  peers::fail_member("the member", failed.what());
}
