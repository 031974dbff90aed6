#include <chrono>
#include <functional>
#include <limits>
#include <memory>
#include <utility>

#include "admin/control/reply.hpp"
#include "admin/reports/backup_json.hpp"
#include "admin/requests/long_request.hpp"
#include "admin/requests/request_fields.hpp"
#include "admin/text/printable.hpp"
#include "artillery/chains/backup.hpp"
#include "artillery/replication/slots.hpp"

namespace artillery::admin {

namespace {

/// `chain_restore`. The client sends the backup, since the node may have no right to read its file.
class restore_request final : public long_request {
public:
  using long_request::long_request;

  void start(const control::message& request) override {
    const auto chain = number_field(request.head, "chain", 0, artillery::replication::chains_max - 1);
    if (!chain) throw bad_field{"'chain' must be the index of a chain"};
    const artillery::chains::restore_options how{
        .is_dry_run = !flag_field(request.head, "confirmed"),
        .allows_other_cluster = flag_field(request.head, "other_cluster"),
        .allows_older_copy = flag_field(request.head, "older_copy"),
        .size = number_field(request.head, "size", 0, std::numeric_limits<std::uint64_t>::max()).value_or(0)};
    const artillery::chains::backup_supplier supplier = [this, weak = weak_from_this(),
                                                         executor = node().server_executor()](const giver& give) {
      detail::post_task(executor, detail::task::of([this, weak, give] {
                          if (const auto alive = weak.lock()) ask_for_piece(give);
                        }));
    };
    artillery::chains::async_restore(
        node(), *chain, supplier, how,
        step([this](std::error_code error, const artillery::chains::restore_result& result) { end(error, result); }));
    beat_every(std::chrono::seconds{1});
  }

private:
  using giver = std::function<void(std::error_code, artillery::bytes)>;

  void release() override {
    is_released_ = true;
    if (give_) std::exchange(give_, nullptr)(asio::error::operation_aborted, {});
  }

  void ask_for_piece(const giver& give) {
    give_ = give;
    if (is_released_) return release();
    client().send(control::encode({{"ok", true}, {"more", true}, {"next", true}}), nullptr);
    client().receive(step([this](const control::message& next) {
      if (next.head.value("op", nlohmann::json{}) == "piece" && !next.body_dropped)
        return std::exchange(give_, nullptr)({}, artillery::bytes{next.body});
      finish(control::error_reply(control::bad_request, "after chain_restore, 'op' must be piece, with at most " +
                                                            std::to_string(control::piece_size_max) + " bytes"));
    }));
  }

  void end(std::error_code error, const artillery::chains::restore_result& result) {
    nlohmann::json reply = error ? control::error_reply(error) : to_json(result.info);
    if (error) {
      reply["error"]["message"] = printable(result.explanation);
    } else {
      reply.update({{"ok", true}, {"former_folder", printable(result.former_folder)}});
    }
    finish(std::move(reply));
  }

  giver give_;
  bool is_released_ = false;
};

}  // namespace

std::shared_ptr<long_request> make_restore_request(std::shared_ptr<session> client, served_node& node) {
  return std::make_shared<restore_request>(std::move(client), node);
}

}  // namespace artillery::admin
