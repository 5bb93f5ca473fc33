// What callers were answered while a new version has a share of the calls, and what that says of
// it. It is judged beside the former one: where both fail, the fault lies elsewhere.
//
// Source  The test of two proportions with a pooled variance, at three standard deviations: it is
//         made again with each report, and must be wrong seldom all the same.
// Purity  Pure. Shares are millionths.
#pragma once

#include <cstdint>
#include <optional>
#include <string>

#include "platform/base/instant.h"

namespace synod::services::core {

struct Answers {
  std::uint64_t count = 0;
  std::uint64_t failed = 0;
  std::uint64_t timed = 0;  // those whose time is known, and the sum of it
  std::uint64_t micros = 0;

  Answers& operator+=(const Answers& other);
};

class CanaryAnswers {
 public:
  void hear(bool is_next, const Answers& answers, Instant now);

  const Answers& next() const { return whole_.next; }
  const Answers& former() const { return whole_.former; }

  // Why the new version cannot stay, beyond chance: in all of the trial, or of late. `percent_max`:
  // by so many points its share of failed calls may lie above that of the former one.
  std::optional<std::string> surely_fails(std::uint32_t percent_max) const;
  // The same as far as anybody knows, though it may be chance.
  std::optional<std::string> seems_to_fail(std::uint32_t percent_max) const;
  // Why its mean latency is too high: above `factor_milli` thousandths of the former version's.
  // 0: latency is not compared.
  std::optional<std::string> is_too_slow(std::uint32_t factor_milli) const;
  // False while the former version has requests, and the new one too few to show that it works.
  bool has_evidence(std::uint32_t percent_max, std::uint32_t factor_milli) const;

 private:
  struct Both {
    Answers next;
    Answers former;
  };

  Both whole_;
  // Hours of good answers must not hide a minute of bad ones.
  Both lately_;
  Instant lately_since_;
};

}  // namespace synod::services::core
