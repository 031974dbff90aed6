#include "tls/keys/kept_keys.hpp"

#include <algorithm>
#include <filesystem>
#include <system_error>
#include <utility>

#include "artillery/error.hpp"
#include "artillery/tls.hpp"
#include "tls/datagram/datagram_guard.hpp"
#include "tls/keys/key_file.hpp"
#include "tls/keys/key_merge.hpp"
#include "tls/stream/stream_guard.hpp"

namespace artillery::tls {

kept_keys::kept_keys(const key_list& first, std::string path)
    : ring_{std::make_shared<key_ring>(first.keys.front())}, path_{std::move(path)}, choice_{first.choice} {
  for (const cluster_key& key : first.keys) (void)ring_->install(key);  // `parse_keys` has checked them
  if (!path_.empty()) in_file_ = first;
}

std::vector<key_status> kept_keys::list() const {
  const auto present = ring_->present();
  std::vector<key_status> all;
  for (const cluster_key& key : *present) all.push_back({key.id(), all.empty()});
  return all;
}

key_choice kept_keys::choice() const {
  const std::lock_guard lock{mutex_};
  return {choice_, ring_->present()->front().id()};
}

std::vector<std::uint8_t> kept_keys::install(std::string_view contents) {
  const key_list added = parse_keys(contents, "the text");
  std::vector<std::uint8_t> ids;
  {
    const std::lock_guard lock{changing_};
    const auto present = ring_->present();
    std::size_t count = present->size();
    for (const cluster_key& key : added.keys) {
      const auto same =
          std::find_if(present->begin(), present->end(), [&](const auto& one) { return one.id() == key.id(); });
      if (same == present->end()) ++count;
      if (same != present->end() && same->value() != key.value())
        throw key_error{"another key has the same id, " + key_id_text(key.id()) +
                        ", so nothing was installed. Make another key: artillery key generate FILE"};
    }
    if (count > keys_max)
      throw key_error{"there would be " + std::to_string(count) + " keys, and at most " + std::to_string(keys_max) +
                      " are possible, so nothing was installed. Remove one that is not used any more: artillery key "
                      "retire KEY"};
    if (!path_.empty() && count > present->size()) {  // other nodes must not rely on a new key yet
      const std::lock_guard problem{mutex_};
      file_problem_ = name_of_file(path_) + " is being written. If this lasts, check its disk";
    }
    for (const cluster_key& key : added.keys) {
      (void)ring_->install(key);
      ids.push_back(key.id());
    }
    save();
  }
  report_change();
  return ids;
}

void kept_keys::use(const key_choice& chosen) {
  {
    const std::lock_guard change{changing_};
    switch_to(chosen);
  }
  report_change();
}

bool kept_keys::begin_follow(const key_choice& chosen) {
  const std::lock_guard change{changing_};  // before the comparison: a change that waits, too, may be newer
  if (choice() >= chosen) return false;
  switch_to(chosen);
  return true;
}

/// `changing_` is locked.
void kept_keys::switch_to(const key_choice& chosen) {
  {
    const std::lock_guard lock{mutex_};
    if (ring_->use(chosen.id))
      throw key_error{"there is no key " + key_id_text(chosen.id) +
                      " here. Install it first: artillery key install FILE"};
    choice_ = chosen.number;
  }
  save();
}

void kept_keys::retire(std::uint8_t id) {
  {
    const std::lock_guard lock{changing_};
    if (ring_->retire(id))
      throw key_error{"the key " + key_id_text(id) + " is in use. Use another one first: artillery key use KEY"};
    save();
  }
  report_change();
}

std::string kept_keys::file_problem() const {
  const std::lock_guard lock{mutex_};
  return file_problem_;
}

/// `changing_` is locked.
void kept_keys::save() {
  if (path_.empty()) return;
  const key_list now{*ring_->present(), choice_};
  std::string cause;
  try {
    const auto error = change_shared_file(
        path_, [&](const key_list* present) { return present == nullptr ? now : merge_keys(in_file_, now, *present); });
    if (error) cause = error.message();
  } catch (const key_error& refused) {
    cause = refused.what();
  }
  const std::lock_guard lock{mutex_};
  file_problem_.clear();
  if (cause.empty()) {
    in_file_ = now;
    return;
  }
  file_problem_ = name_of_file(path_) + " could not be changed: " + cause +
                  ". Until it is, the next start does not have this change. Correct this, and repeat the command";
}

void kept_keys::on_change(std::function<bool()> changed) {
  const std::lock_guard lock{mutex_};
  handlers_.push_back(std::make_shared<const std::function<bool()>>(std::move(changed)));
}

/// The mutex is not locked, since a handler may ask for the keys.
void kept_keys::report_change() {
  std::vector<handler> handlers;
  {
    const std::lock_guard lock{mutex_};
    handlers = handlers_;
  }
  std::erase_if(handlers, [](const handler& changed) { return (*changed)(); });
  const std::lock_guard lock{mutex_};
  std::erase_if(handlers_,
                [&](const handler& one) { return std::find(handlers.begin(), handlers.end(), one) != handlers.end(); });
}

std::unique_ptr<net::datagram_guard> kept_keys::guard_datagrams(std::string_view purpose) {
  return tls::guard_datagrams(ring_, purpose);
}

std::unique_ptr<net::stream_guards> kept_keys::guard_streams(std::string_view purpose) {
  return tls::guard_streams(ring_, purpose);
}

std::shared_ptr<cluster_keys> make_keys(std::string_view contents) {
  return std::make_shared<kept_keys>(parse_keys(contents, "the text"), std::string{});
}

std::shared_ptr<cluster_keys> read_keys(const std::string& path) {
  const wiped_text contents = read_private_file(path);
  const key_list list = parse_keys(contents.text, name_of_file(path));
  // A change replaces the file, not a link to it.
  std::error_code error;
  const std::filesystem::path whole = std::filesystem::canonical(path, error);
  return std::make_shared<kept_keys>(list, error ? path : whole.string());
}

}  // namespace artillery::tls
