// Threads that wait for what the Lanes must not wait for: users looked up in a directory that may
// not answer, forks, children on their way to their program.
//
// Invariants  S1 the threads live as long as the process: what they start may be bound to end with
//                its parent, which the kernel takes to be the thread.
//             S2 one that hangs holds up neither its Lane nor the end of the process.
// Threads     run() from any. The Lanes outlive the Starters.
#pragma once

#include <memory>
#include <mutex>

#include "platform/base/unique_function.h"
#include "platform/ports/lane.h"

namespace synod::machine {

class ThreadLane;

class Starters {
 public:
  // Done on a thread of its own; what it returns is run on the Lane.
  using Work = UniqueFunction<ports::Task()>;

  Starters();
  ~Starters();
  Starters(const Starters&) = delete;
  Starters& operator=(const Starters&) = delete;

  // Begun in the order of the calls, a few at a time.
  void run(ThreadLane& lane, Work work);

 private:
  struct Shared;
  static void serve(const std::shared_ptr<Shared>& shared);
  static void serve_one(Shared& shared);
  static void work(Shared& shared, std::unique_lock<std::mutex>& lock);

  std::shared_ptr<Shared> shared_;  // with threads that may outlive us
};

}  // namespace synod::machine
