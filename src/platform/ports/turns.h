// Long work, a little in each turn of a Lane: whatever else is to be done there has its turns
// between. Several such works take turns with one another.
//
// Threads  Confined to its Lane.
// Memory   Keeps what it is given until that is done; destroying it drops the rest.
//          Work may destroy it in its last step.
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

  // `turn_max`: how long other work on the Lane waits, as far as single steps allow.
  explicit Turns(Lane& lane, Duration turn_max = Duration::millis(2))
      : lane_(lane), turn_max_(turn_max) {}

  // Begins at once if nothing else is under way.
  void run(Work some) {
    works_.push_back(std::move(some));
    if (!working_) {
      working_ = true;
      turn();
    }
  }

  // One step, which never begins at once: all that are queued in a turn share its time limit.
  void queue(Task step) {
    works_.push_back([step = std::move(step)]() mutable {
      step();
      return false;
    });
    if (!std::exchange(working_, true)) {
      lane_.after(Duration(), scope_.wrap([this] { turn(); }));
    }
  }

 private:
  void turn() {
    const Instant until = lane_.now() + turn_max_;
    auto set_if_alive = scope_.wrap([](bool& flag) { flag = true; });
    while (!works_.empty()) {
      Work work = std::move(works_.front());
      works_.pop_front();
      bool more = work();
      while (more && lane_.now() < until) {
        more = work();
      }
      bool is_alive = false;
      set_if_alive(is_alive);
      if (!is_alive) {
        return;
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
  Duration turn_max_;
  std::deque<Work> works_;
  bool working_ = false;
  Scope scope_;
};

}  // namespace synod::ports
