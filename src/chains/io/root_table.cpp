#include "chains/io/root_table.hpp"

#include <utility>

#include "chains/table/root_rows.hpp"
#include "replication/client/io/composed.hpp"

namespace artillery::chains {

namespace {

table_reply root_failure(std::error_code error) {
  const bool is_full = error == errc::disk_full || error == errc::store_full;
  return {error, "the root chain: " + error.message() + (is_full ? "" : ". Start a majority of its voters")};
}

/// Each read goes to the next replica of the root. So they share the load, and one that hangs costs no lease.
void read_root(const std::weak_ptr<replication::chain_access>& root, replication::query asked, duration timeout,
               table_reply so_far, table::handler done) {
  const auto alive = root.lock();
  if (alive == nullptr) return done(root_failure(errc::not_running));
  const auto shared = std::make_shared<const replication::query>(std::move(asked));
  auto answered = [root, shared, timeout, so_far = std::move(so_far), done = std::move(done)](
                      std::error_code error, const replication::query_result& page) mutable {
    if (error || page.refusal) return done(root_failure(error ? error : page.refusal));
    add_root_rows(page.found, so_far);
    if (page.found.cursor.empty()) return done(std::move(so_far));
    replication::query next = *shared;
    next.page.cursor(page.found.cursor);
    read_root(root, std::move(next), timeout, std::move(so_far), std::move(done));
  };
  alive->run_query(shared, replication::strong,
                   replication::read_options{timeout}.where(replication::routing::round_robin()),
                   {std::move(answered), alive->access_executor()});
}

class root_table final : public table {
public:
  explicit root_table(std::shared_ptr<replication::chain_access> root) noexcept : root_{std::move(root)} {}

  void read(std::vector<std::string> keys, duration timeout, handler done) override {
    read_root(root_, root_query_of(keys), timeout, {}, std::move(done));
  }

  void write(table_write what, duration timeout, handler done) override {
    auto answered = [done = std::move(done)](std::error_code error, const replication::plan_result& raw) {
      const replication::plan_answer answer = replication::decode_answer(error, raw);
      done(error ? root_failure(error) : table_reply{.applied = answer.result.applied});
    };
    root_->run_plan(root_plan_of(what), replication::write_options{timeout},
                    {std::move(answered), root_->access_executor()});
  }

private:
  const std::shared_ptr<replication::chain_access> root_;
};

}  // namespace

std::shared_ptr<table> table_in_root(std::shared_ptr<replication::chain_access> root) {
  return std::make_shared<root_table>(std::move(root));
}

}  // namespace artillery::chains
