#include <algorithm>
#include <chrono>
#include <memory>
#include <string>
#include <utility>

#include "admin/control/reply.hpp"
#include "admin/requests/long_request.hpp"
#include "admin/requests/member_lookup.hpp"
#include "admin/requests/request_fields.hpp"
#include "admin/text/printable.hpp"

namespace artillery::admin {

namespace {

/// Names the replicas of a settled chain or root, and the members that it does not need.
nlohmann::json settled_nodes_report(const served_node& node) {
  const node_status status = node.status();
  const replication::view chain = node.chain().value_or(replication::view{});
  nlohmann::json report{{"replicas", nlohmann::json::array()},
                        {"other_nodes", nlohmann::json::array()},
                        {"needs_drain", status.root_size != 0 || chain.voters.empty()}};
  if (chain.voters.empty()) return report;
  // A member of another chain may hold the only copy of its data.
  const bool is_only_chain = status.health.find(finding_code::private_chain) == nullptr &&
                             status.health.find(finding_code::chain_conflict) == nullptr;
  for (const membership::member& each : present(node.members())) {
    const auto is_in = [&each](const auto& list) {
      return std::ranges::any_of(list, [&each](const auto& one) { return one.id.node == each.id; });
    };
    if (is_in(chain.replicas)) {
      report["replicas"].push_back(shown(each));
    } else if (is_only_chain && !is_in(chain.voters) && !is_in(chain.learners)) {
      report["other_nodes"].push_back(shown(each));
    }
  }
  return report;
}

/// `resize` and `wait_settled`. Both report the pending changes while they wait.
class resize_request final : public long_request {
public:
  using long_request::long_request;

  void start(const control::message& request) override {
    text_field(request.head, "op") == "resize" ? resize(request.head) : wait(timeout_field(request.head));
    beat_every(std::chrono::seconds{1});
    client().listen_for_end();
  }

private:
  [[nodiscard]] nlohmann::json beat() const override {
    const node_status now = node().status();
    const std::string& pending = now.chain_remark.empty() ? now.pending_changes : now.chain_remark;
    return {{"ok", true}, {"more", true}, {"pending_changes", printable(pending)}};
  }

  void resize(const nlohmann::json& head) {
    const auto size = number_field(head, "size", 1, node_config::expect_max);
    if (!size) throw bad_field{"'size' must be the number of replicas"};
    resize_options how{.timeout = timeout_field(head), .wait = flag_field(head, "wait")};
    how.root = number_field(head, "root", 1, node_config::expect_max).value_or(0);
    const auto members = node().members();
    for (const std::string& name : texts_field(head, "keep")) how.keep.push_back(present_node_called(name, members));
    auto on_resized = [this, waits = how.wait](std::error_code error, const resize_result& result) {
      if (error == errc::timed_out)
        return fail(error, "the resize continues, and `artillery chain wait` waits for it: " + result.reason);
      if (const std::string remark = node().status().chain_remark; error == errc::not_serving && !remark.empty())
        return fail(error, "the size was not changed: " + remark);
      if (error) return fail(error, result.reason);
      nlohmann::json reply{{"ok", true}, {"size", result.size}, {"former_size", result.former_size}};
      if (waits) reply.update(settled_nodes_report(node()));
      const health_report health = node().status().health;
      if (const finding* differs = health.find(finding_code::settings_differ))
        reply["notice"] = printable(differs->text());
      finish(std::move(reply));
    };
    node().async_resize(*size, how, cancellable_step(on_resized));
  }

  void wait(duration timeout) {
    node().async_wait_settled(timeout, cancellable_step([this](std::error_code error, const std::string& pending) {
                                if (error == errc::timed_out) return fail(error, "not settled in time: " + pending);
                                if (error) return fail(error, {});
                                finish({{"ok", true}, {"size", node().status().size}});
                              }));
  }

  void fail(std::error_code error, const std::string& reason) {
    nlohmann::json reply = control::error_reply(error);
    if (!reason.empty()) reply["error"]["message"] = printable(reason);
    finish(std::move(reply));
  }
};

}  // namespace

std::shared_ptr<long_request> make_resize_request(std::shared_ptr<session> client, served_node& node) {
  return std::make_shared<resize_request>(std::move(client), node);
}

}  // namespace artillery::admin
