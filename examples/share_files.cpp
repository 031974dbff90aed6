// File sharing on a LAN. Each peer offers the files that its directory has at the start, and fetches those whose names
// it lacks. A transfer resumes after either peer has slept or restarted. Anyone on the network can join.
//
//   share_files <directory> <cluster> [<address>:0 [<MiB per second>]]
#include <algorithm>
#include <artillery/node.hpp>
#include <asio/co_spawn.hpp>
#include <asio/detached.hpp>
#include <asio/experimental/awaitable_operators.hpp>
#include <asio/io_context.hpp>
#include <asio/signal_set.hpp>
#include <asio/steady_timer.hpp>
#include <asio/thread_pool.hpp>
#include <asio/use_awaitable.hpp>
#include <asio/use_future.hpp>
#include <cerrno>
#include <charconv>
#include <csignal>
#include <filesystem>
#include <fstream>
#include <iomanip>
#include <iostream>
#include <map>
#include <set>
#include <string>

namespace fs = std::filesystem;
namespace membership = artillery::membership;
using namespace asio::experimental::awaitable_operators;
using namespace std::chrono_literals;
using artillery::node_id;
using asio::awaitable;
using asio::use_awaitable;

// Names come from other peers. This rejects paths, "..", and the hidden files that hold unfinished transfers.
bool is_plain_name(std::string_view name) {
  const auto is_plain = [](unsigned char letter) { return letter >= ' ' && letter != '/'; };
  return !name.empty() && name.front() != '.' && std::ranges::all_of(name, is_plain);
}

std::uint64_t number_in(std::string_view text) {
  std::uint64_t number = 0;
  std::from_chars(text.data(), text.data() + text.size(), number);
  return number;
}

// "<size>-<time of the last write>" tells files of one name apart, so that their parts are never mixed.
std::string version_of(const fs::path& file) {
  std::error_code missing;
  const std::uintmax_t size = fs::file_size(file, missing);
  return std::to_string(size) + '-' + std::to_string(fs::last_write_time(file, missing).time_since_epoch().count());
}

// A request is such a header, and each part of a file begins with one.
std::string header(std::uint64_t offset, const std::string& name, const std::string& version) {
  return std::to_string(offset) + '/' + name + '/' + version + '/';
}

struct peer {
  artillery::node& node;
  fs::path directory;
  std::uint64_t mebibytes_per_second = 0;  // 0: no limit
  membership::subscription requests = node.subscribe("get");
  membership::subscription parts = node.subscribe("part");
  std::map<node_id, std::uint64_t> request_counts{};
  std::set<std::string> refused{};

  awaitable<void> offer(std::string name) {
    const std::string version = version_of(directory / name);
    co_await node.shared_state().async_put("file/" + name, version, use_awaitable);
  }

  // Sends until the file ends, or the receiver asks for something else. Each send waits while the receiver is behind.
  awaitable<void> send(node_id to, std::string name, std::string version, std::uint64_t offset) {
    const std::uint64_t request = ++request_counts[to];
    std::ifstream file{directory / name, std::ios::binary};
    file.seekg(static_cast<std::streamoff>(offset));
    std::string data(512 << 10, '\0');
    while (request_counts[to] == request && offset < number_in(version)) {
      const auto size = static_cast<std::size_t>(file.read(data.data(), std::ssize(data)).gcount());
      if (size == 0 || version_of(directory / name) != version) {
        std::cerr << name << ": no longer offered, since it has changed or cannot be read\n";
        co_return co_await node.shared_state().async_erase("file/" + name, use_awaitable);
      }
      co_await node.async_send(to, "part", header(offset, name, version).append(data, 0, size), {}, use_awaitable);
      offset += size;
    }
  }

  awaitable<void> serve() {
    for (const fs::directory_entry& each : fs::directory_iterator{directory}) {
      const std::string name = each.path().filename();
      if (fs::is_regular_file(each.symlink_status()) && is_plain_name(name)) co_await offer(name);
    }
    for (;;) {
      const membership::event event = co_await requests.async_next(use_awaitable);
      const auto* request = std::get_if<membership::message>(&event);
      if (request == nullptr) continue;
      const std::string_view text = request->payload.text();
      const std::string_view rest = text.substr(text.find('/') + 1);
      const std::string name{rest.substr(0, rest.find('/'))};
      const auto version = node.shared_state().get(node.id(), "file/" + name);
      if (!version) continue;  // only what this peer offers
      auto sending = send(request->origin, name, std::string{version->text()}, number_in(text));
      co_spawn(co_await asio::this_coro::executor, std::move(sending), asio::detached);  // the receiver retries
    }
  }

  // Returns when the file is complete, or when no part has arrived for three seconds.
  awaitable<void> fetch(node_id owner, std::string name, std::string version) {
    const fs::path partial = directory / ('.' + name + '.' + version);
    std::ofstream file{partial, std::ios::binary | std::ios::app};
    if (!file) throw std::system_error{errno, std::generic_category(), partial};
    const std::uint64_t size = number_in(version);
    std::uint64_t offset = fs::file_size(partial);
    node.async_send(owner, "get", header(offset, name, version), {.timeout = 3s}, asio::detached);
    asio::steady_timer timer{co_await asio::this_coro::executor};
    while (offset < size) {
      timer.expires_after(3s);
      const auto next = co_await (parts.async_next(use_awaitable) || timer.async_wait(use_awaitable));
      if (std::holds_alternative<std::monostate>(next)) co_return;  // || adds the timer to the event's variant
      const auto* part = std::get_if<membership::message>(&next);
      const std::string expected = header(offset, name, version);
      if (part == nullptr || part->origin != owner || !part->payload.text().starts_with(expected)) continue;
      const std::string_view data = part->payload.text().substr(expected.size(), size - offset);
      if (!(file << data << std::flush)) throw std::system_error{errno, std::generic_category(), partial};
      const std::uint64_t percent_before = offset * 100 / size;
      offset += data.size();
      if (offset * 100 / size != percent_before) std::cout << name << ": " << offset * 100 / size << " %" << std::endl;
      if (mebibytes_per_second == 0) continue;
      timer.expires_after(std::chrono::microseconds{(data.size() * 1'000'000 / mebibytes_per_second) >> 20U});
      co_await timer.async_wait(use_awaitable);
    }
    fs::rename(partial, directory / name);
    std::cout << name << ": complete" << std::endl;
    co_await offer(name);
  }

  awaitable<void> fetch_all() {
    for (asio::steady_timer timer{co_await asio::this_coro::executor};; co_await timer.async_wait(use_awaitable)) {
      for (const membership::member_map& map : node.shared_state().maps()) {
        if (map.owner == node.id() || map.state != membership::member_state::alive) continue;
        for (const auto& [key, version] : map.entries("file/")) {
          const std::string name = key.substr(key.find('/') + 1);
          if (!is_plain_name(name) || !is_plain_name(version.text()) || name.size() + version.size() > 250) {
            if (refused.insert(name).second) std::cerr << "refused the file name " << std::quoted(name) << '\n';
          } else if (!fs::exists(fs::symlink_status(directory / name))) {
            co_await fetch(map.owner, name, std::string{version.text()});
          }
        }
      }
      timer.expires_after(500ms);
    }
  }
};

int main(int count, char** words) try {
  const auto bind = artillery::parse_endpoint(count > 3 ? words[3] : "0.0.0.0:0");
  if (count < 3 || !bind) throw std::runtime_error{"expected: <directory> <cluster> [<address>:0 [<MiB per second>]]"};
  artillery::node_config config;
  config.cluster = words[2];
  config.bind = *bind;
  config.expect = 0;  // no replicas: members, messages and shared state are enough
  config.needs_chain = false;
  config.events_bytes_max = 16 << 20;  // of each queue
  config.log = [](artillery::log_level level, std::string_view, std::string_view text) {
    if (level >= artillery::log_level::warning) std::cerr << std::string{text} + '\n';
  };
  asio::io_context files;        // a slow disk blocks this thread
  asio::thread_pool network{1};  // but not the node
  artillery::node node{network.get_executor(), config};
  peer self{node, words[1], count > 4 ? std::stoull(words[4]) : 0};
  const auto rethrow = [](const std::exception_ptr& error) {
    if (error) std::rethrow_exception(error);
  };
  node.async_run(asio::detached);  // if it fails, the subscriptions report the error
  asio::co_spawn(files, self.serve(), rethrow);
  asio::co_spawn(files, self.fetch_all(), rethrow);
  asio::signal_set signals{files, SIGINT, SIGTERM};
  signals.async_wait([&](std::error_code, int) { files.stop(); });
  files.run();
  node.async_leave(asio::use_future).wait();
} catch (const std::exception& error) {
  std::cerr << "share_files: " << error.what() << '\n';
  return 1;
}
