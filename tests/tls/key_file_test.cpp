#include <sys/stat.h>
#include <unistd.h>

#include <algorithm>
#include <cctype>
#include <filesystem>
#include <fstream>
#include <set>
#include <string>
#include <string_view>
#include <vector>

#include "artillery/tls.hpp"
#include "catch.hpp"
#include "support/scratch_directory.hpp"

namespace artillery::tls {
namespace {

/// 32 bytes, 0 to 31.
constexpr std::string_view in_base64 = "AAECAwQFBgcICQoLDA0ODxAREhMUFRYXGBkaGxwdHh8=";
constexpr std::string_view in_hex = "000102030405060708090a0b0c0d0e0f101112131415161718191a1b1c1d1e1f";

std::vector<std::uint8_t> ids_of(const cluster_keys& keys) {
  std::vector<std::uint8_t> ids;
  for (const key_status& one : keys.list()) ids.push_back(one.id);
  return ids;
}

/// Another key, of which each byte is `value`: "01…", "02…". Keys at random may have the same id.
std::string filled_with(int value) {
  std::string text;
  for (int i = 0; i < 32; ++i) text += '0' + std::to_string(value);
  return text + '\n';
}

std::uint8_t id_of(std::string_view contents) {
  return ids_of(*make_keys(contents)).front();
}

struct key_files : support::scratch_directory {
  std::string with(std::string_view contents, mode_t mode = 0600) const {
    const std::string path = file("key");
    std::ofstream{path, std::ios::binary} << contents;
    ::chmod(path.c_str(), mode);
    return path;
  }
};

template <class Call>
std::string refusal_of(Call call) {
  try {
    call();
  } catch (const key_error& refused) {
    return refused.what();
  }
  return "accepted";
}

std::string refusal_of_file(const std::string& path) {
  return refusal_of([&] { (void)read_keys(path); });
}

std::string refusal_of_text(std::string_view contents) {
  return refusal_of([&] { (void)make_keys(contents); });
}

std::string text_of(const std::string& path) {
  std::ifstream file{path};
  return {std::istreambuf_iterator<char>{file}, {}};
}

using Catch::Contains;

}  // namespace

TEST_CASE("a key is the same in every form in which people save it", "[tls]") {
  const std::uint8_t id = id_of(in_base64);
  const std::string key{in_base64};
  std::string upper{in_hex};
  for (char& c : upper) c = static_cast<char>(std::toupper(static_cast<unsigned char>(c)));
  std::string wide = "\xff\xfe";
  for (const char c : key + "\r\n") wide.append(1, c).append(1, '\0');
  for (const std::string& form :
       {key + "\n", key + "\r\n", key.substr(0, 43), "\xef\xbb\xbf" + key + "\n", std::string{in_hex}, upper + "\n",
        "# the key of the shop\n\n  " + key + "  # since March\n", key + "\r" + key + "\r", wide}) {
    CAPTURE(form);
    CHECK(ids_of(*make_keys(form)) == std::vector{id});
  }
}

TEST_CASE("a text that is no key is refused, and the message has the line, the cause and a remedy", "[tls]") {
  CHECK_THAT(refusal_of_text(""), Contains("has no key") && Contains("artillery key generate"));
  CHECK_THAT(refusal_of_text("# only a comment\n"), Contains("has no key"));
  CHECK_THAT(refusal_of_text("AAECAwQFBgcICQoLDA0ODw==\n"), Contains("line 1") && Contains("16 bytes: expected 32"));
  const std::string damaged = std::string{in_base64.substr(0, 20)} + "?" + std::string{in_base64.substr(21)};
  CHECK_THAT(refusal_of_text("\n" + damaged), Contains("line 2") && Contains("is not a key") && !Contains(damaged));
  CHECK_THAT(refusal_of_text(std::string{in_base64} + " " + std::string{in_base64}), Contains("one key a line"));
  for (const std::string& zeros : {std::string(64, '0'), std::string(43, 'A') + "="})
    CHECK_THAT(refusal_of_text(zeros), Contains("all its bytes are 0") && Contains("artillery key generate"));
  CHECK_THAT(
      refusal_of_text("-----BEGIN CERTIFICATE-----\nMIIBszCC\n-----END CERTIFICATE-----\n"),
      Contains("a certificate or a private key") && Contains("artillery key generate") && Contains("use_certificates"));
}

TEST_CASE("a key file that cannot be used is named with the cause and a remedy", "[tls]") {
  const key_files files;
  CHECK_THAT(refusal_of_file(files.file("none")),
             Contains("no key file " + files.file("none")) && Contains("artillery key generate"));
  CHECK_THAT(refusal_of_file(files.file("")), Contains("is a directory"));
  CHECK_THAT(refusal_of_file("/dev/null"), Contains("/dev/null is not a regular file"));
  const std::string path = files.with("");
  CHECK_THAT(refusal_of_file(path), Contains(path + " is empty"));
  CHECK_THAT(refusal_of_file(files.with("AAECAw==")), Contains("line 1 of the key file " + path));
  CHECK_THAT(refusal_of_file(files.with(in_base64, 0660)), Contains("mode 0660") && Contains("chmod 600 " + path));
  CHECK_THAT(refusal_of_file(files.with(std::string(100'000, 'x'))), Contains("is no key file"));
}

TEST_CASE("a group may read a key file only if the file belongs to root, as a secret of Kubernetes does", "[tls]") {
  const key_files files;
  const bool is_of_root = ::geteuid() == 0;
  CHECK_THAT(refusal_of_file(files.with(in_base64, 0440)), Contains(is_of_root ? "accepted" : "mode 0440"));
  CHECK_THAT(refusal_of_file(files.with(in_base64, 0444)), Contains("mode 0444"));
}

TEST_CASE("a new key file can be read by its owner only, and never replaces another one", "[tls]") {
  const key_files files;
  const std::string path = files.file("new");
  const std::string contents = generate_key();
  write_key_file(path, contents);
  struct stat about{};
  REQUIRE(::stat(path.c_str(), &about) == 0);
  CHECK((about.st_mode & 07777U) == 0600U);
  CHECK(ids_of(*read_keys(path)) == ids_of(*make_keys(contents)));
  CHECK_THAT(refusal_of([&] { write_key_file(path, generate_key()); }), Contains("exists already"));
  CHECK(text_of(path) == contents);
  CHECK(generate_key() != contents);
}

TEST_CASE("a change of the keys is still there after a restart", "[tls]") {
  const key_files files;
  const std::string path = files.with(in_base64);
  const std::uint8_t first = id_of(in_base64);
  const std::uint8_t second = id_of(filled_with(1));
  {
    const auto keys = read_keys(path);
    CHECK(keys->install(filled_with(1)) == std::vector{second});
    CHECK(keys->choice() == key_choice{0, first});
  }
  {
    const auto keys = read_keys(path);
    CHECK(ids_of(*keys) == std::vector{first, second});
    for (int i = 0; i < 2; ++i) keys->use(second);
  }
  {
    const auto keys = read_keys(path);
    CHECK(keys->choice() == key_choice{1, second});
    CHECK_THAT(refusal_of([&] { keys->retire(second); }), Contains("is in use"));
    for (int i = 0; i < 2; ++i) keys->retire(first);
    CHECK(keys->file_problem().empty());
  }
  CHECK(ids_of(*read_keys(path)) == std::vector{second});
  struct stat about{};
  REQUIRE(::stat(path.c_str(), &about) == 0);
  CHECK((about.st_mode & 07777U) == 0600U);
}

TEST_CASE("those who can read a key file still can after a change of the keys", "[tls]") {
  const bool is_of_root = ::geteuid() == 0;
  const key_files files;
  const std::string path = files.with(in_base64, is_of_root ? 0640 : 0400);
  constexpr gid_t group = 12;
  if (is_of_root) REQUIRE(::chown(path.c_str(), 0, group) == 0);
  (void)read_keys(path)->install(filled_with(1));
  CHECK(ids_of(*read_keys(path)).size() == 2);
  struct stat about{};
  REQUIRE(::stat(path.c_str(), &about) == 0);
  CHECK((about.st_mode & 07777U) == (is_of_root ? 0640U : 0400U));
  CHECK((about.st_gid == group) == is_of_root);
}

TEST_CASE("agents that share a key file keep each other's changes", "[tls]") {
  const key_files files;
  const std::string path = files.with(in_base64);
  const std::uint8_t first = id_of(in_base64);
  const std::uint8_t second = id_of(filled_with(1));
  const std::uint8_t third = id_of(filled_with(2));
  const auto one = read_keys(path);
  const auto other = read_keys(path);
  (void)one->install(filled_with(1));
  (void)other->install(filled_with(2));
  CHECK(ids_of(*read_keys(path)) == std::vector{first, second, third});
  one->use(second);
  (void)other->install(filled_with(2));
  CHECK(ids_of(*read_keys(path)) == std::vector{second, first, third});
  CHECK(read_keys(path)->choice() == key_choice{1, second});
  one->retire(first);
  other->use(third);
  CHECK(read_keys(path)->choice() == std::max(key_choice{1, second}, key_choice{1, third}));
  const std::vector<std::uint8_t> left = ids_of(*read_keys(path));
  CHECK(std::set(left.begin(), left.end()) == std::set{second, third});
  CHECK(one->file_problem().empty());
  CHECK(other->file_problem().empty());
}

TEST_CASE("keys that do not fit into a shared file stay out of it, and the problem is reported", "[tls]") {
  const key_files files;
  const std::string path = files.with(in_base64);
  const auto one = read_keys(path);
  const auto other = read_keys(path);
  (void)one->install(filled_with(1) + filled_with(2));
  const std::string before = text_of(path);
  (void)other->install(filled_with(3) + filled_with(4));
  CHECK(other->list().size() == 3);
  CHECK_THAT(other->file_problem(), Contains("more than 4 keys") && Contains("Retire"));
  CHECK(text_of(path) == before);
  one->retire(id_of(filled_with(1)));
  other->use(id_of(filled_with(3)));
  CHECK(other->file_problem().empty());
  CHECK(ids_of(*read_keys(path)).size() == 4);
}

TEST_CASE("a key file that is a link stays one when the keys change", "[tls]") {
  const key_files files;
  const std::string path = files.with(in_base64);
  const std::string link = files.file("link");
  std::filesystem::create_symlink(path, link);
  (void)read_keys(link)->install(filled_with(1));
  CHECK(std::filesystem::is_symlink(link));
  CHECK(ids_of(*read_keys(path)).size() == 2);
}

TEST_CASE("keys change although their file cannot be written, and the problem is reported", "[tls]") {
  std::shared_ptr<cluster_keys> keys;
  {
    const key_files files;
    keys = read_keys(files.with(in_base64));
  }
  (void)keys->install(filled_with(1));
  CHECK(keys->list().size() == 2);
  CHECK_THAT(keys->file_problem(), Contains("could not be changed"));
}

TEST_CASE("a fifth key is refused, and nothing is installed", "[tls]") {
  const auto keys = make_keys(filled_with(9));
  const std::string three = filled_with(1) + filled_with(2) + filled_with(3);
  CHECK_THAT(refusal_of([&] { (void)keys->install(three + filled_with(4)); }),
             Contains("at most 4") && Contains("artillery key retire"));
  CHECK(keys->list().size() == 1);
  CHECK(keys->install(three).size() == 3);
}

TEST_CASE("a follow that waited does not replace a newer decision", "[tls]") {
  const auto keys = make_keys(filled_with(1) + filled_with(2));
  const std::uint8_t lower = std::min(id_of(filled_with(1)), id_of(filled_with(2)));
  const std::uint8_t higher = std::max(id_of(filled_with(1)), id_of(filled_with(2)));
  keys->use({2, higher});
  for (const key_choice& outdated : {key_choice{1, lower}, key_choice{2, lower}, key_choice{2, higher}})
    CHECK_FALSE(keys->begin_follow(outdated));
  CHECK(keys->choice() == key_choice{2, higher});

  REQUIRE(keys->begin_follow({3, lower}));
  CHECK(keys->choice() == key_choice{3, lower});
  keys->use({4, higher});
  keys->end_follow({3, lower});
  CHECK(keys->choice() == key_choice{4, higher});
}

TEST_CASE("those who wait for changes are called after each one, until they are gone", "[tls]") {
  const auto keys = make_keys(in_base64);
  int calls = 0;
  keys->on_change([&] {
    CHECK_FALSE(keys->list().empty());
    return ++calls < 2;
  });
  for (int i = 0; i < 3; ++i) (void)keys->install(in_base64);
  CHECK(calls == 2);
}

}  // namespace artillery::tls
