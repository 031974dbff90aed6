#include "base/dns/dns_message.hpp"

#include <algorithm>
#include <utility>

namespace artillery {
namespace {

constexpr std::size_t header_size = 12;
constexpr std::size_t pointer_hops_max = 16;
constexpr std::size_t pointer_reach = 0x4000;
constexpr unsigned pointer_mark = 0xc0;
constexpr std::uint16_t class_mark = 0x8000;

/// Reads a message in network byte order. After the first field that does not fit, `failed()` stays true.
class dns_reader {
public:
  explicit dns_reader(bytes_view whole) noexcept : whole_{whole}, end_{whole.size()} {}

  [[nodiscard]] bool failed() const noexcept { return failed_; }
  [[nodiscard]] std::size_t left() const noexcept { return failed_ ? 0 : end_ - at_; }
  void fail() noexcept { failed_ = true; }

  std::uint8_t take_u8() noexcept {
    if (left() < 1) return fail(), std::uint8_t{0};
    return std::to_integer<std::uint8_t>(whole_[at_++]);
  }
  std::uint16_t take_u16() noexcept {
    const unsigned high = take_u8();
    return static_cast<std::uint16_t>(high << 8U | take_u8());
  }
  std::uint32_t take_u32() noexcept {
    const std::uint32_t high = take_u16();
    return high << 16U | take_u16();
  }
  std::string take_text(std::size_t size) {
    if (left() < size) return fail(), std::string{};
    const std::string text{as_text(whole_.subspan(at_, size))};
    at_ += size;
    return text;
  }

  dns_name take_name() {
    dns_name name;
    std::size_t here = at_;
    std::size_t part = at_;  // where this part began; a pointer must point before it, so the loop ends
    std::size_t hops = 0;
    std::size_t end = end_;  // labels after a pointer may be anywhere in the message
    for (;;) {
      if (here >= end) return fail(), dns_name{};
      const auto length = std::to_integer<std::size_t>(whole_[here++]);
      if (length == 0) break;
      if (length < pointer_mark) {
        if (length > dns_name::label_max || end - here < length) return fail(), dns_name{};
        if (!name.append(as_text(whole_.subspan(here, length)))) return fail(), dns_name{};
        here += length;
        continue;
      }
      if (here >= end || ++hops > pointer_hops_max) return fail(), dns_name{};
      const std::size_t to = (length & 0x3fU) << 8U | std::to_integer<std::size_t>(whole_[here++]);
      if (to >= part || to < header_size) return fail(), dns_name{};
      if (hops == 1) at_ = here;
      here = part = to;
      end = whole_.size();
    }
    if (hops == 0) at_ = here;
    return name;
  }

  /// Restricts reading to the next `size` bytes, calls `read`, and continues after them. Returns false if `read` did
  /// not take exactly these bytes.
  template <class Read>
  bool within(std::size_t size, Read read) {
    if (failed_ || left() < size) return fail(), false;
    const std::size_t outer = std::exchange(end_, at_ + size);
    read();
    const bool is_complete = !failed_ && at_ == end_;
    at_ = end_;
    end_ = outer;
    failed_ = false;
    return is_complete;
  }

private:
  bytes_view whole_;
  std::size_t at_ = 0;
  std::size_t end_;
  bool failed_ = false;
};

template <std::size_t Size>
std::array<std::uint8_t, Size> take_address(dns_reader& in) {
  std::array<std::uint8_t, Size> raw{};
  for (auto& byte : raw) byte = in.take_u8();
  return raw;
}

dns_txt take_strings(dns_reader& in) {
  dns_txt txt;
  while (in.left() != 0) txt.strings.push_back(in.take_text(in.take_u8()));
  return txt;
}

dns_nsec take_nsec(dns_reader& in) {
  dns_nsec nsec{in.take_name(), {}};
  while (in.left() != 0) {
    const unsigned window = in.take_u8();
    const std::string bits = in.take_text(in.take_u8());
    if (bits.empty() || bits.size() > 32) in.fail();
    if (window != 0) continue;
    for (unsigned i = 0; i < bits.size() * 8; ++i)
      if ((static_cast<unsigned char>(bits[i / 8]) & (0x80U >> i % 8)) != 0)
        nsec.types.push_back(static_cast<std::uint16_t>(i));
  }
  return nsec;
}

dns_data take_data(dns_reader& in, std::uint16_t type) {
  switch (type) {
    case dns_type::a: return take_address<4>(in);
    case dns_type::aaaa: return take_address<16>(in);
    case dns_type::cname:
    case dns_type::ptr: return in.take_name();
    case dns_type::txt: return take_strings(in);
    case dns_type::nsec: return take_nsec(in);
    case dns_type::srv: {
      dns_srv srv;
      srv.priority = in.take_u16();
      srv.weight = in.take_u16();
      srv.port = in.take_u16();
      srv.target = in.take_name();
      return srv;
    }
    default: return in.take_text(in.left());
  }
}

dns_record take_record(dns_reader& in) {
  dns_record record;
  record.name = in.take_name();
  record.type = in.take_u16();
  const std::uint16_t klass = in.take_u16();
  record.klass = klass & static_cast<std::uint16_t>(~class_mark);
  record.flush = (klass & class_mark) != 0;
  record.ttl = in.take_u32();
  const std::size_t size = in.take_u16();
  dns_reader raw = in;
  // Devices exist that send one odd record among good ones.
  if (!in.within(size, [&] { record.data = take_data(in, record.type); })) record.data = raw.take_text(size);
  return record;
}

void take_records(dns_reader& in, std::size_t count, std::vector<dns_record>& to) {
  for (std::size_t i = 0; i < count && !in.failed(); ++i) to.push_back(take_record(in));
}

}  // namespace

std::optional<dns_message> decode_dns(bytes_view datagram, std::size_t records_max) {
  dns_reader in{datagram};
  dns_message m;
  m.id = in.take_u16();
  const unsigned flags = in.take_u16();
  m.response = (flags & 0x8000U) != 0;
  m.opcode = static_cast<std::uint8_t>(flags >> 11U & 0xfU);
  m.authoritative = (flags & 0x400U) != 0;
  m.truncated = (flags & 0x200U) != 0;
  m.recursion_desired = (flags & 0x100U) != 0;
  m.rcode = static_cast<std::uint8_t>(flags & 0xfU);
  std::array<std::size_t, 4> counts{};
  std::size_t total = 0;
  for (std::size_t& count : counts) total += count = in.take_u16();
  if (in.failed() || total > records_max) return std::nullopt;
  for (std::size_t i = 0; i < counts[0] && !in.failed(); ++i) {
    dns_question question{in.take_name(), in.take_u16(), 0, false};
    const std::uint16_t klass = in.take_u16();
    question.klass = klass & static_cast<std::uint16_t>(~class_mark);
    question.unicast = (klass & class_mark) != 0;
    m.questions.push_back(std::move(question));
  }
  take_records(in, counts[1], m.answers);
  take_records(in, counts[2], m.authorities);
  take_records(in, counts[3], m.additionals);
  if (in.failed()) return std::nullopt;
  return m;
}

// --- writing
// ----------------------------------------------------------------------------------------------------------

dns_writer::dns_writer(const dns_message& header, std::size_t size_max, std::size_t records_max)
    : size_max_{size_max}, records_max_{std::min<std::size_t>(records_max, 0xffff)} {
  out_.reserve(std::min<std::size_t>(size_max, 1500));
  put_u16(header.id);
  const auto flag = [](bool set, unsigned value) { return set ? value : 0U; };
  put_u16(flag(header.response, 0x8000) | (header.opcode & 0xfU) << 11U | flag(header.authoritative, 0x400) |
          flag(header.truncated, 0x200) | flag(header.recursion_desired, 0x100) | (header.rcode & 0xfU));
  for (std::size_t i = 0; i < counts_.size(); ++i) put_u16(0);
}

/// Calls `put`. If the message is then too large, removes what it wrote.
template <class Put>
bool dns_writer::add_item(std::size_t at, Put put) {
  if (records_ >= records_max_) return false;
  const std::size_t before = out_.size();
  put();
  if (out_.size() > size_max_) {
    out_.resize(before);
    std::erase_if(names_, [&](const auto& name) { return name.second.position >= before; });
    return false;
  }
  ++records_;
  const std::size_t count = ++counts_[at];
  out_[4 + 2 * at] = static_cast<std::byte>(count >> 8U);
  out_[5 + 2 * at] = static_cast<std::byte>(count & 0xffU);
  return true;
}

bool dns_writer::add(const dns_question& what) {
  return add_item(0, [&] {
    put_name(what.name);
    put_u16(what.type);
    put_u16(what.klass | (what.unicast ? class_mark : 0U));
  });
}

bool dns_writer::add(section where, const dns_record& what) {
  return add_item(static_cast<std::size_t>(where), [&] {
    put_name(what.name);
    put_u16(what.type);
    put_u16(what.klass | (what.flush ? class_mark : 0U));
    put_u32(what.ttl);
    const std::size_t start = out_.size();
    put_u16(0);
    put_data(what.data);
    const std::size_t size = out_.size() - start - 2;
    out_[start] = static_cast<std::byte>(size >> 8U);
    out_[start + 1] = static_cast<std::byte>(size & 0xffU);
  });
}

void dns_writer::put_u16(std::size_t value) {
  out_.push_back(static_cast<std::byte>(value >> 8U & 0xffU));
  out_.push_back(static_cast<std::byte>(value & 0xffU));
}

void dns_writer::put_u32(std::uint32_t value) {
  put_u16(value >> 16U);
  put_u16(value & 0xffffU);
}

void dns_writer::put_text(std::string_view text) {
  const bytes_view raw = as_bytes(text);
  out_.insert(out_.end(), raw.begin(), raw.end());
}

/// Replaces the end of the name by a pointer if it was written before. The pointers of one name are limited, since
/// readers accept only so many (`pointer_hops_max`).
void dns_writer::put_name(const dns_name& name) {
  const auto without_first = [](std::string_view labels) {
    return labels.substr(1 + static_cast<std::size_t>(labels.front()));
  };
  std::string_view end = name.wire();
  auto known = names_.find(end);
  while (!end.empty() && (known == names_.end() || known->second.pointers == pointer_hops_max)) {
    end = without_first(end);
    known = names_.find(end);
  }
  const std::size_t pointers = end.empty() ? 0 : known->second.pointers + 1;
  for (std::string_view rest = name.wire(); rest.size() > end.size(); rest = without_first(rest)) {
    if (out_.size() < pointer_reach) names_.emplace(rest, written_name{out_.size(), pointers});
    put_text(rest.substr(0, rest.size() - without_first(rest).size()));
  }
  if (!end.empty()) return put_u16(std::size_t{pointer_mark} << 8U | known->second.position);
  out_.push_back(std::byte{0});
}

void dns_writer::put_whole_name(const dns_name& name) {
  put_text(name.wire());
  out_.push_back(std::byte{0});
}

void dns_writer::put_data(const dns_data& data) {
  const auto put_raw = [this](const auto& raw) {
    for (const std::uint8_t byte : raw) out_.push_back(std::byte{byte});
  };
  const auto put_string = [this](std::string_view text) {
    text = text.substr(0, 255);
    out_.push_back(static_cast<std::byte>(text.size()));
    put_text(text);
  };
  if (const auto* v4 = std::get_if<dns_v4>(&data)) return put_raw(*v4);
  if (const auto* v6 = std::get_if<dns_v6>(&data)) return put_raw(*v6);
  if (const auto* name = std::get_if<dns_name>(&data)) return put_name(*name);
  if (const auto* text = std::get_if<std::string>(&data)) return put_text(*text);
  if (const auto* txt = std::get_if<dns_txt>(&data)) {
    for (const std::string& one : txt->strings) put_string(one);
    if (txt->strings.empty()) put_string({});  // a TXT record has at least one string
  } else if (const auto* srv = std::get_if<dns_srv>(&data)) {
    put_u16(srv->priority);
    put_u16(srv->weight);
    put_u16(srv->port);
    put_whole_name(srv->target);  // unicast DNS does not allow compression here (RFC 2782)
  } else if (const auto* nsec = std::get_if<dns_nsec>(&data)) {
    put_whole_name(nsec->next);
    std::array<std::uint8_t, 32> bits{};
    std::size_t size = 0;
    for (const std::uint16_t type : nsec->types) {
      if (type >= 256) continue;
      bits[type / 8] |= static_cast<std::uint8_t>(0x80U >> type % 8);
      size = std::max<std::size_t>(size, type / 8 + 1U);
    }
    if (size == 0) return;
    put_u16(size);  // window 0, and its size
    for (std::size_t i = 0; i < size; ++i) out_.push_back(std::byte{bits[i]});
  }
}

std::vector<std::byte> encode_dns(const dns_message& what, std::size_t size_max) {
  dns_writer out{what, size_max, 0xffff};
  bool fits = true;
  for (const dns_question& q : what.questions) fits = fits && out.add(q);
  for (const dns_record& r : what.answers) fits = fits && out.add(dns_writer::section::answer, r);
  for (const dns_record& r : what.authorities) fits = fits && out.add(dns_writer::section::authority, r);
  for (const dns_record& r : what.additionals) fits = fits && out.add(dns_writer::section::additional, r);
  if (!fits) return {};
  return {out.message().begin(), out.message().end()};
}

std::string canonical_data(const dns_record& what) {
  dns_record alone;
  alone.data = what.data;
  // Only a single name could be compressed, and there is none before it.
  dns_writer out{{}, 0xffff};
  out.add(dns_writer::section::answer, alone);
  constexpr std::size_t before_data = header_size + 11;  // the root as name, type, class, ttl and length
  return std::string{as_text(out.message().subspan(before_data))};
}

}  // namespace artillery
