#pragma once

#include <cstddef>
#include <cstdint>
#include <deque>
#include <functional>
#include <memory>
#include <span>
#include <string>
#include <string_view>
#include <system_error>
#include <utility>
#include <vector>

#include "artillery/endpoint.hpp"
#include "redis/evaluation.hpp"
#include "redis/get_run.hpp"
#include "redis/missed_answers.hpp"
#include "redis/put_run.hpp"
#include "redis/reply_writer.hpp"
#include "redis/request_reader.hpp"
#include "redis/service.hpp"
#include "redis/written_keys.hpp"

namespace tool::redis {

struct command;

/// One client's requests and their replies. It does no input or output of its own.
///
/// The replies come in the order of the requests. A read sees the writes that the client sent before it, and no later
/// ones. Consecutive reads run at the same time, and so do consecutive writes of different objects. A `put_run`
/// counts as one write of all its objects. None of this depends on the order of calls in a chain, so it also holds with
/// many chains.
class conversation : public std::enable_shared_from_this<conversation> {
public:
  /// `on_reply` is called when `take_replies` has something new that no call of `handle` caused. `addresses`: see
  /// `client_record`. `local`: where the client has reached the agent.
  conversation(service& of, std::uint64_t number, std::string addresses, const artillery::endpoint& local,
               std::function<void()> on_reply)
      : service_{of},
        record_{of.shared().clients.add(number, std::move(addresses), of.commands())},
        on_reply_{std::move(on_reply)},
        local_{local} {}

  /// `has_more`: further requests may have arrived. `end_input` must then follow the last one.
  void handle(const arguments& request, bool has_more = false);
  /// Starts the SETs or GETs that have waited for further requests.
  void end_input();
  /// A request above a limit came.
  void refuse_large();
  /// What the client sends does not follow the protocol. After the reply, the connection must end.
  void refuse(const protocol_error& why);

  /// Ends the subscriptions. Call it when the connection has ended, while the service still exists.
  void close();

  /// Whether the client has to read replies, or wait, before more of its requests are handled.
  [[nodiscard]] bool is_full() const noexcept {
    return places_.size() + puts_in_runs_ >= unfinished_max || held_ >= held_max || has_many_replies() || is_paused_;
  }
  /// The connection must end when all replies are sent.
  [[nodiscard]] bool is_over() const noexcept { return is_over_; }
  /// The client has not read its notifications. The connection must end at once.
  [[nodiscard]] bool is_overrun() const noexcept { return is_overrun_; }
  /// Returns a text for the log once, if the conversation has ended since it missed notifications.
  [[nodiscard]] std::string take_warning() { return std::exchange(warning_, {}); }
  [[nodiscard]] bool has_unfinished() const noexcept { return !places_.empty(); }
  [[nodiscard]] bool has_replies() const noexcept { return !ready_.empty(); }
  /// Moves the next replies to `out`, which must be empty.
  void take_replies(std::string& out);

  // --- for the notifier ---

  /// Adds a message that is no reply.
  template <class Write>
  void push(const Write& write) {
    if (is_over_) return;
    write(reply_writer{ready_, spoken_});
    if (ready_.size() > pushed_max) overrun();
  }
  /// Loads what `push` needs into the processor's cache.
  [[gnu::always_inline]] void prefetch() const noexcept {
    __builtin_prefetch(this);
    __builtin_prefetch(&spoken_);
    __builtin_prefetch(&ready_);
    __builtin_prefetch(&is_over_);
  }
  /// Ends the conversation with an error that says so.
  void lose_notifications(const std::string& cause);
  /// Notes that `flush` must be called. Returns false if that is noted already.
  [[nodiscard]] bool note_flush_due() noexcept { return !std::exchange(awaits_flush_, true); }
  /// Lets the connection send what `push` and `lose_notifications` have added.
  void flush() {
    awaits_flush_ = false;
    on_reply_();
  }

  // --- for the commands ---

  [[nodiscard]] service& chain() const noexcept { return service_; }
  [[nodiscard]] client_record& record() const noexcept { return *record_; }
  [[nodiscard]] const artillery::endpoint& local() const noexcept { return local_; }
  [[nodiscard]] protocol spoken() const noexcept { return spoken_; }
  void speak(protocol wanted) noexcept {
    spoken_ = wanted;
    record_->note_protocol(wanted);
  }
  /// Ends the refusal of commands that follows a failed SELECT.
  void select_database_0() noexcept { has_failed_select_ = false; }
  void end() noexcept { is_over_ = true; }
  [[nodiscard]] bool is_closed() const noexcept { return is_closed_; }
  [[nodiscard]] transaction_state& transaction() noexcept { return transaction_; }
  /// See `missed_answers::report_doubt`.
  [[nodiscard]] bool report_doubt() noexcept { return missed_.report_doubt(); }
  /// Call it before the first subscription. Other conversations never ask the notifier.
  void may_have_subscriptions() noexcept { may_be_subscribed_ = true; }
  /// Whether the client can only subscribe and unsubscribe, since RESP2 does not mark messages as such.
  [[nodiscard]] bool only_listens();
  /// Counts further bytes that the task of this request holds.
  void add_to_request_size(std::size_t size) noexcept { size_ += size; }

  void reply_ok();
  /// Replies with an error. After MULTI, EXEC will fail.
  void refuse_request(std::string_view text);

  /// Replies at once to a request that needs no object.
  template <class Write>
  void reply(Write&& write) {
    if (places_.empty()) {
      write(reply_writer{ready_, spoken_});
      return;
    }
    fill(places_.emplace_back(place{.spoken = spoken_}), write);
  }
  /// Whether further replies should wait until the client has read some.
  [[nodiscard]] bool has_many_replies() const noexcept { return ready_.size() + early_ >= replies_max; }
  /// Whether a read may take effect now, before the replies to earlier requests.
  [[nodiscard]] bool can_read_now() const noexcept { return waiting_.empty() && writing_.empty() && !is_alone_; }

  enum class effect : std::uint8_t {
    reads,
    reads_alone,  ///< no other task runs meanwhile
    writes,       ///< without a read
    both          ///< also runs alone
  };

  /// Ends a task with its reply. Does nothing if the conversation has ended.
  class finish {
  public:
    finish(conversation& in, std::uint64_t number) noexcept : in_{in.weak_from_this()}, number_{number} {}

    template <class Write>
    void operator()(const Write& write) const {
      const auto in = in_.lock();
      if (in == nullptr) return;
      in->fill(in->place_of(number_), write);
      in->ended(number_);
    }
    /// Likewise after a call of the service, which has ended with `outcome`.
    template <class Write>
    void operator()(std::error_code outcome, const Write& write) const {
      const auto in = in_.lock();
      if (in == nullptr) return;
      in->note_outcome(number_, outcome);
      in->fill(in->place_of(number_), write);
      in->ended(number_);
    }
    /// Returns null if the conversation has ended.
    [[nodiscard]] std::shared_ptr<conversation> owner() const noexcept { return in_.lock(); }

  private:
    std::weak_ptr<conversation> in_;
    std::uint64_t number_;
  };

  /// Runs `work(finish)` when the order of requests permits it. `work` calls `finish` once, to reply. `key`: of the
  /// object that is written. If the chain does not answer an earlier request, this one fails without being run.
  template <class Work>
  void run(effect what, std::string_view key, Work work) {
    start(add_task(what, key), std::move(work));
  }
  /// Like `run`, but also after a request that the chain did not answer.
  template <class Work>
  void run_in_any_case(effect what, Work work) {
    const std::uint64_t number = add_task(what, {});
    place_of(number).may_be_given_up = false;
    start(number, std::move(work));
  }
  /// Runs `work` alone, and handles no further request meanwhile. So `work` may change how requests are handled.
  template <class Work>
  void run_and_pause(Work work) {
    is_paused_ = true;
    run_in_any_case(effect::reads_alone, std::move(work));
  }

private:
  static constexpr std::size_t unfinished_max = 1024;
  static constexpr std::size_t held_max = std::size_t{1} << 20U;
  static constexpr std::size_t replies_max = std::size_t{1} << 20U;
  /// Size of the messages and replies that may wait for a subscriber.
  static constexpr std::size_t pushed_max = std::size_t{8} << 20U;
  /// The size of a reply is unknown until its read has ended.
  static constexpr std::size_t reading_max = 64;

  /// Place of a reply among the others, and the task that makes it.
  struct place {
    protocol spoken;
    effect what = effect::reads;
    bool may_be_given_up = true;
    std::size_t key_hash = 0;
    std::vector<std::size_t> hashes_of_run = {};  ///< in place of `key_hash`
    std::size_t held = 0;                         ///< size of the request
    std::string text = {};                        ///< empty until the reply is ready

    [[nodiscard]] bool writes() const noexcept { return what == effect::writes || what == effect::both; }
    [[nodiscard]] bool runs_alone() const noexcept { return what == effect::reads_alone || what == effect::both; }
    [[nodiscard]] std::span<std::size_t> hashes() noexcept {
      return hashes_of_run.empty() ? std::span{&key_hash, 1} : std::span{hashes_of_run};
    }
  };
  struct task {
    std::uint64_t number;  ///< of its place
    std::function<void(const finish&)> work;
  };

  template <class Work>
  void start(std::uint64_t number, Work work) {
    if (waiting_.empty() && try_begin(number)) return work(finish{*this, number});
    waiting_.push_back({number, std::move(work)});
  }
  template <class Write>
  void fill(place& at, const Write& write) {
    write(reply_writer{at.text, at.spoken});
    early_ += at.text.size();
  }
  [[nodiscard]] place& place_of(std::uint64_t number) {
    return places_[static_cast<std::size_t>(number - first_place_)];
  }
  [[nodiscard]] bool takes_objects();
  [[nodiscard]] bool joins_puts(const arguments& request);
  [[nodiscard]] bool joins_gets(const arguments& request);
  void start_puts();
  void start_gets();
  void dispatch(const arguments& request);
  [[nodiscard]] bool crosses_slots(const command& what, const arguments& request) const noexcept;
  void overrun();
  std::uint64_t add_task(effect what, std::string_view key);
  [[nodiscard]] bool may_begin(place& next) const;
  [[nodiscard]] bool try_begin(std::uint64_t number);
  void begin_tasks();
  void give_up(std::uint64_t number);
  void note_outcome(std::uint64_t number, std::error_code outcome);
  void ended(std::uint64_t number);

  service& service_;
  std::shared_ptr<client_record> record_;
  std::function<void()> on_reply_;
  protocol spoken_ = protocol::resp2;
  transaction_state transaction_;
  std::string warning_;
  std::string ready_;              ///< replies that can be sent
  std::deque<place> places_;       ///< of the replies after those
  std::uint64_t first_place_ = 0;  ///< its number
  std::size_t early_ = 0;          ///< size of the replies in `places_`
  std::deque<task> waiting_;
  written_keys writing_;
  missed_answers missed_;
  put_run puts_;                      ///< have no place yet
  get_run gets_;                      ///< likewise; one of the two is empty
  std::size_t puts_in_runs_ = 0;      ///< that wait or run
  std::size_t single_puts_left_ = 0;  ///< until a run is tried again, if the chain took none
  std::size_t reading_ = 0;
  std::size_t size_ = 0;   ///< of the request that is being handled
  std::size_t held_ = 0;   ///< size of the requests that wait or run
  bool is_alone_ = false;  ///< a task runs that must do so alone
  bool has_failed_select_ = false;
  bool is_beginning_ = false;
  bool is_paused_ = false;  ///< until all tasks have ended
  bool may_be_subscribed_ = false;
  bool awaits_flush_ = false;
  bool is_over_ = false;
  bool is_overrun_ = false;
  bool is_closed_ = false;
  artillery::endpoint local_;
};

}  // namespace tool::redis
