// A read of a range at one revision, in slices between which writes may be applied.
//
//   RangeScan scan(range);
//   while (!scan.step(history, 512)) { /* leave the gate */ }
//   if (scan.failure() == Failure::none) use(scan.take());
//
// Purity  Same calls, same answers. Memory: pointers to the records found.
#pragma once

#include "coordination/keyspace/history.h"

namespace synod::keyspace {

class RangeScan {
 public:
  explicit RangeScan(Range request) : request_(std::move(request)) {}

  const Range& request() const { return request_; }
  // Visits at most `budget` keys, at least one. True: finished, or failed.
  bool step(const History& history, std::size_t budget);
  Failure failure() const { return failure_; }
  // Sorts and cuts; needs no gate. Once, after the last step.
  OpResult take();

 private:
  void begin(const History& history);
  bool wants(const Record& record) const;
  bool is_full() const;

  Range request_;
  Failure failure_ = Failure::none;
  Revision revision_ = 0;  // 0: not begun
  Bytes next_key_;
  bool tried_count_ = false;
  OpResult result_;
};

}  // namespace synod::keyspace
