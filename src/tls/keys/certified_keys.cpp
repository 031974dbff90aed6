#include <utility>

#include "artillery/certificates.hpp"
#include "net/datagram/datagram_guard.hpp"
#include "tls/stream/stream_guard.hpp"

namespace artillery {
namespace {

class certified_keys final : public cluster_keys {
public:
  certified_keys(certificate_files files, std::shared_ptr<cluster_keys> keys)
      : files_{std::move(files)}, keys_{std::move(keys)} {}

  std::vector<key_status> list() const override { return keys_ == nullptr ? std::vector<key_status>{} : keys_->list(); }
  key_choice choice() const override { return keys_ == nullptr ? key_choice{} : keys_->choice(); }
  std::vector<std::uint8_t> install(std::string_view contents) override { return needed().install(contents); }
  void use(const key_choice& chosen) override { needed().use(chosen); }
  void retire(std::uint8_t id) override { needed().retire(id); }
  std::string file_problem() const override { return keys_ == nullptr ? std::string{} : keys_->file_problem(); }
  void on_change(std::function<bool()> changed) override {
    if (keys_ != nullptr) keys_->on_change(std::move(changed));
  }
  std::unique_ptr<net::datagram_guard> guard_datagrams(std::string_view purpose) override {
    if (keys_ != nullptr) return keys_->guard_datagrams(purpose);
    throw key_error{
        "certificates protect only TCP: a module that sends datagrams needs a cluster key, too. Pass it to "
        "use_certificates"};
  }
  std::unique_ptr<net::stream_guards> guard_streams(std::string_view purpose) override {
    return tls::guard_streams(files_, purpose);
  }
  bool begin_follow(const key_choice& chosen) override { return needed().begin_follow(chosen); }
  void end_follow(const key_choice& chosen) override { needed().end_follow(chosen); }

private:
  [[nodiscard]] cluster_keys& needed() const {
    if (keys_ == nullptr) throw key_error{"there are only certificates here, and no cluster key that could change"};
    return *keys_;
  }

  certificate_files files_;
  std::shared_ptr<cluster_keys> keys_;
};

}  // namespace

std::shared_ptr<cluster_keys> use_certificates(certificate_files files, std::shared_ptr<cluster_keys> keys) {
  auto result = std::make_shared<certified_keys>(std::move(files), std::move(keys));
  result->guard_streams({});  // reports files that cannot be used
  return result;
}

}  // namespace artillery
