#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <limits>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "admin/control/reply.hpp"
#include "admin/reports/report.hpp"
#include "admin/requests/handlers.hpp"
#include "admin/requests/long_request.hpp"
#include "admin/requests/request_fields.hpp"
#include "admin/text/notation.hpp"
#include "artillery/membership/owners.hpp"

// Requests for the owners of a key.

namespace artillery::admin {

namespace {

using artillery::membership::member;
using nlohmann::json;

struct owner_query {
  std::string key;
  std::size_t count = 1;
  artillery::membership::owner_options options;

  [[nodiscard]] std::vector<member> at(served_node& node) const { return node.owners(key, count, options); }
};

owner_query owner_query_of(const json& head) {
  owner_query query;
  query.key = bytes_field(head, "key");
  query.count = number_field(head, "count", 1, std::numeric_limits<std::size_t>::max()).value_or(1);
  query.options.tags = tag_map_field(head);
  if (head.contains("weight_tag")) query.options.weight_tag = bytes_field(head, "weight_tag");
  if (head.contains("zone_tag")) query.options.zone_tag = bytes_field(head, "zone_tag");
  return query;
}

json owners_report(const std::vector<member>& owners, const artillery::node_id& self) {
  json rows = json::array();
  for (const member& one : owners) rows.push_back(member_report(one, self));
  return rows;
}

void handle_owners(served_node& node, const control::message& request, const reply_handler& done) {
  json owners = owners_report(owner_query_of(request.head).at(node), node.self().id);
  done({{"ok", true}, {"owners", std::move(owners)}}, std::nullopt);
}

/// Sends the owners, and again whenever they or their addresses differ from those that were sent last.
class owners_watch_request final : public long_request {
public:
  using long_request::long_request;

  void start(const control::message& request) override {
    query_ = owner_query_of(request.head);
    client().send(control::encode({{"ok", true}}), step([this] { compare(0); }));
    client().listen_for_end();
  }

private:
  void compare(std::uint64_t revision) {
    std::vector<member> owners = query_.at(node());
    const auto is_same = [](const member& a, const member& b) { return a.id == b.id && a.at == b.at; };
    if (sent_ && std::equal(owners.begin(), owners.end(), sent_->begin(), sent_->end(), is_same)) return wait(revision);
    json event{{"event", "owners"}, {"time", time_text()}, {"owners", owners_report(owners, node().self().id)}};
    sent_ = std::move(owners);
    client().send(control::encode(std::move(event)), step([this, revision] { wait(revision); }));
  }

  void wait(std::uint64_t seen) {
    const auto changed = [this](std::error_code error, std::uint64_t revision) {
      if (error == artillery::errc::would_overflow)
        return finish(control::error_reply("too_many_watches",
                                           "1,024 commands already watch owners at this agent: end one of them"));
      if (error) return client().stop();  // the agent ends
      compare(revision);
    };
    node().async_owners_changed(seen, cancellable_step(changed));
  }

  owner_query query_;
  std::optional<std::vector<member>> sent_;
};

}  // namespace

void add_owner_handlers(dispatcher& to, served_node& node) {
  to.add("owners", std::bind_front(handle_owners, std::ref(node)));
}

std::shared_ptr<long_request> make_owners_watch_request(std::shared_ptr<session> client, served_node& node) {
  return std::make_shared<owners_watch_request>(std::move(client), node);
}

}  // namespace artillery::admin
