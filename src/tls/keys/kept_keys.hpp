#pragma once

#include <functional>
#include <memory>
#include <mutex>
#include <string>
#include <string_view>
#include <vector>

#include "artillery/keys.hpp"
#include "tls/keys/key_ring.hpp"
#include "tls/keys/key_text.hpp"

namespace artillery::tls {

/// The keys that users pass to the modules, and the file in which they are kept.
class kept_keys final : public cluster_keys {
public:
  /// `path`: the key file; empty: there is none.
  kept_keys(const key_list& first, std::string path);

  [[nodiscard]] std::vector<key_status> list() const override;
  [[nodiscard]] key_choice choice() const override;
  std::vector<std::uint8_t> install(std::string_view contents) override;
  void use(const key_choice& chosen) override;
  void retire(std::uint8_t id) override;
  [[nodiscard]] std::string file_problem() const override;
  void on_change(std::function<bool()> changed) override;
  [[nodiscard]] std::unique_ptr<net::datagram_guard> guard_datagrams(std::string_view purpose) override;
  [[nodiscard]] std::unique_ptr<net::stream_guards> guard_streams(std::string_view purpose) override;
  [[nodiscard]] bool begin_follow(const key_choice& chosen) override;
  void end_follow(const key_choice& /*chosen*/) override { report_change(); }

private:
  using handler = std::shared_ptr<const std::function<bool()>>;

  void switch_to(const key_choice& chosen);
  void save();
  void report_change();

  const std::shared_ptr<key_ring> ring_;
  const std::string path_;
  std::mutex changing_;       ///< held for a whole change, while the file is written
  key_list in_file_;          ///< this object's keys when it read or wrote the file last; none: no file
  mutable std::mutex mutex_;  ///< for the members below; never held while the disk works
  std::uint32_t choice_;
  std::string file_problem_;
  std::vector<handler> handlers_;
};

}  // namespace artillery::tls
