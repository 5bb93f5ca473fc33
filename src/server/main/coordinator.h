// Runs a coordinator in this process, for the commands that start one.
#pragma once

#include <functional>
#include <string>

#include "platform/base/log.h"

namespace synod::machine {
class Machine;
}
namespace synod::coordinator {
struct NodeOptions;
}

namespace synod::cli {

struct CoordinatorRun {
  std::string config_path;
  std::string log_path = {};  // empty: standard error
  LogLevel log_level = LogLevel::info;
  // Called before each start of the Node.
  std::function<void(machine::Machine&, coordinator::NodeOptions&)> prepare = {};
};

// Returns the exit code once the server has stopped.
int run_coordinator(const CoordinatorRun& run);

}  // namespace synod::cli
