// A client of many chains: the core of a node that hosts nothing, and knows no members.
#include <asio/error.hpp>

#include "artillery/chains.hpp"
#include "chains/configs.hpp"
#include "chains/io/chains_driver.hpp"
#include "node/io/part_configs.hpp"
#include "node/module_configs.hpp"
#include "replication/client/io/client_driver.hpp"

namespace artillery::chains {

namespace {

config chains_of_client(const client_config& given) {
  return {.count = std::clamp<std::size_t>(given.count, 1, replication::chains_max), .table = given.table};
}

node_config node_of_client(const client_config& given) {
  node_config node;
  node.cluster = given.cluster;
  node.expect = 0;
  node.value_size_max = given.value_size_max;
  node.log = given.log;
  node.keys = given.keys;
  node.chains = {chains_of_client(given).count, given.table == nullptr, nullptr};
  node = detail::completed(std::move(node), {});
  node.id = {};
  return node;
}

std::string problem_of_client(const client_config& given, const node_config& node) {
  if (given.count == 1 && given.table == nullptr)
    return "one chain has no root: use replication::client, or set `count`";
  if (std::string problem = problem_of({.count = given.count, .table = given.table}, node); !problem.empty())
    return problem;
  if (given.table != nullptr) return client_config_of(node, 0, {endpoint::v4(127, 0, 0, 1, 1)}).validate();
  if (given.root.empty()) return "`root` is empty: give the replication addresses of some nodes, or a `table`";
  return detail::client_config_of(node, given.root).validate();
}

}  // namespace

class client_impl final : public std::enable_shared_from_this<client_impl> {
public:
  client_impl(const asio::any_io_executor& executor, const client_config& given)
      : node_{node_of_client(given)},
        problem_{problem_of_client(given, node_)},
        on_strand_{net::strand{executor}},
        root_{executor, detail::client_config_of(node_, given.root), {node_.log, node_.keys}},
        driver_{on_strand_.strand(), node_, chains_of_client(given), replication::client_driver::of(root_)} {}
  client_impl(const client_impl&) = delete;
  client_impl& operator=(const client_impl&) = delete;
  ~client_impl() { done_(asio::error::operation_aborted); }

  [[nodiscard]] const net::strand& executor() const noexcept { return on_strand_.strand(); }
  [[nodiscard]] const chains_driver& driver() const noexcept { return driver_; }

  /// Returns whether the run was accepted.
  bool run(detail::completion<void(std::error_code)> done) {
    if (std::exchange(has_run_, true)) {
      done(done_ ? errc::already_running : errc::not_running);
      return false;
    }
    done_ = std::move(done);
    if (!problem_.empty()) {
      replication::client_driver::of(root_)->log(log_level::error, "invalid configuration: " + problem_);
      stop(errc::invalid_configuration);
      return false;
    }
    on_strand_.start(weak_from_this());
    if (node_.chains.has_root) root_.async_run(on_strand_([this](std::error_code why) { stop(why); }));
    driver_.start({.on_strand = &on_strand_, .failed = [this](std::error_code why) { stop(why); }});
    return true;
  }

  void stop(std::error_code why) {
    on_strand_.stop();
    driver_.stop([] {});
    replication::client_driver::of(root_)->stop_soon();
    done_(why);
  }

private:
  const node_config node_;
  const std::string problem_;
  detail::strand_handlers on_strand_;
  replication::client root_;  // runs only if the table is there
  chains_driver driver_;
  detail::completion<void(std::error_code)> done_;
  bool has_run_ = false;
};

client::client(const asio::any_io_executor& executor, const client_config& config)
    : client{std::make_shared<client_impl>(executor, config)} {}

client::client(std::shared_ptr<client_impl> impl) : object_handle{impl->driver().objects()}, impl_{std::move(impl)} {}

replication::object_handle client::at(std::string_view key) const {
  return object_handle{impl_->driver().objects_at(key)};
}

std::vector<replication::object_handle> client::each_chain() const {
  return impl_->driver().each_chain();
}

void client::start_run(const std::shared_ptr<client_impl>& self, detail::completion<void(std::error_code)> done) {
  const auto accepted = std::make_shared<bool>(false);
  detail::on_cancel(done.slot(), self, [accepted](client_impl& own) {
    if (*accepted) own.stop(asio::error::operation_aborted);
  });
  net::submit(self,
              [accepted, done = std::move(done)](client_impl& own) mutable { *accepted = own.run(std::move(done)); });
}

}  // namespace artillery::chains
