#include "server/dataplane/private_view.h"

#include <unistd.h>

#include <algorithm>
#include <cstdlib>
#include <filesystem>

#include "orchestration/containerizer/host_links.h"
#include "platform/machine/posix/private_directory.h"
#include "server/config/escaped_output.h"
#include "server/config/secrets_key.h"
#include "server/session/session.h"

namespace synod::cli {
namespace {

// Any of the agent's own files may be in a temporary directory, as with `synod up --dir /tmp/x`.
std::vector<machine::ConfinedPath> visible_paths(const json::Value& view) {
  using std::filesystem::path;
  auto environment = own_environment();
  const std::string work_dir(view["work_dir"].as_string());
  const std::string memory = folder_in_memory(work_dir, true);
  std::vector<machine::ConfinedPath> paths;
  const auto add = [&paths](const path& one, bool is_of_tenant) {
    std::string root = one.lexically_normal();
    root.erase(root.find_last_not_of('/') + 1);
    paths.push_back({.root = root, .relative = "", .checks_root = is_of_tenant});
  };
  for (const path& own :
       {path(work_dir), path(memory), path(memory + ".identities"), path(own_path()),
        path(environment["MESOS_NATIVE_JAVA_LIBRARY"]), path(environment["MESOS_DOMAIN_SOCKET"]),
        path(environment["MESOS_DOMAIN_SOCKET"]).parent_path(),
        path(environment["SYNOD_CLUSTER"])}) {
    std::error_code missing;
    add(own, false);
    add(std::filesystem::canonical(own, missing), false);
  }
  for (const json::Value& allowed : view["host_paths"].items()) {
    add(allowed.as_string(), true);
  }
  return paths;
}

}  // namespace

Result<std::vector<machine::Descriptor>> enter_private_view() {
  std::vector<machine::Descriptor> locks;
  const auto view = json::parse(own_environment()[containerizer::private_view_variable]);
  if (!view) {
    return locks;
  }
  // NOLINTNEXTLINE(concurrency-mt-unsafe): there is one thread
  ::unsetenv(containerizer::private_view_variable);
  if (const Status apart = machine::unshare_mounts(); !apart) {
    stdio::println(stderr, "synod: warning: the task sees all processes and the node's /tmp: {}",
                   apart.error().message);
    return locks;
  }
  if (const Status hidden = machine::hide_other_processes(); !hidden) {
    stdio::println(stderr, "synod: warning: the task can see all processes: {}",
                   hidden.error().message);
  }
  const std::vector<machine::ConfinedPath> visible = visible_paths(*view);
  std::vector<std::string> done;
  for (const json::Value& name : (*view)["directories"].items()) {
    std::error_code missing;
    const std::string directory = std::filesystem::canonical(name.as_string(), missing);
    // One may be a link to another. One that nobody can write has nothing to hide.
    if (std::ranges::contains(done, directory) || ::access(directory.c_str(), W_OK) != 0) {
      continue;
    }
    auto lock = machine::mount_private_directory(directory,
                                                 std::string((*view)["user"].as_string()), visible);
    if (!lock) {
      return Error{lock.error().code, "its own " + directory + ": " + lock.error().message};
    }
    locks.push_back(std::move(*lock));
    done.push_back(directory);
  }
  return locks;
}

}  // namespace synod::cli
