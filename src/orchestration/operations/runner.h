// The one loop of stored operations. In each round of a subject it observes, decides, stores, locks
// and acts. A round follows each write, each end of an action and each grant of locks.
//
// Invariants  R1 No round or action begins while a write of its subject is under way.
//             R2 An action begins only if its locks were held before the observation.
//             R3 A lock is released only after the record that no longer needs it is durable.
//             R4 Nothing is decided or begun while the leadership is in doubt.
// Threads     Confined to its Lane.
// Memory      Borrows the controller and the stores. Destroying it cancels everything.
#pragma once

#include <functional>
#include <map>
#include <string>
#include <vector>

#include "orchestration/operations/controller.h"
#include "orchestration/operations/lock_table.h"
#include "platform/base/planted.h"

namespace synod::operations {

// What the runners of one process share.
struct Host {
  ports::Lane& lane;
  VersionedStore& locks;
  std::function<bool()> leads;  // confirmed at this moment
  PlantedBug planted = PlantedBug::none;
};

class Runner {
 public:
  // `name` marks the controller's locks, and so never changes.
  Runner(Host host, std::string name, Controller& controller);

  // Resumes these subjects, and releases the locks of all others. Before any other call.
  void lead(Store& store, const std::vector<std::string>& subjects);
  // For a request that begins, changes or cancels an operation. The round under way is void.
  void store(const std::string& subject, Write write, std::function<void()> stored = {});
  // A round begins after this call, if the subject exists.
  void wake(const std::string& subject);

  // "waiting for the removal of a2"; empty unless the operation waits for a lock.
  std::string lock_wait(const std::string& operation) const { return locks_.wait_of(operation); }

 private:
  struct Attempt {
    Outcome outcome;
    bool is_running = false;
    bool is_blocking = false;
    Instant first_failed_at;
    Instant not_before;
    Backoff backoff{Duration::millis(200), Duration::seconds(1)};
    ports::Scope scope;
  };
  struct Subject {
    std::string name;
    int writes = 0;  // under way
    bool is_observing = false;
    bool is_void = false;   // a request has changed the record during the round
    bool is_woken = false;  // since the round began
    std::optional<ports::TimerId> timer;
    std::optional<ports::TimerId> deadline;
    Backoff backoff{Duration::millis(100), Duration::seconds(1)};
    Progress progress;
    std::map<std::string, Attempt> attempts;
    ports::Scope round;
    ports::Scope scope;
  };

  Subject& add(const std::string& name);
  void schedule(Subject& subject, Duration delay);
  void retry(Subject& subject);
  void cancel(std::optional<ports::TimerId>& timer) const;
  void begin_round(Subject& subject);
  void time_out(Subject& subject);
  void decide(Subject& subject);
  void write(Subject& subject, Write write, std::function<void()> then);
  void carry_out(Subject& subject, const Decision& decision);
  void start(Subject& subject, const Action& action);

  const Host host_;
  Controller& controller_;
  Store* store_ = nullptr;
  LockTable locks_;
  std::map<std::string, Subject> subjects_;
};

}  // namespace synod::operations
