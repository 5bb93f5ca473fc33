#include "platform/ports/outbox.h"

#include <gtest/gtest.h>

#include <vector>

#include "platform/base/check.h"

namespace synod::ports {
namespace {

// Takes so many tasks at a time; timers run when told.
class NarrowLane final : public Lane {
 public:
  explicit NarrowLane(std::size_t room) : room_(room) {}

  bool try_post(Task task) override {
    if (posted_.size() == room_) {
      return false;
    }
    posted_.push_back(std::move(task));
    return true;
  }
  TimerId after(Duration, Task task) override {
    timers_.push_back(std::move(task));
    return TimerId(timers_.size());
  }
  void cancel(TimerId) override {}
  Instant now() const override { return Instant(); }
  WallTime wall() const override { return {}; }
  Log& log() override { SYNOD_UNREACHABLE("nobody logs here"); }
  Entropy& entropy() override { SYNOD_UNREACHABLE("nothing is drawn here"); }

  void run_posted() { run(posted_); }
  void run_timers() { run(timers_); }
  std::size_t timers() const { return timers_.size(); }

 private:
  static void run(std::vector<Task>& tasks) {
    for (Task& task : std::exchange(tasks, {})) {
      task();
    }
  }

  std::size_t room_;
  std::vector<Task> posted_;
  std::vector<Task> timers_;
};

TEST(Outbox, WhatFindsNoRoomComesLaterInOrderAndWhole) {
  NarrowLane here(0);
  NarrowLane there(2);
  std::vector<std::string> heard;
  Outbox<std::string> outbox(here, Sender<std::string>(there, [&heard](std::string message) {
                               heard.push_back(std::move(message));
                             }));
  std::vector<std::string> said;
  for (char c = 'a'; c < 'f'; ++c) {
    said.emplace_back(100, c);
    outbox.send(said.back());
  }
  EXPECT_EQ(here.timers(), 1U);
  for (int turn = 0; turn < 3; ++turn) {
    there.run_posted();
    here.run_timers();
  }
  EXPECT_EQ(heard, said);
  EXPECT_EQ(here.timers(), 0U);
}

}  // namespace
}  // namespace synod::ports
