#include "worlds/log/flush_check.hpp"

#include <cstdint>
#include <optional>
#include <system_error>
#include <vector>

namespace artillery::sim {

namespace logs = replication::machines;

namespace {

struct listed_effects final : logs::log_effects {
  void append(logs::ticket /*which*/, logs::log_append what, std::optional<time_point> /*deadline*/) override {
    add("append", what.packed.size());
    add("stored", what.stored);
  }
  void query(logs::ticket /*which*/, const logs::window_query& what) override { add("query", what.from); }
  void call(logs::ticket which, const endpoint& /*to*/, bytes request) override {
    add("call", which);
    messages.push_back(request);
  }
  void run(logs::ticket /*which*/, logs::disk_job job) override { add("disk", job.index()); }
  void run(logs::machine_job job) override { add("machine", static_cast<std::uint64_t>(job.what)); }
  void cancel_digest() override { list += "cancel;"; }
  void reply(std::uint64_t caller, bytes /*answer*/) override { add("reply", caller); }
  void submitted(logs::ticket request, std::error_code /*error*/, replication::submit_result /*result*/) override {
    add("answer", request);
  }
  void trimmed(logs::ticket request, std::error_code /*error*/) override { add("answer", request); }
  void barrier_passed(logs::ticket request, std::error_code /*error*/, std::uint64_t /*index*/) override {
    add("answer", request);
  }
  void skip_ended(logs::ticket request, std::error_code /*error*/, std::string /*problem*/) override {
    add("answer", request);
  }
  void entries_read(logs::ticket request, std::error_code /*error*/,
                    std::vector<replication::committed_entry> /*entries*/) override {
    add("answer", request);
  }
  void report(log_level /*level*/, const std::string& text) override { list += text; }

  void add(const char* what, std::uint64_t number) {
    list.append(what).append(" ").append(std::to_string(number)).append(";");
  }

  std::string list;
  std::vector<bytes> messages;
};

}  // namespace

std::string missed_by_flush(const logs::log_core& core, time_point now) {
  logs::log_core usual = core;
  logs::log_core whole = core;
  whole.mark_all_changed();
  listed_effects of_usual;
  listed_effects of_whole;
  usual.flush({now, of_usual});
  whole.flush({now, of_whole});
  if (of_usual.list != of_whole.list) return "the effects '" + of_whole.list + "' instead of '" + of_usual.list + "'";
  if (of_usual.messages != of_whole.messages) return "another report";
  if (usual.facts() != whole.facts() || usual.applied_position() != whole.applied_position()) return "other facts";
  const time_point needed = whole.next_deadline().value_or(time_point::max());
  if (usual.next_deadline().value_or(time_point::max()) <= needed) return {};
  return "an earlier deadline, in " + std::to_string((needed - now).count()) + " ns";
}

}  // namespace artillery::sim
