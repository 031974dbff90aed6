#include "replication/model/look_up.hpp"

#include <algorithm>
#include <utility>

#include "base/codec/crc32c.hpp"
#include "replication/model/log_window.hpp"
#include "replication/model/model_fields.hpp"
#include "replication/model/object_walk.hpp"
#include "replication/mutant.hpp"

namespace artillery::replication {
namespace {

/// A page ends when the objects that were read for it have this size, even if their values are left out. An engine
/// reads each of them from its disk.
constexpr std::size_t visited_bytes_max = std::size_t{16} << 20U;

/// A cursor is the last key of a page, after a checksum of that key, the chain, the range and the order.
bytes cursor_after(const bytes& key, const query& asked, std::uint32_t chain_tag) {
  std::vector<std::byte> text;
  writer out{text};
  put_range(out, asked.range);
  out.put(asked.page.order() == key_order::descending).put_raw(key.view());
  const std::uint32_t checksum = detail::crc32c(text, chain_tag);
  text.clear();
  out.put(checksum).put_raw(key.view());
  return bytes::copy(text);
}

/// Returns the version at the watermark, and notes whether there is a newer one.
stored at_watermark(const bytes& key, stored newest, const look_up_context& in, looked_up& into) {
  if (!mutant(mutation::scan_ignores_dirty)) into.newest = std::max(into.newest, newest.version.seq);
  if (newest.version.seq <= in.watermark) return newest;
  into.newer.push_back(key);
  return in.objects.fetch_at(key.text(), in.watermark);
}

void add_lifetime(entry& to, const look_up_context& in) {
  if (to.key.size() > expiring_key_size_max) return;
  const duration deadline = in.direct == nullptr ? duration{0} : in.direct->find(to.key.text(), in.watermark).deadline;
  if (deadline != duration{0}) {
    to.expires_in = std::max(deadline - in.chain_time, duration{0});
    return;
  }
  const stored row = in.objects.fetch_at(reserved_key(reserved_kind::terms, to.key.text()).text(), in.watermark);
  const auto terms = row.value && row.version == to.version ? decode_object_terms(*row.value) : std::nullopt;
  if (!terms) return;
  to.session = terms->session;
  if (terms->deadline != duration{0}) to.expires_in = std::max(terms->deadline - in.chain_time, duration{0});
}

void look_up_keys(const query& asked, const look_up_context& in, looked_up& into) {
  std::size_t size = 0;
  into.result.found.objects.reserve(asked.keys.size());
  for (const bytes& key : asked.keys) {
    stored found = at_watermark(key, in.objects.fetch(key.text()), in, into);
    entry& next = into.result.found.objects.emplace_back(entry{key});
    size += key.size() + (found.value ? found.value->size() : 0);
    if (size > in.bytes_max && asked.keys.size() > 1) {
      into.result = {.refusal = errc::too_large};
      return;
    }
    if (!found.value) continue;
    next.value = std::move(found.value);
    next.version = found.version;
    into.result.checksums.push_back(found.checksum);
    if (in.has_lifetimes) add_lifetime(next, in);
  }
}

void look_up_range(const query& asked, const look_up_context& in, looked_up& into) {
  const scan_options& page = asked.page;
  query_result& result = into.result;
  key_range range = asked.range;
  bytes last = page.cursor().slice(sizeof(std::uint32_t));
  if (!page.cursor().empty()) {
    if (last.empty() || !range.contains(last.text()) || cursor_after(last, asked, in.chain_tag) != page.cursor()) {
      result.refusal = errc::invalid_cursor;
      return;
    }
    if (!mutant(mutation::cursor_starts_over)) range = beyond(range, last, page.order());
  }
  const bool lists = asked.what == query::kind::scan;
  constexpr std::size_t usual_page = 128;
  if (lists) result.found.objects.reserve(std::min(page.limit(), usual_page));
  std::size_t size = 0;
  std::size_t visited = 0;
  // One more object shows whether the page is the last one.
  walk(in.objects, range, page.order(), page.limit() + 1, [&](object& each) {
    stored found = at_watermark(each.key, std::move(each.newest), in, into);
    if (!found.value) return true;
    visited += found.value->size();
    if (!page.has_values()) found = {found.version, bytes{}, 0};
    if (lists) size += each.key.size() + found.value->size();
    const bool is_full = size > scan_options::page_bytes_max || visited > visited_bytes_max;
    if (result.count == page.limit() || (is_full && result.count != 0)) {
      result.found.cursor = cursor_after(lists ? result.found.objects.back().key : last, asked, in.chain_tag);
      return false;
    }
    ++result.count;
    if (!lists) {
      last = std::move(each.key);
      return true;
    }
    result.found.objects.push_back({std::move(each.key), std::move(found.value), found.version});
    result.checksums.push_back(found.checksum);
    return true;
  });
}

}  // namespace

looked_up look_up(const query& asked, const look_up_context& in) {
  looked_up found;
  if (asked.what == query::kind::objects) {
    look_up_keys(asked, in, found);
  } else if (asked.what == query::kind::log_window) {
    look_up_window(asked.of_log, in, found);
  } else {
    look_up_range(asked, in, found);
  }
  return found;
}

}  // namespace artillery::replication
