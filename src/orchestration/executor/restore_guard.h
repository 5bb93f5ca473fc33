// Steps around a restore command, so that it is repeated after a power cut even if it has deleted
// its marker.
//
// Source  docs/formats/backup-repository.md.
#pragma once

#include "orchestration/executor/init_steps.h"
#include "orchestration/mesos/task_setup.h"

namespace synod::executor {

bool is_restore_step(const mesos::InitStep& step);
// Guards the last of `steps`, which runs `restore`. `container`: a process in its image, or 0.
void guard_restore_step(const mesos::InitStep& restore, std::int64_t container,
                        std::vector<InitSteps::Step>* steps);

}  // namespace synod::executor
