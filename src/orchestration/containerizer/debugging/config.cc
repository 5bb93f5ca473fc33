#include "orchestration/containerizer/debugging/config.h"

#include <fmt/format.h>

#include <utility>

namespace synod::containerizer {
namespace {

using Json = json::Value;

Json debug_process(Json process, const DebugOptions& options) {
  Json environment = Json::array();
  for (const Json& one : std::as_const(process)["env"].items()) {
    // These name files of the other image.
    if (!one.as_string().starts_with("LD_") && !one.as_string().starts_with("PATH=")) {
      environment.push(one);
    }
  }
  environment.push("PATH=/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin");
  for (const std::string& one : options.environment) {
    environment.push(one);
  }
  return process.set("env", environment)
      .set("args", Json::Array(options.command.begin(), options.command.end()))
      .set("cwd", "/")
      .set("terminal", options.has_terminal)
      .set("noNewPrivileges", true);
}

Json debug_linux(const Json& target, const DebugOptions& options) {
  Json namespaces = Json::array();
  for (const Json& one : target["namespaces"].items()) {
    const std::string_view type = one["type"].as_string();
    if (type == "mount" || type == "cgroup") {
      namespaces.push(Json::object({{"type", type}}));
    } else if (type != "network") {
      namespaces.push(Json::object(
          {{"type", type}, {"path", fmt::format("/proc/{}/ns/{}", options.pid, type)}}));
    }
  }
  Json kernel = target;
  return kernel.set("namespaces", namespaces)
      .set("cgroupsPath", options.cgroup)
      .set("sysctl", Json::object())
      .set("devices", Json::array());
}

}  // namespace

Json debug_config(const Json& target, const DebugOptions& options) {
  const Json mounts = json::parse(R"([
    {"destination": "/proc", "type": "proc", "source": "proc",
     "options": ["nosuid", "noexec", "nodev"]},
    {"destination": "/dev", "type": "tmpfs", "source": "tmpfs",
     "options": ["nosuid", "mode=755", "size=65536k"]},
    {"destination": "/dev/pts", "type": "devpts", "source": "devpts",
     "options": ["nosuid", "noexec", "newinstance", "ptmxmode=0666", "mode=0620"]}])")
                          .value_or({});
  return Json::object({{"ociVersion", target["ociVersion"]},
                       {"process", debug_process(target["process"], options)},
                       {"root", Json::object({{"path", "rootfs"}})},
                       {"mounts", mounts},
                       {"linux", debug_linux(target["linux"], options)}});
}

}  // namespace synod::containerizer
