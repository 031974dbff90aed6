#include "admin/front_ends.hpp"
#include <asio/post.hpp>
#include <chrono>
#include <utility>
#include <variant>
#include "admin/control/reply.hpp"
#include "admin/open_error.hpp"
#include "admin/requests/handlers.hpp"

namespace artillery::admin {

namespace {

/// A node that starts quickly is first seen when it has started. One that reads much data reports its progress after
/// this time.
constexpr std::chrono::seconds progress_after{1};

dispatcher::handler reply_or_refuse(std::function<nlohmann::json()> reply, const char* remedy) {
  return [reply = std::move(reply), remedy](const control::message&, const reply_handler& done) {
    const std::string cause = "only `artillery agent` can do this, and this node is embedded in another program. ";
    done(reply ? reply() : control::error_reply(control::agent_only, cause + remedy), std::nullopt);
  };
}

tag_store tags_in_memory(served_node& at) {
  const auto set = [&at](membership::tag_map tags, const tag_store::stored& done) {
    const std::error_code error = at.set_tags(std::move(tags));
    if (!error) done({});
    return error;
  };
  return {[&at] { return detail::node_embedding::tags_of(at); }, set};
}

}  // namespace

front_ends::front_ends(const artillery::node& of, const asio::any_io_executor& guarded, const config& settings,
                       extension host, log_sink log)
    : host_{std::move(host)},
      log_{std::move(log)},
      node_{of, guarded, *host_.latencies},
      feed_{[this](const report& what) {
        if (host_.on_report) host_.on_report(what);
        if (http_) http_->note(what);
      }},
      accept_timer_{guarded} {
  if (!settings.socket.empty()) open_control(settings);
  if (settings.http) open_http(*settings.http, settings.insecure);
}

void front_ends::open_control(const config& settings) {
  if (settings.commands_max == 0)
    throw open_error{errc::invalid_configuration, "commands_max is 0: expected at least 1"};
  add_handlers(settings.socket);
  const auto make_session = [this](session::socket_type socket) {
    return std::make_shared<session>(std::move(socket), dispatcher_, node_, feed_, *host_.monitors, log_, sampler_);
  };
  control::listener& opened = listener_.emplace(settings.socket, host_.open_timeout, host_.socket_setting);
  control_.emplace(node_.server_executor(), opened.release(), make_session,
                   control_server::limits{settings.commands_max, host_.commands_remedy}, log_);
}

void front_ends::open_http(const endpoint& at, bool is_insecure) {
  if (!at.is_loopback() && !node_.configuration().keys && !is_insecure) {
    throw open_error{errc::invalid_configuration,
                     artillery::to_string(at) +
                         " is not a loopback address, so anyone who can reach the HTTP port could see the addresses of "
                         "a cluster that has no key. Use 127.0.0.1, give the node keys, or set " +
                         host_.insecure_setting};
  }
  // The program's sink must not run on the thread of the HTTP server.
  const auto log = [this](log_level level, std::string_view component, std::string_view message) {
    asio::post(node_.server_executor(),
               std::bind_front(std::cref(log_), level, std::string{component}, std::string{message}));
  };
  http_.emplace(at, host_.open_timeout, node_, log, host_.http_setting);
}

void front_ends::add_handlers(const std::string& socket) {
  const node_config& given = node_.configuration();
  add_object_handlers(dispatcher_, node_, given.value_size_max);
  add_status_handlers(dispatcher_, node_, socket,
                      {.leave = std::bind_front(&front_ends::leave, this),
                       .await_going = std::bind_front(&front_ends::await_going, this),
                       .is_leaving = [this] { return is_leaving_; },
                       .is_embedded = !host_.leave});
  add_member_handlers(dispatcher_, node_, times_, host_.tags.set ? host_.tags : tags_in_memory(node_),
                      given.keys != nullptr);
  add_talk_handlers(dispatcher_, node_, feed_, given.value_size_max);
  add_state_handlers(dispatcher_, node_);
  add_owner_handlers(dispatcher_, node_);
  add_chain_handlers(dispatcher_, node_);
  add_life_cycle_handlers(dispatcher_, node_);
  add_log_handlers(dispatcher_, node_);
  add_table_handlers(dispatcher_, node_);
  add_key_handlers(dispatcher_, node_, given.keys, log_);
  dispatcher_.add("reload", reply_or_refuse(host_.reload, "Change the settings in that program"));
  // Only the program knows how to reach an external table.
  std::function<nlohmann::json()> authority = host_.authority;
  if (!authority && given.chains.has_root)
    authority = [] { return nlohmann::json{{"ok", true}, {"endpoints", nlohmann::json::array()}}; };
  dispatcher_.add("authority",
                  reply_or_refuse(std::move(authority), "Run the command at an agent of the same cluster"));
}

void front_ends::start() {
  if (http_) http_->start();
  const bool has_started = !node_.status().membership.is_none();
  if (has_started) dispatcher_.node_started();
  accept_timer_.expires_after(has_started ? std::chrono::seconds{0} : progress_after);
  accept_timer_.async_wait([this](std::error_code) {
    if (control_) control_->start();
  });
}

void front_ends::note(const node_event& event) {
  times_.note(event);
  const report made = event_report(event, node_.configuration().id);
  feed_.publish(made);
  if (host_.on_event) host_.on_event(node_, event, made);
  if (!std::holds_alternative<node_started>(event)) return;
  accept_timer_.cancel();
  dispatcher_.node_started();
}

void front_ends::note_leaving(bool is_leaving) {
  is_leaving_ = is_leaving;
  if (listener_) listener_->say_leaving(is_leaving);
  if (http_) http_->note_leaving(is_leaving);
}

void front_ends::note_going(const std::string& lack) {
  // After a signal, nobody awaits the text.
  if (!lack.empty()) log_(log_level::warning, "admin", "without this node, " + lack);
  lack_ = lack;
  for (const auto& each : std::exchange(awaiting_going_, {})) each(lack);
}

void front_ends::await_going(std::function<void(const std::string&)> done) {
  lack_ ? done(*lack_) : awaiting_going_.push_back(std::move(done));
}

void front_ends::leave(std::string reason, const leave_options& how) {
  note_leaving(true);
  if (host_.leave) return host_.leave(std::move(reason), how);
  log_(log_level::info, "admin", "leaving the cluster, as requested by `artillery leave`");
  node_.async_leave(std::move(reason), how, [](std::error_code) {});
}

}  // namespace artillery::admin
