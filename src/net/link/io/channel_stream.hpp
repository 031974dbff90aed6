#pragma once

#include <cstdint>
#include <memory>
#include <span>
#include <system_error>

#include "net/link/channel_core.hpp"
#include "net/link/io/shared_links.hpp"
#include "net/stream/framed_stream.hpp"

namespace artillery::net {

/// A TCP stream whose small frames may take a shared link. Congestion and progress are those of its own connection.
/// It carries no empty frames, and must be owned by a `shared_ptr`.
class channel_stream final : public stream,
                             public std::enable_shared_from_this<channel_stream>,
                             private stream::listener {
public:
  /// Takes over `own`, which is up, and has received `received` frames. `here`: leads to its strand.
  channel_stream(std::shared_ptr<framed_stream> own, std::uint64_t received, std::shared_ptr<shared_links> links,
                 std::shared_ptr<mailbox> here, stream::listener& told, stream_counters& counters);
  ~channel_stream() override { abort(); }

  [[nodiscard]] const connection& identity() const noexcept override { return own_->identity(); }
  bool send(bytes_view header, std::span<const bytes> body) override;
  void flush() override { own_->flush(); }
  void hold(bool is_held) override;
  void read_while_congested() override;
  void close() override;
  void abort() noexcept override;

private:
  void frames_begin() override;
  void frames_end(stream& from) override;
  void stream_frame(stream& from, const bytes& frame) override;
  void stream_state(stream& which, link_state state) override;
  void stream_progress(stream& which, transfer what) override;
  void stream_refused(stream& /*which*/, std::error_code why) override { told_->stream_refused(*this, why); }
  void stream_ended(stream& /*which*/, std::error_code why) override { end(why); }
  bool will_flush(stream& /*which*/) override { return told_ == nullptr || told_->will_flush(*this); }

  [[nodiscard]] bool is_open() const noexcept { return told_ != nullptr && !is_closing_; }
  [[nodiscard]] bool is_paused() const noexcept;
  [[nodiscard]] bool send_shared(bytes_view header, std::span<const bytes> body);
  void send_own(const channel_core::own_frames& frames);
  [[nodiscard]] std::function<void()> runner();
  void run();
  void update();
  void take_shared();
  [[nodiscard]] channel_core::own_frames release();
  void end(std::error_code why);

  const std::shared_ptr<framed_stream> own_;
  const std::shared_ptr<shared_links> links_;
  const std::shared_ptr<mailbox> mailbox_;
  const strand strand_;
  channel_core core_;
  stream::listener* told_;  // null after the end
  stream_counters& counters_;
  stream::listener* reader_ = nullptr;    // between `frames_begin` and `frames_end`
  std::shared_ptr<channel_stream> kept_;  // likewise
  bool is_held_ = false;
  bool reads_congested_;
  bool is_congestion_told_ = false;
  bool is_closing_ = false;
};

}  // namespace artillery::net
