// Commands that run to their end, one after the other, before a task's own starts.
//
// Invariants  I1 `done` is called once, on a later turn, when no step runs any more and all that
//                the steps printed is in the task's files.
// Threads     Confined to its Lane.
#pragma once

#include <functional>
#include <memory>
#include <string>
#include <vector>

#include "orchestration/executor/output.h"
#include "platform/ports/lane.h"
#include "platform/ports/processes.h"
#include "platform/ports/scope.h"

namespace synod::executor {

class InitSteps {
 public:
  struct Step {
    std::string label;  // begins a sentence: "Init step migrate"
    ports::ProcessSpec process;
    Duration timeout;
    std::function<void()> started = {};
    // Runs next, also after a failure or a stop.
    std::function<Step(bool has_succeeded)> cleanup = {};
  };
  // Signals the step whose process this is, with all that it started.
  using Signal = std::function<void(ports::ProcessId process, int number)>;
  // `failure` is empty if all have succeeded.
  using Done = std::function<void(const std::string& failure, const ports::ExitStatus& status)>;

  InitSteps(std::vector<Step> steps, Output& output, ports::Lane& lane, ports::Processes& processes,
            Signal signal, Done done);
  ~InitSteps();
  InitSteps(const InitSteps&) = delete;
  InitSteps& operator=(const InitSteps&) = delete;

  // SIGTERM now and SIGKILL after `grace`; no further step starts, except its cleanup.
  void stop(Duration grace);

 private:
  void run_next();
  void on_exit(const ports::ExitStatus& status);

  std::vector<Step> steps_;
  Output& output_;
  ports::Lane& lane_;
  ports::Processes& processes_;
  Signal signal_;
  Done done_;
  std::size_t current_ = 0;
  std::unique_ptr<ports::Child> child_;  // while a step runs
  std::unique_ptr<ports::ProcessWatch> watch_;
  ports::TimerId timeout_timer_;
  std::size_t required_ = 0;  // so many steps run in any case
  std::string failure_;       // the first
  ports::ExitStatus failed_with_;
  bool timed_out_ = false;
  bool stopped_ = false;
  ports::Scope scope_;
};

}  // namespace synod::executor
