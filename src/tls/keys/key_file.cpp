#include "tls/keys/key_file.hpp"

#include <fcntl.h>
#include <sys/file.h>
#include <sys/stat.h>
#include <unistd.h>

#include <cerrno>
#include <cstddef>
#include <optional>
#include <system_error>

#include "artillery/keys.hpp"
#include "artillery/tls.hpp"
#include "net/file/durable_file.hpp"
#include "net/file/linux_file.hpp"
#include "tls/keys/key_text.hpp"

namespace artillery::tls {
namespace {

/// More than four keys with long comments.
constexpr std::size_t file_size_max = 16'384;

/// Returns what others than the owner may not do with a key file. A group may read a file of root: so Kubernetes gives
/// a secret to programs of other users, which cannot change its owner or mode.
constexpr mode_t refused_rights(uid_t owner) noexcept {
  return owner == 0 ? 037 : 077;
}

std::string octal(mode_t mode) {
  std::string text = "0000";
  for (auto digit = text.rbegin(); digit != text.rend(); ++digit, mode >>= 3U)
    *digit = static_cast<char>('0' + (mode & 7U));
  return text;
}

[[noreturn]] void refuse_to_open(const std::string& path, std::error_code error) {
  if (error == std::errc::no_such_file_or_directory)
    throw key_error{"there is no key file " + path +
                    ". Copy it from another host of the cluster, or make the first "
                    "one: artillery key generate " +
                    path};
  if (error == std::errc::permission_denied)
    throw key_error{"this user (" + std::to_string(::geteuid()) + ") may not read " + name_of_file(path) +
                    ". Make the user its owner: chown " + std::to_string(::geteuid()) + " " + path};
  throw key_error{"cannot read " + name_of_file(path) + ": " + error.message()};
}

/// Throws an error if others than the owner may use a file.
void refuse_others(const struct stat& about, const std::string& name, const std::string& path) {
  if ((about.st_mode & refused_rights(about.st_uid)) != 0)
    throw key_error{"other users may use " + name + " (mode " + octal(about.st_mode & 07777U) +
                    "). Allow only its owner: chmod 600 " + path};
}

void check_kind(int file, const std::string& path) {
  struct stat about{};
  if (::fstat(file, &about) != 0) refuse_to_open(path, net::last_file_error());
  if (!S_ISREG(about.st_mode))
    throw key_error{path + (S_ISDIR(about.st_mode) ? " is a directory" : " is not a regular file") +
                    ": expected a key file. Name the file itself"};
  refuse_others(about, name_of_file(path), path);
  if (static_cast<std::size_t>(about.st_size) > file_size_max)
    throw key_error{path + " is no key file: it has " + std::to_string(about.st_size) + " bytes, expected about 150"};
}

wiped_text read_private(int file, const std::string& path) {
  check_kind(file, path);
  wiped_text contents{std::string(file_size_max, '\0')};
  std::size_t size = 0;
  while (size < contents.text.size()) {
    const ssize_t count = ::read(file, contents.text.data() + size, contents.text.size() - size);
    if (count < 0 && errno == EINTR) continue;
    if (count < 0) refuse_to_open(path, net::last_file_error());
    if (count == 0) break;
    size += static_cast<std::size_t>(count);
  }
  if (size == 0)
    throw key_error{name_of_file(path) +
                    " is empty. Copy it again from another host of the cluster, or remove it and "
                    "make a new one: artillery key generate " +
                    path};
  contents.text.resize(size);
  return contents;
}

/// For writing if possible: NFS locks no other file.
int open_to_lock(const std::string& path) noexcept {
  const int file = ::open(path.c_str(), O_RDWR | O_CLOEXEC);
  return file < 0 && (errno == EACCES || errno == EROFS) ? ::open(path.c_str(), O_RDONLY | O_CLOEXEC) : file;
}

std::optional<key_list> usable_keys(int file, const std::string& path) {
  try {
    return parse_keys(read_private(file, path).text, name_of_file(path));
  } catch (const key_error&) {  // the present keys replace a damaged file
    return std::nullopt;
  }
}

}  // namespace

void require_readable(const std::string& name, const std::string& path, bool is_private) {
  // Without O_NONBLOCK, a pipe would wait for its writer.
  const net::open_file file{::open(path.c_str(), O_RDONLY | O_CLOEXEC | O_NONBLOCK | O_NOCTTY)};
  if (file.handle() < 0)
    throw key_error{"cannot read " + name + ": " + net::last_file_error().message() +
                    ". Check the path, and that this user may read the file"};
  struct stat about{};
  if (::fstat(file.handle(), &about) != 0)
    throw key_error{"cannot read " + name + ": " + net::last_file_error().message()};
  if (is_private) refuse_others(about, name, path);
}

std::string name_of_file(const std::string& path) {
  return "the key file " + path;
}

wiped_text read_private_file(const std::string& path) {
  // Without O_NONBLOCK, a pipe would wait for its writer.
  const net::open_file file{::open(path.c_str(), O_RDONLY | O_CLOEXEC | O_NONBLOCK | O_NOCTTY)};
  if (file.handle() < 0) refuse_to_open(path, net::last_file_error());
  return read_private(file.handle(), path);
}

std::error_code change_shared_file(const std::string& path,
                                   const std::function<key_list(const key_list* present)>& change) {
  const auto replace = [&](const std::optional<key_list>& present) {
    const wiped_text contents{to_text(change(present ? &*present : nullptr))};
    return net::replace_private_file(path, contents.text);
  };
  while (true) {
    const net::open_file file{open_to_lock(path)};
    if (file.handle() < 0) return replace(std::nullopt);
    if (const auto error = net::call_whole([&] { return ::flock(file.handle(), LOCK_EX); })) return error;
    // Another agent may have replaced the file while this one waited for the lock.
    struct stat locked{};
    struct stat present{};
    const bool is_known = ::fstat(file.handle(), &locked) == 0 && ::stat(path.c_str(), &present) == 0;
    if (is_known && locked.st_ino == present.st_ino) return replace(usable_keys(file.handle(), path));
  }
}

std::string generate_key() {
  secret value{};
  fill_with_random(value);
  const key_list list{{cluster_key{value}}, 0};
  wipe(value);
  return to_text(list);
}

void write_key_file(const std::string& path, std::string_view contents) {
  (void)parse_keys(contents, "the text for " + path);
  // Creates the file, so that two writers cannot both succeed.
  const int created = ::open(path.c_str(), O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, 0600);
  if (created < 0 && errno == EEXIST)
    throw key_error{path +
                    " exists already, and was not changed. Choose another name, or remove the file if no host "
                    "uses its keys"};
  std::error_code error = created < 0 ? net::last_file_error() : std::error_code{};
  if (created >= 0) ::close(created);
  if (!error) error = net::replace_private_file(path, contents);
  if (!error) return;
  if (created >= 0) ::unlink(path.c_str());
  throw key_error{"cannot write " + path + ": " + error.message()};
}

std::string read_key_file(const std::string& path) {
  const wiped_text contents = read_private_file(path);
  (void)parse_keys(contents.text, name_of_file(path));
  return contents.text;
}

}  // namespace artillery::tls
