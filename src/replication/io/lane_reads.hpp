#pragma once

#include <cstdint>

#include "artillery/replication/store.hpp"
#include "net/stream/lane.hpp"
#include "replication/io/shared_lead.hpp"
#include "replication/reads/local_read.hpp"
#include "replication/store/reader_stripe.hpp"
#include "replication/wire/message.hpp"

namespace artillery::replication {

/// Answers reads of clients on a lane, by the same three steps as `replica::try_read`. The core gets every read that is
/// not simple: those of dirty or absent objects, with a session token, of another epoch, or without a lease.
class lane_reads final : public net::lane::responder {
public:
  /// What the replica shares with its lanes. It stops them before any of this ends.
  struct sources {
    const store& objects;
    const published& state;
    const shared_lead& wall_lead;
    striped_counter& strong_reads;
    striped_counter& stale_reads;
  };

  explicit lane_reads(const sources& from) noexcept : from_{from} {}

  /// If the machine may have been paused, the core gets all reads until it has noticed that, too.
  void frames_begin() override {
    const duration known = from_.wall_lead.load();
    trusts_clock_ = shared_lead::trusts_clock(known, clock::now());
  }

  bool answer(const bytes& asked, net::stream& to) override {
    const auto header = decode_header(asked);
    if (!trusts_clock_ || !header || header->kind != frame_kind::read) return false;
    const auto request = decode_read_request(asked);
    const read_note noted = note(from_.state);
    if (!request || !request->after.is_none() || noted.epoch == 0 || noted.epoch != header->epoch) return false;
    stored found;
    try {
      found = fetch(from_.objects, as_text(request->key));
    } catch (...) {  // the core reports the reason
      return false;
    }
    const serving_state serving = from_.state.load();
    // The store drops an erased object before the commit is published. Only the core's `as_of` includes the erase.
    if (!found.value || found.version.seq > serving.commit) return false;
    if (check(serving, noted, found, request->level, clock::now()) != local_verdict::answer) return false;
    (request->level == strong ? from_.strong_reads : from_.stale_reads).add(1);
    encode(reply_, noted.epoch,
           read_reply{.request = request->request,
                      .status = reply_status::ok,
                      .result = result_of(found, {as_of(noted, found)}, true),
                      .checksum = found.checksum});
    to.send(reply_.header, reply_.body);
    reply_.body.clear();  // the value may be memory of the user's store
    return true;
  }

private:
  sources from_;
  frame reply_;  // reused memory
  bool trusts_clock_ = false;
};

}  // namespace artillery::replication
