#include <asio/error.hpp>
#include <utility>
#include "admin/service.hpp"
#include "artillery/admin.hpp"

namespace artillery::admin {

server::server(node& of, const config& settings) : server{service::open(of, settings, {})} {
  if (!service_->problem_.empty()) service_->log_(log_level::error, "admin", service_->problem_);
}

server::server(std::shared_ptr<service> opened) noexcept : service_{std::move(opened)} {}

server::server(server&& other) noexcept = default;

server& server::operator=(server&& other) noexcept {
  server replaced{std::move(other)};
  service_.swap(replaced.service_);
  return *this;
}

server::~server() {
  if (service_ != nullptr) service_->close(asio::error::operation_aborted);
}

server::executor_type server::get_executor() const noexcept {
  return service_->of_program_;
}

std::string server::problem() const {
  return service_->problem_;
}

endpoint server::http_endpoint() const noexcept {
  return service_->http_;
}

void server::start_run(service& of, detail::completion<detail::done_signature> done) {
  of.run(std::move(done));
}

}  // namespace artillery::admin
