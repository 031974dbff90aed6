#include <algorithm>
#include <asio/error.hpp>
#include <map>
#include <optional>
#include <utility>
#include <vector>

#include "artillery/replication/object_operations.hpp"
#include "net/outlet.hpp"
#include "replication/client/io/composed.hpp"
#include "replication/model/reserved.hpp"

namespace artillery::replication {

/// The implementation behind a `download`. It reads a few pieces ahead.
class download_binding final : public composed {
public:
  using piece_done = detail::completion<void(std::error_code, bytes)>;

  download_binding(const std::shared_ptr<chain_access>& chain, const read_options& options)
      : composed{chain}, options_{options} {}

  void open(bytes key, detail::completion<object_operations::download_signature> done) {
    opened_ = std::move(done);
    on_cancel(opened_.slot(), [this] { opened_(asio::error::operation_aborted, {}); });
    ask({.keys = {std::move(key)}}, strong, options_, [this](std::error_code error, query_result result) {
      if (error || result.found.objects.empty()) return opened_(error ? error : errc::malformed, {});
      entry& object = result.found.objects.front();
      version = object.version;
      bytes whole = std::move(object.value).value_or(bytes{});
      large_ = decode_large_value(whole);
      size = large_ ? large_->size : whole.size();
      pieces_.change([&](piece_list& all) {
        all.count = large_ ? size / large_->piece_size + (size % large_->piece_size == 0 ? 0 : 1) : 1;
        if (!large_) all.asked[0].emplace(std::error_code{}, std::move(whole));
      });
      opened_({}, download{std::static_pointer_cast<download_binding>(shared_from_this())});
    });
  }

  void read(piece_done done) {
    std::vector<std::uint64_t> missing;
    pieces_.change([&](piece_list& all) {
      for (std::uint64_t index = all.next; index < std::min(all.next + pieces_ahead_max, all.count); ++index) {
        if (all.asked.try_emplace(index).second) missing.push_back(index);
      }
    });
    pieces_.read(std::move(done));
    for (const std::uint64_t index : missing) fetch(index);
  }

  void close() { pieces_.close(asio::error::operation_aborted); }

  // constant once the user has this object
  replication::version version;
  std::uint64_t size = 0;

private:
  static constexpr std::uint64_t pieces_ahead_max = 4;

  struct piece_list {
    [[nodiscard]] bool empty() const { return next < count && !(asked.contains(next) && asked.at(next)); }
    /// An empty piece marks the end. A piece that has failed is asked for again.
    [[nodiscard]] net::taken<bytes> take() {
      if (next == count) return std::pair{std::error_code{}, bytes{}};
      net::taken<bytes> piece = std::move(asked.extract(next).mapped());
      if (piece && !piece->first) ++next;
      return piece;
    }

    std::uint64_t next;
    std::uint64_t count;
    std::map<std::uint64_t, net::taken<bytes>> asked;  // by their indexes
  };

  [[nodiscard]] std::uint64_t size_of(std::uint64_t index) const noexcept {
    return index > size / large_->piece_size ? 0 : std::min(large_->piece_size, size - index * large_->piece_size);
  }

  void fetch(std::uint64_t index) {
    ask({.keys = {piece_key(large_->upload, index)}}, strong, options_,
        [this, index](std::error_code error, query_result result) {
          bytes data = result.found.objects.empty() ? bytes{} : result.found.objects.front().value.value_or(bytes{});
          if (!error && data.size() != size_of(index)) error = errc::value_replaced;
          pieces_.change([&](piece_list& all) { all.asked[index].emplace(error, error ? bytes{} : std::move(data)); });
        });
  }

  const read_options options_;
  detail::completion<object_operations::download_signature> opened_;
  std::optional<large_value> large_;  // constant once the user has this object
  net::outlet<bytes, piece_list> pieces_{piece_list{}, 1};
};

std::optional<std::uint64_t> large_value_size(const bytes& value) noexcept {
  const auto large = decode_large_value(value);
  return large ? std::optional{large->size} : std::nullopt;
}

download& download::operator=(download&& other) noexcept {
  download moved{std::move(other)};
  std::swap(binding_, moved.binding_);
  return *this;
}

download::~download() {
  if (binding_) binding_->close();
}

std::uint64_t download::size() const noexcept {
  return binding_ ? binding_->size : 0;
}

version download::version() const noexcept {
  return binding_ ? binding_->version : replication::version{};
}

const asio::any_io_executor& download::get_executor() const noexcept {
  return binding_->user_executor();
}

void download::start_read(const std::shared_ptr<download_binding>& self, download_binding::piece_done done) {
  self->read(std::move(done));
}

void object_call_detail::start_get_stream(access chain, bytes key, const read_options& options,
                                          completion_with<download> when_over) {
  const auto one = narrowed(chain, key_range::only(key));
  std::make_shared<download_binding>(one, options)->open(std::move(key), std::move(when_over));
}

}  // namespace artillery::replication
