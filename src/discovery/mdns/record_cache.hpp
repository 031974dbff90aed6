#pragma once

#include <compare>
#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "artillery/clock.hpp"
#include "artillery/endpoint.hpp"
#include "base/dns/dns_message.hpp"

namespace artillery::discovery {

/// Records that other hosts sent, for each link, until their ttl has passed (RFC 6762, section 10).
class record_cache {
public:
  static constexpr std::size_t records_max = 16'384;
  /// A reflector is the source of all records of another network. A device has about six.
  static constexpr std::size_t records_of_source_max = 12'288;
  /// Longer ttls are shortened to this one, which is the usual one.
  static constexpr duration ttl_max = std::chrono::seconds{4500};

  /// Name and type of records.
  using set = std::pair<dns_name, std::uint16_t>;
  struct of_link {
    std::uint64_t link = 0;
    set records;
    friend auto operator<=>(const of_link&, const of_link&) = default;
  };

  struct entry {
    dns_record record;
    std::uint64_t link = 0;
    endpoint source;
    time_point received;
    time_point expires;
    duration ttl{};
    int refreshes = 0;      ///< how many times it was asked for again
    bool replaced = false;  ///< a newer record takes its place

    /// Asked about this record, others need not send it again (section 7.1).
    [[nodiscard]] bool is_known(time_point now) const noexcept { return expires - now > ttl / 2; }
  };

  /// `variation`: 0 to 20. Hosts with different values ask for expiring records at different times.
  explicit record_cache(int variation) noexcept : variation_{variation} {}

  /// Returns true if the record is new, or takes the place of another one again.
  bool add(std::uint64_t link, const dns_record& record, const endpoint& source, time_point now);

  /// Removes records whose time is over, and appends them to `gone`. Appends records that soon expire, so that they
  /// must be asked for again, to `old`.
  void expire(time_point now, std::vector<dns_record>& gone, std::vector<of_link>& old);
  [[nodiscard]] std::optional<time_point> next_deadline() const noexcept;

  /// Removes all records of links that `keeps` returns false for, and appends them to `gone`.
  template <class Keeps>
  void keep_links(Keeps keeps, std::vector<dns_record>& gone) {
    for (auto at = records_.begin(); at != records_.end();) {
      const bool stays = keeps(at->second.link);
      if (!stays) gone.push_back(at->second.record);
      at = stays ? std::next(at) : remove(at);
    }
  }
  void clear();

  /// Calls `use(entry)` for each record of this name and type.
  template <class Use>
  void for_each(const dns_name& name, std::uint16_t type, Use use) const {
    for (auto at = records_.lower_bound(key{name, type, 0, {}}); at != records_.end(); ++at) {
      if (at->first.type != type || at->first.name != name) return;
      use(at->second);
    }
  }
  [[nodiscard]] bool has(const dns_name& name, std::uint16_t type) const;
  [[nodiscard]] bool has_pointer(const dns_name& from, const dns_name& to) const;

  [[nodiscard]] std::size_t size() const noexcept { return records_.size(); }
  [[nodiscard]] std::uint64_t refused() const noexcept { return refused_; }

private:
  struct key {
    dns_name name;
    std::uint16_t type = 0;
    std::uint64_t link = 0;
    std::string data;

    friend std::strong_ordering operator<=>(const key&, const key&) = default;
    friend bool operator==(const key&, const key&) = default;
  };
  using map = std::map<key, entry>;

  map::iterator remove(map::iterator at);
  void flush(const key& latest, time_point now);
  [[nodiscard]] bool is_superseded(const entry& e) const;
  void make_room();
  [[nodiscard]] time_point next_change(const entry& e) const noexcept;
  void look_at(time_point when) noexcept { next_ = std::min(next_, when); }

  int variation_;
  map records_;
  std::map<endpoint, std::size_t> of_source_;
  std::vector<dns_record> displaced_;    // not yet reported by `expire`
  key hand_;                             // where `make_room` continues
  time_point next_ = time_point::max();  // nothing happens earlier
  time_point looked_{};
  std::uint64_t refused_ = 0;
};

}  // namespace artillery::discovery
