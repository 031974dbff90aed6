#include <set>

#include "membership/knobs.hpp"
#include "membership/recorder.hpp"

using namespace bench;

namespace {

membership::event_record question_of(const peer& p, std::uint64_t number, membership::question asks) {
  return {.origin = membership::shorten(p.id),
          .boot = p.boot,
          .sequence = number,
          .previous = number - 1,
          .lamport = number,
          .topic = "t",
          .payload = "how?",
          .question = std::make_shared<const membership::question>(std::move(asks))};
}

membership::reply reply_of(const table& t, const peer& p, std::uint64_t question, std::optional<std::string> answer) {
  return {.sender = membership::shorten(p.id),
          .boot = p.boot,
          .addressee = membership::address_tag(t.core.self().id, t.core.self().boot),
          .question = question,
          .answers = answer.has_value(),
          .payload = bytes{answer.value_or("")}};
}

/// A core that knows three peers. The first and the second are databases.
struct asker : table {
  explicit asker(membership::config config = membership::config::lan()) : table{std::move(config)} {
    for (std::size_t i = 0; i < 3; ++i) {
      auto c = peers[i].claim();
      if (i < 2) {
        auto facts = *c.facts;
        facts.tags = {{"role", "db"}, {"zone", std::to_string(i)}};
        c.facts = std::make_shared<const membership::facts>(facts);
      }
      receive(peers[i].at, membership::gossip{}, {c});
    }
    pass(500ms);
    out.clear();
  }
  std::error_code ask(std::uint64_t call, membership::query_options options = {}) {
    return core.query(call, "t", "how?", options, now, out);
  }
  std::string news() {
    std::string all;
    for (const auto& one : take<membership::query_news>()) {
      all += std::to_string(one.call) + ":";
      if (const auto* a = std::get_if<membership::answer>(&one.what)) {
        all += std::string{a->payload.text()} + " ";
      } else {
        const auto& end = std::get<membership::query_end>(one.what);
        all += std::to_string(end.asked) + "/" + std::to_string(end.heard) + "/" + std::to_string(end.answered) + " ";
      }
    }
    return all;
  }

  const std::array<peer, 3> peers{make_peer(1), make_peer(2), make_peer(3)};
};

std::size_t queries_told(const recorder& out) {
  return out.count<membership::query>();
}

}  // namespace

TEST_CASE("a query is sent as an event, and ends when every member has answered", "[membership][query]") {
  asker t;
  REQUIRE_FALSE(t.ask(9));
  const auto sent = t.out.all<membership::gossip>();
  REQUIRE_FALSE(sent.empty());
  REQUIRE(sent[0].message.items.events.size() == 1);
  const auto& record = sent[0].message.items.events[0];
  REQUIRE(record.question != nullptr);
  CHECK(record.question->timeout_ms == 5'000);
  CHECK(t.news().empty());
  for (const peer& p : t.peers) t.receive(p.at, reply_of(t, p, record.sequence, "by " + std::to_string(p.id.low)));
  CHECK(t.news() == "9:by 1 9:by 2 9:by 3 9:3/3/3 ");
  CHECK(t.out.all<membership::reply_receipt>().size() == 3);
}

TEST_CASE("a repeated answer is counted once and acknowledged each time", "[membership][query]") {
  asker t;
  REQUIRE_FALSE(t.ask(9));
  for (int i = 0; i < 3; ++i) t.receive(t.peers[0].at, reply_of(t, t.peers[0], 1, "a"));
  CHECK(t.news() == "9:a ");
  CHECK(t.out.all<membership::reply_receipt>().size() == 3);
}

TEST_CASE("at its timeout a query reports how many members were asked, received it and answered",
          "[membership][query]") {
  asker t;
  REQUIRE_FALSE(t.ask(9));
  t.receive(t.peers[0].at, reply_of(t, t.peers[0], 1, "a"));
  t.receive(t.peers[1].at, reply_of(t, t.peers[1], 1, std::nullopt));
  t.pass(4'999ms);
  CHECK(t.news() == "9:a ");
  t.pass(1ms);
  CHECK(t.news() == "9:3/2/1 ");
  t.receive(t.peers[2].at, reply_of(t, t.peers[2], 1, "late"));
  CHECK(t.news().empty());
}

TEST_CASE("a query counts only the members that match its tags and its member list", "[membership][query]") {
  asker t;
  membership::query_options options;
  options.timeout = 1ms;
  SECTION("all") {
    REQUIRE_FALSE(t.ask(3, options));
  }
  SECTION("by a tag") {
    options.tags = {{"role", "db"}};
    REQUIRE_FALSE(t.ask(2, options));
  }
  SECTION("by two tags") {
    options.tags = {{"role", "db"}, {"zone", "1"}};
    REQUIRE_FALSE(t.ask(1, options));
  }
  SECTION("by id") {
    options.members = {t.peers[0].id, t.peers[2].id, make_peer(9).id};
    REQUIRE_FALSE(t.ask(2, options));
  }
  SECTION("by tag and id") {
    options.tags = {{"role", "db"}};
    options.members = {t.peers[2].id};
    REQUIRE_FALSE(t.ask(0, options));
  }
  t.pass(1s);
  const std::string news = t.news();
  CHECK(news[0] == news[2]);  // the number of the call equals the expected number of members asked
}

TEST_CASE("a query is delivered only if it matches this member, but always gossiped on", "[membership][query]") {
  membership::config config;
  config.tags = {{"role", "db"}};
  asker t{config};
  const std::vector<membership::short_name> other{membership::shorten(make_peer(2).id)};
  const std::vector<membership::short_name> me{membership::shorten(t.core.self().id)};
  t.receive(t.peers[0].at, membership::gossip{}, {},
            {question_of(t.peers[0], 1, {.timeout_ms = 1'000, .tags = {{"role", "db"}}, .members = {}}),
             question_of(t.peers[0], 2, {.timeout_ms = 1'000, .tags = {{"role", "web"}}, .members = {}}),
             question_of(t.peers[0], 3, {.timeout_ms = 1'000, .tags = {}, .members = me}),
             question_of(t.peers[0], 4, {.timeout_ms = 1'000, .tags = {}, .members = other})});
  REQUIRE(queries_told(t.out) == 2);
  const auto& told = std::get<membership::query>(t.out.events[0]);
  CHECK(told.origin == t.peers[0].id);
  CHECK(told.number == 1);
  CHECK(told.timeout == 1s);
  t.pass(50ms);
  std::set<std::uint64_t> passed_on;
  for (const auto& d : t.out.datagrams) {
    for (const auto& e : d.message.items.events) passed_on.insert(e.sequence);
  }
  CHECK(passed_on == std::set<std::uint64_t>{1, 2, 3, 4});
}

TEST_CASE("the receipt of a query and the answer to it are retransmitted until the asker acknowledges them",
          "[membership][query]") {
  asker t;
  const peer& p = t.peers[0];
  t.receive(p.at, membership::gossip{}, {}, {question_of(p, 1, {.timeout_ms = 60'000, .tags = {}, .members = {}})});
  const auto said = [&](bool answers) {
    std::size_t n = 0;
    for (const auto& d : t.out.all<membership::reply>()) {
      CHECK(d.to == p.at);
      n += std::get<membership::reply>(d.message.body).answers == answers ? 1U : 0U;
    }
    return n;
  };
  CHECK(said(false) == 1);
  t.pass(450ms);
  CHECK(said(false) == 3);
  t.receive(p.at, membership::reply_receipt{.question = 1, .answers = false});
  t.pass(2s);
  CHECK(said(false) == 3);
  REQUIRE_FALSE(t.core.answer(p.id, 1, "so", t.now, t.out));
  CHECK(t.core.answer(p.id, 1, "so", t.now, t.out) == errc::invalid_argument);
  t.pass(450ms);
  CHECK(said(true) == 3);
  t.receive(p.at, membership::reply_receipt{.question = 1, .answers = false});
  t.pass(450ms);
  CHECK(said(true) > 3);
  t.receive(p.at, membership::reply_receipt{.question = 1, .answers = true});
  const std::size_t before = said(true);
  t.pass(2s);
  CHECK(said(true) == before);
  CHECK(t.core.answer(p.id, 1, "so", t.now, t.out) == errc::timed_out);
}

TEST_CASE("an answer to a member that was reported failed is sent when that member returns", "[membership][query]") {
  asker t;
  peer p = t.peers[0];
  t.receive(p.at, membership::gossip{}, {}, {question_of(p, 1, {.timeout_ms = 60'000, .tags = {}, .members = {}})});
  t.receive(p.at, membership::reply_receipt{.question = 1, .answers = false});
  t.receive(t.peers[1].at, membership::gossip{}, {p.claim(membership::member_state::failed)});
  REQUIRE(t.state_of(p) == membership::member_state::failed);
  t.out.clear();
  REQUIRE_FALSE(t.core.answer(p.id, 1, "so", t.now, t.out));
  t.pass(2s);
  CHECK(t.out.all<membership::reply>().empty());
  p.incarnation = 1;
  t.meet(p);
  t.pass(200ms);
  REQUIRE_FALSE(t.out.all<membership::reply>().empty());
  CHECK(std::get<membership::reply>(t.out.all<membership::reply>()[0].message.body).payload.text() == "so");
  // A member that has left cannot be answered any more.
  t.receive(p.at, membership::gossip{}, {}, {question_of(p, 2, {.timeout_ms = 60'000, .tags = {}, .members = {}})});
  t.receive(p.at, membership::gossip{}, {p.claim(membership::member_state::left)});
  CHECK(t.core.answer(p.id, 2, "so", t.now, t.out) == errc::unknown_member);
}

TEST_CASE("an answer too large for a datagram is sent over a stream", "[membership][query]") {
  asker t;
  const peer& p = t.peers[0];
  t.receive(p.at, membership::gossip{}, {}, {question_of(p, 1, {.timeout_ms = 60'000, .tags = {}, .members = {}})});
  t.out.clear();
  REQUIRE_FALSE(t.core.answer(p.id, 1, std::string(100'000, 'x'), t.now, t.out));
  REQUIRE(t.out.opened.size() == 1);
  t.core.link(connection::stream(t.out.opened[0].first, p.at), link_state::up, t.now, t.out);
  REQUIRE(t.out.frames.size() == 1);
  const auto read = membership::read_frame(t.out.frames[0].second, detail::cluster_tag("default"), true);
  REQUIRE_FALSE(read.error);
  const auto& m = std::get<membership::direct>(read.value.body);
  CHECK(m.question == 1);
  CHECK(m.payload.size() == 100'000);
  CHECK(t.take<membership::finished_call>().empty());
}

TEST_CASE("an answer received over a stream is delivered as an answer, not as a message", "[membership][query]") {
  asker t;
  REQUIRE_FALSE(t.ask(9));
  t.core.link(connection::stream(2, t.peers[0].at), link_state::up, t.now, t.out);
  std::vector<std::byte> frame;
  membership::write_frame(frame, detail::cluster_tag("default"), true,
                          membership::direct{.sender = membership::shorten(t.peers[0].id),
                                             .boot = t.peers[0].boot,
                                             .addressee = membership::address_tag(t.core.self().id, 5),
                                             .number = 1,
                                             .question = 1,
                                             .topic = {},
                                             .payload = "long"});
  t.core.receive(connection::stream(2, t.peers[0].at), frame, t.now, t.out);
  CHECK(t.news() == "9:long ");
  CHECK(t.out.count<membership::message>() == 0);
}

TEST_CASE("dropping a query makes room for another one, and its late answers are ignored", "[membership][query]") {
  membership::config config;
  config.queries_max = 1;
  asker t{config};
  REQUIRE_FALSE(t.ask(1));
  CHECK(t.ask(2) == errc::would_overflow);
  t.core.drop_query(1);
  CHECK_FALSE(t.ask(3));
  t.receive(t.peers[0].at, membership::reply{.sender = membership::shorten(t.peers[0].id),
                                             .boot = t.peers[0].boot,
                                             .addressee = membership::address_tag(t.core.self().id, 5),
                                             .question = 1,
                                             .answers = true,
                                             .payload = "late"});
  CHECK(t.news().empty());
}

TEST_CASE("invalid queries, queries over the limits and answers to unknown queries are rejected at the call",
          "[membership][query]") {
  membership::config config;
  config.queries_max = 2;
  asker t{config};
  membership::query_options options;
  options.timeout = 0ms;
  CHECK(t.ask(1, options) == errc::invalid_argument);
  options.timeout = 61min;
  CHECK(t.ask(1, options) == errc::invalid_argument);
  options.timeout = 1s;
  options.members.assign(33, make_peer(1).id);
  CHECK(t.ask(1, options) == errc::too_large);
  options.members.clear();
  const std::size_t most = membership::query_size_max(config, "t", options);
  CHECK(t.core.query(1, "t", std::string(most + 1, 'x'), options, t.now, t.out) == errc::too_large);
  CHECK(t.core.query(1, "", "x", options, t.now, t.out) == errc::invalid_argument);
  CHECK_FALSE(t.core.query(1, "t", std::string(most, 'x'), options, t.now, t.out));
  for (const auto& d : t.out.datagrams) CHECK(d.size <= config.datagram_max);
  CHECK_FALSE(t.ask(2, options));
  CHECK(t.ask(3, options) == errc::would_overflow);
  CHECK(t.core.answer(t.peers[0].id, 1, "x", t.now, t.out) == errc::timed_out);
  t.pass(2s);
  CHECK_FALSE(t.ask(4, options));
}

TEST_CASE("a query that matches no member ends at once, and a leave ends all pending queries", "[membership][query]") {
  asker t;
  membership::query_options options;
  options.members = {make_peer(9).id};
  REQUIRE_FALSE(t.ask(1, options));
  CHECK(t.news() == "1:0/0/0 ");
  REQUIRE_FALSE(t.ask(2));
  REQUIRE_FALSE(t.core.leave(t.now, t.out));
  CHECK(t.ask(3) == errc::has_left);
  CHECK(t.core.answer(t.peers[0].id, 1, "x", t.now, t.out) == errc::has_left);
  t.pass(10s);
  CHECK(t.news() == "2:3/0/0 ");
}

TEST_CASE("answers from unknown members, to a previous run or to an unknown query are dropped",
          "[membership][query][robust]") {
  asker t;
  REQUIRE_FALSE(t.ask(9));
  t.receive(make_peer(8).at, reply_of(t, make_peer(8), 1, "stranger"));
  auto misled = reply_of(t, t.peers[0], 1, "misled");
  misled.addressee += 1;
  t.receive(t.peers[0].at, misled);
  t.receive(t.peers[0].at, reply_of(t, t.peers[0], 2, "to nothing"));
  t.receive(t.peers[0].at, membership::reply_receipt{.question = 1, .answers = true});
  CHECK(t.news().empty());
}

TEST_CASE("unanswered queries keep no later one out: at the limit, the oldest is dropped and reported",
          "[membership][query][robust]") {
  asker t;
  const peer& p = t.peers[0];
  const std::uint64_t limit = membership::knobs::queries_heard_max.value();
  const auto hear = [&](std::uint64_t number) {
    t.receive(p.at, membership::gossip{}, {},
              {question_of(p, number, {.timeout_ms = 60'000, .tags = {}, .members = {}})});
  };
  for (std::uint64_t i = 1; i <= limit; ++i) hear(i);
  REQUIRE_FALSE(t.core.answer(p.id, 1, "not confirmed yet", t.now, t.out));
  CHECK(t.take<membership::dropped_query>().empty());
  hear(limit + 1);
  CHECK(queries_told(t.out) == limit + 1);
  CHECK(t.take<membership::dropped_query>().size() == 1);
  CHECK(t.core.answer(p.id, 1, "twice", t.now, t.out) == errc::invalid_argument);
  CHECK(t.core.answer(p.id, 2, "dropped", t.now, t.out) == errc::timed_out);
  CHECK_FALSE(t.core.answer(p.id, 3, "old", t.now, t.out));
  CHECK_FALSE(t.core.answer(p.id, limit + 1, "new", t.now, t.out));
}

// ---- queries to a few members ----

namespace {

/// Makes the peers of `t` publish the version that has direct queries.
void upgrade(asker& t, std::size_t count) {
  for (std::size_t i = 0; i < count; ++i) {
    peer later = t.peers[i];
    later.incarnation = 1;
    auto claim = later.claim();
    auto facts = *claim.facts;
    facts.version_newest = membership::messages_version;
    claim.facts = std::make_shared<const membership::facts>(facts);
    t.receive(later.at, membership::gossip{}, {claim});
  }
  t.pass(100ms);
  t.out.clear();
}

membership::direct_query asked_by(const table& t, const peer& p, std::uint64_t number) {
  return {.sender = membership::shorten(p.id),
          .boot = p.boot,
          .addressee = membership::address_tag(t.core.self().id, t.core.self().boot),
          .number = membership::direct_queries_from + number,
          .lamport = 40,
          .timeout_ms = 1'000,
          .topic = "t",
          .payload = "how?"};
}

}  // namespace

TEST_CASE("a query that names its members is sent only to them, until each has confirmed it", "[membership][query]") {
  membership::config config;
  config.probe_interval = 1h;
  asker t{config};
  upgrade(t, 3);
  const std::uint64_t events = t.core.events_base(t.core.self().id);
  REQUIRE_FALSE(t.ask(9, {.tags = {}, .members = {t.peers[0].id, t.peers[2].id}}));
  const auto sent_to = [&](const peer& p) {
    std::size_t n = 0;
    for (const auto& d : t.out.all<membership::direct_query>()) n += d.to == p.at ? 1U : 0U;
    return n;
  };
  CHECK(sent_to(t.peers[0]) == 1);
  CHECK(sent_to(t.peers[1]) == 0);
  CHECK(sent_to(t.peers[2]) == 1);
  const std::uint64_t number = membership::direct_queries_from + 1;
  t.receive(t.peers[0].at, reply_of(t, t.peers[0], number, std::nullopt));
  t.pass(700ms);
  CHECK(sent_to(t.peers[0]) == 1);
  CHECK(sent_to(t.peers[2]) == 3);
  for (const auto& d : t.out.datagrams) CHECK(d.message.items.events.empty());
  t.receive(t.peers[0].at, reply_of(t, t.peers[0], number, "a"));
  t.receive(t.peers[2].at, reply_of(t, t.peers[2], number, "c"));
  CHECK(t.news() == "9:a 9:c 9:2/2/2 ");
  CHECK(t.core.events_base(t.core.self().id) == events);  // not an event, so the others miss nothing
}

TEST_CASE("if one of the named members is of an earlier version, the query is distributed as an event",
          "[membership][query]") {
  asker t;
  upgrade(t, 1);
  REQUIRE_FALSE(t.ask(9, {.tags = {}, .members = {t.peers[0].id, t.peers[1].id}}));
  CHECK(t.out.all<membership::direct_query>().empty());
  REQUIRE_FALSE(t.out.all<membership::gossip>().empty());
  CHECK(t.out.all<membership::gossip>().front().message.items.events.front().question != nullptr);
}

TEST_CASE("a loss test passes over a stream only where no datagram delivers one", "[membership][query]") {
  asker t;
  const peer& p = t.peers[0];
  const auto test = [&](std::uint64_t number) {
    membership::direct_query asked = asked_by(t, p, number);
    asked.topic = "artillery.ping";
    asked.payload = "witness";
    return asked;
  };
  const connection by = connection::stream(2, p.at);
  t.core.link(by, link_state::up, t.now, t.out);
  bool is_first = true;
  const auto wrap = [&](const membership::direct_query& asked) {
    std::vector<std::byte> datagram;
    membership::datagram_writer writer{datagram, detail::cluster_tag("default"), 1'400};
    writer.begin(asked);
    std::vector<std::byte> frame;
    membership::write_frame(frame, detail::cluster_tag("default"), std::exchange(is_first, false),
                            membership::wrapped{membership::shorten(p.id), bytes::copy(writer.seal())});
    t.core.receive(by, frame, t.now, t.out);
  };
  wrap(test(1));
  CHECK(queries_told(t.out) == 1);
  t.receive(p.at, test(2));
  wrap(test(3));
  CHECK(queries_told(t.out) == 2);
  wrap(asked_by(t, p, 4));
  CHECK(queries_told(t.out) == 3);
}

TEST_CASE("a repeated direct query is delivered once, also after its answer", "[membership][query]") {
  asker t;
  const peer& p = t.peers[0];
  for (int i = 0; i < 3; ++i) t.receive(p.at, asked_by(t, p, 1));
  REQUIRE(queries_told(t.out) == 1);
  const auto told = std::get<membership::query>(t.out.events.back());
  CHECK(told.origin == p.id);
  CHECK(told.payload.text() == "how?");
  CHECK(told.timeout == 1s);
  CHECK(t.out.all<membership::reply>().size() == 1);
  REQUIRE_FALSE(t.core.answer(p.id, told.number, "so", t.now, t.out));
  t.receive(p.at, membership::reply_receipt{.question = told.number, .answers = true});
  t.receive(p.at, asked_by(t, p, 1));
  CHECK(queries_told(t.out) == 1);
  auto strange = asked_by(t, p, 2);
  strange.addressee = 1;
  t.receive(p.at, strange);
  CHECK(queries_told(t.out) == 1);
  t.receive(p.at, asked_by(t, p, 2));
  CHECK(queries_told(t.out) == 2);
}
