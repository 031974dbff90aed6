#pragma once

#include <cstddef>
#include <functional>
#include <memory>
#include <string_view>
#include <vector>

#include "chains/io/chain_route.hpp"
#include "chains/routing/merged_scan.hpp"

namespace artillery::chains {

/// The calls for all objects. It passes each to the chain of its keys, merges those of a range from all chains, and
/// refuses what could not be atomic. Any thread.
class router : public replication::object_access, public std::enable_shared_from_this<router> {
public:
  /// `on_first_use` receives the index of a chain that needs a client.
  router(const asio::any_io_executor& executor, const node_config& node,
         const std::function<void(std::size_t)>& on_first_use);
  router(const router&) = delete;
  router& operator=(const router&) = delete;
  virtual ~router() = default;

  [[nodiscard]] const std::vector<std::shared_ptr<chain_route>>& routes() const noexcept { return routes_; }
  [[nodiscard]] const std::shared_ptr<chain_route>& route_of(std::string_view key) const noexcept {
    return routes_[replication::chain_share::of_key(key, routes_.size()).index];
  }

  [[nodiscard]] const asio::any_io_executor& access_executor() const noexcept override {
    return routes_.front()->access_executor();
  }
  [[nodiscard]] std::size_t value_size_max() const noexcept override { return routes_.front()->value_size_max(); }
  [[nodiscard]] replication::end_notice& ending() noexcept override { return routes_.front()->ending(); }
  void read(bytes key, replication::consistency level, const replication::read_options& options,
            detail::completion<replication::read_signature> done) override;
  void write(replication::write&& what, const replication::write_options& options,
             detail::completion<replication::write_signature> done) override;
  void run_query(std::shared_ptr<const replication::query> asked, replication::consistency level,
                 const replication::read_options& options,
                 detail::completion<replication::query_signature> done) override;
  void run_plan(bytes plan, const replication::write_options& options,
                detail::completion<replication::plan_signature> done) override;
  [[nodiscard]] std::shared_ptr<chain_access> narrowed_to(const replication::key_range& range) override;

private:
  using page_handler = std::function<void(std::error_code, replication::query_result)>;

  void scan_all(const std::shared_ptr<const replication::query>& asked, replication::consistency level,
                const replication::read_options& options, detail::completion<replication::query_signature> done);
  void ask_for_page(const std::shared_ptr<merged_scan>& scan, replication::consistency level,
                    const replication::read_options& options, const page_handler& done);
  void count_next(const replication::query& asked, replication::consistency level,
                  const replication::read_options& options, detail::completion<replication::query_signature> done);
  void erase_at_all(const bytes& plan, const replication::write_options& options,
                    detail::completion<replication::plan_signature> done);

  std::vector<std::shared_ptr<chain_route>> routes_;
};

}  // namespace artillery::chains
