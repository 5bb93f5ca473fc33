#include "orchestration/services/spec/shares/network_volumes.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <set>

#include "orchestration/containerizer/container.h"
#include "orchestration/containerizer/mount_words.h"
#include "platform/json/value.h"

namespace synod::services {

NetworkVolumes network_volumes_of(const std::string& container) {
  if (container.empty()) {
    return {};
  }
  const json::Value described = json::parse(container).value_or({});
  containerizer::Container read;
  for (const json::Value& parameter : described["docker"]["parameters"].items()) {
    if (parameter["key"].as_string() == "mount") {
      static_cast<void>(
          containerizer::read_mount(std::string(parameter["value"].as_string()), read));
    }
  }
  bool is_written = false;
  std::set<std::string> modules;
  for (const containerizer::Share& share : read.shares) {
    is_written |= !share.read_only;
    modules.insert(share.type == "cifs" ? "cifs" : "nfs");
  }
  return {is_written, fmt::to_string(fmt::join(modules, ","))};
}

}  // namespace synod::services
