// The floor: a member of a chain of three that only sends the messages of a durable write, and syncs. It has one
// thread.

#include <fcntl.h>
#include <unistd.h>

#include <algorithm>
#include <array>
#include <asio/io_context.hpp>
#include <asio/ip/tcp.hpp>
#include <asio/posix/stream_descriptor.hpp>
#include <asio/read.hpp>
#include <asio/write.hpp>
#include <cstddef>
#include <cstdint>
#include <span>
#include <stdexcept>
#include <string>
#include <system_error>
#include <vector>

#include "member_load.hpp"

namespace {

using asio::ip::tcp;

tcp::endpoint endpoint_of(const std::string& text) {
  const std::size_t colon = text.find(':');
  return {asio::ip::make_address(text.substr(0, colon)), static_cast<std::uint16_t>(std::stoi(text.substr(colon + 1)))};
}

/// A file whose blocks exist already, so that a sync writes only data.
class ring_file {
public:
  explicit ring_file(const std::string& path) : file_{::open(path.c_str(), O_CREAT | O_WRONLY | O_CLOEXEC, 0600)} {
    const std::vector<char> zeroes(std::size_t{16} << 10U);
    for (std::size_t size = 0; size < size_max; size += zeroes.size()) write(zeroes);
    sync();
  }
  void write(std::span<const char> data) {
    if (end_ + data.size() > size_max) end_ = 0;
    if (::pwrite(file_, data.data(), data.size(), static_cast<off_t>(end_)) != std::ssize(data))
      peers::fail_member("pwrite", "check the disk");
    end_ += data.size();
  }
  void sync() const {
    if (::fdatasync(file_) != 0) peers::fail_member("fdatasync", "check the disk");
  }

private:
  static constexpr std::size_t size_max = std::size_t{16} << 20U;
  int file_;
  std::size_t end_ = 0;
};

/// The members form a ring. Entries go from the head to the tail. The notice that they are synced follows them, and
/// continues to the head. Acknowledgements go from the tail back to the head.
class bare_member {
public:
  bare_member(const std::string& directory, std::size_t place, std::span<char*> all)
      : place_{place}, file_{directory + "/entries"} {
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
      entries_.resize(got.count * peers::entry_size);
      asio::read(previous_, asio::buffer(entries_));
      store(got.count);
    } else if (place_ != head) {
      send(got.what == kind::synced ? next_ : previous_, got);
      if (place_ == tail) send(previous_, {kind::acknowledged, got.count});
    } else if (got.what == kind::synced) {
      for (std::uint64_t i = 0; i < got.count; ++i) load_.end_write();
      submit();
    }
  }

  void submit() {
    const std::uint64_t count = load_.begin_writes();
    if (count == 0) return;
    entries_.resize(count * peers::entry_size, 'e');
    store(count);
    send(next_, {kind::synced, count});
  }

  void store(std::uint64_t count) {
    if (place_ != tail) send(next_, {kind::entries, count}, asio::buffer(entries_));
    file_.write(entries_);
    file_.sync();
    count_ += count;
  }

  static void send(tcp::socket& to, const header& first, asio::const_buffer rest = {}) {
    asio::write(to, std::array{asio::const_buffer{&first, sizeof first}, rest});
  }

  const std::size_t place_;
  ring_file file_;
  peers::member_load load_;
  asio::io_context context_{1};
  asio::posix::stream_descriptor commands_{context_, STDIN_FILENO};
  tcp::socket previous_{context_};
  tcp::socket next_{context_};
  header from_previous_{};
  header from_next_{};
  std::vector<char> entries_;
  std::uint64_t count_ = 0;
};

}  // namespace

int main(int count, char** words) try {
  if (count != 7) throw std::invalid_argument{"expected 0 DIRECTORY OWN_ADDRESS HEAD MIDDLE TAIL"};
  const std::span all{words + 4, 3};
  const auto own = std::find(all.begin(), all.end(), std::string{words[3]});
  if (own == all.end()) throw std::invalid_argument{"the own address is none of the three"};
  bare_member{words[2], static_cast<std::size_t>(own - all.begin()), all}.run();
} catch (const std::exception& failed) {
  peers::fail_member("the member", failed.what());
}
