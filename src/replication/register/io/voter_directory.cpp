#include "replication/register/io/voter_directory.hpp"

#include <array>
#include <cerrno>
#include <charconv>
#include <utility>

#include "artillery/error.hpp"
#include "artillery/fail_point.hpp"
#include "net/file/durable_file.hpp"

namespace artillery::replication {

namespace {

voter_problem told(const std::string& what, std::error_code error) {
  const std::string remedy{net::remedy_for_disk(error)};
  return {error, what + ": " + error.message() + (remedy.empty() ? "" : "; " + remedy) + "; nothing was changed"};
}

std::error_code code_of(voter_fault fault) noexcept {
  switch (fault) {
    case voter_fault::none: return {};
    case voter_fault::not_a_voter_file:
    case voter_fault::zeros:
    case voter_fault::truncated:
    case voter_fault::damaged: return errc::damaged_data;
    case voter_fault::newer_format: return errc::newer_format;
    case voter_fault::other_chain:
    case voter_fault::other_node: return errc::foreign_data;
    case voter_fault::voters_disagree: return errc::voters_disagree;
  }
  return errc::damaged_data;
}

voter_problem told(voter_fault fault, const std::string& place) {
  return {code_of(fault), describe(fault, place)};
}

std::string name_of_former(std::uint64_t genesis) {
  std::array<char, 16> digits{};
  const auto end = std::to_chars(digits.data(), digits.data() + digits.size(), genesis, 16).ptr;
  return voter_file_name + ("-of-" + std::string{digits.data(), end});
}

}  // namespace

voter_problem voter_directory::open(const std::string& path, const meaning& meant) {
  voter_directory opened;
  const std::error_code error = opened.directory_.open(path);
  if (error == std::errc::device_or_resource_busy) {
    return {errc::directory_in_use,
            "the voter's directory " + path +
                " is in use by another process; nothing was changed. Stop that process, or give this one its own "
                "directory: two processes must not share a vote"};
  }
  if (error) return told("the voter's directory " + path + " cannot be opened", error);
  std::vector<std::byte> file;
  const std::error_code unread = opened.directory_.read(voter_file_name, voter_file_size_max, file);
  const std::string place = path + "/" + voter_file_name;
  if (unread == std::errc::no_such_file_or_directory) {
    voter_problem problem = opened.begin(meant);
    if (!problem) *this = std::move(opened);
    return problem;
  }
  if (unread == std::errc::file_too_large) return told(voter_fault::not_a_voter_file, place);
  if (unread) return told("the voter's file " + place + " cannot be read", unread);
  decoded_voter read = decode_voter(file);
  if (read.fault == voter_fault::none) read.fault = check_voter(read.state, meant.chain, meant.node, meant.voters);
  if (read.fault != voter_fault::none) return told(read.fault, place);
  opened.found_ = std::move(read.state);
  *this = std::move(opened);
  return {};
}

/// Writes the first file of a voter. Without a file the voter never voted, so it gets an incarnation that no voter of
/// this directory had.
voter_problem voter_directory::begin(const meaning& meant) {
  ARTILLERY_FAIL_POINT("voter.begin");
  found_.chain = meant.chain;
  found_.self = {meant.node, meant.fresh};
  const std::array file{bytes::copy(encode_voter(found_))};
  const std::error_code error = write(file);
  if (!error) return {};
  return {error, "the voter's directory " + directory_.path() + " cannot be written to: " + error.message() +
                     ". A voter needs one, also of a chain that keeps its data in memory"};
}

std::error_code voter_directory::write(std::span<const bytes> file) const {
  ARTILLERY_FAIL_POINT("voter.write", return {errno, std::system_category()});
  return net::replace_file_with_reserve(directory_.handle(), voter_file_name, file);
}

/// Evidence (durable): a copy of the former vote stays beside the new one.
std::error_code voter_directory::exchange(const voter_state& former, const voter_state& next, std::string& kept) const {
  if (former.is_founded()) {
    ARTILLERY_FAIL_POINT("voter.keep_former", return {errno, std::system_category()});
    const std::string beside = name_of_former(former.genesis);
    const std::array file{bytes::copy(encode_voter(former))};
    if (const auto error = directory_.replace(beside, file)) return error;
    kept = directory_.path() + "/" + beside;
  }
  ARTILLERY_FAIL_POINT("voter.exchange", return {errno, std::system_category()});
  const std::array file{bytes::copy(encode_voter(next))};
  return write(file);
}

}  // namespace artillery::replication
