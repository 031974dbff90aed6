#include "trials.hpp"

#include <algorithm>
#include <array>
#include <cstdio>
#include <deque>
#include <memory>
#include <utility>

#include "bare_relay.hpp"
#include "cpu_quota.hpp"
#include "load.hpp"
#include "redis_writer.hpp"

namespace peers::replication {

namespace {

constexpr std::size_t replicas = 3;
constexpr std::uint16_t master_port = 6379;
constexpr std::array<std::size_t, 3> client_counts{1, 16, 64};
constexpr std::size_t batch = 64;

/// Enough requests for about a second.
std::size_t requests_of(std::size_t clients) {
  return clients == 1 ? 20'000 : 60'000;
}

double median(std::vector<double> values) {
  const auto middle = values.begin() + static_cast<std::ptrdiff_t>(values.size() / 2);
  std::nth_element(values.begin(), middle, values.end());
  return *middle;
}

request_figures median(const std::vector<request_figures>& all) {
  const auto of = [&all](double request_figures::* part) {
    std::vector<double> values;
    for (const request_figures& each : all) values.push_back(each.*part);
    return median(std::move(values));
  };
  return {of(&request_figures::per_second), of(&request_figures::median), of(&request_figures::slowest),
          of(&request_figures::processor)};
}

std::string clients_text(std::size_t count) {
  return std::to_string(count) + (count == 1 ? " client" : " clients");
}

/// Clients whose writes are each followed by `WAIT 2`.
storage::writer_maker writers_at(std::uint16_t port) {
  return [port](asio::io_context& io, storage::writer::acknowledged done) {
    return std::make_unique<storage::redis_writer>(io, port, storage::payload{}, replicas - 1, std::move(done));
  };
}

}  // namespace

trials::trials(const storage::place& at, std::size_t rounds)
    : at_{at}, rounds_{rounds}, chain_{at, "chain", replicas}, redis_{at, replicas, {}, /*is_durable=*/false} {
  fill(chain_.ports().front());
  fill(master_port);
}

std::vector<std::string> trials::groups() {
  return {"reads", "spread", "batches", "writes", "etcd", "capacity", "large", "mixes"};
}

void trials::run(const std::string& group) {
  if (group == "reads") reads_at_one_replica();
  if (group == "spread") reads_at_all_replicas();
  if (group == "batches") requests_in_batches();
  if (group == "writes") writes();
  if (group == "etcd") beside_etcd();
  if (group == "capacity") read_capacity();
  if (group == "large") large_values();
  if (group == "mixes") mixes();
}

// --- ways to measure ---

request_figures trials::send(const std::vector<std::uint16_t>& ports, const request_load& wanted,
                             const std::vector<pid_t>& servers) const {
  return send_requests(at_.programs, at_.directory + "/benchmark.log", ports, servers, wanted);
}

/// The keys are drawn at random, so it takes many writes until all 10,000 exist.
void trials::fill(std::uint16_t port) const {
  (void)send({port}, {"set", 1, 4 * batch, 100'000});
}

double trials::rate_of(const storage::writer_maker& make, std::size_t clients) const {
  return storage::measure(make, {clients, 1}, at_.interrupt, std::chrono::seconds{1}).writes_per_second;
}

void trials::alternate(const std::function<void()>& ours, const std::function<void()>& theirs) const {
  for (std::size_t i = 0; i < 2 * rounds_; ++i) {
    storage::pause(at_.interrupt, {});
    (i + i / 2) % 2 == 0 ? ours() : theirs();
  }
}

trials::pair trials::compare(const std::vector<std::uint16_t>& our_ports, const request_load& wanted) const {
  std::array<std::vector<request_figures>, 2> found;
  // Redis gets as many programs as the chain, all at its master.
  const std::vector<std::uint16_t> their_ports(our_ports.size(), master_port);
  alternate([&] { found[0].push_back(send(our_ports, wanted, chain_.processes())); },
            [&] { found[1].push_back(send(their_ports, wanted, redis_.processes())); });
  return {median(found[0]), median(found[1])};
}

void trials::compare_rates(const std::string& measure, const std::function<double()>& ours, const std::string& beside,
                           const std::function<double()>& theirs, std::optional<double> least) {
  std::array<std::vector<double>, 2> found;
  alternate([&] { found[0].push_back(ours()); }, [&] { found[1].push_back(theirs()); });
  results_.push_back({measure, "/s", median(found[0]), beside, median(found[1]), least});
}

// --- the groups ---

void trials::reads_at_one_replica() {
  for (const std::size_t clients : client_counts) {
    const request_load wanted{"get", clients, 1, requests_of(clients)};
    const pair found = compare({chain_.ports().front()}, wanted);
    const std::string what = "reads at one replica, " + clients_text(clients);
    results_.push_back({what, "/s", found.ours.per_second, "Redis", found.theirs.per_second, 1.2});
    results_.push_back({what + ", 99th percentile", "us", found.ours.slowest, "Redis", found.theirs.slowest});
    results_.push_back({what + ", processor", "us", found.ours.processor, "Redis", found.theirs.processor});
  }
}

void trials::reads_at_all_replicas() {
  for (const std::size_t clients : {3U, 15U, 63U}) {
    const pair found = compare(chain_.ports(), {"get", clients / replicas, 1, requests_of(clients) / replicas});
    const std::string what = "reads at all replicas, " + clients_text(clients);
    results_.push_back({what, "/s", found.ours.per_second, "Redis", found.theirs.per_second, 1.0});
  }
}

void trials::requests_in_batches() {
  const auto measure = [&](const std::string& command, std::size_t requests) {
    const request_load wanted{command, 1, batch, requests};
    return compare({chain_.ports().front()}, wanted);
  };
  const pair reads = measure("get", 500'000);
  results_.push_back({"reads, 64 at once", "/s", reads.ours.per_second, "Redis", reads.theirs.per_second});
  results_.push_back(
      {"reads, 64 at once, processor", "us", reads.ours.processor, "Redis", reads.theirs.processor, {}, 1.0});
  const pair writes = measure("set", 100'000);
  // Redis does not wait for its replicas here.
  results_.push_back({"writes, 64 at once, processor of all servers",
                      "us",
                      writes.ours.processor,
                      "Redis, no wait",
                      writes.theirs.processor,
                      {},
                      1.0});
}

void trials::writes() {
  for (const std::size_t clients : client_counts) {
    compare_rates(
        "writes at all replicas, " + clients_text(clients),
        [&] { return rate_of(writers_at(chain_.ports().front()), clients); }, "Redis",
        [&] { return rate_of(writers_at(master_port), clients); }, 1.3);
  }
}

void trials::beside_etcd() {
  const storage::payload what;
  const storage::etcd_servers etcd{at_, replicas, what, /*is_durable=*/false};
  storage::fill(etcd.clients(), at_.interrupt, what.keys);
  const std::uint16_t head = chain_.ports().front();
  for (const std::size_t clients : {16U, 64U}) {
    compare_rates(
        "writes, " + clients_text(clients), [&] { return rate_of(writers_at(head), clients); }, "etcd",
        [&] { return rate_of(etcd.clients(), clients); }, 10);
    compare_rates(
        "strong reads, " + clients_text(clients),
        [&] { return send({head}, {"get", clients, 1, requests_of(clients)}).per_second; }, "etcd",
        [&] { return rate_of(etcd.readers(), clients); }, 10);
  }
}

/// Each agent gets a small share of a processor, as if it had a slow machine of its own.
void trials::read_capacity() {
  if (const std::string missing = cpu_quota::missing(); !missing.empty()) {
    std::fprintf(stderr, "capacity: skipped: it needs %s\n", missing.c_str());
    return;
  }
  constexpr unsigned percent = 5;
  constexpr std::size_t requests = 120'000;  // of an agent, about two seconds
  double of_one = 0;
  for (const std::size_t length : {1U, 3U, 5U, 7U}) {
    std::deque<cpu_quota> quotas;
    const chain_servers chain{at_, "capacity" + std::to_string(length), length};
    fill(chain.ports().front());
    for (const pid_t each : chain.processes())
      quotas.emplace_back("artillery-" + std::to_string(each), percent, 0, "").add(each);
    const request_load wanted{"get", 1, batch, requests};
    const std::string what = "read capacity of a chain of " + std::to_string(length);
    compare_rates(
        what, [&] { return send(chain.ports(), wanted).per_second; }, "tail only",
        [&] { return send({chain.ports().back()}, wanted).per_second; }, {});
    const double ours = results_.back().ours;
    if (length == 1)
      of_one = ours;
    else
      results_.push_back({what, "/s", ours, "linear", of_one * static_cast<double>(length), 0.85});
  }
}

void trials::large_values() {
  constexpr std::size_t size = std::size_t{1} << 20U;
  constexpr std::size_t depth = 4;
  const std::vector<std::string> options{
      "--workload=update=100", "--distribution=sequential",        "--objects=16",
      "--clients=1",           "--depth=" + std::to_string(depth), "--value-size=" + std::to_string(size)};
  compare_rates(
      "writes of 1 MiB", [&] { return chain_.operations_per_second(options); }, "bare relay",
      [] { return relayed_per_second(size, depth, std::chrono::seconds{1}); }, 0.7);
}

void trials::mixes() {
  const auto measure = [this](const std::string& what, const std::vector<std::string>& options) {
    std::vector<std::string> at_tail = options;
    at_tail.emplace_back("--read-at=tail");
    compare_rates(
        what, [&] { return chain_.operations_per_second(options); }, "tail only",
        [&] { return chain_.operations_per_second(at_tail); }, {});
  };
  for (const std::string name : {"a", "b", "c", "d", "f", "read-mostly"})
    measure("workload " + name, {"--workload=" + name});
  measure("sequential reads, 1 client", {"--workload=c", "--distribution=sequential", "--clients=1"});
}

}  // namespace peers::replication
