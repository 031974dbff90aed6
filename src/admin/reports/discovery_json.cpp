#include "admin/reports/discovery_json.hpp"

#include <string_view>
#include <utility>
#include <variant>

#include "admin/text/byte_json.hpp"

namespace artillery::admin {

namespace {

using nlohmann::json;
namespace discovery = artillery::discovery;

struct event_to_json {
  static json service(std::string_view event, const discovery::service& what, const artillery::node_id& node) {
    json made = service_json(what, node);
    made["event"] = event;
    return made;
  }
  json operator()(const discovery::found& happened) const {
    return service("service_found", happened.what, happened.node);
  }
  json operator()(const discovery::updated& happened) const {
    return service("service_updated", happened.what, happened.node);
  }
  json operator()(const discovery::lost& happened) const {
    json made = service("service_lost", happened.what, happened.node);
    made["reason"] = discovery::to_string(happened.reason);
    return made;
  }
  json operator()(const discovery::overflow& happened) const {
    return {{"event", "overflow"}, {"lost", happened.events_lost}};
  }
  json operator()(const discovery::isolated&) const { return {{"event", "discovery_isolated"}}; }
  json operator()(const discovery::connected&) const { return {{"event", "discovery_connected"}}; }
};

}  // namespace

json service_json(const discovery::service& what, const artillery::node_id& node) {
  json endpoints = json::array();
  for (const auto& at : what.endpoints) endpoints.push_back(artillery::to_string(at));
  json txt = json::object();
  for (const auto& [key, value] : what.txt) txt.emplace(key, bytes_to_json(value));  // the first one of a key counts
  return {{"type", what.type},
          {"protocol", what.protocol},
          {"name", bytes_to_json(what.name)},
          {"instance", artillery::to_string(what.instance)},
          {"node", node.is_none() ? json{} : json(artillery::to_string(node))},
          {"endpoints", std::move(endpoints)},
          {"txt", std::move(txt)},
          {"load", what.load}};
}

json discovery_json(const discovery::event& happened) {
  return std::visit(event_to_json{}, happened);
}

}  // namespace artillery::admin
