// The tasks of a framework that have not ended, and their agents.
//
// A master cannot report the loss of a task that it does not know: one whose agent never registered
// with it. Mesos leaves it to the framework to reconcile, which Spark does not, so the driver asks.
// All messages are protobuf, as bytes.
#pragma once

#include <map>
#include <optional>

#include "platform/base/bytes.h"

namespace synod::jvm {

class LiveTasks {
 public:
  void launch(ByteView task_info);
  // Whether the framework is to get it: of the answers to question() it gets only the losses.
  bool take_update(ByteView status);
  // A Call.Reconcile for the tasks on that agent, or for all. Empty if there are none.
  Bytes question(std::optional<ByteView> agent);
  // The framework reconciles by itself, and its answers look like ours.
  void show_all_answers();
  // That Call.Kill with the task's agent. The master repeats it if it does not know the task, and
  // Spark throws on an update without one.
  Bytes with_agent(ByteView kill) const;

 private:
  struct Task {
    Bytes agent;
    bool is_asked_about = false;
  };
  std::map<Bytes, Task> tasks_;  // by TaskID
};

}  // namespace synod::jvm
