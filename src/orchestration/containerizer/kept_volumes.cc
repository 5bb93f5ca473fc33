#include "orchestration/containerizer/kept_volumes.h"

#include <algorithm>

#include "orchestration/containerizer/confinement.h"
#include "orchestration/containerizer/plan.h"

namespace synod::containerizer {

namespace {

// Of a role's name; none has a blank.
std::string folder_of(std::string_view role) {
  std::string name(role);
  std::replace(name.begin(), name.end(), '/', ' ');
  return name;
}

// Names in a sandbox that are ours.
bool is_taken(const std::string& path) {
  return path == "stdout" || path == "stderr" || path == ".synod";
}

Status check_inside(const std::string& path) {
  const std::string whole = "/" + path + "/";
  return path.empty() || whole.contains("/../")
             ? Status(Error{ErrorCode::invalid_argument,
                            "a persistent volume cannot be at \"" + path + "\" in the container"})
             : Status();
}

}  // namespace

Status check_plain(const std::string& path) {
  if (path.contains('/')) {
    return Error{ErrorCode::invalid_argument,
                 "without an image the container_path of a persistent volume is one name, without "
                 "a slash, not " +
                     path};
  }
  return path.empty() || path == "." || path == ".." || is_taken(path)
             ? Status(Error{ErrorCode::invalid_argument,
                            "a persistent volume cannot be at \"" + path + "\" in the sandbox"})
             : Status();
}

std::string kept_directory(const std::string& work_dir, const resources::Resource& resource) {
  const resources::Disk& disk = *resource.disk;
  std::string root = disk.source ? disk.source->root : "";
  if (!root.starts_with('/')) {
    root = root.empty() ? work_dir : work_dir + "/" + root;
  }
  return root + "/persistent/" + folder_of(resource.reserved_role()) + "/" + disk.persistence->id;
}

std::vector<std::string> kept_directories(const std::string& work_dir,
                                          const resources::Resources& resources) {
  std::vector<std::string> paths;
  for (const resources::Resource& item : resources) {
    if (item.is_persistent_volume()) {
      paths.push_back(kept_directory(work_dir, item));
    }
  }
  return paths;
}

std::string leaving_directory(const std::string& kept) {
  const std::size_t role = kept.rfind('/', kept.rfind('/') - 1);
  return kept.substr(0, role) + ".leaving";
}

std::vector<VolumePath> volume_paths(const std::string& work_dir,
                                     const resources::Resources& resources) {
  std::vector<VolumePath> volumes;
  for (const resources::Resource& item : resources) {
    if (item.is_persistent_volume() && !item.disk->container_path.starts_with('/')) {
      volumes.push_back({item.disk->container_path, kept_directory(work_dir, item)});
    }
  }
  return volumes;
}

std::vector<Mount> through_volumes(const std::vector<VolumePath>& volumes, const Mount& mount) {
  const auto into = [&mount](const VolumePath& volume) {
    Mount made = mount;
    made.source = volume.directory;
    made.is_persistent = true;
    made.is_shared = false;
    return made;
  };
  std::vector<Mount> mounts{mount};
  std::optional<std::string> shortest;  // of volumes within each other the inner one counts
  for (const VolumePath& volume : volumes) {
    if (const auto rest = path_below(volume.path, mount.source)) {
      if (!shortest || rest->size() < shortest->size()) {
        shortest = rest;
        mounts.front() = into(volume);
        mounts.front().source += rest->empty() ? "" : "/" + *rest;
        mounts.front().confined_to = rest->empty() ? "" : volume.directory;
      }
    } else if (const auto deeper = path_below(mount.source, volume.path)) {
      mounts.push_back(into(volume));
      mounts.back().target += "/" + *deeper;
    }
  }
  return mounts;
}

Status add_kept_volumes(const std::string& work_dir, const resources::Resources& resources,
                        Plan& plan) {
  for (const resources::Resource& item : resources) {
    if (!item.is_persistent_volume()) {
      continue;
    }
    const std::string directory = kept_directory(work_dir, item);
    const std::string& path = item.disk->container_path;
    plan.kept_volumes.push_back(directory);
    if (plan.container) {
      SYNOD_TRY(check_inside(path));
      Mount mount;
      mount.source = directory;
      mount.target = path;
      mount.is_persistent = true;
      plan.container->mounts.push_back(std::move(mount));
    } else {
      SYNOD_TRY(check_plain(path));
      plan.links.push_back({directory, plan.sandbox + "/" + path});
    }
  }
  return {};
}

Status add_shared_volumes(const std::string& work_dir, const std::string& parent,
                          const resources::Resources& resources, Plan& plan) {
  for (const resources::Resource& item : resources) {
    if (item.is_persistent_volume()) {
      SYNOD_TRY(check_plain(item.disk->container_path));
      const std::string directory = kept_directory(work_dir, item);
      plan.kept_volumes.push_back(directory);
      plan.links.push_back({directory, parent + "/" + item.disk->container_path, true});
    }
  }
  return {};
}

}  // namespace synod::containerizer
