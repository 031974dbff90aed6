// Cost of encoding and decoding a message of about 100 bytes. Compares a hand-written cursor (the floor, used for hot
// headers), cereal with our bounded archive (used for bodies), and cereal's own portable archive over a string stream,
// which trusts its input. The arguments are those of Google Benchmark.

#include <benchmark/benchmark.h>

#include <cereal/archives/portable_binary.hpp>
#include <cereal/types/string.hpp>
#include <cereal/types/vector.hpp>
#include <sstream>
#include <stdexcept>

#include "base/codec/archive.hpp"
#include "base/codec/crc32c.hpp"
#include "base/codec/cursor.hpp"
#include "floor_row.hpp"
#include "timed_cases.hpp"

namespace {

using artillery::detail::reader;
using artillery::detail::writer;

struct message {
  std::uint64_t epoch = 7;
  std::uint64_t seq = 123'456;
  std::uint32_t session = 9;
  std::uint32_t request = 77;
  std::string key = "customer/4711/limit";
  std::vector<std::uint8_t> value = std::vector<std::uint8_t>(50, 42);

  template <class Archive>
  void serialize(Archive& archive) {
    archive(epoch, seq, session, request, key, value);
  }
};

void write_by_hand(const message& m, std::vector<std::byte>& out) {
  writer{out}.put(m.epoch).put(m.seq).put(m.session).put(m.request).put_sized(m.key).put_sized(
      std::as_bytes(std::span{m.value}));
}

void encode_by_hand(benchmark::State& state) {
  const message m;
  std::vector<std::byte> out;
  for (auto _ : state) {
    out.clear();
    write_by_hand(m, out);
    benchmark::DoNotOptimize(out.data());
  }
}

void encode_by_our_archive(benchmark::State& state) {
  const message m;
  std::vector<std::byte> out;
  for (auto _ : state) {
    out.clear();
    artillery::detail::encode(m, out);
    benchmark::DoNotOptimize(out.data());
  }
}

void encode_by_portable_binary(benchmark::State& state) {
  const message m;
  for (auto _ : state) {
    std::ostringstream stream;
    cereal::PortableBinaryOutputArchive archive{stream};
    archive(m);
    benchmark::DoNotOptimize(stream.str());
  }
}

void decode_by_hand(benchmark::State& state) {
  std::vector<std::byte> out;
  write_by_hand({}, out);
  for (auto _ : state) {
    reader in{out};
    message m;
    m.epoch = in.take<std::uint64_t>();
    m.seq = in.take<std::uint64_t>();
    m.session = in.take<std::uint32_t>();
    m.request = in.take<std::uint32_t>();
    m.key = artillery::as_text(in.take_sized(1024));
    const auto value = in.take_sized(1024);
    m.value.assign(reinterpret_cast<const std::uint8_t*>(value.data()),
                   reinterpret_cast<const std::uint8_t*>(value.data()) + value.size());
    if (!in.complete()) throw std::runtime_error{"the message was refused"};
    benchmark::DoNotOptimize(m);
  }
}

void decode_by_our_archive(benchmark::State& state) {
  std::vector<std::byte> out;
  artillery::detail::encode(message{}, out);
  for (auto _ : state) {
    auto m = artillery::detail::decode<message>(out);
    if (!m) throw std::runtime_error{"the message was refused"};
    benchmark::DoNotOptimize(m);
  }
}

void decode_by_portable_binary(benchmark::State& state) {
  std::ostringstream out;
  {
    cereal::PortableBinaryOutputArchive archive{out};
    archive(message{});
  }
  const std::string text = out.str();
  for (auto _ : state) {
    std::istringstream stream{text};
    cereal::PortableBinaryInputArchive archive{stream};
    message m;
    archive(m);
    benchmark::DoNotOptimize(m);
  }
}

template <std::size_t Size>
void checksum(benchmark::State& state) {
  const std::vector<std::byte> data(Size, std::byte{7});
  for (auto _ : state) benchmark::DoNotOptimize(artillery::detail::crc32c(data));
}

}  // namespace

int main(int argc, char** argv) {
  const char* const group = "Messages";
  const results::row encoding{group, "CPU time to encode a message of 100 bytes"};
  const results::row decoding{group, "CPU time to decode a message of 100 bytes"};
  const std::vector<bench::timed_case> cases{
      {encode_by_our_archive, encoding},
      {encode_by_hand, bench::floor_row(encoding, "hand-written codec")},
      {encode_by_portable_binary, {group, encoding.measure, "cereal's portable archive"}},
      {decode_by_our_archive, decoding},
      {decode_by_hand, bench::floor_row(decoding, "hand-written codec")},
      {decode_by_portable_binary, {group, decoding.measure, "cereal's portable archive"}},
      {checksum<100>, {group, "CPU time of a checksum of 100 bytes"}},
      {checksum<65'536>, {group, "CPU time of a checksum of 64 KiB"}, benchmark::kMicrosecond}};
  return bench::run_timed_cases(argc, argv, results::start_run("codec"), cases);
}
