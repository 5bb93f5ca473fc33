#include "orchestration/mesos/volume_labels.h"

#include <fmt/format.h>

#include <algorithm>

#include "orchestration/mesos/v1.h"
#include "platform/base/checksum.h"
#include "platform/base/text/strings.h"

namespace synod::mesos {
namespace {

constexpr char volumes_app_label[] = "synod.volumes.app";
constexpr char volumes_instance_label[] = "synod.volumes.instance";
constexpr char overlapping_instance_label[] = "synod.volumes.overlapping_instance";
constexpr char has_volumes_label[] = "synod.volumes.anonymous";
constexpr char anonymous_mark[] = ".anonymous.";

bool is_volume_character(char c) {
  return (c >= 'a' && c <= 'z') || (c >= 'A' && c <= 'Z') || (c >= '0' && c <= '9') || c == '_' ||
         c == '.' || c == '-';
}

// Anybody may write labels, and these become file names.
bool is_volume_name(std::string_view name) {
  return !name.empty() && name.front() != '.' && std::ranges::all_of(name, is_volume_character);
}

// "NEW=OLD,..."
std::map<std::string, std::string> former_names_in(std::string_view list) {
  std::map<std::string, std::string> names;
  for (const std::string_view entry : text::split(list, ',')) {
    const auto pair = text::split(entry, '=');
    if (pair.size() == 2 && is_volume_name(pair[1])) {
      names.emplace(pair[0], pair[1]);
    }
  }
  return names;
}

}  // namespace

bool VolumeLabels::is_anonymous(const std::string& volume) const {
  return !instance.empty() && volume.starts_with(instance + anonymous_mark);
}

std::string VolumeLabels::anonymous_name(const std::string& path) const {
  constexpr std::size_t hint_size_max = 20;
  std::string hint = path.substr(path.rfind('/') + 1, hint_size_max);
  std::ranges::replace_if(
      hint, [](char c) { return !is_volume_character(c); }, '-');
  return fmt::format("{}{}{}-{:08x}", instance, anonymous_mark, hint, crc32c(0, path));
}

std::string VolumeLabels::owner_of(const std::string& volume) const {
  const std::size_t slash = app.rfind('/');
  return app.substr(0, slash) + (is_anonymous(volume) ? ":" + app.substr(slash + 1) : "");
}

bool VolumeLabels::is_own_name(const std::string& volume) const {
  return is_anonymous(volume) || ("." + volume).contains("." + project + "_");
}

void add_volume_labels(const std::string& app, const std::string& instance, bool may_overlap,
                       ::mesos::v1::TaskInfo* task) {
  const auto add = [task](const char* key, const std::string& value) {
    ::mesos::v1::Label& label = *task->mutable_labels()->add_labels();
    label.set_key(key);
    label.set_value(value);
  };
  add(volumes_app_label, app);
  add(volumes_instance_label, may_overlap ? "" : instance);
  if (may_overlap) {
    add(overlapping_instance_label, instance);
  }
}

// The last one counts: the scheduler adds its own behind those of the app.
VolumeLabels volume_labels_of(const ::mesos::v1::TaskInfo& task) {
  VolumeLabels labels;
  for (const ::mesos::v1::Label& label : task.labels().labels()) {
    if (label.key() == volumes_app_label) {
      labels.app = label.value();
    } else if (label.key() == volumes_instance_label || label.key() == overlapping_instance_label) {
      labels.may_overlap = label.key() == overlapping_instance_label;
      labels.instance = is_volume_name(label.value()) ? label.value() : "";
    } else if (label.key() == "compose.project") {
      labels.project = label.value();
    } else if (label.key() == "compose.former_volumes") {
      labels.former_names = former_names_in(label.value());
    }
  }
  return labels.app.starts_with('/') ? labels : VolumeLabels();
}

void report_volumes(::mesos::v1::TaskStatus* status) {
  ::mesos::v1::ContainerStatus& container = *status->mutable_container_status();
  if (container.network_infos().empty()) {
    container.add_network_infos()->set_name(host_network_name);
  }
  container.mutable_network_infos(0)->mutable_labels()->add_labels()->set_key(has_volumes_label);
}

bool may_have_volumes(const ::mesos::v1::TaskStatus& status) {
  const auto& networks = status.container_status().network_infos();
  return networks.empty() ||
         std::ranges::any_of(networks[0].labels().labels(),
                             [](const auto& label) { return label.key() == has_volumes_label; });
}

}  // namespace synod::mesos
