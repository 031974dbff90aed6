#include "discovery/io/beacon_state.hpp"

#include "base/metrics.hpp"
#include "base/state_hash.hpp"

namespace artillery::discovery {

// --- promises -------------------------------------------------------------------------------------------------------

std::error_code promises::announce(service& what) {
  const std::lock_guard lock{mutex_};
  if (stopped_) return errc::not_running;
  if (what.instance.none()) what.instance = random_.identity();
  const auto at = announced_.find(what.instance);
  if (at != announced_.end()) return at->second ? make_error_code(errc::already_running) : std::error_code{};
  if (announced_.size() >= announcer::services_max) return errc::would_overflow;
  announced_.emplace(what.instance, false);
  return {};
}

std::error_code promises::withdraw(const node_id& instance) {
  const std::lock_guard lock{mutex_};
  if (stopped_) return errc::not_running;
  const auto at = announced_.find(instance);
  if (at == announced_.end() || at->second) return errc::invalid_argument;
  at->second = true;
  return {};
}

void promises::withdrawn(const node_id& instance) {
  const std::lock_guard lock{mutex_};
  announced_.erase(instance);
}

std::error_code promises::browse(std::string_view type) {
  const std::lock_guard lock{mutex_};
  if (stopped_) return errc::not_running;
  if (browsed_.contains(type)) return {};
  if (browsed_.size() >= browser::browses_max) return errc::would_overflow;
  browsed_.emplace(type);
  return {};
}

void promises::stop_browse(std::string_view type) {
  const std::lock_guard lock{mutex_};
  if (const auto at = browsed_.find(type); at != browsed_.end()) browsed_.erase(at);
}

void promises::stop() {
  const std::lock_guard lock{mutex_};
  stopped_ = true;
}

// --- life cycle ------------------------------------------------------------------------------------------------------

beacon::state::state(asio::any_io_executor executor, config given, const core_config& of_core, std::uint64_t seed)
    : driver{std::move(executor),
             {"discovery", given.log, {}, nullptr, given.keys},
             discovery::finder{of_core, detail::random{seed}}},
      options{std::move(given)},
      node{of_core.node},
      sound{detail::mix64(seed)},
      events{options.event_queue_max, [](std::uint64_t lost) { return event{overflow{lost}}; }},
      others{options.providers} {}

std::error_code beacon::state::on_start() {
  if (const std::string problem = options.validate(); !problem.empty()) {
    log(log_level::error, problem);
    return errc::invalid_configuration;
  }
  if (options.links) {
    if (const auto error = open_links()) return error;
  }
  const auto make_context = [this](std::size_t position, std::shared_ptr<net::mailbox> reports) {
    return context_of_provider(position, std::move(reports));
  };
  others.start(executor(), make_context, options.log);
  return {};
}

std::error_code beacon::state::open_links() {
  const auto received = [this](std::uint64_t interface_index, const endpoint& from, const bytes& message) {
    receive(interface_index, from, message);
  };
  const auto changed = [this](std::vector<interface> usable) {
    if (options.relay) report_idle_relay(usable);
    on_links([&](discovery::core& c, time_point now, core_effects& out) {
      c.interfaces_changed(std::move(usable), now, out);
    });
  };
  sockets.emplace(*this, options, received, changed);
  if (const auto error = sockets->open()) return error;
  on_links([&](discovery::core& c, time_point, core_effects&) { c.answer_at(sockets->answer_port()); });
  sockets->look();
  return {};
}

/// Logs that a relay has nothing to connect: once, until it has.
void beacon::state::report_idle_relay(const std::vector<interface>& usable) {
  const bool is_idle = !relay::connects(usable);
  if (is_idle && !is_idle_relay_logged_)
    log(log_level::warning,
        "this relay is connected to fewer than two networks, so it forwards nothing until there are two");
  is_idle_relay_logged_ = is_idle;
}

provider_context beacon::state::context_of_provider(std::size_t position, std::shared_ptr<net::mailbox> reports) {
  const auto by = merged_services::first_of_user + static_cast<merged_services::provider_number>(position);
  const std::weak_ptr<state> weak = std::static_pointer_cast<state>(shared_from_this());
  provider_context made;
  made.executor = executor();
  made.cluster = options.cluster;
  made.node = node;
  // Always posted: a report may end a seek, which calls the provider, and it may still be in the middle of its work.
  made.found = [weak, by, reports, own = node](service what, node_id at) {
    if (at == own) return;
    reports->post([weak, by, what = std::move(what), at] {
      if (const auto self = weak.lock())
        self->call([&](core_type& c, time_point now, core_effects& out) { c.found(by, what, at, now, out); });
    });
  };
  made.lost = [weak, by, reports = std::move(reports)](service what, node_id at) {
    reports->post([weak, by, what = std::move(what), at] {
      if (const auto self = weak.lock())
        self->call([&](core_type& c, time_point, core_effects& out) { c.lost(by, what, at, out); });
    });
  };
  made.log = [weak, name = std::string{options.providers[position]->name()}](log_level level, std::string_view what) {
    if (const auto self = weak.lock()) self->log(level, name + ": " + std::string{what});
  };
  return made;
}

/// Passes a datagram to the core, and notes who sends messages of other clusters.
void beacon::state::receive(std::uint64_t interface_index, const endpoint& from, const bytes& message) {
  const core_counters& counters = core().links().counters();
  const std::uint64_t before = counters.foreign_cluster;
  if (!receive_datagram(interface_index, from, message) || counters.foreign_cluster == before) return;
  const time_point now = clock::now();
  const endpoint at = from.with_port(options.port);  // the port of `from` changes with each start
  if (foreign_.is_news(at, now)) {
    log(log_level::info, "messages of another cluster arrive from " + to_string(at) +
                             " and are ignored: if that node belongs here, give both the same cluster name");
  }
}

void beacon::state::on_release() {
  others.stop();
  if (sockets) sockets->close();
}

void beacon::state::on_stop(std::error_code why) {
  sound.stop();
  events.close(why);
  withdrawing.close(why);
  seeking.close(why);
}

void beacon::state::on_event(core_event what) {
  if (auto* fact = std::get_if<event>(&what)) {
    if (!events.push(std::move(*fact))) events_lost.fetch_add(1, std::memory_order_relaxed);
  } else if (const auto* gone = std::get_if<withdrawn>(&what)) {
    withdrawn_in_part(gone->instance);
  } else if (const auto* widened = std::get_if<seek_widened>(&what)) {
    if (sought_types.emplace(widened->request, widened->type).second) others.seek(widened->type);
  } else if (auto* answer = std::get_if<sought>(&what)) {
    end_seek(answer->request);
    if (answer->found)
      seeking.complete(answer->request, {}, std::move(*answer->found));
    else
      seeking.complete(answer->request, errc::timed_out, {});
  }
}

void beacon::state::withdrawn_in_part(const node_id& instance) {
  const auto waiting = withdrawals.find(instance);
  if (waiting == withdrawals.end() || --waiting->second.parts_left > 0) return;
  const std::uint64_t number = waiting->second.number;
  withdrawals.erase(waiting);
  sound.withdrawn(instance);
  withdrawing.complete(number, {});
}

void beacon::state::end_seek(std::uint64_t number) {
  if (const auto ended = sought_types.extract(number)) others.stop_seek(ended.mapped());
}

// --- the user's calls, on the strand --------------------------------------------------------------------------------

void beacon::state::announce(const service& what) {
  on_links([&](discovery::core& c, time_point now, core_effects& out) {
    // `sound` has checked that the core accepts this.
    [[maybe_unused]] const auto error = c.announce(what, now, out);
  });
  others.announce(what);
}

void beacon::state::withdraw(const node_id& instance, std::uint64_t number, run_done done) {
  withdrawals[instance] = {number};
  withdrawing.add(number, std::move(done));
  std::error_code error;
  on_links([&](discovery::core& c, time_point now, core_effects& out) { error = c.withdraw(instance, now, out); });
  if (error) {
    withdrawals.erase(instance);
    withdrawing.complete(number, error);
    return;
  }
  const std::weak_ptr<state> weak = std::static_pointer_cast<state>(shared_from_this());
  others.withdraw(instance, [weak, instance] {
    if (const auto self = weak.lock()) self->withdrawn_in_part(instance);
  });
}

void beacon::state::browse(const std::string& type) {
  call([&](core_type& c, time_point now, core_effects& out) {
    [[maybe_unused]] const auto error = c.browse(type, now, out);
  });
  report_static_peers(type);
  others.browse(type);
}

void beacon::state::stop_browse(const std::string& type) {
  call([&](core_type& c, time_point, core_effects&) { c.stop_browse(type); });
  others.stop_browse(type);
}

void beacon::state::seek(const std::string& type, duration timeout, std::uint64_t number, seek_done done) {
  seeking.add(number, std::move(done));
  std::error_code error;
  on_links([&](discovery::core& c, time_point now, core_effects& out) {
    error = c.seek(number, type, now + timeout, now, out);
  });
  if (error) seeking.complete(number, error, {});
}

void beacon::state::cancel_seek(std::uint64_t number) {
  on_links([&](discovery::core& c, time_point, core_effects&) { c.stop_seek(number); });
  end_seek(number);
  seeking.cancel(number);
}

/// Reports each static peer as a service of the browsed type. Its actual type is not known before somebody connects to
/// it.
void beacon::state::report_static_peers(const std::string& type) {
  for (const endpoint& peer : options.static_peers) {
    service what;
    what.type = type;
    what.protocol = "static";
    what.name = to_string(peer);
    what.endpoints = {peer};
    call([&](core_type& c, time_point now, core_effects& out) {
      c.found(merged_services::fixed_list, what, {}, now, out);
    });
  }
}

// --- metrics ---------------------------------------------------------------------------------------------------------

void beacon::state::after_input(time_point now) {
  figures fresh;
  const discovery::core& on_link = core().links();
  fresh.core = on_link.counters();
  fresh.services_known = on_link.services_known();
  fresh.nodes_known = on_link.nodes_known();
  fresh.interfaces = on_link.interfaces_used();
  fresh.send_errors = sockets ? sockets->send_errors() : 0;
  fresh.truncated = sockets ? sockets->truncated() : 0;
  if (fresh.core.forwards_limited != 0 && !std::exchange(is_relay_limit_logged_, true))
    log(log_level::warning,
        "this relay receives more messages than it forwards (50 per second), so services behind it are found later; "
        "the metric discovery.forwards_limited counts the others");
  if ((fresh.core.refused != 0 || fresh.core.evicted != 0 || core().refused() != 0) &&
      !std::exchange(is_full_list_logged_, true))
    log(log_level::warning,
        "services are missing, since more are announced than a beacon lists: see the limits in "
        "docs/embedding/discovery.md");
  const std::lock_guard lock{figures_mutex};
  published = fresh;
  foreign_seen = foreign_.present(now);
}

void beacon::state::visit_figures(const metric_sink& visit) const {
  using detail::counter;
  using detail::gauge;
  figures f;
  {
    const std::lock_guard lock{figures_mutex};
    f = published;
  }
  const auto dropped = [&visit](std::string_view reason, std::uint64_t count) {
    visit({"discovery.dropped", metric_kind::counter, count, "Received messages that were dropped, by reason", "reason",
           reason});
  };
  const auto sent = [&visit](std::string_view kind, std::uint64_t count) {
    visit({"discovery.sent", metric_kind::counter, count, "Messages sent, by kind", "kind", kind});
  };
  visit(gauge("discovery.services_known", f.services_known, "Services of other nodes that are known"));
  visit(gauge("discovery.nodes_known", f.nodes_known, "Other nodes that are known"));
  visit(gauge("discovery.interfaces", f.interfaces, "Network addresses that discovery uses"));
  visit(
      counter("discovery.received", f.core.received, "Datagrams received, including invalid ones and this node's own"));
  visit(counter("discovery.echoes", f.core.echoes, "Datagrams of this node that it received itself"));
  dropped("malformed", f.core.malformed + f.truncated);
  dropped("foreign_cluster", f.core.foreign_cluster);
  dropped("checksum", f.core.checksum_mismatches);
  dropped("unsupported", f.core.unsupported);
  dropped("off_link", f.core.off_link);
  visit(counter("discovery.announcements_stale", f.core.stale, "Announcements that were known or outdated"));
  visit(counter("discovery.announcements_refused", f.core.refused, "Announcements for which there was no room"));
  visit(counter("discovery.services_evicted", f.core.evicted, "Services removed to make room for others"));
  visit(counter("discovery.questions_repeated", f.core.questions_repeated,
                "Copies of questions that had arrived before"));
  visit(counter("discovery.questions_limited", f.core.questions_limited,
                "Questions not answered because of a rate limit"));
  sent("announcements", f.core.announcements_sent);
  sent("goodbyes", f.core.goodbyes_sent);
  sent("questions", f.core.questions_sent);
  sent("offers", f.core.offers_sent);
  visit(counter("discovery.forwarded", f.core.forwarded, "Messages of other nodes that this relay forwarded"));
  visit(counter("discovery.forwards_limited", f.core.forwards_limited,
                "Messages that this relay did not forward because of its limit"));
  visit(counter("discovery.send_errors", f.send_errors, "Messages that could not be sent"));
  visit(counter("discovery.datagrams_unread", datagrams_unread(), net::datagrams_unread_help));
  visit_refused_datagrams(visit);
  visit(counter("discovery.events_lost", events_lost.load(std::memory_order_relaxed),
                "Events dropped because the application did not fetch them in time"));
}

}  // namespace artillery::discovery
