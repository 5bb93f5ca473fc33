#include "orchestration/services/core/canary_answers.h"

namespace synod::services::core {
namespace {

constexpr std::int64_t million = 1'000'000;
constexpr Duration lately_max = Duration::seconds(60);
// Fewer say nothing, however few calls there were.
constexpr std::uint64_t failures_to_doubt = 3;
constexpr std::uint64_t failures_to_be_sure = 5;
constexpr std::uint64_t timed_requests_min = 5;
// Twice as slow means nothing where both take a millisecond.
constexpr std::uint64_t latency_noise_micros = 5000;

std::int64_t millionths(std::uint64_t part, std::uint64_t whole) {
  while (whole > UINT32_MAX) {
    part /= 2;
    whole /= 2;
  }
  return whole == 0 ? 0 : static_cast<std::int64_t>(part * million / whole);
}

// By how much the new version fails more often than it may.
std::int64_t excess_of(const Answers& next, const Answers& former, std::uint32_t percent_max) {
  return millionths(next.failed, next.count) - millionths(former.failed, former.count) -
         percent_max * (million / 100);
}

bool is_beyond_chance(const Answers& next, const Answers& former, std::uint32_t percent_max) {
  const std::int64_t excess = excess_of(next, former, percent_max);
  if (excess <= 0 || next.failed < failures_to_be_sure) {
    return false;
  }
  const std::int64_t pooled = millionths(next.failed + former.failed, next.count + former.count);
  const auto spread = static_cast<std::uint64_t>(pooled * (million - pooled));
  const std::uint64_t variance =
      spread / next.count + (former.count == 0 ? 0 : spread / former.count);
  return static_cast<std::uint64_t>(excess * excess) > 9 * variance;
}

std::string answers_in_words(const Answers& next, const Answers& former) {
  const std::string own =
      std::to_string(next.failed) + " of its " + std::to_string(next.count) + " requests failed";
  return former.count == 0 ? own
                           : own + ", and " + std::to_string(former.failed) + " of " +
                                 std::to_string(former.count) + " of the old version";
}

}  // namespace

Answers& Answers::operator+=(const Answers& other) {
  count += other.count;
  failed += other.failed;
  timed += other.timed;
  micros += other.micros;
  return *this;
}

void CanaryAnswers::hear(bool is_next, const Answers& answers, Instant now) {
  if (now - lately_since_ >= lately_max) {
    lately_ = {};
    lately_since_ = now;
  }
  for (Both* both : {&whole_, &lately_}) {
    (is_next ? both->next : both->former) += answers;
  }
}

std::optional<std::string> CanaryAnswers::surely_fails(std::uint32_t percent_max) const {
  if (is_beyond_chance(whole_.next, whole_.former, percent_max)) {
    return answers_in_words(whole_.next, whole_.former);
  }
  // Just after its beginning the former version may not have been heard of yet.
  const Answers& beside = lately_.former.count == 0 ? whole_.former : lately_.former;
  if (is_beyond_chance(lately_.next, beside, percent_max)) {
    return "within a minute " + answers_in_words(lately_.next, beside);
  }
  return std::nullopt;
}

std::optional<std::string> CanaryAnswers::seems_to_fail(std::uint32_t percent_max) const {
  const bool seems = whole_.next.failed >= failures_to_doubt &&
                     excess_of(whole_.next, whole_.former, percent_max) > 0;
  return seems ? std::optional(answers_in_words(whole_.next, whole_.former)) : std::nullopt;
}

std::optional<std::string> CanaryAnswers::is_too_slow(std::uint32_t factor_milli) const {
  if (factor_milli == 0 || next().timed < timed_requests_min || former().timed == 0) {
    return std::nullopt;
  }
  const std::uint64_t mean = next().micros / next().timed;
  const std::uint64_t former_mean = former().micros / former().timed;
  if (mean <= former_mean + latency_noise_micros || mean * 1000 <= former_mean * factor_milli) {
    return std::nullopt;
  }
  return "its mean latency is " + std::to_string(mean / 1000) + " ms, against " +
         std::to_string(former_mean / 1000) + " ms for the old version";
}

bool CanaryAnswers::has_evidence(std::uint32_t percent_max, std::uint32_t factor_milli) const {
  if (former().count == 0) {
    return true;  // there is no traffic to wait for
  }
  const bool only_failed =
      next().failed == next().count && excess_of(next(), former(), percent_max) > 0;
  const bool lacks_times =
      factor_milli != 0 && former().timed != 0 && next().timed < timed_requests_min;
  return next().count != 0 && !only_failed && !lacks_times;
}

}  // namespace synod::services::core
