#include <string>
#include <utility>
#include <vector>

#include "admin/control/reply.hpp"
#include "admin/control/transaction_words.hpp"
#include "admin/requests/long_request.hpp"
#include "admin/requests/object_replies.hpp"
#include "admin/requests/request_fields.hpp"
#include "admin/text/byte_json.hpp"
#include "admin/text/notation.hpp"
#include "artillery/chains.hpp"

namespace artillery::admin {

namespace {

using nlohmann::json;
namespace replication = artillery::replication;

json change_head(const replication::change& one) {
  json head{{"kind", change_words.at(static_cast<std::size_t>(one.what))},
            {"key", bytes_to_json(one.key.text())},
            {"version", version_json(one.version)},
            {"former", version_json(one.former)}};
  if (one.value) head["endless"] = one.is_endless;
  return head;
}

/// Follows a range at its chain. A range that spans many chains is followed at all of them.
class changes_request final : public long_request {
public:
  using long_request::long_request;

  void start(const control::message& request) override {
    range_ = range_field(request.head);
    chains_ = artillery::chains::each_chain(node());
    request.head.contains("after") ? resume(positions_of(request)) : begin_now();
    client().listen_for_end();
  }

private:
  void release() override {
    watch_ = {};
    of_all_ = {};
    chains_.clear();  // they own the pending calls, whose handlers own this request
  }

  /// The positions of many chains may not fit into the line of a request.
  [[nodiscard]] std::vector<replication::version> positions_of(const control::message& request) const {
    const std::string text = text_field(request.head, "after");
    auto after = parse_positions(text == "body" ? request.body : text);
    if (!after) throw bad_field{"'after' must be a version such as \"1.42\", or \"0\""};
    if (after->size() != 1 && after->size() != chains_.size()) throw bad_field{explain_positions(after->size())};
    if (after->size() == 1 && after->front().is_none()) after->resize(chains_.size());
    return *std::move(after);
  }

  [[nodiscard]] std::string explain_positions(std::size_t given) const {
    return "this range needs a position for each chain: expected " + std::to_string(chains_.size()) + ", but got " +
           std::to_string(given) + ". Use the as_of of `artillery scan -o json`, or a position of `artillery changes`";
  }

  void resume(const std::vector<replication::version>& after) {
    if (after.size() == 1) return follow_one(node().watch(range_, after.front()));
    follow_all(artillery::chains::watch_all{chains_, range_, after});
  }

  void begin_now() {
    node().async_watch(range_, cancellable_step([this](std::error_code error, replication::watch made) {
                         if (error == artillery::errc::cross_slot) return begin_at_all();
                         error ? refuse(error) : follow_one(std::move(made));
                       }));
  }

  void begin_at_all() {
    artillery::chains::async_watch_all(
        chains_, range_, cancellable_step([this](std::error_code error, artillery::chains::watch_all made) {
          error ? refuse(error) : follow_all(std::move(made));
        }));
  }

  void follow_one(replication::watch made) {
    watch_ = std::move(made);
    client().send(control::encode({{"ok", true}, {"position", to_text(watch_.position())}}),
                  step([this] { fetch_of_one(); }));
  }

  void follow_all(artillery::chains::watch_all made) {
    of_all_ = std::move(made);
    client().send(control::encode({{"ok", true}, {"position", positions_text(of_all_.position())}}),
                  step([this] { fetch_of_all(); }));
  }

  void fetch_of_one() {
    watch_.async_next(step([this](std::error_code error, const replication::change_batch& batch) {
      if (error == artillery::errc::timed_out) return fetch_of_one();
      if (error == artillery::errc::cross_slot) return refuse(error, explain_positions(1));
      if (error) return fail(error, {batch.position});
      std::string messages;
      for (const replication::change& one : batch.changes) messages += encode_part(change_head(one), one.value);
      client().send(std::move(messages), step([this] { fetch_of_one(); }));
    }));
  }

  void fetch_of_all() {
    of_all_.async_next(step([this](std::error_code error, const artillery::chains::chain_changes& next) {
      if (error == artillery::errc::timed_out) return fetch_of_all();
      std::vector<replication::version> position = of_all_.position();
      if (error == artillery::errc::compacted) position.at(next.chain) = next.batch.position;
      if (error) return fail(error, position);
      std::string messages;
      for (const replication::change& one : next.batch.changes) {
        json head = change_head(one);
        head["chain"] = next.chain;
        if (&one == &next.batch.changes.back()) head["position"] = positions_text(position);
        messages += encode_part(std::move(head), one.value);
      }
      client().send(std::move(messages), step([this] { fetch_of_all(); }));
    }));
  }

  /// `earliest` counts only for `errc::compacted`.
  void fail(std::error_code error, const std::vector<replication::version>& earliest) {
    json reply = object_refusal(node(), error);
    if (error == artillery::errc::compacted) reply["earliest"] = positions_text(earliest);
    finish(std::move(reply));
  }

  replication::key_range range_;
  std::vector<replication::object_handle> chains_;
  replication::watch watch_;
  artillery::chains::watch_all of_all_;
};

}  // namespace

std::shared_ptr<long_request> make_changes_request(std::shared_ptr<session> client, served_node& node) {
  return std::make_shared<changes_request>(std::move(client), node);
}

}  // namespace artillery::admin
