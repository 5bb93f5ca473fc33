// Long work, a little in each turn of a Lane: whatever else is to be done there has its turns
// between. Several such works take turns with one another.
//
// Threads  Confined to its Lane.
// Memory   Keeps what it is given until that is done; destroying it drops the rest.
#pragma once

#include <deque>
#include <utility>

#include "platform/ports/lane.h"
#include "platform/ports/scope.h"

namespace synod::ports {

class Turns {
 public:
  // `some()` does a little, and returns whether there is more to do.
  using Work = UniqueFunction<bool()>;

  explicit Turns(Lane& lane) : lane_(lane) {}

  // Begins at once if nothing else is under way.
  void run(Work some) {
    works_.push_back(std::move(some));
    if (!working_) {
      working_ = true;
      turn();
    }
  }

 private:
  // So long the others wait, as far as single steps allow.
  static constexpr Duration turn_max = Duration::millis(2);

  void turn() {
    const Instant until = lane_.now() + turn_max;
    while (!works_.empty()) {
      Work work = std::move(works_.front());
      works_.pop_front();
      bool more = work();
      while (more && lane_.now() < until) {
        more = work();
      }
      if (more) {
        works_.push_back(std::move(work));
      }
      if (lane_.now() >= until) {
        break;
      }
    }
    working_ = !works_.empty();
    if (working_) {
      lane_.after(Duration(), scope_.wrap([this] { turn(); }));
    }
  }

  Lane& lane_;
  std::deque<Work> works_;
  bool working_ = false;
  Scope scope_;
};

}  // namespace synod::ports
