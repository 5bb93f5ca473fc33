// A driver's front: what a program calls from any of its threads, and the one thread on which all
// the rest happens: the connection, and the callbacks, one after the other.
//
// Calls of the program are queued to that thread and answer at once. So what a callback calls goes
// out after the callback has returned.
//
// Source      Mesos 1.11, src/sched/sched.cpp and src/exec/exec.cpp.
// Invariants  D1 calls while the status is not RUNNING do nothing and answer the status.
//             D2 what comes after stop() or abort() is told to nobody.
// Threads     start(), stop(), abort(), join(), submit() and destruction: any. The Session and its
//             callbacks: the driver's own.
#pragma once

#include <condition_variable>
#include <functional>
#include <memory>
#include <mutex>
#include <string>

#include "orchestration/jvm/listener.h"
#include "platform/base/instant.h"
#include "platform/ports/lane.h"
#include "platform/ports/network.h"

namespace synod::jvm {

// With the numbers of Protos.Status.
enum class DriverStatus { not_started = 1, running = 2, aborted = 3, stopped = 4 };

// Programs often end right behind stop(). Their last words get this long.
inline constexpr Duration farewell_max = Duration::seconds(2);

class Driver;

// What a driver does on its thread.
class Session {
 public:
  virtual ~Session() = default;
  virtual void start() = 0;
  // Says what is still to be said, and goodbye for ever if `for_good`; then closes the connection.
  // May be called again. `ended` is called once, in a few seconds at most.
  virtual void end(bool for_good, std::function<void()> ended) = 0;
};

// What surrounds the work of a driver's thread: Java wants to know it.
struct ThreadFrame {
  std::function<void()> begin = [] {};
  std::function<void()> end = [] {};
};

class Driver {
 public:
  using MakeSession =
      std::function<std::unique_ptr<Session>(ports::Lane&, ports::Network&, Driver&)>;

  Driver(std::unique_ptr<Listener> listener, ThreadFrame frame);
  // Ends the connection without a word, as the end of the process would.
  ~Driver();
  Driver(const Driver&) = delete;
  Driver& operator=(const Driver&) = delete;

  DriverStatus start(MakeSession make);
  // It cannot start: ABORTED, and the program hears `error`.
  DriverStatus refuse(const std::string& why);
  DriverStatus stop(bool for_good);
  DriverStatus abort();
  // Waits until stop() or abort() is done.
  DriverStatus join();
  DriverStatus status() const;
  // Runs `work` on the driver's thread if the driver is running.
  DriverStatus submit(std::function<void(Session&)> work);

  // For the Session. A callback that throws aborts the driver; false then.
  bool is_running() const { return status() == DriverStatus::running; }
  bool hear(const char* method, const std::vector<Argument>& arguments);
  // Aborts first, then tells `error`.
  void fail(const std::string& why);

 private:
  class Thread;

  void launch_thread();
  void end_session(bool for_good);

  const std::unique_ptr<Listener> listener_;
  const ThreadFrame frame_;
  mutable std::mutex mutex_;
  std::condition_variable ended_changed_;
  DriverStatus status_ = DriverStatus::not_started;  // guarded by mutex_
  bool ended_ = false;                               // guarded by mutex_
  std::unique_ptr<Thread> thread_;                   // set once, by start() or refuse()
  std::unique_ptr<Session> session_;                 // on the thread
};

}  // namespace synod::jvm
