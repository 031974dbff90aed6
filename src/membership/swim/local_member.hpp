#pragma once

#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <system_error>
#include <utility>

#include "membership/counters.hpp"
#include "membership/swim/probe.hpp"
#include "membership/timers.hpp"

namespace artillery::membership {

/// Identity of this process, fixed before it starts. `boot` must be above that of every earlier process with the same
/// id.
struct identity {
  node_id id;
  std::uint64_t boot = 0;
  std::uint8_t version = messages_version;  ///< that it publishes; lower only to simulate an earlier release
};

/// What the core must do after a decision of `local_member`.
enum class self_action : std::uint8_t {
  none,
  ping_rival,       ///< send `rival_check`
  publish,          ///< spread the own claim, which has a new incarnation
  publish_new_boot  ///< likewise, as a later process would: members start anew with its incarnations and events
};

/// This node as a member: its life cycle, the claim that it publishes, and the refutation of other claims about it
/// (SWIM, section 4.2).
///
/// A *rival* is a process that was started later with this node's id, at another address. While it answers pings, it
/// stays the member. This node returns when the rival has ended.
class local_member {
public:
  explicit local_member(const identity& who) : id_{who.id}, boot_{who.boot}, version_{who.version} {}

  // --- life cycle: idle, running, leaving, left ---
  void start(const config& settings, const endpoint& address);
  /// Refuses further calls of the user. The node remains a running member until `begin_leave`.
  void prepare_leave(std::string reason) { leave_reason_ = std::move(reason); }
  void begin_leave();
  void finish_leave() noexcept { enter(phase::left); }
  [[nodiscard]] bool is_idle() const noexcept { return phase_ == phase::idle; }
  [[nodiscard]] bool is_running() const noexcept { return phase_ == phase::running; }
  [[nodiscard]] bool is_leaving() const noexcept { return phase_ == phase::leaving; }
  [[nodiscard]] bool has_left() const noexcept { return phase_ == phase::left; }
  [[nodiscard]] bool is_active() const noexcept { return is_running() || is_leaving(); }
  /// Returns the error for a call that needs a running node, if this one does not run.
  [[nodiscard]] std::error_code require_running() const noexcept;

  // --- what it publishes; the facts exist only after `start` ---
  [[nodiscard]] const node_id& id() const noexcept { return id_; }
  [[nodiscard]] std::uint64_t boot() const noexcept { return boot_; }
  [[nodiscard]] short_name name() const noexcept { return shorten(id_); }
  [[nodiscard]] std::uint32_t tag() const noexcept { return address_tag(id_, boot_); }
  [[nodiscard]] const facts& published() const noexcept { return *facts_; }
  [[nodiscard]] const endpoint& address() const noexcept { return facts_->at; }
  [[nodiscard]] standing own_standing() const noexcept;
  /// Returns the boot and incarnation that other members know for this node's id. While a later process uses the id,
  /// these are the values of that process.
  [[nodiscard]] standing known_standing() const noexcept;
  [[nodiscard]] claim own_claim() const;
  [[nodiscard]] member snapshot() const;
  [[nodiscard]] std::uint64_t revision() const noexcept { return revision_; }

  [[nodiscard]] self_action set_tags(tag_map tags);
  [[nodiscard]] self_action move_to(const endpoint& to);
  [[nodiscard]] self_action next_incarnation() noexcept { return overrule(incarnation_); }
  /// Updates the number of own events in the facts. Call this before a new claim is spread.
  void renew_facts(std::uint64_t events_sent);

  // --- claims of other members ---
  /// Returns true if the numbers of a claim about any member are beyond the accepted range.
  [[nodiscard]] bool is_forged(const claim& heard, std::uint64_t known_boot) const noexcept;
  struct reaction {
    self_action action = self_action::none;
    bool is_refutation = false;
  };
  /// Handles a claim about this node, which may be wrong or newer than this node's own claim. A claim that would
  /// overrule the own one is answered with a higher one.
  [[nodiscard]] reaction on_claim(const claim& heard, const config& settings, time_point now, counters& counted);

  // --- the rival ---
  [[nodiscard]] bool has_rival() const noexcept { return rival_.has_value(); }
  [[nodiscard]] check rival_check() const noexcept { return twin_check(id_, rival_->boot, rival_->address); }
  /// Handles an ack from another process with this node's id.
  void on_twin_ack(std::uint64_t twin_boot, time_point now) noexcept;
  /// Pings the rival when that is due, or overrules it after several pings without an answer.
  [[nodiscard]] self_action expire(const config& settings, time_point now) noexcept;

  void add_deadlines(earliest_deadline& first) const noexcept {
    if (rival_) first.add(rival_->next_at);
  }
  void postpone(duration by) noexcept {
    if (rival_) rival_->next_at += by;
  }
  void hash(detail::state_hash& into, time_point now) const;

private:
  enum class phase : std::uint8_t { idle, running, leaving, left };
  struct rival {
    std::uint64_t boot = 0;
    std::uint64_t incarnation = 0;
    endpoint address;
    time_point next_at;            ///< time of the next ping to it
    std::uint32_t unanswered = 0;  ///< pings since its last answer
    bool runs = false;             ///< it has answered
  };

  void enter(phase next) noexcept {
    phase_ = next;
    ++revision_;
  }
  facts& edit_facts();
  self_action on_later_boot(const claim& heard, const config& settings, time_point now);
  self_action overrule(std::uint64_t incarnation) noexcept;
  self_action overrule_process(std::uint64_t other_boot, std::uint64_t incarnation) noexcept;
  self_action continue_as(std::uint64_t next_boot, std::uint64_t incarnation) noexcept;

  node_id id_;
  std::uint64_t boot_;  ///< raised if another process claims a later one
  std::uint8_t version_;
  std::uint64_t incarnation_ = 0;
  phase phase_ = phase::idle;
  std::shared_ptr<const facts> facts_;
  std::optional<std::string> leave_reason_;
  std::optional<rival> rival_;
  cooldown overruling_;
  std::uint64_t revision_ = 0;  ///< influences no decision, and is not hashed
};

}  // namespace artillery::membership
