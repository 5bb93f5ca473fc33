// Decides whether a command that has exited starts again in place (mesos/local_restart.h).
//
// Invariant  Only directly after the agent has said that no master answers. In every other case,
//            silence included, the end is reported and the scheduler decides.
// Threads    Confined to its Lane.
#pragma once

#include <functional>
#include <string_view>

#include "orchestration/mesos/local_restart.h"
#include "platform/ports/lane.h"
#include "platform/ports/scope.h"

namespace synod::executor {

class Restarter {
 public:
  struct Handler {
    std::function<bool()> ask;             // the agent; false if it is away
    std::function<bool()> kill_leftovers;  // false once there are none
    std::function<void()> restart;
    std::function<void()> report;
  };

  explicit Restarter(ports::Lane& lane) : lane_(lane), started_at_(lane.now()) {}

  // Calls either `restart` or `report`, perhaps at once.
  void on_exit(const mesos::LocalRestart& policy, Handler handler);
  void on_message(std::string_view data);
  // Reports the end now, if that is still undecided.
  void give_up();
  int restarts() const { return restarts_; }

 private:
  void ask();

  ports::Lane& lane_;
  Handler handler_;  // empty while the command runs
  Instant started_at_;
  Instant not_before_;
  int exits_in_a_row_ = 0;
  int restarts_ = 0;
  ports::Scope timeout_;
};

}  // namespace synod::executor
