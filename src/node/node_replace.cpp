#include <algorithm>
#include <chrono>
#include <memory>
#include <string>
#include <utility>

#include "net/driver.hpp"
#include "node/node_impl.hpp"

// Replaces a node of the chain by another one: first its vote, then its replica.

namespace artillery::detail {

namespace {

/// Interval at which this node checks whether it knows what it waits for.
constexpr duration look_again_after = std::chrono::milliseconds{20};
/// The replica here asks for the newest view when its lease is not renewed, which takes less than a lease.
constexpr duration adoption_max = std::chrono::seconds{5};

bool is_listed(const std::vector<replication::member>& members, const node_id& who) noexcept {
  return std::any_of(members.begin(), members.end(), [&who](const auto& one) { return one.id.node == who; });
}

}  // namespace

void node_impl::replace_node(const node_id& gone, const node_id& by, call_options options, done when_over) {
  net::submit(shared_from_this(), [gone, by, options, when_over = std::move(when_over)](node_impl& self) mutable {
    self.replace_vote(gone, by, clock::now() + options.timeout(), options, std::move(when_over));
  });
}

/// Returns where this node votes, or would vote. No value if it is not present, or has no replica of the chain.
std::optional<replication::voter_address> node_impl::voter_of(const node_id& who) const {
  if (who == config_.id) return {{who, cluster_->self().at.with_port(decides_->local_endpoint().port())}};
  const auto all = chain_lives{cluster_->members(), {}}.voters();
  const auto found = std::find_if(all.begin(), all.end(), [&who](const auto& one) { return one.node == who; });
  return found == all.end() ? std::nullopt : std::optional{*found};
}

void node_impl::replace_vote(const node_id& gone, const node_id& by, time_point until, call_options options,
                             done when_over) {
  if (phase_ != phase::running || !bootstrap_) return when_over(errc::not_running);
  if (decides_ == nullptr || !is_serving_) return when_over(errc::not_serving);
  const replication::view now = newest_view();
  const auto voter = voter_of(by);
  const std::size_t copies = now.replicas.size() - (is_listed(now.replicas, gone) ? 1 : 0);
  const bool has_place = copies < config_.expect || is_listed(now.replicas, by);
  const bool may_join = chain_lives{cluster_->members(), {}}.is_present(by) && has_place;
  if (!voter && may_join && clock::now() < until) {
    // Only nodes that belong to the chain publish where they vote. This one is about to.
    const auto timer = std::make_shared<asio::steady_timer>(strand_, look_again_after);
    return timer->async_wait(on_strand(
        [timer, gone, by, until, options, when_over = std::move(when_over)](node_impl& self, std::error_code) mutable {
          self.replace_vote(gone, by, until, options, std::move(when_over));
        }));
  }
  if (!voter) return when_over(errc::unknown_member);
  const bool votes = is_listed(now.voters, gone);
  // A forced chain begins with one voter, and gets the others one by one.
  const bool lacks_voters = now.voters.size() < config_.expect && !is_listed(now.voters, by);
  if (!votes && !lacks_voters) return replace_copy(gone, by, options, std::move(when_over));
  const auto what = votes ? replication::voter_change::replace(gone, *voter) : replication::voter_change::add(*voter);
  auto then = on_strand([gone, by, options, when_over = std::move(when_over)](node_impl& self, std::error_code error,
                                                                              const replication::view& chosen) mutable {
    if (error) return when_over(error);
    self.replace_copy_after(chosen.epoch, clock::now() + adoption_max, gone, by, options, std::move(when_over));
  });
  decides_->async_change_voter(what, std::move(then));
}

/// Waits until this node knows the view with the new voters, so that its status shows them when the call ends.
void node_impl::replace_copy_after(std::uint64_t epoch, time_point until, const node_id& gone, const node_id& by,
                                   call_options options, done when_over) {
  if (newest_view().epoch >= epoch || clock::now() >= until) {
    return replace_copy(gone, by, options, std::move(when_over));
  }
  const auto timer = std::make_shared<asio::steady_timer>(strand_, look_again_after);
  timer->async_wait(on_strand([timer, epoch, until, gone, by, options, when_over = std::move(when_over)](
                                  node_impl& self, std::error_code) mutable {
    self.replace_copy_after(epoch, until, gone, by, options, std::move(when_over));
  }));
}

/// Drops the replica of the node that is replaced, if the chain still has it. The chain then admits other nodes by
/// itself, except those that an operator removed.
void node_impl::replace_copy(const node_id& gone, const node_id& by, call_options options, done when_over) {
  const replication::view now = newest_view();
  const bool has_copy = is_listed(now.replicas, gone) || is_listed(now.learners, gone);
  const bool is_kept_out = std::find(now.kept_out.begin(), now.kept_out.end(), by) != now.kept_out.end();
  if (gone != by && has_copy)
    return change_chain(replication::view_change::remove(gone), options, std::move(when_over));
  if (is_kept_out) return change_chain(replication::view_change::add(by), options, std::move(when_over));
  when_over({});
}

/// Names a voter that is gone, or says that one is missing, and a spare node that could vote in its place.
void node_impl::add_lost_voters(const replication::view& chain, const chain_lives& lives, node_status& status) {
  const auto spares = lives.voters();
  const auto spare = std::find_if(spares.begin(), spares.end(), [&](const auto& one) {
    return lives.is_alive(one.node) && lives.keeps_vote(one.node) && !is_listed(chain.voters, one.node);
  });
  if (spare == spares.end()) return;
  for (const replication::member& each : chain.voters) {
    if (lives.is_present(each.id.node) || lives.is_own(each.id.node)) continue;
    // The command finds a member by the start of its id, and other nodes only by their complete one.
    const node_id& voter = each.id.node;
    const std::string gone = lives.is_gone(voter) ? to_short_string(voter) : to_string(voter);
    status.warnings.push_back("the voter " + lives.name_of(voter) + " is gone. If it will not return, let " +
                              lives.name_of(spare->node) + " vote in its place: artillery chain replace " + gone + " " +
                              to_short_string(spare->node));
    return;
  }
  if (chain.voters.empty() || chain.voters.size() >= status.expect) return;
  const std::string by = to_short_string(spare->node);
  status.warnings.push_back("the chain has " + std::to_string(chain.voters.size()) + " of " +
                            std::to_string(status.expect) + " voters. Let " + lives.name_of(spare->node) +
                            " vote, too: artillery chain replace " + by + " " + by);
}

}  // namespace artillery::detail
