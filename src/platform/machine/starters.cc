#include "platform/machine/starters.h"

#include <pthread.h>

#include <algorithm>
#include <chrono>
#include <condition_variable>
#include <deque>
#include <mutex>
#include <system_error>
#include <thread>

#include "platform/machine/lane.h"

namespace synod::machine {

namespace {

// They sleep most of the time: their number bounds how many may hang before nothing starts any
// more.
constexpr unsigned starters_min = 4;
constexpr unsigned starters_max = 32;
// Of the end of the process, for those that are busy.
constexpr std::chrono::milliseconds end_patience(500);

struct Job {
  ThreadLane* lane;
  Starters::Work work;
};

}  // namespace

struct Starters::Shared {
  const std::size_t threads_max =
      std::clamp(2 * std::thread::hardware_concurrency(), starters_min, starters_max);
  std::mutex mutex;
  std::condition_variable changed;
  // All below guarded by mutex.
  std::deque<Job> jobs;
  std::size_t threads = 0;
  std::size_t idle = 0;
  bool ends = false;
};

Starters::Starters() : shared_(std::make_shared<Shared>()) {}

Starters::~Starters() {
  std::unique_lock lock(shared_->mutex);
  shared_->ends = true;
  shared_->jobs.clear();
  shared_->changed.notify_all();
  shared_->changed.wait_for(lock, end_patience, [this] { return shared_->threads == 0; });
}

void Starters::run(ThreadLane& lane, Work work) {
  bool more = false;
  {
    const std::lock_guard lock(shared_->mutex);
    shared_->jobs.push_back({&lane, std::move(work)});
    more = shared_->jobs.size() > shared_->idle && shared_->threads < shared_->threads_max;
    shared_->threads += more ? 1 : 0;
  }
  if (!more) {
    shared_->changed.notify_one();
    return;
  }
  try {
    std::thread([shared = shared_] { serve(shared); }).detach();
  } catch (const std::system_error&) {  // as many threads as there may be
    serve_one(*shared_);
  }
}

// Here and now: there may be nobody else to do it.
void Starters::serve_one(Shared& shared) {
  std::unique_lock lock(shared.mutex);
  --shared.threads;
  if (!shared.jobs.empty()) {
    work(shared, lock);
  }
}

// Precondition: there is a job, and the lock is held.
void Starters::work(Shared& shared, std::unique_lock<std::mutex>& lock) {
  Job job = std::move(shared.jobs.front());
  shared.jobs.pop_front();
  lock.unlock();
  ports::Task answer = job.work();
  job.work = Work();
  lock.lock();
  if (!shared.ends) {
    job.lane->post(std::move(answer));  // under the lock: the Lane is still there
  }
}

void Starters::serve(const std::shared_ptr<Shared>& shared) {
  ::pthread_setname_np(::pthread_self(), "starter");
  std::unique_lock lock(shared->mutex);
  while (!shared->ends) {
    if (shared->jobs.empty()) {
      ++shared->idle;
      shared->changed.wait(lock);
      --shared->idle;
    } else {
      work(*shared, lock);
    }
  }
  --shared->threads;
  shared->changed.notify_all();
}

}  // namespace synod::machine
