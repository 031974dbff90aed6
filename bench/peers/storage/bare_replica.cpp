// The floor for writes: one of three processes that only forward the messages of a write, and sync if asked to. It
// keeps no objects and checks nothing. It prints a line when the one before it may start, and serves until it is
// killed.
//
//   bare_replica memory|sync|thread PLACE FIRST_PORT FILE
//
// The head takes SET in the Redis protocol. If a SET has a fourth word, the tail replies to the client that has sent it
// SUBSCRIBE. The head then sends its own replies late and in bulk, so that they cost almost nothing.

#include <sys/eventfd.h>
#include <unistd.h>

#include <algorithm>
#include <chrono>
#include <condition_variable>
#include <cstdio>
#include <deque>
#include <mutex>
#include <optional>
#include <stdexcept>
#include <stop_token>
#include <thread>
#include <unordered_map>
#include <utility>

#include "bare_io.hpp"
#include "ring_file.hpp"

namespace {

namespace bare = peers::bare;

/// Writes and syncs on a thread of its own. What arrives during a sync is the next group.
class disk_thread {
public:
  explicit disk_thread(peers::ring_file& file)
      : file_{file}, thread_{[this](const std::stop_token& end) { run(end); }} {}

  void append(std::string_view records, std::uint64_t count) {
    {
      const std::lock_guard guard{mutex_};
      waiting_ += records;
      count_ += count;
    }
    woken_.notify_one();
  }
  /// An eventfd that counts the synced records.
  [[nodiscard]] int synced() const noexcept { return synced_; }

private:
  /// An error ends the process.
  void run(const std::stop_token& end) {
    for (std::string group;; group.clear()) {
      std::unique_lock guard{mutex_};
      if (!woken_.wait(guard, end, [this] { return count_ != 0; })) return;
      group.swap(waiting_);
      const std::uint64_t count = std::exchange(count_, 0);
      guard.unlock();
      file_.write(group);
      file_.sync();
      bare::checked(::eventfd_write(synced_, count), "eventfd_write");
    }
  }

  peers::ring_file& file_;
  int synced_ = bare::checked(::eventfd(0, 0), "eventfd");
  std::mutex mutex_;
  std::condition_variable_any woken_;
  std::string waiting_;
  std::uint64_t count_ = 0;
  std::jthread thread_;
};

template <class Header>
void append_header(std::string& to, const Header& header) {
  to.append(reinterpret_cast<const char*>(&header), sizeof header);
}

template <class Header>
Header header_of(std::string_view text) {
  Header found{};
  text.copy(reinterpret_cast<char*>(&found), sizeof found);
  return found;
}

int connect_to(int port) {
  const sockaddr_in address = bare::loopback(static_cast<std::uint16_t>(port));
  const int made = bare::socket_without_delay();
  bare::checked(::connect(made, reinterpret_cast<const sockaddr*>(&address), sizeof address), "connect");
  return made;
}

/// The replicas form a ring. Records go from the head to the tail. With disks, the notice that they are synced follows
/// them. The tail commits, and tells the head if that must answer. It also tells the middle: without disks only every
/// 0.5 ms. Whatever arrives together leaves together.
class bare_replica {
public:
  bare_replica(const std::string& mode, int place, int first_port, const std::string& file)
      : is_head_{place == 0},
        is_tail_{place == 2},
        listener_{bare::listen_at(static_cast<std::uint16_t>(first_port + place))},
        next_{is_tail_ ? -1 : connect_to(first_port + place + 1)},
        previous_{is_head_ ? connect_to(first_port + 2) : -1} {
    if (mode != "memory") file_.emplace(file);
    if (mode == "thread") poller_.watch(disk_.emplace(*file_).synced());
  }

  [[noreturn]] void run() {
    if (!is_head_) previous_ = bare::checked(::accept(listener_, nullptr, nullptr), "accept");
    if (is_tail_) next_ = bare::checked(::accept(listener_, nullptr, nullptr), "accept");
    for (const int each : {listener_, next_, previous_}) poller_.watch(each);
    while (true) {
      for (const epoll_event& event : poller_.wait()) read(event.data.fd);
      pass_on_records();
      pass_on_progress();
    }
  }

private:
  enum class kind : std::uint32_t { records, synced, committed };
  struct frame {
    kind what;
    std::uint32_t size;  // of the records that follow
    std::uint64_t last;  // number of the newest record that it concerns
  };
  /// About as large as that of a real record. Key and value follow.
  struct record {
    std::uint32_t size;
    std::uint32_t tail_answers;  // 0: the head answers
    std::uint64_t number;
  };
  struct answer {
    int connection;
    std::uint64_t after;  // this record is committed
  };
  static constexpr std::string_view stored = "+OK\r\n";

  void read(int from) {
    if (from == listener_) return poller_.watch(bare::checked(::accept(listener_, nullptr, nullptr), "accept"));
    if (disk_ && from == disk_->synced()) {
      eventfd_t count = 0;
      bare::checked(::eventfd_read(from, &count), "eventfd_read");
      synced_ += count;
      return;
    }
    const bool is_neighbour = from == previous_ || from == next_;
    std::string& received = received_[from];
    if (!bare::receive(from, received)) {
      if (is_neighbour) throw std::runtime_error{"a neighbour has ended"};
      return close(from);
    }
    std::string_view rest = received;
    is_neighbour ? take_frames(rest) : take_requests(from, rest);
    received.erase(0, received.size() - rest.size());
  }

  void close(int client) {
    std::erase_if(answers_, [client](const answer& each) { return each.connection == client; });
    if (client == subscriber_) subscriber_ = -1;
    late_answers_.erase(client);
    received_.erase(client);
    ::close(client);
  }

  void take_requests(int from, std::string_view& text) {
    for (bare::request words; bare::take_request(text, words);) {
      if (words[0] == "SUBSCRIBE") {
        subscriber_ = from;
        bare::send_and_clear(from, out_.append(stored));
        continue;
      }
      const record made{static_cast<std::uint32_t>(words[1].size() + words[2].size()), words[3].empty() ? 0U : 1U,
                        ++last_};
      append_header(records_, made);
      records_.append(words[1]).append(words[2]);
      if (made.tail_answers == 0) {
        answers_.push_back({from, last_});
      } else if (late_answers_[from].append(stored).size() > 1024) {
        bare::send_and_clear(from, late_answers_[from]);
      }
    }
  }

  void take_frames(std::string_view& text) {
    while (text.size() >= sizeof(frame)) {
      const auto got = header_of<frame>(text);
      if (text.size() < sizeof got + got.size) return;
      if (got.what == kind::synced) synced_before_ = got.last;
      if (got.what == kind::committed) committed_ = got.last;
      if (got.what == kind::records) last_ = got.last;
      records_ += text.substr(sizeof got, got.size);
      text.remove_prefix(sizeof got + got.size);
    }
  }

  void expect_answers(std::string_view records) {
    while (!records.empty()) {
      const auto each = header_of<record>(records);
      records.remove_prefix(sizeof each + each.size);
      is_head_waiting_ |= each.tail_answers == 0;
      if (each.tail_answers != 0 && subscriber_ >= 0) answers_.push_back({subscriber_, each.number});
    }
  }

  void pass_on_records() {
    const bool syncs_itself = file_ && !disk_;
    // A head that syncs on this thread would delay the answers of the previous group.
    if (is_head_) send_answers();
    if (records_.empty() || (is_head_ && syncs_itself && committed_ < passed_on_)) return;
    is_tail_ ? expect_answers(records_) : send(next_, kind::records, last_, records_);
    if (disk_) disk_->append(records_, last_ - passed_on_);
    if (syncs_itself) {
      file_->write(records_);
      file_->sync();
    }
    passed_on_ = last_;
    if (!disk_) synced_ = last_;
    records_.clear();
  }

  void pass_on_progress() {
    const std::uint64_t everywhere = file_ && !is_head_ ? std::min(synced_, synced_before_) : synced_;
    if (std::exchange(reported_, everywhere) == everywhere) return;
    if (is_tail_) {
      commit(everywhere);
    } else if (file_) {
      send(next_, kind::synced, everywhere);
    }
  }

  void commit(std::uint64_t last) {
    committed_ = last;
    send_answers();
    if (std::exchange(is_head_waiting_, false) || file_) send(next_, kind::committed, last);
    const auto now = std::chrono::steady_clock::now();
    if (!file_ && now - acknowledged_at_ < std::chrono::microseconds{500}) return;
    acknowledged_at_ = now;
    send(previous_, kind::committed, last);
  }

  void send_answers() {
    while (!answers_.empty() && answers_.front().after <= committed_) {
      const int to = answers_.front().connection;
      for (; !answers_.empty() && answers_.front().after <= committed_ && answers_.front().connection == to;
           answers_.pop_front())
        out_ += stored;
      bare::send_and_clear(to, out_);
    }
  }

  void send(int to, kind what, std::uint64_t last, std::string_view records = {}) {
    append_header(out_, frame{what, static_cast<std::uint32_t>(records.size()), last});
    out_ += records;
    bare::send_and_clear(to, out_);
  }

  bool is_head_;
  bool is_tail_;
  int listener_;
  int next_;
  int previous_;
  bare::poller poller_;
  std::optional<peers::ring_file> file_;
  std::optional<disk_thread> disk_;
  std::unordered_map<int, std::string> received_;  // incomplete requests and frames
  std::unordered_map<int, std::string> late_answers_;
  int subscriber_ = -1;
  std::deque<answer> answers_;
  std::string records_;  // those after `passed_on_`
  std::string out_;
  bool is_head_waiting_ = false;
  std::chrono::steady_clock::time_point acknowledged_at_{};
  // Numbers of records.
  std::uint64_t last_ = 0;
  std::uint64_t passed_on_ = 0;
  std::uint64_t synced_ = 0;         // without a disk: passed on
  std::uint64_t synced_before_ = 0;  // by all replicas before this one
  std::uint64_t reported_ = 0;
  std::uint64_t committed_ = 0;
};

}  // namespace

int main(int count, char** words) try {
  if (count != 5) throw std::invalid_argument{"expected memory|sync|thread PLACE FIRST_PORT FILE"};
  bare_replica replica{words[1], std::stoi(words[2]), std::stoi(words[3]), words[4]};
  std::puts("ready");
  std::fflush(stdout);
  replica.run();
} catch (const std::exception& failed) {
  std::fprintf(stderr, "bare_replica: %s\n", failed.what());
  return 1;
}
