#include "redis/evaluation.hpp"

#include <algorithm>
#include <memory>
#include <utility>

#include "artillery/clock.hpp"
#include "artillery/error.hpp"
#include "artillery/replication/options.hpp"
#include "redis/conversation.hpp"
#include "redis/error_replies.hpp"
#include "redis/object_calls.hpp"
#include "redis/words.hpp"
#include "redis/workspace.hpp"

namespace tool::redis {
namespace {

using artillery::bytes;
using artillery::replication::transaction;
using artillery::replication::transaction_result;

struct evaluation_order {
  std::vector<step> steps;
  watched_keys watched;
  bool replies_with_list;
  protocol spoken;
};

/// Runs steps as an optimistic transaction. It reads the objects that they depend on, runs them in a workspace, and
/// writes the changes if those objects are still the same. Otherwise it begins again.
class evaluation : public std::enable_shared_from_this<evaluation> {
public:
  evaluation(service& of, evaluation_order what, conversation::finish finish)
      : service_{of}, what_{std::move(what)}, finish_{std::move(finish)} {
    for (const auto& [key, version] : what_.watched) keys_.push_back(key);
  }

  void start() {
    // The first run only finds the keys, unless the steps depend on none.
    const std::vector<artillery::replication::entry> none;
    workspace objects{none};
    if (!run_steps(objects)) return;
    if (keys_.empty() && objects.missing().empty()) return commit(objects.changes());
    for (const bytes& key : objects.missing()) {
      if (!what_.watched.contains(key)) keys_.push_back(key);
    }
    if (std::all_of(what_.steps.begin(), what_.steps.end(), [](const step& one) { return one.only_reads; }))
      return read();
    turn_ = *std::min_element(keys_.begin(), keys_.end());
    service_.turns().enter(*turn_, [self = shared_from_this()] { self->read(); });
  }

private:
  /// Time after which no further attempt begins.
  static constexpr artillery::duration attempts_time_max = artillery::replication::default_timeout;

  void read() {
    if (artillery::clock::now() - begun_ > attempts_time_max)
      return refuse("TRYAGAIN other requests kept these keys busy for too long, and nothing was changed");
    read_snapshot(service_, keys_, [self = shared_from_this()](std::error_code error, const auto& found) {
      if (error != artillery::errc::too_large) return error ? self->fail(error) : self->evaluate(found.objects);
      self->refuse_size();
    });
  }

  void evaluate(const std::vector<artillery::replication::entry>& snapshot) {
    for (const artillery::replication::entry& each : snapshot) {
      const auto watched = what_.watched.find(each.key);
      if (watched != what_.watched.end() && watched->second != each.version)
        return end([](reply_writer to) { to.no_list(); });
    }
    workspace objects{snapshot};
    if (!run_steps(objects)) return;
    if (objects.missing().empty()) return commit(objects.changes());
    keys_.insert(keys_.end(), objects.missing().begin(), objects.missing().end());
    read();
  }

  /// Returns false if the evaluation has ended.
  bool run_steps(workspace& objects) {
    replies_.clear();
    reply_writer to{replies_, what_.spoken};
    if (what_.replies_with_list) to.list(what_.steps.size());
    for (const step& each : what_.steps) {
      const std::size_t before = replies_.size();
      try {
        each.run(objects, to);
      } catch (const command_error& why) {
        replies_.resize(before);
        to.error(why.what());
      }
      if (replies_.size() > values_size_max) {
        fail(std::make_error_code(std::errc::message_size));
        return false;
      }
    }
    return true;
  }

  void commit(transaction changes) {
    if (changes.on_success().empty()) return end([&](reply_writer to) { to.encoded(replies_); });
    if (changes.on_success().size() > transaction::operations_max ||
        changes.conditions().size() > transaction::conditions_max)
      return refuse_size();
    write_changes(service_, std::move(changes),
                  [self = shared_from_this()](std::error_code error, const transaction_result& result) {
                    if (error) return self->fail(error, result.problem);
                    result.succeeded ? self->succeed() : self->read();
                  });
  }

  void succeed() {
    leave_turn();
    finish_({}, [&](reply_writer to) { to.encoded(replies_); });
  }
  void fail(std::error_code why, std::string_view problem = {}) {
    leave_turn();
    finish_(why, [&](reply_writer to) { explain(why, to, problem); });
  }
  void refuse_size() {
    refuse("ERR a transaction may change " + std::to_string(transaction::operations_max) + " keys, and read " +
           std::to_string(artillery::replication::keys_per_read_max) +
           " keys with 8 MiB. Nothing was changed: use smaller ones, or a pipeline without MULTI (in Python: "
           "transaction=False)");
  }
  void refuse(const std::string& text) {
    end([&](reply_writer to) { to.error(text); });
  }
  template <class Write>
  void end(const Write& write) {
    leave_turn();
    finish_(write);
  }
  void leave_turn() {
    if (turn_) service_.turns().leave(*turn_);
  }

  service& service_;
  evaluation_order what_;
  conversation::finish finish_;
  artillery::time_point begun_ = artillery::clock::now();
  std::vector<bytes> keys_;    ///< of the snapshot, each once
  std::optional<bytes> turn_;  ///< the key for which this evaluation has entered `key_turns`
  std::string replies_;
};

void evaluate_in_order(conversation& in, conversation::effect kind, evaluation_order what) {
  in.run(kind, {}, [&of = in.chain(), what = std::move(what)](const conversation::finish& finish) mutable {
    std::make_shared<evaluation>(of, std::move(what), finish)->start();
  });
}

evaluation_order order_for(step only, protocol spoken) {
  evaluation_order made{{}, {}, false, spoken};
  made.steps.push_back(std::move(only));
  return made;
}

void write_directly(service& to, step what, protocol spoken, const conversation::finish& finish) {
  transaction direct = *std::exchange(what.direct, std::nullopt);
  to.transact(std::move(direct),
              [&to, what = std::move(what), spoken, finish](std::error_code error, const transaction_result& result) {
                // Some steps also work with the plain reads and writes of an older release.
                if (error == artillery::errc::unsupported_version)
                  return std::make_shared<evaluation>(to, order_for(what, spoken), finish)->start();
                finish(error, [&](reply_writer out) {
                  error ? explain(error, out, result.problem) : what.reply_to_direct(out, result);
                });
              });
}

}  // namespace

void perform(conversation& in, step what) {
  if (!what.direct) {
    const auto kind = what.only_reads ? conversation::effect::reads : conversation::effect::both;
    return evaluate_in_order(in, kind, order_for(std::move(what), in.spoken()));
  }
  const bytes key = what.direct->on_success().front().key;
  in.run(conversation::effect::writes, key.text(),
         [&of = in.chain(), what = std::move(what), spoken = in.spoken()](const conversation::finish& finish) mutable {
           write_directly(of, std::move(what), spoken, finish);
         });
}

void perform_together(conversation& in, std::vector<step> steps, watched_keys watched) {
  const bool only_reads = std::ranges::all_of(steps, &step::only_reads);
  evaluate_in_order(in, only_reads ? conversation::effect::reads_alone : conversation::effect::both,
                    {std::move(steps), std::move(watched), true, in.spoken()});
}

}  // namespace tool::redis
