#pragma once

#include <cstdint>
#include <map>
#include <utility>
#include <vector>

#include "artillery/sim.hpp"
#include "base/random.hpp"
#include "replication/views/view_authority.hpp"
#include "sim/protocols/simulated_authority.hpp"

namespace artillery::sim {

/// Delays and failures of an authority.
struct authority_manners {
  duration delay_max = std::chrono::milliseconds{2};  ///< for each direction
  std::uint32_t lost = 0;                             ///< lost questions or answers, in thousandths
  std::uint32_t unknown = 0;                          ///< unreported outcomes of compare-and-swaps, likewise
  bool fences = true;                                 ///< a read voids what the same process proposed before
  bool tells_quiet = true;                            ///< lets gates end early
};

/// An ideal authority: one register that every host can reach, with delays, and with lost questions and answers. Its
/// implementation is not simulated.
class plain_authority final : public simulated_authority {
public:
  plain_authority(world& in, replication::view genesis, const authority_manners& manners, std::uint64_t seed,
                  deliver answer);

  void ask(const asker& who, const replication::authority_question& question) override;
  /// Replaces this chain by another one that begins with `first`.
  void force(const replication::view& first) { begin_again(first); }
  void cut_off(std::size_t index) override { away_.push_back(index); }
  void mend() override { away_.clear(); }
  void calm() override { manners_ = {.delay_max = std::chrono::milliseconds{1}, .fences = manners_.fences}; }

private:
  [[nodiscard]] bool is_lost(std::size_t from);
  [[nodiscard]] duration delay();
  void decide(const asker& who, const replication::authority_question& question);
  void reply(const asker& who, replication::authority_answer answer);
  [[nodiscard]] replication::authority_answer answer_to(const asker& who, const replication::authority_read& read);
  [[nodiscard]] replication::authority_answer answer_to(const asker& who, const replication::authority_cas& cas);
  [[nodiscard]] replication::authority_answer answer_to(const asker& who, const replication::authority_renew& renewal);
  [[nodiscard]] replication::authority_answer answer_to(const asker& who, const replication::authority_quiet& quiet);

  world& world_;
  authority_manners manners_;
  detail::random random_;
  deliver answer_;
  std::map<std::pair<replication::replica_id, std::uint64_t>, time_point> last_yes_;  // by replica and epoch
  std::map<std::uint64_t, replication::question_id> fenced_up_to_;                    // by process
  std::vector<std::size_t> away_;
};

}  // namespace artillery::sim
