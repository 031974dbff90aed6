// Requests that show or skip an entry of the replicated log.

#include <algorithm>
#include <asio/post.hpp>
#include <functional>
#include <optional>
#include <string>
#include <utility>

#include "admin/control/reply.hpp"
#include "admin/requests/handlers.hpp"
#include "admin/requests/request_fields.hpp"

namespace artillery::admin {

namespace {

using artillery::replication::log_status;
using control::explained_refusal;
using nlohmann::json;

/// Returns a handler for the log's executor that calls `next` on that of the server.
template <class Next>
auto on_server(const served_node& node, Next next) {
  return [executor = node.server_executor(), next = std::move(next)](auto... results) {
    asio::post(executor, std::bind_front(next, std::move(results)...));
  };
}

/// Returns a refusal unless the node has a log with this entry.
std::optional<json> check_entry(std::uint64_t index, const std::optional<log_status>& log) {
  if (!log) {
    return explained_refusal(errc::not_running,
                             "this node runs no replicated log. Pass --socket with the admin socket of your program");
  }
  if (index <= log->committed) return std::nullopt;
  return explained_refusal(errc::future_version, "there is no entry " + std::to_string(index) +
                                                     ": the newest one that this node knows of is " +
                                                     std::to_string(log->committed));
}

std::uint64_t index_field(const json& head) {
  const auto index = number_field(head, "index", 1, UINT64_MAX);
  if (!index) throw bad_field{"'index' must be the index of an entry"};
  return *index;
}

void handle_log_entry(served_node& node, const control::message& request, const reply_handler& done) {
  const std::uint64_t index = index_field(request.head);
  const std::optional<log_status> log = node.log_status();
  if (auto refusal = check_entry(index, log)) return done(*std::move(refusal), std::nullopt);
  const log_status known = log.value_or(log_status{});
  const json found{{"ok", true},
                   {"index", index},
                   {"skipped", std::ranges::binary_search(known.skipped, index)},
                   {"committed", known.committed}};
  node.log_source().read(
      index, on_server(node, [done, found, first = known.first](std::error_code error, const bytes& data) {
        if (!error) return done(found, data);
        const std::string trimmed = "this node keeps only the entries from " + std::to_string(first) + " on";
        done(explained_refusal(error, error == errc::compacted ? trimmed : ""), std::nullopt);
      }));
}

void handle_log_skip(served_node& node, const control::message& request, const reply_handler& done) {
  const std::uint64_t index = index_field(request.head);
  if (!node.log_status()) return done(check_entry(index, std::nullopt).value_or(json{}), std::nullopt);
  node.log_source().skip(index, timeout_field(request.head),
                         on_server(node, [done, index](std::error_code error, const std::string& problem) {
                           done(error ? explained_refusal(error, problem) : json{{"ok", true}, {"index", index}},
                                std::nullopt);
                         }));
}

}  // namespace

void add_log_handlers(dispatcher& to, served_node& node) {
  to.add("log_entry", std::bind_front(handle_log_entry, std::ref(node)));
  to.add("log_skip", std::bind_front(handle_log_skip, std::ref(node)));
}

}  // namespace artillery::admin
