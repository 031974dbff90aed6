#include "node/io/action_runner.hpp"

#include <asio/post.hpp>
#include <chrono>
#include <memory>
#include <string>
#include <variant>

#include "net/driver.hpp"
#include "node/module_configs.hpp"
#include "replication/interface/io/embedding.hpp"
#include "replication/interface/sizes.hpp"

namespace artillery::detail {

void action_runner::run(node_action what) {
  std::visit([this](auto& one) { perform(one); }, what);
}

void action_runner::await_files() {
  if (joined_file_.wait() == std::errc::timed_out)
    modules_.log(log_level::warning, "the disk hangs: the file 'register/joined' is not written yet");
  if (key_file_.wait() == std::errc::timed_out)
    modules_.log(log_level::warning, "the disk hangs: the key file does not name the key in use yet");
}

auto action_runner::reply_with_error(std::optional<ticket> to) {
  return on_strand_([this, to](std::error_code error) {
    if (to) on_reply_({*to, error});
  });
}

auto action_runner::reply_with_view(ticket to) {
  return on_strand_([this, to](std::error_code error, const replication::view& view) { on_reply_({to, error, view}); });
}

auto action_runner::reply_with_register(ticket to) {
  return on_strand_([this, to](std::error_code error, const replication::forced_register& begun) {
    on_reply_({to, error, begun.first, begun.kept});
  });
}

// --- membership ---

void action_runner::perform(action::set_tags& what) {
  if (const auto error = modules_.cluster->set_tags(std::move(what.tags)))
    modules_.log(log_level::error, "tags not published: " + error.message());
}

void action_runner::perform(action::send_message& what) {
  modules_.cluster->async_send(what.to, std::move(what.topic), std::move(what.payload),
                               membership::send_options{.timeout = what.timeout}, reply_with_error(what.reply));
}

void action_runner::perform(action::ask_members& what) {
  membership::query_options options;
  options.members = std::move(what.members);
  options.timeout = what.timeout;
  modules_.cluster->async_query(
      std::move(what.topic), std::move(what.payload), options,
      on_strand_([this, to = what.reply, each = what.reports_each](std::error_code error, std::uint64_t query) {
        error ? on_reply_({to, error}) : collect_answers(query, each, {to});
      }));
}

void action_runner::collect_answers(std::uint64_t query, bool reports_each, node_reply so_far) {
  auto then = [this, query, reports_each, reply = std::move(so_far)](std::error_code error,
                                                                     const membership::query_progress& next) mutable {
    const auto* one = std::get_if<membership::answer>(&next);
    reply.error = error;
    if (error || one == nullptr) return on_reply_(std::move(reply));
    reply.answers.emplace_back(one->from, one->payload.text());
    if (reports_each) on_reply_({.of = reply.of, .answers = {reply.answers.back()}, .is_partial = true});
    collect_answers(query, reports_each, std::move(reply));
  };
  modules_.cluster->async_next_answer(query, on_strand_(std::move(then)));
}

/// Errors are ignored: the node that asked may be gone.
void action_runner::perform(action::answer_query& what) {
  modules_.cluster->async_answer(what.asked, std::move(what.payload), reply_with_error({}));
}

void action_runner::perform(action::use_key& what) {
  if (std::exchange(is_changing_key_, true)) {
    next_key_ = what;
    return;
  }
  const auto change = [keys = modules_.config.keys, choice = what.choice]() -> std::error_code {
    try {
      return keys->begin_follow(choice) ? std::error_code{} : errc::invalid_argument;
    } catch (const key_error&) {  // it was removed just now; the next update shows it as missing
      return errc::invalid_argument;
    }
  };
  auto report = on_strand_([this, id = what.choice.id](std::error_code error) {
    is_changing_key_ = false;
    if (auto next = std::exchange(next_key_, std::nullopt)) perform(*next);
    if (error) return;
    modules_.log(log_level::info, "uses the key " + key_id_text(id) + " now, as other nodes do");
    const std::string problem = modules_.config.keys->file_problem();
    if (!problem.empty()) modules_.log(log_level::warning, problem);
  });
  // The handlers run even if this node has stopped meanwhile, since other nodes may share the keys.
  const std::weak_ptr<cluster_keys> weak = modules_.config.keys;
  key_file_.run(change, [weak, choice = what.choice, report](std::error_code error) mutable {
    try {
      if (const auto keys = weak.lock(); keys && !error) keys->end_follow(choice);
    } catch (const key_error&) {
      error = errc::invalid_argument;
    }
    report(error);
  });
}

void action_runner::perform(action::leave_cluster& what) {
  const auto remaining = std::make_shared<int>(modules_.beacon ? 2 : 1);
  const auto left = [this, remaining, to = what.reply](std::error_code) {
    if (--*remaining == 0) on_reply_({to});
  };
  if (modules_.beacon) modules_.beacon->async_withdraw(modules_.config.id, on_strand_(left));
  modules_.cluster->async_leave(std::move(what.reason), on_strand_(left));
}

// --- the replica ---

void action_runner::perform(action::move_replica& what) {
  if (const auto error = modules_.replica->change_address(what.to))
    modules_.log(log_level::error,
                 "the replica's address " + to_string(what.to) + " cannot be used: " + error.message());
}

void action_runner::perform(action::set_detours& what) {
  detours_ = std::move(what.detours);
  if (modules_.replica != nullptr) modules_.replica->set_detours(detours_);
  if (const auto client = modules_.client()) client->set_detours(detours_);
}

void action_runner::perform(action::hint& what) {
  modules_.replica->hint(what.about, what.what);
}

void action_runner::perform(action::retire& /*what*/) {
  modules_.replica->retire();
}

void action_runner::perform(action::cancel_retire& /*what*/) {
  modules_.replica->cancel_retire();
}

void action_runner::perform(action::forget_view& /*what*/) {
  replication::embedding::forget_view(*modules_.replica);
}

void action_runner::perform(action::rename_replica& /*what*/) {
  replication::embedding::rename(*modules_.replica);
}

void action_runner::perform(action::resign& what) {
  replication::embedding::set_resigned(*modules_.replica, what.resigns);
}

void action_runner::perform(action::change_view& what) {
  modules_.replica->async_change(what.what, what.timeout, reply_with_error(what.reply));
}

// --- the register ---

void action_runner::perform(action::locate_voters& what) {
  modules_.authority->locate_voters(std::move(what.places));
}

void action_runner::perform(action::found_register& what) {
  if (const auto error = modules_.authority->use_voters(std::move(what.voters))) return on_reply_({what.reply, error});
  const std::chrono::system_clock::time_point when{std::chrono::microseconds{what.time_of_day}};
  modules_.authority->async_found(std::move(what.first), when, reply_with_view(what.reply));
}

void action_runner::perform(action::found_private_register& what) {
  replication::embedding::found_private_register(*modules_.authority, std::move(what.first));
}

void action_runner::perform(action::share_register& what) {
  const node_directory& directory = modules_.directory_for_vote();
  if (!directory.problem().empty()) return on_reply_({.of = what.reply, .problem = directory.problem()});
  const auto reply = on_strand_([this, to = what.reply](const std::string& problem) {
    if (problem.empty()) modules_.note_shared();
    on_reply_({.of = to, .problem = problem});
  });
  replication::embedding::share_register(
      *modules_.authority, *modules_.replica, directory.register_path(),
      [strand = on_strand_.strand(), reply](std::string problem) {
        asio::post(strand, [then = reply, problem = std::move(problem)]() mutable { then(problem); });
      });
}

void action_runner::perform(action::use_voters& what) {
  if (const auto error = modules_.authority->change_voters(std::move(what.voters)))
    modules_.log(log_level::error, "the chain's voters cannot be used: " + error.message());
  if (what.is_other_chain) replication::embedding::forget_view(*modules_.replica);
}

void action_runner::perform(action::follow_voters& what) {
  modules_.authority->follow_voters(std::move(what.voters));
}

void action_runner::perform(action::pass_vote& what) {
  modules_.authority->take_message(what.from, what.message);
}

/// The authority calls back on any thread.
void action_runner::perform(action::read_register& what) {
  modules_.authority->read([strand = on_strand_.strand(), reply = reply_with_view(what.reply)](
                               std::error_code error, const replication::chosen_view& newest, bool) {
    asio::post(strand, [then = reply, error, view = newest.view]() mutable { then(error, view); });
  });
}

void action_runner::perform(action::change_voter& what) {
  modules_.authority->async_hand_over(what.what, reply_with_view(what.reply));
}

void action_runner::perform(action::force_register& what) {
  modules_.authority->async_force(what.known, what.survivor, what.voter_at, reply_with_register(what.reply));
}

void action_runner::perform(action::force_from_copy& what) {
  modules_.authority->async_force_from_copy(what.copy, reply_with_register(what.reply));
}

void action_runner::perform(action::stop_voting& /*what*/) {
  replication::embedding::stop_voting(*modules_.authority);
}

void action_runner::perform(action::leave_register& /*what*/) {
  modules_.authority->leave_register();
}

void action_runner::perform(action::store_genesis& what) {
  auto write = modules_.directory->writer_of({what.genesis, modules_.config.cluster});
  if (what.reply) return joined_file_.run(std::move(write), reply_with_error(what.reply));
  store_file("joined", std::move(write));
}

void action_runner::perform(action::store_lineage& what) {
  joined_file_.run(modules_.directory->register_writer("lineage", encode_lineage(what.known)),
                   reply_with_error(what.reply));
}

void action_runner::store_file(const std::string& name, std::function<std::error_code()> write) {
  const auto written = [this, name](std::error_code error) {
    if (!error) return;
    modules_.log(log_level::warning, "directory " + modules_.directory->path() + ": the file 'register/" + name +
                                         "' cannot be written: " + explain_disk_error(error) +
                                         ". It is tried again after the next start");
  };
  joined_file_.run(std::move(write), on_strand_.even_if_stopped(written));
}

// --- the client, and the user's reads and writes ---

void action_runner::perform(action::start_client& what) {
  const node_config& node = modules_.config;
  replication::client_config config = client_config_of(node, std::move(what.contacts));
  if (modules_.replica != nullptr) {
    config.local_node = node.id;
    config.local_at = what.own_replica;
  }
  const auto client = std::make_shared<replication::client>(modules_.calls->executor().for_sharing(), std::move(config),
                                                            replication::client_options{node.log, node.keys});
  client->set_detours(detours_);
  if (modules_.replica != nullptr) replication::embedding::set_shortcut(*client, what.own_replica, *modules_.replica);
  modules_.calls->inherit_writes_of(*client);
  modules_.set_client(client);
  life_.run_client(*client);
}

void action_runner::perform(action::move_client& what) {
  if (const auto error = modules_.client()->change_replicas(std::move(what.contacts)))
    modules_.log(log_level::error, "the chain's addresses cannot be used: " + error.message());
}

void action_runner::perform(action::bind_client& what) {
  replication::embedding::stay_with_chain(*modules_.client(), what.epoch);
}

void action_runner::perform(action::drop_client& /*what*/) {
  net::submit_now(modules_.calls, [](call_table& table) { table.serve({}); });
  modules_.set_client(nullptr);
}

void action_runner::perform(action::probe_chain& what) {
  const auto client = modules_.client();
  if (client == nullptr) return on_reply_({what.reply, errc::not_serving});
  client->async_read("?", replication::eventual, replication::read_options{what.timeout},
                     on_strand_([this, to = what.reply](std::error_code error, const replication::read_result&) {
                       on_reply_({to, error});
                     }));
}

void action_runner::perform(action::serve_calls& what) {
  const read_routing reads = modules_.config.reads;
  call_targets targets;
  if (reads == read_routing::own_replica && what.uses_own_replica) targets.own = modules_.replica;
  if (reads == read_routing::round_robin) targets.reads = replication::routing::round_robin();
  targets.client = modules_.client();
  if (modules_.log_port != nullptr) replication::embedding::connect_log(modules_.log_port, *targets.client);
  net::submit_now(modules_.calls, [targets = std::move(targets)](call_table& table) { table.serve(targets); });
}

void action_runner::perform(action::refuse_calls& what) {
  modules_.note_refusal(what.refuses);
  net::submit_now(modules_.calls, [refuses = what.refuses](call_table& table) {
    refuses ? table.refuse(errc::not_serving) : table.wait_again();
  });
}

// --- the size of the chain ---

void action_runner::perform(action::write_size& what) {
  const auto written = [this, to = what.reply](std::error_code error, const replication::plan_result& answer) {
    if (error == errc::busy) error = errc::timed_out;  // no conflict: the chain accepts no writes
    if (to) on_reply_({*to, error || answer.result.applied ? error : errc::busy});
  };
  const auto client = modules_.client();
  if (client == nullptr) return written(errc::not_serving, {});
  replication::embedding::run_plan(*client, replication::plan_of_size(what.next),
                                   replication::write_options{what.timeout}, {on_strand_(written), modules_.executor});
}

void action_runner::perform(action::store_size& what) {
  store_file("size", modules_.directory->register_writer("size", encode_size_record(what.known)));
}

void action_runner::perform(action::want_replicas& what) {
  modules_.replica->set_replicas_wanted(what.count);
}

void action_runner::perform(action::forget_displacement& /*what*/) {
  life_.forget_displacement();
}

// --- the shards ---

void action_runner::perform(action::call_shards& what) {
  modules_.chains->call(what, on_shards_result_);
}

void action_runner::perform(action::leave_shards& what) {
  modules_.chains->leave(std::move(what.notice));
}

}  // namespace artillery::detail
