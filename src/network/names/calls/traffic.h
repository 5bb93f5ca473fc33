// All pairs of apps that call each other: the last minute of each, and its sums.
//
// Purity  Same calls, same numbers: times are told.
// Memory  A kilobyte for each of pairs_max pairs and their reserve (access/fair_share.h). One that
//         rests for an hour is forgotten.
#pragma once

#include <array>
#include <cstdint>
#include <map>

#include "network/names/calls/tally.h"

namespace synod::names::calls {

inline constexpr std::size_t pairs_max = 50'000;

class Traffic {
 public:
  class Record {
   public:
    const Numbers& total() const { return total_; }
    Numbers lately(Instant now) const;

   private:
    friend class Traffic;
    Numbers total_;
    std::array<Numbers, 6> slots_;  // of ten seconds each, in a ring
    std::int64_t newest_ = 0;       // the number of the slot that was written last
  };

  // From then on everything is told here.
  explicit Traffic(Instant since) : since_(since) {}

  // False: it is one pair too many, and is not counted.
  bool add(const Pair& pair, const Numbers& numbers, Instant now);
  // How far Record::lately() goes back: 50 to 60 seconds, and less in the beginning.
  Duration span(Instant now) const;
  const std::map<Pair, Record>& pairs() const { return pairs_; }

 private:
  void forget_one(Instant now);

  Instant since_;
  std::map<Pair, Record> pairs_;
  std::map<std::string, std::size_t> held_;  // pairs, by namespace
  Pair swept_;                               // the last one that was looked at for its age
};

}  // namespace synod::names::calls
