#include "coordination/paxos/ballot_timeout.h"

#include <fmt/format.h>

#include <algorithm>
#include <cstdint>

namespace synod::paxos {
namespace {

// The candidate's promise, then a voter's, each behind a flush that was already in progress.
constexpr std::int64_t flushes_per_prepare = 2;
constexpr std::int64_t flushes_per_election = 2 * flushes_per_prepare;
constexpr std::int64_t backoff_factor_min = 8;

Duration backoff_limit(const Options& options) {
  return std::max(options.ballot_timeout_max, options.election_timeout * backoff_factor_min);
}

}  // namespace

void BallotTimeout::on_ballot(Instant now, const Options& options) {
  if (!first_ballot_at_.has_value()) {
    first_ballot_at_ = now;
    backoff_ = options.election_timeout;
    return;
  }
  backoff_ =
      std::clamp(now - *first_ballot_at_, backoff_, std::min(backoff_ * 2, backoff_limit(options)));
}

Duration BallotTimeout::current(const Options& options) const {
  if (!first_ballot_at_.has_value() || options.planted == PlantedBug::election_timeout_fixed) {
    return options.election_timeout;
  }
  // A hung disk must not make this server wait for minutes after it has recovered.
  return backoff_ + std::min(flush_ * flushes_per_election, backoff_limit(options));
}

Duration BallotTimeout::rival_pause(const Options& options) const {
  return std::min(flush_ * flushes_per_prepare, backoff_limit(options));
}

std::string BallotTimeout::describe_expiry(const Options& options) const {
  std::string text = "no quorum of promises, or no history, in time";
  if (flush_ * flushes_per_election >= options.election_timeout) {
    text += fmt::format(" ({} ms); the local disk is slow: its last flush took {} ms",
                        current(options).millis(), flush_.millis());
  }
  return text;
}

}  // namespace synod::paxos
