// What the bind mounts of a portable project become: read-only paths of its directory are uploaded,
// and writable ones are named volumes.
//
// Invariant  A path that has become a volume stays that volume, whatever mounts are added.
// Source     docs/decisions/compose.md.
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <string>
#include <vector>

#include "orchestration/compose/load.h"

namespace synod::compose {

// The paths that are volumes, as in "./data", and whether each is a single file.
using VolumePaths = std::map<std::string, bool>;

struct PortablePath {
  enum class Kind : std::uint8_t { content, volume, of_each_node, of_one_node };

  Kind kind = Kind::content;
  bool is_file = false;
  std::string volume = {};
  std::set<std::string> services = {};
  VolumePaths inner = {};  // volumes below it, whose files are no part of it
};
// By path: "." or "./data" inside the project's directory, else absolute.
using PortablePaths = std::map<std::string, PortablePath>;

// Whether a project that is not portable could run only on the machine that has its files.
bool needs_its_machine(const Project& project, bool is_stack);

// Of the volume that `path` of that project becomes. A file and a directory have different ones, so
// that no version of a service ever mounts the other type.
std::string volume_of_path(const std::string& group, const std::string& project,
                           const std::string& path, bool is_file);

// An absolute path with its symbolic links resolved.
using RealPath = std::function<std::string(const std::string&)>;

// Rewrites the bind mounts inside the project's directory, and adds their volumes to the model.
// `known`: from its earlier deployments. A path that exists here is a file if it is one here.
PortablePaths make_portable(Project* project, const std::string& group, const VolumePaths& known,
                            const Files& files, const RealPath& real_path);

}  // namespace synod::compose
