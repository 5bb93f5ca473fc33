#include "orchestration/agent/runner/strays.h"

#include "orchestration/agent/os/kernel_file.h"
#include "orchestration/containerizer/paths.h"
#include "orchestration/containerizer/plan.h"

namespace synod::agent {

namespace {

// It becomes a part of paths of cgroups.
bool is_container_id(const std::string& text) {
  constexpr std::size_t uuid_size = 36;
  return text.size() == uuid_size &&
         text.find_first_not_of("0123456789abcdef-") == std::string::npos;
}

bool is_in_cgroup(ports::Disk& disk, ports::ProcessId process, const std::string& container) {
  const auto text = read_kernel_file(disk, "/proc/" + std::to_string(process.pid) + "/cgroup");
  return text && text->contains("/" + container);
}

}  // namespace

Strays find_strays(ports::Disk& disk, ports::Processes& processes, const std::string& work_dir,
                   std::uint16_t port, bool has_cgroups, const std::set<std::string>& known) {
  Strays strays;
  for (const ports::RunningProcess& process : processes.find_by_environment(
           "SYNOD_ENDPOINT_FILE", containerizer::endpoint_file(work_dir))) {
    const auto container = process.env.find(containerizer::container_variable);
    const auto endpoint = process.env.find("MESOS_AGENT_ENDPOINT");
    if (container == process.env.end() || known.contains(container->second) ||
        !process.shares_network) {
      continue;
    }
    if (port == 0 ||
        (endpoint != process.env.end() && endpoint->second.ends_with(":" + std::to_string(port)))) {
      if (is_container_id(container->second) &&
          (!has_cgroups || is_in_cgroup(disk, process.id, container->second))) {
        strays.containers.insert(container->second);
      } else {
        strays.unproven.insert(process.id);
      }
    }
  }
  return strays;
}

}  // namespace synod::agent
