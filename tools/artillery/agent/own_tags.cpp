#include "agent/own_tags.hpp"

#include <exception>
#include <optional>
#include <string_view>
#include <utility>

namespace tool::agent {

namespace {

/// Applies the keys that a new configuration adds, changes or no longer has.
tag_record reconfigured(const tag_record& former, const own_tags::tag_map& configured) {
  tag_record next{configured, former.current};
  for (const auto& [key, value] : former.configured) {
    if (!configured.contains(key)) next.current.erase(key);
  }
  for (const auto& [key, value] : configured) {
    const auto before = former.configured.find(key);
    if (before == former.configured.end() || before->second != value) next.current[key] = value;
  }
  return next;
}

}  // namespace

own_tags::own_tags(const agent_options& options, bool has_keys, asio::any_io_executor executor, agent_log& log)
    : directory_{options.directory},
      log_{log},
      record_{options.tags, options.tags},
      writer_{artillery::net::strand{std::move(executor)}} {
  std::string problem;
  try {
    const auto former = directory_.empty() ? std::nullopt : read_tag_file(directory_);
    if (!former) return;
    tag_record next = reconfigured(*former, options.tags);
    for (const std::string_view name : artillery::node_config::reserved_tags(has_keys)) {
      if (!options.tags.contains(std::string{name})) next.current.erase(std::string{name});
    }
    const std::size_t size = artillery::membership::size_of(next.current);
    const std::size_t most = artillery::node_config::tags_size_max(options.expect, has_keys);
    if (size <= most) {
      is_file_outdated_ = former->configured != options.tags;
      record_ = std::move(next);
      return;
    }
    problem = "together with --tag, the tags have " + std::to_string(size) + " bytes; at most " + std::to_string(most) +
              " are allowed";
  } catch (const std::exception& unusable) {
    problem = unusable.what();
  }
  log_.write(artillery::log_level::warning, "agent",
             "the file " + directory_ + "/tags cannot be used (" + problem +
                 "), so the agent has only the configured tags. Set the others again with `artillery tags`, or remove "
                 "the file");
}

void own_tags::node_started() {
  if (is_file_outdated_) store([](const std::string&) {});
}

std::error_code own_tags::set(artillery::node& node, tag_map tags, stored done) {
  if (const auto error = apply(node, tags)) return error;
  record_.current = std::move(tags);
  store(std::move(done));
  return {};
}

std::error_code own_tags::configure(artillery::node& node, const tag_map& configured) {
  if (configured == record_.configured) return {};
  tag_record next = reconfigured(record_, configured);
  if (const auto error = apply(node, next.current)) return error;
  record_ = std::move(next);
  store([](const std::string&) {});
  return {};
}

std::error_code own_tags::publish(artillery::node& node, const std::string& key, const std::string& value) {
  published_[key] = value;
  const std::error_code error = apply(node, record_.current);
  if (error) published_.erase(key);
  return error;
}

std::error_code own_tags::apply(artillery::node& node, tag_map tags) const {
  tags.insert(published_.begin(), published_.end());
  return node.set_tags(std::move(tags));
}

void own_tags::store(stored done) {
  if (directory_.empty()) return done({});
  auto report = [this, done = std::move(done)](std::error_code error) {
    if (!error) return done({});
    const std::string problem = "the tags are in force, but a restart may undo the change: cannot write " + directory_ +
                                "/tags: " + error.message() + ". Correct that, and set them again";
    log_.write(artillery::log_level::warning, "agent", problem);
    done(problem);
  };
  writer_.run([directory = directory_, record = record_] { return write_tag_file(directory, record); },
              std::move(report));
}

own_tags::~own_tags() {
  if (writer_.wait() != std::errc::timed_out) return;
  log_.write(artillery::log_level::warning, "agent",
             "the disk hangs: " + directory_ +
                 "/tags may lack the last changes. Check the disk, and repeat `artillery tags` after the next start");
}

}  // namespace tool::agent
