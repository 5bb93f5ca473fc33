#include "orchestration/containerizer/host_links.h"

#include "orchestration/containerizer/kept_volumes.h"
#include "orchestration/mesos/v1.h"

namespace synod::containerizer {
namespace {

const ::mesos::v1::ContainerInfo& container_info_of(const Request& request) {
  const bool is_command = request.kind == RunKind::command && !request.tasks.empty();
  return is_command ? request.tasks.front().container() : request.executor.container();
}

// A namespace that may write one of them on the machine gets the machine's.
std::vector<std::string> private_directories(const access::Walls& walls) {
  std::vector<std::string> directories = {"/tmp", "/var/tmp", "/dev/shm"};
  std::erase_if(directories, [&walls](const std::string& one) {
    return walls.root || walls.privileged || access::covers(walls.host_paths, one, false);
  });
  return directories;
}

}  // namespace

bool is_host_link(const ::mesos::v1::Volume& volume) {
  return volume.has_host_path() && !volume.has_source() && !volume.has_image();
}

std::optional<std::string> unsupported_host_link(const ::mesos::v1::Volume& volume) {
  if (!volume.host_path().starts_with('/')) {
    return "without an image need an absolute host path, not " + volume.host_path();
  }
  if (volume.mode() == ::mesos::v1::Volume::RO) {
    return "without an image cannot be read-only: " + volume.host_path();
  }
  if (!check_plain(volume.container_path())) {
    return "without an image need a single, unused name in the sandbox as their path, not " +
           volume.container_path();
  }
  return std::nullopt;
}

Status add_host_links(const Options& /*options*/, const Request& request, Plan& plan) {
  for (const ::mesos::v1::Volume& volume : container_info_of(request).volumes()) {
    if (!plan.container && is_host_link(volume)) {
      plan.links.push_back({volume.host_path(), plan.sandbox + "/" + volume.container_path()});
    }
  }
  return {};
}

std::optional<std::string> link_beyond(const access::Walls& walls,
                                       const ::mesos::v1::ContainerInfo& container) {
  const std::vector<std::string> hidden = private_directories(walls);
  for (const ::mesos::v1::Volume& volume : container.volumes()) {
    const std::string& path = volume.host_path();
    if (is_host_link(volume) && access::covers(hidden, path, false) &&
        !access::covers(walls.host_paths, path, false)) {
      const std::string top = access::top_of(walls.place);
      return "tasks of " + top + " have their own temporary directories, and do not see " + path +
             " of the machine; an owner of / can allow it: synod acl limit " + top +
             " host_paths+=" + path;
    }
  }
  return std::nullopt;
}

Status add_private_view(const Options& options, const Request& request, Plan& plan) {
  const auto walls = access::walls_from(request.walls);
  if (request.is_running || plan.container || plan.sandbox_owner.empty() || !walls || walls->root ||
      walls->privileged) {
    return {};
  }
  if (auto why = link_beyond(*walls, container_info_of(request))) {
    return Error{ErrorCode::invalid_argument, *std::move(why)};
  }
  json::Value directories = json::Value::array();
  for (const std::string& directory : private_directories(*walls)) {
    directories.push(directory);
  }
  json::Value host_paths = json::Value::array();
  for (const std::string& path : walls->host_paths) {
    const bool has_mark = path.ends_with(":ro") || path.ends_with(":own");
    host_paths.push(has_mark ? path.substr(0, path.rfind(':')) : path);
  }
  plan.process.env[private_view_variable] =
      json::to_string(json::Value::object({{"user", plan.sandbox_owner},
                                           {"work_dir", options.work_dir},
                                           {"directories", directories},
                                           {"host_paths", host_paths}}));
  return {};
}

}  // namespace synod::containerizer
