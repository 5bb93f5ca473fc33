#include "orchestration/services/spec/failover/restore_step.h"

#include <string>

#include "orchestration/mesos/restore_step.h"
#include "orchestration/services/spec/failover/restore_step.sh.h"
#include "platform/base/checksum.h"
#include "platform/json/value.h"

namespace synod::services {

std::string restore_marker(const std::string& app) {
  return std::string(mesos::restore_marker_prefix) + std::to_string(hash64(app));
}

void add_restore_step(const core::App& app, mesos::TaskSetup* setup) {
  const auto command = app.labels.find(restore_command_label);
  if (command == app.labels.end() || command->second.empty()) {
    return;
  }
  const bool has_image = !json::parse(app.container).value_or({})["docker"]["image"].is_null();
  mesos::InitStep step{"restore",
                       {"/bin/sh", "-c", failover_restore_step_sh, mesos::restore_script_name,
                        restore_marker(app.name), command->second, has_image ? "1" : ""},
                       Duration::seconds(86'400)};
  for (const core::Volume& volume : app.volumes) {
    step.argv.push_back(volume.path);
  }
  setup->init_steps.push_back(std::move(step));
}

}  // namespace synod::services
