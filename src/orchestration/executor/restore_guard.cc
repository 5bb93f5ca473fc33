#include "orchestration/executor/restore_guard.h"

#include "orchestration/mesos/restore_step.h"

namespace synod::executor {

bool is_restore_step(const mesos::InitStep& step) {
  return step.argv.size() >= mesos::restore_volumes_index &&
         step.argv[mesos::restore_name_index] == mesos::restore_script_name;
}

void guard_restore_step(const mesos::InitStep& restore, std::int64_t container,
                        std::vector<InitSteps::Step>* steps) {
  // Without an image it runs as the task's user, in the sandbox.
  ports::ProcessSpec process = steps->back().process;
  process.argv = {"/proc/self/exe", "restore-marker", "", restore.argv[mesos::restore_marker_index],
                  std::to_string(container)};
  if (container == 0) {
    process.argv.insert(process.argv.end(), restore.argv.begin() + mesos::restore_volumes_index,
                        restore.argv.end());
  }
  const auto guard = [process](const char* event) {
    InitSteps::Step step{"Recording the state of its restore", process, Duration::seconds(300)};
    step.process.argv[2] = event;
    return step;
  };
  steps->back().cleanup = [guard](bool has_succeeded) {
    return guard(has_succeeded ? "succeeded" : "failed");
  };
  steps->insert(steps->end() - 1, guard("begins"));
}

}  // namespace synod::executor
