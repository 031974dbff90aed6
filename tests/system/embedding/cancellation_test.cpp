// A call that loses a race in Asio's || consumes nothing.
#include <asio/experimental/awaitable_operators.hpp>
#include <asio/post.hpp>
#include <optional>
#include <variant>

#include "artillery/chains.hpp"
#include "artillery/chains/watch_all.hpp"
#include "artillery/discovery.hpp"
#include "artillery/replication/replicated_log.hpp"
#include "support/scratch_directory.hpp"
#include "system/embedding/host_program.hpp"

namespace embedding_test {
namespace {

using namespace asio::experimental::awaitable_operators;
using namespace artillery::replication;

constexpr int rounds = 8;

task rival(int handlers) {
  const auto executor = co_await asio::this_coro::executor;
  for (int i = 0; i < handlers; ++i) co_await asio::post(executor, use_awaitable);
}

/// Repeats a call against a rival that ends a little later each time, until the call wins. So it is cancelled at about
/// every step, also between its completion and its handler. If one of these attempts consumes the item, none wins.
template <class Result>
class race {
public:
  explicit race(std::function<asio::awaitable<Result>()> call, std::function<task()> check_after_loss = {})
      : call_{std::move(call)}, check_after_loss_{std::move(check_after_loss)} {}

  asio::awaitable<Result> win() {
    const time_point end = clock::now() + patience;
    for (int handlers = 0; clock::now() < end; handlers += 1 + handlers / 32) {
      auto ended = co_await (rival(handlers) || call_());
      if (ended.index() == 1) co_return std::get<1>(std::move(ended));
      if (check_after_loss_) co_await check_after_loss_();
    }
    throw std::runtime_error{"a cancelled call has consumed the item"};
  }

private:
  std::function<asio::awaitable<Result>()> call_;
  std::function<task()> check_after_loss_;
};

/// The reader is the only replica.
struct two_nodes {
  node& reader;
  node& writer;
};

std::string text_of(int round) {
  return std::to_string(round);
}

task node_events(two_nodes at) {
  race<node_event> next{[&] { return at.reader.async_next_event(use_awaitable); }};
  for (int round = 0; round < rounds; ++round) {
    at.writer.async_send(at.reader.id(), "job", text_of(round), {}, asio::detached);
    for (bool has_message = false; !has_message;) {
      const node_event event = co_await next.win();
      const auto* message = std::get_if<membership::message>(std::get_if<membership::event>(&event));
      has_message = message != nullptr;
      expect(!has_message || message->payload.text() == text_of(round), "messages arrive in order");
    }
  }
}

task topic_subscription(two_nodes at) {
  membership::subscription jobs = at.reader.subscribe("job");
  race<membership::event> next{[&] { return jobs.async_next(use_awaitable); }};
  for (int round = 0; round < rounds; ++round)
    co_await at.writer.async_send(at.reader.id(), "job", text_of(round), {}, use_awaitable);
  for (int round = 0; round < rounds; ++round) {
    const membership::event event = co_await next.win();
    expect(std::get<membership::message>(event).payload.text() == text_of(round), "no message is skipped");
  }
}

task map_subscription(two_nodes at) {
  membership::map_subscription updates = at.reader.shared_state().subscribe();
  race<membership::map_update> next{[&] { return updates.async_next(use_awaitable); }};
  for (int round = 0; round < rounds; ++round) {
    at.reader.shared_state().async_put(text_of(round), "", asio::detached);
    const membership::map_update update = co_await next.win();
    expect(update.changes.at(0).key == text_of(round), "the update has the new key");
  }
}

task query_answers(two_nodes at) {
  std::uint64_t query = 0;
  race<membership::query_progress> next{[&] { return at.reader.async_next_answer(query, use_awaitable); }};
  for (int round = 0; round < rounds; ++round) {
    query = co_await at.reader.async_query(std::string{node_config::ping_topic}, "", {}, use_awaitable);
    const membership::query_progress first = co_await next.win();
    const membership::query_progress second = co_await next.win();
    expect(std::holds_alternative<membership::answer>(first), "the answer comes first");
    expect(std::holds_alternative<membership::query_end>(second), "the end follows");
  }
}

task queries_of_cluster(two_nodes at) {
  membership::config settings;
  settings.bind = endpoint::v4(127, 0, 0, 1, 0);
  settings.queries_max = 1;
  membership::cluster alone{at.reader.get_executor(), settings};
  alone.async_run(asio::detached);
  race<std::uint64_t> ask{[&] { return alone.async_query("topic", "", {}, use_awaitable); }};
  for (int round = 0; round < rounds; ++round) alone.drop_query(co_await ask.win());
}

task events_of_cluster(two_nodes at) {
  membership::config settings;
  settings.bind = endpoint::v4(127, 0, 0, 1, 0);
  membership::cluster first{at.reader.get_executor(), settings};
  membership::cluster second{at.reader.get_executor(), settings};
  for (membership::cluster* each : {&first, &second}) each->async_run(asio::detached);
  second.add_seed(co_await first.async_ready(use_awaitable));
  race<membership::event> next{[&] { return first.async_next_event(use_awaitable); }};
  while (!std::holds_alternative<membership::joined>(co_await next.win())) {
  }
}

task events_of_beacon(two_nodes at) {
  discovery::config settings;
  settings.interfaces = {"lo"};
  settings.port = tests::own_port();
  discovery::beacon offering{at.reader.get_executor(), settings};
  discovery::beacon looking{at.reader.get_executor(), settings};
  for (discovery::beacon* each : {&offering, &looking}) each->async_run(asio::detached);
  discovery::service printer;
  printer.type = printer.protocol = printer.name = "printer";
  printer.endpoints = {endpoint::v4(127, 0, 0, 1, 631)};
  offering.announce(printer);
  looking.browse("printer");
  race<discovery::event> next{[&] { return looking.async_next_event(use_awaitable); }};
  while (!std::holds_alternative<discovery::found>(co_await next.win())) {
  }
}

task events_of_replica(two_nodes at) {
  replica_config settings;
  settings.self = {{1, 2}, 1};
  replica alone{at.reader.get_executor(), settings};
  alone.async_run(asio::detached);
  race<replication::event> next{[&] { return alone.async_next_event(use_awaitable); }};
  co_await next.win();  // its only one
}

task watch_of_keys(two_nodes at) {
  watch changes = co_await at.reader.async_watch(key_range::only("key"), use_awaitable);
  race<change_batch> next{[&] { return changes.async_next(use_awaitable); }};
  for (int round = 0; round < rounds; ++round) {
    at.reader.async_put("key", text_of(round), asio::detached);
    const change_batch batch = co_await next.win();
    expect(batch.changes.at(0).value == bytes{text_of(round)}, "the batch has the new value");
  }
}

task watch_of_chains(two_nodes at) {
  chains::watch_all changes =
      co_await chains::async_watch_all(chains::each_chain(at.reader), key_range{}, use_awaitable);
  race<chains::chain_changes> next{[&] { return changes.async_next(use_awaitable); }};
  for (int round = 0; round < rounds; ++round) {
    at.reader.async_put(text_of(round), "", asio::detached);
    const chains::chain_changes found = co_await next.win();
    expect(found.batch.changes.at(0).key == bytes{text_of(round)}, "the batch has the new key");
  }
}

task pieces_of_download(two_nodes at) {
  std::string value;
  for (int i = 0; value.size() < 3'000'000; ++i) value += text_of(i);
  upload writing = co_await at.reader.async_put_stream("large", value.size(), use_awaitable);
  co_await writing.async_write(value, use_awaitable);
  co_await writing.async_finish(use_awaitable);
  download reading = co_await at.reader.async_get_stream("large", use_awaitable);
  race<bytes> next{[&] { return reading.async_read(use_awaitable); }};
  std::string read;
  for (bytes piece = co_await next.win(); !piece.empty(); piece = co_await next.win()) read += piece.text();
  expect(read == value, "no piece is skipped");
}

task entries_of_log(two_nodes at) {
  replicated_log log{at.reader, log_config{}};
  log.async_run(asio::detached);
  std::uint64_t from = 0;
  race<std::vector<committed_entry>> next{[&] { return log.async_read(from, use_awaitable); }};
  for (int round = 0; round < rounds; ++round) {
    log.async_submit(text_of(round), patience, asio::detached);
    const std::vector<committed_entry> entries = co_await next.win();
    expect(entries.at(0).data.text() == text_of(round), "the log has the new entry");
    from = entries.back().index + 1;
  }
}

task terms_of_log(two_nodes at) {
  replicated_log log{at.reader, log_config{}};
  log.async_run(asio::detached);
  const std::function<bool()> has_no_leader = [&] { return !log.status().leader; };
  const std::function<task()> check = [&]() -> task {
    co_await log.async_barrier(use_awaitable);
    co_await eventually(has_no_leader, "a cancelled candidate does not lead");
  };
  race<std::uint64_t> lead{[&] { return log.async_lead(use_awaitable); }, check};
  for (int round = 0; round < 2; ++round) {
    const std::uint64_t term = co_await lead.win();
    const submit_options in_term{.term = term};
    co_await log.async_submit("entry", in_term, use_awaitable);
    co_await log.async_resign(term, use_awaitable);
  }
}

/// A lock that is not released would stay for an hour.
task check_lock_is_free(node& at) {
  held_lock lock = co_await at.async_acquire_lock("lock", "other", lock_options{}.wait(patience), use_awaitable);
  expect(static_cast<bool>(lock), "a cancelled call holds no lock");
  co_await lock.async_release(use_awaitable);
}

task acquired_locks(two_nodes at) {
  const lock_options lasting = lock_options{}.time_to_live(1h);
  race<held_lock> acquire{[&] { return at.reader.async_acquire_lock("lock", "", lasting, use_awaitable); },
                          [&] { return check_lock_is_free(at.reader); }};
  for (int round = 0; round < 2; ++round) {
    held_lock lock = co_await acquire.win();
    co_await lock.async_release(use_awaitable);
  }
}

task locks_of_session(two_nodes at) {
  const client_session session = co_await at.reader.async_open_session(session_options{1h}, use_awaitable);
  const auto lock = [&] { return at.reader.async_lock("lock", "", session, use_awaitable); };
  race<version> take{lock, [&] { return check_lock_is_free(at.reader); }};
  const version token = co_await take.win();
  race<version> take_again{lock};
  const version again = co_await take_again.win();
  expect(again == token, "a cancelled call does not release the lock of an earlier one");
}

struct subject {
  const char* name;
  task (*run)(two_nodes);
  std::size_t chains = 0;
};

constexpr std::array subjects{subject{"node::async_next_event", node_events},
                              subject{"cluster::async_next_event", events_of_cluster},
                              subject{"beacon::async_next_event", events_of_beacon},
                              subject{"replica::async_next_event", events_of_replica},
                              subject{"subscription::async_next", topic_subscription},
                              subject{"map_subscription::async_next", map_subscription},
                              subject{"async_query", queries_of_cluster},
                              subject{"async_next_answer", query_answers},
                              subject{"watch::async_next", watch_of_keys},
                              subject{"watch_all::async_next", watch_of_chains, 2},
                              subject{"download::async_read", pieces_of_download},
                              subject{"replicated_log::async_read", entries_of_log},
                              subject{"async_lead", terms_of_log},
                              subject{"async_acquire_lock", acquired_locks},
                              subject{"async_lock", locks_of_session}};

/// Sends a message to a member that does not exist.
task failing_leader(node& at) {
  co_await at.async_send(node_id{1, 2}, "job", "", {}, use_awaitable);
}

task endless_leader() {
  asio::steady_timer never{co_await asio::this_coro::executor, 1h};
  co_await never.async_wait(use_awaitable);
}

task elections(node& at) {
  const lock_options lasting = lock_options{}.time_to_live(1h).timeout(patience);
  held_lock lock = co_await at.async_acquire_lock("lock", "", lasting, use_awaitable);
  std::error_code thrown;
  try {
    co_await lock.async_hold(failing_leader(at), use_awaitable);
  } catch (const std::system_error& error) {
    thrown = error.code();
  }
  expect(thrown == errc::unknown_member, "the leader's exception reaches the caller");
  co_await check_lock_is_free(at);
  std::optional<lock_loss> loss = co_await lock.async_hold(failing_leader(at), use_awaitable);
  expect(loss.has_value(), "no work starts under a released lock");

  lock = co_await at.async_acquire_lock("lock", "", lasting, use_awaitable);
  at.async_erase("lock", asio::detached);
  loss = co_await lock.async_hold(endless_leader(), use_awaitable);
  expect(loss && loss->why == lock_loss::reason::object_changed, "a loss cancels the work");

  for (const int handlers : {0, 1, 2, 5, 100}) {
    lock = co_await at.async_acquire_lock("lock", "", lasting, use_awaitable);
    co_await (rival(handlers) || lock.async_hold(endless_leader(), use_awaitable));
    co_await check_lock_is_free(at);
  }
}

}  // namespace

TEST_CASE("a call that loses a race consumes nothing", "[embedding][cancel]") {
  const subject tested = GENERATE(from_range(subjects));
  const int threads = GENERATE(1, 3);
  CAPTURE(tested.name, threads);
  const support::scratch_directory scratch;
  host_program host{threads};
  node_config settings = host.config(1);
  if (tested.chains != 0) {
    settings.chains = chains::layout({.count = tested.chains, .copies = 1});
    settings.directory = scratch.file("node");
  }
  node reader{host.context.get_executor(), settings};
  settings.expect = 0;
  settings.directory.clear();
  node writer{host.context.get_executor(), settings};
  host.connect({&reader, &writer});
  awaited(reader.async_put("first", "", call_options{patience}, use_future));
  CHECK_NOTHROW(host.run(tested.run({reader, writer})));
}

TEST_CASE("a leader resigns when its work throws or is cancelled, and stops when it loses the lock", "[embedding]") {
  host_program host{GENERATE(1, 3)};
  node alone{host.context.get_executor(), host.config(1)};
  host.connect({&alone});
  CHECK_NOTHROW(host.run(elections(alone)));
}

TEST_CASE("the work under a lock is cancelled when its node is destroyed", "[embedding]") {
  host_program host;
  std::optional<node> alone{std::in_place, host.context.get_executor(), host.config(1)};
  host.connect({&*alone});
  held_lock lock = awaited(alone->async_acquire_lock("lock", "", lock_options{}.time_to_live(1h), use_future));
  auto held = lock.async_hold(endless_leader(), use_future);
  awaited(alone->async_put("key", "value", use_future));
  alone.reset();
  const std::optional<lock_loss> loss = awaited(std::move(held));
  CHECK(loss.has_value());
}

}  // namespace embedding_test
