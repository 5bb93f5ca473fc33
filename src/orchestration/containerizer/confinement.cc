#include "orchestration/containerizer/confinement.h"

#include <algorithm>

#include "platform/access/owned_paths.h"
#include "platform/access/rights.h"

namespace synod::containerizer {

namespace {

std::vector<std::string> path_names(const std::string& path) {
  std::vector<std::string> names;
  for (std::size_t begin = 0; begin < path.size();) {
    const std::size_t end = std::min(path.find('/', begin), path.size());
    if (const std::string name = path.substr(begin, end - begin); !name.empty() && name != ".") {
      names.push_back(name);
    }
    begin = end + 1;
  }
  return names;
}

void confine_image(const access::Walls& walls, ImageWish* wish) {
  if (!wish->image.file.empty()) {
    wish->confined_to =
        allowed_directory(walls.host_paths, access::place_of_app(wish->image.file), true);
  }
}

}  // namespace

std::optional<std::string> path_below(const std::string& directory, const std::string& path) {
  const std::vector<std::string> above = path_names(directory);
  const std::vector<std::string> names = path_names(path);
  auto [unmatched, name] = std::mismatch(above.begin(), above.end(), names.begin(), names.end());
  if (unmatched != above.end() || std::find(name, names.end(), "..") != names.end()) {
    return std::nullopt;
  }
  std::string rest;
  for (; name != names.end(); ++name) {
    rest += (rest.empty() ? "" : "/") + *name;
  }
  return rest;
}

std::string allowed_directory(const std::vector<std::string>& entries, const std::string& path,
                              bool read_only) {
  std::string widest = path;
  for (const std::string& entry : entries) {
    const std::string directory = access::place_of_app(access::path_in(entry));
    if (access::covers({entry}, path, read_only) && directory.size() < widest.size()) {
      widest = directory;
    }
  }
  return widest;
}

bool is_of_host(const Mount& mount) {
  return !mount.is_named && !mount.image && !mount.tree && mount.source.starts_with('/');
}

void confine_host_paths(const access::Walls& walls, Container* container) {
  confine_image(walls, container);
  for (Share& share : container->shares) {
    const std::string allowed =
        allowed_directory(walls.host_paths, share.host_path(), share.read_only);
    const std::string path = "/" + path_below("/net/" + share.server, allowed).value_or("");
    share.confined_to = path == "/" || path == share.path ? "" : path;
  }
  for (Mount& mount : container->mounts) {
    if (mount.image) {
      confine_image(walls, &*mount.image);
    } else if (is_of_host(mount)) {
      mount.source = access::place_of_app(mount.source);  // as the limits have judged it: no ".."
      const std::vector<std::string> owned = access::owned_paths(walls.host_paths);
      mount.is_owned = !mount.read_only && access::covers(owned, mount.source, false);
      // No link may lead from there to files that the namespace may only mount.
      mount.confined_to = allowed_directory(mount.is_owned ? owned : walls.host_paths, mount.source,
                                            mount.read_only);
      mount.is_host_path = true;
      // A link may lead anywhere below that directory, so all of it must be writable.
      mount.may_create = access::covers(walls.host_paths, mount.confined_to, false);
    }
  }
}

void hide_cluster_directory(const std::string& work_dir, Container* container) {
  const std::string directory = work_dir.substr(0, work_dir.rfind('/'));
  if (!directory.ends_with("/.synod")) {
    return;
  }
  for (const Mount& mount : container->mounts) {
    const auto rest = path_below(mount.source, directory);
    if (mount.tree || !mount.source.starts_with('/') || !mount.target.starts_with('/') || !rest ||
        rest->empty()) {
      continue;
    }
    const std::string target = mount.target + (mount.target.ends_with('/') ? "" : "/") + *rest;
    // A mount on the way there hides it already, and has no such directory to mount on.
    const auto covers = [&](const auto& other) {
      return path_below(other.target, target) &&
             !path_below(mount.target, other.target).value_or("").empty();
    };
    if (std::ranges::none_of(container->mounts, covers) &&
        std::ranges::none_of(container->memory_mounts, covers)) {
      // Writable, because entrypoints often change the owner of all that is mounted.
      container->memory_mounts.push_back({target, {"size=64k", "mode=755"}});
    }
  }
}

std::vector<std::string> bind_arguments(const std::string& program, const ConfinedBind& bind,
                                        const std::vector<std::string>& command) {
  // A source that is not below its root fails there, as one that leads out.
  const std::string relative =
      path_below(access::place_of_app(bind.root), access::place_of_app(bind.source)).value_or("..");
  std::vector<std::string> words{program,
                                 "bind",
                                 bind.checks_root ? "check-root" : "trust-root",
                                 bind.creates ? "create" : "existing",
                                 bind.root,
                                 relative,
                                 bind.target};
  words.append_range(command);
  return words;
}

}  // namespace synod::containerizer
