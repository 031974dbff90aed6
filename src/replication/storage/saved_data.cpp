#include "replication/storage/saved_data.hpp"

namespace artillery::replication {
namespace {

constexpr std::string_view saved_log_prefix = "aside-";
constexpr std::string_view unconfirmed_prefix = "unconfirmed-";
constexpr std::string_view unconfirmed_suffix = ".backup";

std::string numbers_of(const version& of, unsigned attempt) {
  return std::to_string(of.epoch) + "-" + std::to_string(of.seq) + (attempt == 1 ? "" : "-" + std::to_string(attempt));
}

/// Returns the path as one word of a shell's command.
std::string shell_word(const std::string& path) {
  constexpr std::string_view plain = "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789/._-";
  if (path.find_first_not_of(plain) == std::string::npos) return path;
  std::string word = "'";
  for (const char each : path) word += each == '\'' ? std::string{"'\\''"} : std::string{each};
  return word + "'";
}

}  // namespace

std::string aside_name(const version& committed, unsigned attempt) {
  return std::string{saved_log_prefix} + numbers_of(committed, attempt);
}

bool is_aside_name(std::string_view name) noexcept {
  return name.starts_with(saved_log_prefix) && name.size() > saved_log_prefix.size() &&
         name.find_first_not_of("0123456789-", saved_log_prefix.size()) == std::string_view::npos;
}

std::string unconfirmed_name(const version& last, unsigned attempt) {
  return std::string{unconfirmed_prefix} + numbers_of(last, attempt) + std::string{unconfirmed_suffix};
}

bool is_unconfirmed_name(std::string_view name) noexcept {
  return name.starts_with(unconfirmed_prefix) && name.ends_with(unconfirmed_suffix);
}

std::string aside_alarm(const std::string& path) {
  return "this replica held committed writes that the chain does not have or has on no disk, or an engine whose log "
         "was damaged. It saved its data in " +
         path + " before it took the chain's data. `artillery backup FILE --dir " + shell_word(path) +
         "` makes a backup of these files. Remove the directory, or move it elsewhere, to end this alarm. If only a "
         "disk was missing, the directory is removed automatically when this process has joined the chain";
}

std::string unconfirmed_warning(const std::string& path) {
  return "the chain continues without the last writes in this replica's log. They are not known to be committed, but "
         "may have been acknowledged just before a power failure. They were saved as the backup " +
         path + ", which has no other keys. To look at them, run `artillery restore " + shell_word(path) +
         " --dir NEW`, start `artillery agent --cluster OTHER --expect 1 --dir NEW`, and use `artillery scan` there. "
         "Remove the file when you no longer need it";
}

bool aside_alarms::raise(const std::string& path, time_point now) {
  if (folders_.empty()) check_at_ = now + check_every;
  is_outdated_ = true;
  return folders_.insert(path).second;
}

std::vector<std::string> aside_alarms::texts() const {
  std::vector<std::string> all;
  all.reserve(folders_.size());
  for (const std::string& each : folders_) all.push_back(aside_alarm(each));
  return all;
}

std::optional<time_point> aside_alarms::next_deadline() const noexcept {
  return folders_.empty() || is_checking_ ? std::nullopt : std::optional{check_at_};
}

std::vector<std::string> aside_alarms::begin_check(time_point now) {
  const auto due = next_deadline();
  if (!due || now < *due) return {};
  is_checking_ = true;
  is_outdated_ = false;
  return {folders_.begin(), folders_.end()};
}

std::vector<std::string> aside_alarms::end_check(const std::vector<std::string>& gone, time_point now) {
  is_checking_ = false;
  check_at_ = now + check_every;
  if (is_outdated_) return {};
  for (const std::string& each : gone) folders_.erase(each);
  return gone;
}

}  // namespace artillery::replication
