#include "membership/swim/claim_screen.hpp"

#include "membership/mutant.hpp"
#include "membership/retention.hpp"

namespace artillery::membership {
namespace {

/// Most datagrams of the screen in one probe interval. Repair brings the members that were not asked again.
constexpr std::uint32_t screen_datagrams_max = 32;

claim_sender classify_sender(const member_row* row, const roster& known, const step_context& step) {
  using enum claim_sender::status;
  claim_sender sender{.is = row == nullptr ? unknown : current};
  if (row != nullptr) sender.name = row->name();
  if (row != nullptr && !row->present()) {
    sender.absence = step.now - row->since;
    if (sender.absence >= long_absence(step.settings)) sender.is = absent;
  } else if (row != nullptr && step.now < row->screened_until) {
    sender.absence = row->last_absence;
    if (!mutant(mutation::trusts_returned_senders)) sender.is = returned;
  }
  if (!known.may_have_forgotten() || mutant(mutation::trusts_absent_senders)) sender.is = current;
  return sender;
}

const member_row* row_of_sender(const endpoint& from, const message_body& datagram, const member_table& members) {
  if (const auto* summary = std::get_if<view_summary>(&datagram)) return members.find(summary->sender);
  if (const auto* asks = std::get_if<ping>(&datagram)) return members.find(asks->sender);
  return members.last_at(from);
}

}  // namespace

claim_sender claim_screen::sender_of(const endpoint& from, const message_body& datagram, const roster& known,
                                     const step_context& step) {
  claim_sender sender = classify_sender(row_of_sender(from, datagram, step.members), known, step);
  sender.at = from;
  sender.is_answer = kind_of(datagram) == message_kind::ack || kind_of(datagram) == message_kind::stranger;
  // These carry only the sender's own claim, whose address may differ from the source.
  sender.sends_own_claim = kind_of(datagram) == message_kind::stranger || kind_of(datagram) == message_kind::announce;
  return sender;
}

claim_sender claim_screen::sender_of(const node_id& id, claim_source how, const roster& known,
                                     const step_context& step) {
  const member_row* row = step.members.find(id);
  const bool is_first_seed = row == nullptr && how == claim_source::introduction;
  const bool is_self = id == step.self.id();  // this node has the address of a failed member
  claim_sender sender = is_first_seed || is_self ? claim_sender{} : classify_sender(row, known, step);
  sender.name = shorten(id);
  return sender;
}

bool claim_screen::admit(claim& heard, const claim_sender& sender, bool screens_all, datagram_channel& datagrams,
                         const step_context& step) {
  if (heard.age) heard.accuser = sender.name;
  if (heard.facts == nullptr || heard.about == step.self.id() || step.members.find(heard.about) != nullptr) return true;
  if (sender.sends_own_claim || heard.about == sender.name || heard.facts->at == sender.at) {
    // A process may answer pings long after it has left. It sends anything else only while it leaves.
    if (heard.state == member_state::left && !sender.is_answer) heard.age = duration::zero();
    return true;
  }
  if (sender.is == claim_sender::status::current && !screens_all) return true;
  if (heard.state >= member_state::failed) return sender.is <= claim_sender::status::returned;
  ask_for_own_claim(heard, datagrams, step);
  return false;
}

void claim_screen::report_absence(const member_row& back, datagram_channel& datagrams, const step_context& step) {
  if (step.now >= back.screened_until || !may_send(step) || mutant(mutation::hides_absence)) return;
  claim earlier = accusation_of(back, member_state::failed, step.self);
  --earlier.incarnation;  // the member has overruled it already
  earlier.age = back.last_absence;
  datagram_writer writer = datagrams.begin(gossip{});
  writer.add(earlier);
  datagrams.send(back.at(), writer, step);
}

bool claim_screen::may_send(const step_context& step) {
  if (round_.try_start(step.now, step.settings.probe_interval)) sent_ = 0;
  if (sent_ >= screen_datagrams_max) return false;
  ++sent_;
  return true;
}

/// Members of every version answer a ping for another process with their own claim.
void claim_screen::ask_for_own_claim(const claim& heard, datagram_channel& datagrams, const step_context& step) {
  if (!may_send(step) || mutant(mutation::drops_screened_members)) return;
  const ping asks{.addressee = ~address_tag(heard.about, heard.boot), .sender = step.self.name()};
  datagrams.send(heard.facts->at, asks, step);
}

}  // namespace artillery::membership
