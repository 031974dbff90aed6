#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <vector>

#include "artillery/discovery/types.hpp"
#include "base/random.hpp"
#include "discovery/mdns/dns_sd.hpp"
#include "discovery/mdns/mdns_link.hpp"
#include "discovery/mdns/record_cache.hpp"

namespace artillery::discovery {

/// Finds the services of other hosts: asks for the types that are browsed for, then for what is missing about each
/// service, and reports a service when it is complete (RFC 6762, section 5; RFC 6763).
class sd_browser {
public:
  /// Questions about missing records and types. Others wait until one of these is answered.
  static constexpr std::size_t questions_max = 4096;

  sd_browser(node_id node, std::string_view cluster, detail::random random);

  void browse(std::string_view type, const mdns_step& step);
  void stop_browse(std::string_view type);
  void links_changed(const std::vector<mdns_link>& before, const mdns_step& step);

  void receive_response(const mdns_link& link, const dns_message& response, const connection& from,
                        const mdns_step& step);
  /// Another host asks the same question: all receive the answers.
  void receive_query(const mdns_link& link, const dns_message& query, const mdns_step& step);

  void expire(const mdns_step& step);
  [[nodiscard]] std::optional<time_point> next_deadline() const;

  [[nodiscard]] const record_cache& records() const noexcept { return cache_; }
  [[nodiscard]] std::size_t services_known() const noexcept { return reported_.size(); }
  /// How often a service was ignored because it belongs to another cluster.
  [[nodiscard]] std::uint64_t of_other_clusters() const noexcept { return of_other_clusters_; }
  [[nodiscard]] std::uint64_t questions_sent() const noexcept { return questions_sent_; }

private:
  using set = record_cache::set;
  struct question {
    time_point next;
    duration pause{};  ///< after the next time it is sent
    int sent = 0;
  };
  /// Questions by link.
  using questions = std::map<std::uint64_t, std::set<set>>;

  [[nodiscard]] bool is_browsed(const dns_name& name) const noexcept;
  [[nodiscard]] bool lists(const sd_type& type, const dns_name& instance) const;
  [[nodiscard]] bool is_listed(const dns_name& instance) const;
  [[nodiscard]] bool is_wanted(const dns_record& record) const noexcept;
  [[nodiscard]] bool is_useful(const set& asked) const;
  [[nodiscard]] bool is_answered(const set& asked) const;
  void ask(const dns_name& name, std::uint16_t type, time_point now);
  void follow_types(const mdns_step& step);

  void process_changes(const std::vector<dns_record>& changed, const mdns_step& step);
  void refresh(const dns_name& instance, const mdns_step& step);
  [[nodiscard]] std::optional<sd_service> resolve(const dns_name& instance, const mdns_step& step);
  [[nodiscard]] bool awaits_address(const dns_name& instance, const endpoint& best, time_point now);
  [[nodiscard]] std::vector<endpoint> endpoints_of(const dns_srv& server, const mdns_links& links) const;
  [[nodiscard]] std::set<std::string> types_of(const dns_name& instance, const std::string& own_type) const;

  void ask_due(questions& now_due, const mdns_step& step);
  void send(const mdns_link& link, const std::set<set>& asked, const mdns_step& step);

  node_id node_;
  std::uint32_t cluster_;
  detail::random random_;
  std::map<std::string, std::vector<sd_type>, std::less<>> browsed_;  // by type; "" has the types that were found
  std::map<set, question> questions_;
  record_cache cache_;
  std::map<dns_name, std::set<dns_name>> instances_at_;         // by host
  std::map<std::pair<dns_name, std::string>, found> reported_;  // by instance name and type
  std::map<dns_name, time_point> awaiting_;  // new services that may get a better address until this time
  std::uint64_t questions_sent_ = 0;
  std::uint64_t of_other_clusters_ = 0;
};

}  // namespace artillery::discovery
