// Paths that a tenant chose and root opens, held below the directory that allows them.
//
// Whether a symbolic link leads out is known only on the machine, at the moment of the mount. So
// the plan names the directory, and `synod bind` checks and mounts in one step
// (platform/machine/posix/mounts.h).
//
// Purity  Functions of their arguments.
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "orchestration/containerizer/container.h"
#include "platform/access/limits.h"

namespace synod::containerizer {

// "c/d" of ("a/b", "a/./b/c/d"), "" of the directory itself; by their names alone. nullopt if the
// path lies elsewhere, or has ".." below the directory.
std::optional<std::string> path_below(const std::string& directory, const std::string& path);

// Whether its source, as the task has named it, is a path of the machine.
bool is_of_host(const Mount& mount);

// Sets `confined_to` of its host paths and image files. Precondition: the limits allow them.
void confine_host_paths(const access::Walls& walls, Container* container);

// If `work_dir` is in a directory `.synod`, as after `synod up` in a project, covers that directory
// in each bind mount of one of its parents: it has the cluster's keys and all volumes.
void hide_cluster_directory(const std::string& work_dir, Container* container);

struct ConfinedBind {
  std::string root;
  std::string source;  // below it
  std::string target;
  bool checks_root = false;  // a tenant may have chosen the root
  bool creates = false;      // a source that is not there
};

// Of `synod bind`. With a command, that runs in a new mount namespace and finds the target
// read-only, with no link followed in it.
std::vector<std::string> bind_arguments(const std::string& program, const ConfinedBind& bind,
                                        const std::vector<std::string>& command = {});

// The widest entry that allows the path: a narrower one may lie where the tenant writes.
std::string allowed_directory(const std::vector<std::string>& entries, const std::string& path,
                              bool read_only);

}  // namespace synod::containerizer
