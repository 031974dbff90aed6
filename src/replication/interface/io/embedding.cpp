#include "replication/interface/io/embedding.hpp"

#include <utility>

#include "artillery/replication/backup.hpp"
#include "replication/client/io/client_driver.hpp"
#include "replication/io/replica_driver.hpp"
#include "replication/register/io/quorum_driver.hpp"
#include "replication/register/io/voter_role.hpp"

namespace artillery::replication::embedding {

local_read try_read(const replica& own, std::string_view key) {
  return detail::replica_access::of(own)->front().try_read(key, false);
}

void read(const replica& own, bytes key, consistency level, const read_options& options,
          detail::completion<read_signature> done) {
  detail::replica_access::of(own)->read(std::move(key), level, options, std::move(done));
}

void run_query(const replica& own, std::shared_ptr<const query> asked, consistency level, const read_options& options,
               detail::completion<query_signature> done) {
  detail::replica_access::of(own)->run_query(std::move(asked), level, options, std::move(done));
}

std::optional<view> view_from(const replica& own, std::uint64_t epoch) {
  return detail::replica_access::of(own)->view_from(epoch);
}

void forget_view(const replica& own) {
  detail::replica_access::of(own)->forget_view();
}

void rename(const replica& own) {
  detail::replica_access::of(own)->rename();
}

void set_resigned(const replica& own, bool is_resigned) {
  detail::replica_access::of(own)->log_port()->set_resigned(is_resigned);
}

void end_log(const replica& own, std::error_code why) {
  detail::replica_access::of(own)->log_port()->close(why);
}

std::shared_ptr<machines::log_port> make_log_port() {
  return std::make_shared<machines::log_port>();
}

void open_log(machines::log_port& port, const node_id& node, const endpoint& at) {
  port.open({{node, machines::follower_incarnation}, at});
}

void connect_log(const std::shared_ptr<machines::log_port>& port, const client& through) {
  port->set_client(client_driver::of(through));
  client_driver::of(through)->observe_view([port](const view& known) { port->observe(known); });
}

void end_log(machines::log_port& port, std::error_code why) {
  port.close(why);
}

std::weak_ptr<net::driver_base> share_port(const replica& own, const endpoint& at) {
  detail::replica_access::of(own)->use_shared_port(at);
  return detail::replica_access::of(own);
}

void prioritise_writes(const replica& own) {
  detail::replica_access::of(own)->prioritise_writes();
}

void await_release(const replica& own, detail::completion<run_signature> done) {
  detail::replica_access::of(own)->await_release(std::move(done));
}

void read(const client& through, bytes key, consistency level, const read_options& options,
          detail::completion<read_signature> done) {
  client_driver::of(through)->read(std::move(key), level, options, std::move(done));
}

void run_query(const client& through, std::shared_ptr<const query> asked, consistency level,
               const read_options& options, detail::completion<query_signature> done) {
  client_driver::of(through)->run_query(std::move(asked), level, options, std::move(done));
}

void write(const client& through, replication::write&& what, const write_options& options,
           detail::completion<write_signature> done) {
  client_driver::of(through)->write(std::move(what), options, std::move(done));
}

void run_plan(const client& through, bytes plan, const write_options& options,
              detail::completion<plan_signature> done) {
  client_driver::of(through)->run_plan(std::move(plan), options, std::move(done));
}

void stay_with_chain(const client& through, std::uint64_t epoch) {
  client_driver::of(through)->stay_with_chain(epoch);
}

void set_shortcut(const client& through, const endpoint& at, const replica& own) {
  client_driver::of(through)->set_shortcut(at, detail::replica_access::of(own));
}

void leave_writes_to(const client& through, write_heir heir) {
  client_driver::of(through)->leave_writes_to(std::move(heir));
}

void stop_voting(const quorum_authority& decides) {
  net::submit(quorum_driver::of(decides), [](quorum_driver& voter) {
    voter.call([](quorum_core& core, time_point, quorum_core::sink&) { core.stop_voting(); });
  });
}

void use_private_register(const quorum_authority& decides, const replica& own) {
  quorum_driver::of(decides)->keep_private();
  detail::replica_access::of(own)->use_private_register();
}

void found_private_register(const quorum_authority& decides, view first) {
  net::submit(quorum_driver::of(decides),
              [first = std::move(first)](quorum_driver& voter) { voter.found_private(first); });
}

void share_register(const quorum_authority& decides, const replica& own, std::string directory,
                    std::function<void(std::string problem)> done) {
  net::submit(quorum_driver::of(decides),
              [weak = std::weak_ptr{detail::replica_access::of(own)}, directory = std::move(directory),
               done = std::move(done)](quorum_driver& voter) {
                if (const voter_problem problem = voter.share(directory)) return done(problem.explanation);
                if (const auto alive = weak.lock()) alive->share_register([done] { done({}); });
              });
}

std::string objection_to_voting(cluster_keys* keys, const std::string& cluster) {
  return replication::objection_to_voting(keys, cluster);
}

}  // namespace artillery::replication::embedding
