#include "etcd/version_check.hpp"

#include <algorithm>
#include <array>
#include <charconv>
#include <utility>

#include "etcd/failure.hpp"
#include "etcd/gateway.hpp"

namespace artillery::etcd {

bool has_stale_reads(std::string_view release) noexcept {
  using numbers = std::array<unsigned, 3>;
  numbers found{};
  for (unsigned& each : found) {
    if (std::from_chars(release.data(), release.data() + release.size(), each).ec != std::errc{}) return false;
    release.remove_prefix(release.find('.') + 1);
  }
  if (found < numbers{3, 5, 0}) return found < numbers{3, 4, 42};
  if (found < numbers{3, 6, 0}) return found < numbers{3, 5, 28};
  return found < numbers{3, 6, 9};
}

void version_check::ask(request_id& last_id, std::vector<http_request>& requests, std::vector<request_id>& cancelled) {
  for (const auto& each : std::exchange(open_, {})) cancelled.push_back(each.first);
  for (std::size_t member = 0; member < endpoints_.size(); ++member) {
    open_[++last_id] = member;
    requests.push_back({.id = last_id, .url = endpoints_[member] + "/version"});
  }
}

void version_check::on_result(const http_result& result) {
  const auto ended = open_.extract(result.id);
  if (ended.empty() || result.fault != http_fault::none) return;
  const std::optional<std::string> release = decode_version(result.body);
  if (!release) return;
  std::string& text = texts_[ended.mapped()];
  text.clear();
  if (has_stale_reads(*release)) {
    text = "release " + release->substr(0, std::min<std::size_t>(release->find_first_not_of("0123456789."), 16)) +
           " can return stale reads after its process was paused (etcd issue 20418), and the shards then can, too. "
           "Upgrade it to 3.4.42, 3.5.28, 3.6.9 or later";
  }
  warning_ = join_by_member(endpoints_, texts_);
}

}  // namespace artillery::etcd
