#include "admin/requests/long_request.hpp"

#include <chrono>
#include <limits>

#include "admin/control/reply.hpp"
#include "admin/requests/object_replies.hpp"
#include "admin/requests/request_fields.hpp"
#include "admin/text/notation.hpp"
#include "artillery/chains.hpp"

namespace artillery::admin {

void long_request::cancel() {
  if (std::exchange(has_ended_, true)) return;
  beat_.cancel();
  cancellation_.emit(asio::cancellation_type::terminal);
  release();
}

void long_request::beat_every(artillery::duration interval) {
  beat_.expires_after(interval);
  beat_.async_wait(step([this, interval](std::error_code error) {
    if (error || !is_beating_) return;
    client_->send(control::encode(beat()), step([this, interval] { beat_every(interval); }));
  }));
}

void long_request::stop_beating() {
  is_beating_ = false;
}

void long_request::finish(nlohmann::json reply) {
  cancel();
  client_->send(control::encode(std::move(reply)), [client = client_] { client->stop(); });
}

void long_request::refuse(std::error_code error, const std::string& problem) {
  finish(object_refusal(node_, error, problem));
}

namespace {

using artillery::bytes;
using nlohmann::json;
namespace replication = artillery::replication;

/// `count` and `del_range`, which take as long as the range requires.
class range_request final : public long_request {
public:
  using long_request::long_request;

  void start(const control::message& request) override {
    const replication::key_range range = range_field(request.head);
    const artillery::call_options options = call_fields(request.head);
    if (text_field(request.head, "op") == "count") {
      count(range, consistency_field(request.head), options);
    } else {
      erase(range, options);
    }
    beat_every(std::chrono::seconds{1});
    client().listen_for_end();
  }

private:
  void count(const replication::key_range& range, replication::consistency level,
             const artillery::call_options& options) {
    node().async_count(
        range, level, options, cancellable_step([this](std::error_code error, const replication::count_result& result) {
          if (error) return refuse(error);
          const bool is_of_many = result.as_of.is_none() && artillery::chains::each_chain(node()).size() > 1;
          const json as_of = is_of_many ? json(nullptr) : json(to_text(result.as_of));
          finish({{"ok", true}, {"count", result.count}, {"as_of", as_of}, {"atomic", result.is_atomic}});
        }));
  }

  void erase(const replication::key_range& range, const artillery::call_options& options) {
    node().async_erase_range(
        range, options, cancellable_step([this](std::error_code error, const replication::erase_result& result) {
          if (error && result.erased == 0) return refuse(error);
          if (error)
            return refuse(error, error.message() + "; " + std::to_string(result.erased) + " keys were deleted before");
          finish({{"ok", true}, {"erased", result.erased}, {"version", version_json(result.version)}});
        }));
  }
};

class upload_request final : public long_request {
public:
  using long_request::long_request;

  void start(const control::message& request) override {
    lifetime_ = lifetime_field(request.head);
    const auto size = number_field(request.head, "size", 0, std::numeric_limits<std::uint64_t>::max());
    const artillery::call_options options = call_fields(request.head);
    node().async_put_stream(bytes_field(request.head, "key"), size, options,
                            cancellable_step([this](std::error_code error, replication::upload made) {
                              upload_ = std::move(made);
                              acknowledge(error);
                            }));
  }

private:
  void release() override { upload_ = {}; }

  void fail(std::error_code error, std::string problem) {
    if (error == artillery::errc::too_large && !problem.empty())
      problem +=
          "; artillery agent sets the limits with --large-value-size-max and --memory-max, and a program with "
          "large_value_size_max and store_bytes_max";
    refuse(error, problem);
  }

  void acknowledge(std::error_code error) {
    if (error) return fail(error, upload_.problem());
    client().send(control::encode({{"ok", true}}),
                  step([this] { client().receive(step([this](const control::message& next) { take(next); })); }));
  }

  void take(const control::message& request) {
    const auto op = request.head.find("op");
    if (op != request.head.end() && *op == "piece" && !request.body_dropped)
      return upload_.async_write(request.body, step([this](std::error_code error) { acknowledge(error); }));
    if (op == request.head.end() || *op != "finish") {
      return finish(
          control::error_reply(control::bad_request, "after put_stream, 'op' must be finish, or piece with at most " +
                                                         std::to_string(control::piece_size_max) + " bytes"));
    }
    upload_.async_finish(lifetime_, step([this](std::error_code error, const replication::transaction_result& result) {
                           if (error) return fail(error, result.problem.empty() ? upload_.problem() : result.problem);
                           finish({{"ok", true}, {"applied", true}, {"version", version_json(result.version)}});
                         }));
  }

  replication::lifetime lifetime_;
  replication::upload upload_;
};

class download_request final : public long_request {
public:
  using long_request::long_request;

  void start(const control::message& request) override {
    const artillery::call_options options = call_fields(request.head);
    node().async_get_stream(bytes_field(request.head, "key"), options,
                            cancellable_step([this](std::error_code error, replication::download made) {
                              if (error) return refuse(error);
                              begin(std::move(made));
                            }));
    client().listen_for_end();
  }

private:
  void release() override { download_ = {}; }

  void begin(replication::download made) {
    download_ = std::move(made);
    if (!download_.found()) return finish({{"ok", true}, {"found", false}, {"version", nullptr}});
    const json reply{{"ok", true},
                     {"more", true},
                     {"found", true},
                     {"version", version_json(download_.version())},
                     {"size", download_.size()}};
    client().send(control::encode(reply), step([this] { fetch(); }));
  }

  void fetch() {
    download_.async_read(cancellable_step([this](std::error_code error, const bytes& piece) {
      if (error) return refuse(error);
      if (piece.empty()) return finish({{"ok", true}});
      client().send(control::encode({{"ok", true}, {"more", true}}, piece.text()), step([this] { fetch(); }));
    }));
  }

  replication::download download_;
};

}  // namespace

bool is_long_request(std::string_view op) noexcept {
  return op == "count" || op == "del_range" || op == "changes" || op == "lock" || op == "put_stream" ||
         op == "get_stream" || op == "state_list" || op == "state_watch" || op == "owners_watch" ||
         op == "chain_restore" || op == "wait_synced" || op == "resize" || op == "wait_settled";
}

std::shared_ptr<long_request> make_long_request(const nlohmann::json& head, std::shared_ptr<session> client,
                                                served_node& node) {
  const std::string op = text_field(head, "op");
  if (op == "lock") return make_lock_request(std::move(client), node);
  if (op == "state_list") return make_state_list_request(std::move(client), node);
  if (op == "state_watch") return make_state_watch_request(std::move(client), node);
  if (op == "owners_watch") return make_owners_watch_request(std::move(client), node);
  if (op == "wait_synced") return make_wait_synced_request(std::move(client), node);
  if (op == "resize" || op == "wait_settled") return make_resize_request(std::move(client), node);
  if (op == "changes") return make_changes_request(std::move(client), node);
  if (op == "chain_restore") return make_restore_request(std::move(client), node);
  if (op == "put_stream") return std::make_shared<upload_request>(std::move(client), node);
  if (op == "get_stream") return std::make_shared<download_request>(std::move(client), node);
  return std::make_shared<range_request>(std::move(client), node);
}

}  // namespace artillery::admin
