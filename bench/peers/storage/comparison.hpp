#pragma once

#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "measurement.hpp"

namespace peers::storage {

/// The results of one load. The products were measured in turn.
struct trial {
  std::string load = {};
  std::vector<side> sides = {};
  double other_programs = 0;  ///< share of one processor that they used meanwhile

  /// Returns a figure of the side with this name, for each round; nothing if there is no such side.
  [[nodiscard]] std::vector<double> samples(const std::string& name,
                                            double measurement::* figure = &measurement::per_second) const;
  /// Returns the name of the side with the higher rate.
  [[nodiscard]] std::string faster(const std::string& one, const std::string& other) const;
};

/// What artillery must reach. A target has `least`, `most` or both, or else `of_floor`.
struct target {
  std::optional<double> least = {};     ///< for the ratio of ours to theirs
  std::optional<double> most = {};      ///< likewise
  std::optional<double> of_floor = {};  ///< least ratio of ours to the floor
  bool in_every_round = false;          ///< otherwise the median of the rounds counts

  [[nodiscard]] bool is_set() const noexcept { return least || most || of_floor; }
  [[nodiscard]] bool allows(double ratio) const noexcept {
    return (!least || ratio >= *least) && (!most || ratio <= *most);
  }
};

/// A figure of artillery beside another one of the same run. Ratios are formed within each round.
struct comparison {
  std::string measure;
  std::string unit;
  std::vector<double> our_samples;  ///< one for each round
  std::string beside;
  std::vector<double> their_samples;  ///< likewise, or one constant
  target wanted = {};
  trial source = {};
  std::vector<double> floor_samples = {};  ///< if there is a floor

  [[nodiscard]] double ours() const { return percentile(our_samples, 0.5); }
  [[nodiscard]] double theirs() const { return percentile(their_samples, 0.5); }
  [[nodiscard]] double floor() const { return percentile(floor_samples, 0.5); }

  /// Ours to theirs, in each round.
  [[nodiscard]] std::vector<double> ratios() const;
  [[nodiscard]] double ratio() const { return percentile(ratios(), 0.5); }
  [[nodiscard]] std::pair<double, double> ratio_range() const;
  /// The ratio that the floor reaches in our place; 0 if there is none.
  [[nodiscard]] double floor_ratio() const;
  /// How near we are to the floor: 1 is as good, and less is worse. 0 if there is none.
  [[nodiscard]] double share_of_floor() const;

  /// Whether the floor misses the target, too. It is then enough to reach 0.9 of the floor.
  [[nodiscard]] bool is_given_up() const;
  /// The share of the floor that we must reach, if the target is one or has become one.
  [[nodiscard]] std::optional<double> wanted_of_floor() const;
  /// How much of the target that counts each round reaches: 1 is exactly enough. Needs a target.
  [[nodiscard]] std::vector<double> attainments() const;
  /// The one of them that decides.
  [[nodiscard]] double attainment() const;
  [[nodiscard]] bool met() const { return !wanted.is_set() || attainment() >= 1; }

private:
  [[nodiscard]] std::vector<double> shares_of_floor() const;
  [[nodiscard]] std::vector<double> attainments_of_ratio() const;
  [[nodiscard]] double deciding(const std::vector<double>& attained) const;
};

/// Adds a row, and if `of_other` is not empty, also one that compares our figures with these of the other build.
void add_row(std::vector<comparison>& to, const comparison& row, const std::vector<double>& of_other = {});

}  // namespace peers::storage
