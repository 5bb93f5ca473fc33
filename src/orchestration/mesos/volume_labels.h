// Labels by which a task tells its agent whose volumes it mounts.
//
// Source   docs/decisions/compose.md.
// Threads  plain functions.
#pragma once

#include <map>
#include <string>
#include <vector>

namespace mesos::v1 {
class TaskInfo;
class TaskStatus;
}  // namespace mesos::v1

namespace synod::mesos {

struct VolumeLabels {
  std::string app;      // "/shop/db"; empty: the task is no service of a project
  std::string project;  // its name
  std::string holder;   // the same, also of an app outside projects
  // "shop_db.1", whose anonymous volumes are kept; empty: they end with the container.
  std::string instance;
  std::map<std::string, std::string> former_names;  // of volumes in 0.5.0, by their present names
  // Its successor may start beside it, unless it reports that it has anonymous volumes.
  bool may_overlap = false;
  bool disposes_of_image_volumes = false;
  std::string interchangeable_by;  // the setting that would lose its image's volumes: "autoscale"

  bool is_anonymous(const std::string& volume) const;
  // The name under which the instance's anonymous volume at that path of the container is kept.
  std::string anonymous_name(const std::string& path) const;
  bool has_owner(const std::string& volume) const { return !app.empty() || is_anonymous(volume); }
  // The project's group, "/shop". Of an anonymous volume, also the service: "/shop:db".
  std::string owner_of(const std::string& volume) const;
  // Whether the name is one that the project would have chosen itself.
  bool is_own_name(const std::string& volume) const;
};

// The rest of VolumeLabels comes from the app's own labels.
void add_volume_labels(const std::string& app, const std::string& instance, bool may_overlap,
                       ::mesos::v1::TaskInfo* task);
// For an app outside projects. It keeps only the volumes of its image.
void add_holder_labels(const std::string& app, const std::string& instance,
                       ::mesos::v1::TaskInfo* task);
void add_interchangeable_label(const std::string& setting, ::mesos::v1::TaskInfo* task);
VolumeLabels volume_labels_of(const ::mesos::v1::TaskInfo& task);

// Says that the task has anonymous volumes. It is a label of the task's network, because masters
// repeat those in reconciliation. A task on the machine's network gets an entry with this name.
inline constexpr char host_network_name[] = "synod.host";
// `names`: "A,B".
void report_volumes(const std::string& names, ::mesos::v1::TaskStatus* status);
std::vector<std::string> reported_volumes(const ::mesos::v1::TaskStatus& status);
// Also true if the status says nothing about the container.
bool may_have_volumes(const ::mesos::v1::TaskStatus& status);

}  // namespace synod::mesos
