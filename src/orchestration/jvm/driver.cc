#include "orchestration/jvm/driver.h"

#include <pthread.h>

#include <cstdlib>
#include <thread>

#include "orchestration/jvm/process.h"
#include "platform/machine/lane.h"

namespace synod::jvm {
namespace {

// How many drivers still say theirs. Never destroyed: threads go on while the process ends.
struct Farewells {
  std::mutex mutex;
  std::condition_variable changed;
  int under_way = 0;  // guarded by mutex
};

Farewells& farewells() {
  static auto* const all = new Farewells;
  return *all;
}

void wait_for_farewells() {
  std::unique_lock lock(farewells().mutex);
  farewells().changed.wait_for(lock, std::chrono::nanoseconds(farewell_max.nanos()),
                               [] { return farewells().under_way == 0; });
}

class Farewell {
 public:
  Farewell() {
    static const int registered = std::atexit(wait_for_farewells);
    static_cast<void>(registered);
    const std::lock_guard lock(farewells().mutex);
    ++farewells().under_way;
  }
  ~Farewell() {
    const std::lock_guard lock(farewells().mutex);
    --farewells().under_way;
    farewells().changed.notify_all();
  }
  Farewell(const Farewell&) = delete;
  Farewell& operator=(const Farewell&) = delete;
};

}  // namespace

class Driver::Thread {
 public:
  explicit Thread(const ThreadFrame& frame)
      : lane_("mesos-driver", process_log()), thread_([this, frame] {
          ::pthread_setname_np(::pthread_self(), "mesos-driver");
          frame.begin();
          lane_.run();
          frame.end();
        }) {}
  ~Thread() {
    lane_.stop();
    thread_.join();
  }

  machine::ThreadLane& lane() { return lane_; }

 private:
  machine::ThreadLane lane_;
  std::thread thread_;
};

Driver::Driver(std::unique_ptr<Listener> listener, ThreadFrame frame)
    : listener_(std::move(listener)), frame_(std::move(frame)) {}

Driver::~Driver() {
  if (thread_ != nullptr) {
    abort();
    std::mutex mutex;
    std::condition_variable changed;
    bool gone = false;
    thread_->lane().post([&] {
      session_.reset();
      const std::lock_guard lock(mutex);
      gone = true;
      changed.notify_one();
    });
    std::unique_lock lock(mutex);
    changed.wait(lock, [&] { return gone; });
  }
}

// With the lock.
void Driver::launch_thread() { thread_ = std::make_unique<Thread>(frame_); }

DriverStatus Driver::start(MakeSession make) {
  const std::lock_guard lock(mutex_);
  if (status_ != DriverStatus::not_started) {
    return status_;
  }
  launch_thread();
  status_ = DriverStatus::running;
  thread_->lane().post([this, make = std::move(make)] {
    session_ = make(thread_->lane(), process_network(), *this);
    session_->start();
  });
  return status_;
}

DriverStatus Driver::refuse(const std::string& why) {
  const std::lock_guard lock(mutex_);
  if (status_ != DriverStatus::not_started) {
    return status_;
  }
  launch_thread();
  status_ = DriverStatus::aborted;
  ended_ = true;
  thread_->lane().post([this, why] { listener_->hear("error", {Text{why}}); });
  return status_;
}

// With the lock. What join() waits for comes when the session has said all.
void Driver::end_session(bool for_good) {
  auto farewell = std::make_shared<Farewell>();
  thread_->lane().post([this, for_good, farewell = std::move(farewell)] {
    const auto ended = [this, farewell] {
      const std::lock_guard lock(mutex_);
      ended_ = true;
      ended_changed_.notify_all();
    };
    if (session_ == nullptr) {
      ended();
    } else {
      session_->end(for_good, ended);
    }
  });
}

DriverStatus Driver::stop(bool for_good) {
  const std::lock_guard lock(mutex_);
  if (status_ != DriverStatus::running && status_ != DriverStatus::aborted) {
    return status_;
  }
  end_session(for_good);
  // The first stop() after an abort still tells of that.
  return std::exchange(status_, DriverStatus::stopped) == DriverStatus::aborted
             ? DriverStatus::aborted
             : DriverStatus::stopped;
}

DriverStatus Driver::abort() {
  const std::lock_guard lock(mutex_);
  if (status_ == DriverStatus::running) {
    status_ = DriverStatus::aborted;
    end_session(false);
  }
  return status_;
}

DriverStatus Driver::join() {
  std::unique_lock lock(mutex_);
  if (status_ != DriverStatus::not_started) {
    ended_changed_.wait(lock, [this] { return ended_; });
  }
  return status_;
}

DriverStatus Driver::status() const {
  const std::lock_guard lock(mutex_);
  return status_;
}

DriverStatus Driver::submit(std::function<void(Session&)> work) {
  const std::lock_guard lock(mutex_);
  if (status_ == DriverStatus::running) {
    thread_->lane().post([this, work = std::move(work)] {
      if (session_ != nullptr) {
        work(*session_);
      }
    });
  }
  return status_;
}

bool Driver::hear(const char* method, const std::vector<Argument>& arguments) {
  if (!is_running()) {
    return false;
  }
  if (!listener_->hear(method, arguments)) {
    process_log().error("driver", "{} of the program threw an exception: the driver aborts",
                        method);
    abort();
    return false;
  }
  return true;
}

void Driver::fail(const std::string& why) {
  if (is_running()) {
    abort();
    listener_->hear("error", {Text{why}});
  }
}

}  // namespace synod::jvm
