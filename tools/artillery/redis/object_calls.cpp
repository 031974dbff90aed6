#include "redis/object_calls.hpp"

#include <memory>
#include <utility>

namespace tool::redis {
namespace {

using artillery::bytes;
using artillery::replication::condition;
using artillery::replication::read_result;
using artillery::replication::write_result;

/// Makes a call for each place of a list, some at the same time, until one fails.
class call_series : public std::enable_shared_from_this<call_series> {
public:
  using done_function = std::function<void(std::error_code)>;
  using call_function = std::function<void(std::size_t place, done_function done)>;

  call_series(std::size_t count, call_function call, done_function done)
      : count_{count}, call_{std::move(call)}, done_{std::move(done)} {}

  void go_on() {
    is_going_on_ = true;
    while (running_ < at_once_max && next_ < count_ && !error_) {
      ++running_;
      call_(next_++, [self = shared_from_this()](std::error_code error) { self->ended(error); });
    }
    is_going_on_ = false;
    if (running_ == 0) std::exchange(done_, {})(error_);
  }

private:
  static constexpr std::size_t at_once_max = 64;

  void ended(std::error_code error) {
    --running_;
    if (!error_) error_ = error;
    if (!is_going_on_) go_on();  // otherwise the call has ended at once
  }

  std::size_t count_;
  call_function call_;
  done_function done_;
  std::size_t next_ = 0;
  std::size_t running_ = 0;
  bool is_going_on_ = false;
  std::error_code error_;
};

void for_each_place(std::size_t count, call_series::call_function call, call_series::done_function done) {
  std::make_shared<call_series>(count, std::move(call), std::move(done))->go_on();
}

/// Reads the objects, and passes each value with its place to `take`. An error that `take` returns ends the series.
template <class Take>
void read_each(service& from, std::vector<bytes> keys, Take take, call_series::done_function done) {
  const std::size_t count = keys.size();
  auto read_one = [&from, keys = std::move(keys), take](std::size_t place, const call_series::done_function& then) {
    const auto here = from.try_read(keys[place].text());
    if (here.found()) return then(take(place, here.value));
    if (here.absent()) return then({});
    from.read(keys[place], [take, place, then](std::error_code error, const read_result& result) {
      then(error || !result.value ? error : take(place, *result.value));
    });
  };
  for_each_place(count, std::move(read_one), std::move(done));
}

/// Repeats itself if the object changes between its two steps.
void erase_object(service& in, const bytes& key, std::function<void(std::error_code, bool was_there)> done) {
  if (key.empty() || key.size() > artillery::replication::key_size_max) return done({}, false);  // it cannot exist
  in.read(key, [&in, key, done = std::move(done)](std::error_code error, const read_result& found) mutable {
    if (error || !found.found()) return done(error, false);
    in.write(artillery::replication::write::erase(key, condition::is(found.version)),
             [&in, key, done = std::move(done)](std::error_code failed, const write_result& result) mutable {
               if (failed || result.applied) return done(failed, !failed);
               erase_object(in, key, std::move(done));
             });
  });
}

}  // namespace

void read_all(service& from, std::vector<bytes> keys, std::function<void(std::error_code, values)> done) {
  const auto found = std::make_shared<values>(keys.size());
  const auto take = [found, size = std::make_shared<std::size_t>(0)](std::size_t place, const bytes& value) {
    (*found)[place] = value;
    *size += value.size();
    return *size > values_size_max ? std::make_error_code(std::errc::message_size) : std::error_code{};
  };
  read_each(from, std::move(keys), take,
            [found, done = std::move(done)](std::error_code error) { done(error, std::move(*found)); });
}

void count_all(service& in, std::vector<bytes> keys, std::function<void(std::error_code, std::size_t)> done) {
  const auto found = std::make_shared<std::size_t>(0);
  const auto take = [found](std::size_t /*place*/, const bytes& /*value*/) {
    ++*found;
    return std::error_code{};
  };
  read_each(in, std::move(keys), take, [found, done = std::move(done)](std::error_code error) { done(error, *found); });
}

void erase_all(service& in, std::vector<bytes> keys, std::function<void(std::error_code, std::size_t)> done) {
  const std::size_t count = keys.size();
  const auto erased = std::make_shared<std::size_t>(0);
  const auto erase_one = [&in, keys = std::move(keys), erased](std::size_t place,
                                                               const call_series::done_function& then) {
    erase_object(in, keys[place], [erased, then](std::error_code error, bool was_there) {
      *erased += was_there ? 1 : 0;
      then(error);
    });
  };
  for_each_place(count, erase_one, [erased, done = std::move(done)](std::error_code error) { done(error, *erased); });
}

void set_after_read(service& in, const bytes& key, const bytes& value, const set_rule& rule,
                    std::function<void(std::error_code, set_outcome)> done) {
  in.read(
      key, [&in, key, value, rule, done = std::move(done)](std::error_code error, const read_result& found) mutable {
        const bool is_excluded = rule.what == (found.found() ? set_rule::when::if_absent : set_rule::when::if_present);
        if (error || is_excluded) return done(error, {false, found.value});
        in.write(artillery::replication::write::put(key, value, condition::is(found.version)),
                 [&in, key, value, rule, before = found.value, done = std::move(done)](
                     std::error_code failed, const write_result& result) mutable {
                   if (failed || result.applied) return done(failed, {!failed, std::move(before)});
                   set_after_read(in, key, value, rule, std::move(done));
                 });
      });
}

}  // namespace tool::redis
