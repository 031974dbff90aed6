#include <chrono>
#include <filesystem>
#include <nlohmann/json.hpp>

#include "etcd_writer.hpp"
#include "exit_code.hpp"
#include "load.hpp"
#include "servers.hpp"

namespace peers::storage {

using namespace std::chrono_literals;

namespace {

constexpr std::uint16_t first_client_port = 2379;
constexpr std::uint16_t first_peer_port = 3379;

std::string url(std::size_t port) {
  return "http://127.0.0.1:" + std::to_string(port);
}

}  // namespace

etcd_servers::etcd_servers(const place& at, std::size_t count, const payload& what, bool is_durable)
    : interrupt_{at.interrupt}, program_{find_etcd()}, remarks_{at.directory + "/etcd.log"}, what_{what} {
  std::string members;
  for (std::size_t i = 0; i < count; ++i)
    members += (i == 0 ? "" : ",") + ("m" + std::to_string(i)) + "=" + url(first_peer_port + i);
  for (std::size_t i = 0; i < count; ++i) {
    directories_.push_back(at.directory + "/etcd" + std::to_string(i));
    std::filesystem::remove_all(directories_.back());  // of an earlier cluster in this run
    processes_.push_back(std::make_unique<demo::child>(
        std::vector<std::string>{program_,
                                 "--name",
                                 "m" + std::to_string(i),
                                 "--data-dir",
                                 directories_.back(),
                                 "--listen-client-urls",
                                 url(first_client_port + i),
                                 "--advertise-client-urls",
                                 url(first_client_port + i),
                                 "--listen-peer-urls",
                                 url(first_peer_port + i),
                                 "--initial-advertise-peer-urls",
                                 url(first_peer_port + i),
                                 "--initial-cluster",
                                 members,
                                 "--logger",
                                 "zap",
                                 "--log-level",
                                 "error",
                                 is_durable ? "--unsafe-no-fsync=false" : "--unsafe-no-fsync"},
        remarks_));
  }
}

std::vector<std::uint16_t> etcd_servers::ports() const {
  std::vector<std::uint16_t> found;
  for (std::size_t i = 0; i < processes_.size(); ++i)
    found.push_back(static_cast<std::uint16_t>(first_client_port + i));
  return found;
}

std::uint16_t etcd_servers::leader() const {
  std::string endpoints;
  for (std::size_t i = 0; i < processes_.size(); ++i) endpoints += (i == 0 ? "" : ",") + url(first_client_port + i);
  const artillery::time_point deadline = artillery::clock::now() + start_limit;
  while (artillery::clock::now() < deadline) {
    demo::child asked{{program_ + "ctl", "--endpoints", endpoints, "endpoint", "status", "-w", "json"}, remarks_};
    (void)asked.wait();
    const auto all = nlohmann::json::parse(asked.take_line().value_or(""), nullptr, /*allow_exceptions=*/false);
    for (std::size_t i = 0; all.is_array() && all.size() == processes_.size() && i < all.size(); ++i) {
      const auto& status = all[i].at("Status");
      if (status.value("leader", std::uint64_t{0}) == status.at("header").at("member_id").get<std::uint64_t>())
        return static_cast<std::uint16_t>(first_client_port + i);
    }
    pause(interrupt_, 100ms);
  }
  throw tool::failure{tool::exit_code::failed, "etcd has no leader"};
}

writer_maker etcd_servers::clients() const {
  return [port = leader(), what = what_](asio::io_context& io, writer::acknowledged done) mutable {
    return std::make_unique<etcd_writer>(io, port, etcd_writer::method::put, what.for_next_client(), std::move(done));
  };
}

writer_maker etcd_servers::readers() const {
  return [port = leader(), what = what_](asio::io_context& io, writer::acknowledged done) mutable {
    return std::make_unique<etcd_writer>(io, port, etcd_writer::method::get, what.for_next_client(), std::move(done));
  };
}

std::vector<pid_t> etcd_servers::processes() const {
  std::vector<pid_t> found;
  for (const auto& each : processes_) found.push_back(each->pid());
  return found;
}

std::vector<std::string> etcd_servers::directories() const {
  return directories_;
}

}  // namespace peers::storage
