#include "orchestration/mesos/volume_labels.h"

#include <fmt/format.h>

#include <algorithm>
#include <ranges>

#include "orchestration/mesos/v1.h"
#include "platform/base/checksum.h"
#include "platform/base/text/data_paths.h"
#include "platform/base/text/strings.h"

namespace synod::mesos {
namespace {

constexpr char volumes_app_label[] = "synod.volumes.app";
constexpr char volumes_instance_label[] = "synod.volumes.instance";
constexpr char overlapping_instance_label[] = "synod.volumes.overlapping_instance";
constexpr char holder_label[] = "synod.volumes.holder";
constexpr char holder_instance_label[] = "synod.volumes.holder_instance";
constexpr char interchangeable_label[] = "synod.volumes.interchangeable_by";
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

void add_label(const char* key, const std::string& value, ::mesos::v1::Labels* labels) {
  ::mesos::v1::Label& label = *labels->add_labels();
  label.set_key(key);
  label.set_value(value);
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
  const std::size_t slash = holder.rfind('/');
  return holder.substr(0, std::max<std::size_t>(slash, 1)) +
         (is_anonymous(volume) ? ":" + holder.substr(slash + 1) : "");
}

bool VolumeLabels::is_own_name(const std::string& volume) const {
  return is_anonymous(volume) || ("." + volume).contains("." + project + "_");
}

void add_volume_labels(const std::string& app, const std::string& instance, bool may_overlap,
                       ::mesos::v1::TaskInfo* task) {
  add_label(volumes_app_label, app, task->mutable_labels());
  add_label(volumes_instance_label, may_overlap ? "" : instance, task->mutable_labels());
  if (may_overlap) {
    add_label(overlapping_instance_label, instance, task->mutable_labels());
  }
}

void add_holder_labels(const std::string& app, const std::string& instance,
                       ::mesos::v1::TaskInfo* task) {
  add_label(holder_label, app, task->mutable_labels());
  add_label(holder_instance_label, instance, task->mutable_labels());
}

void add_interchangeable_label(const std::string& setting, ::mesos::v1::TaskInfo* task) {
  add_label(interchangeable_label, setting, task->mutable_labels());
}

// The last one counts: the scheduler adds its own behind those of the app.
VolumeLabels volume_labels_of(const ::mesos::v1::TaskInfo& task) {
  VolumeLabels labels;
  for (const ::mesos::v1::Label& label : task.labels().labels()) {
    if (label.key() == volumes_app_label) {
      labels.app = labels.holder = label.value();
    } else if (label.key() == holder_label) {
      labels.app.clear();
      labels.holder = label.value();
    } else if (label.key() == text::image_volumes_label) {
      labels.disposes_of_image_volumes = label.value() == text::disposable_paths;
    } else if (label.key() == interchangeable_label) {
      labels.interchangeable_by = label.value();
    } else if (label.key() == volumes_instance_label || label.key() == overlapping_instance_label ||
               label.key() == holder_instance_label) {
      labels.may_overlap = label.key() == overlapping_instance_label;
      labels.instance = is_volume_name(label.value()) ? label.value() : "";
    } else if (label.key() == "compose.project") {
      labels.project = label.value();
    } else if (label.key() == "compose.former_volumes") {
      labels.former_names = former_names_in(label.value());
    }
  }
  if (!labels.holder.starts_with('/')) {
    labels.app = labels.holder = labels.instance = "";
  }
  return labels;
}

void report_volumes(const std::string& names, ::mesos::v1::TaskStatus* status) {
  ::mesos::v1::ContainerStatus& container = *status->mutable_container_status();
  if (container.network_infos().empty()) {
    container.add_network_infos()->set_name(host_network_name);
  }
  add_label(has_volumes_label, names, container.mutable_network_infos(0)->mutable_labels());
}

std::vector<std::string> reported_volumes(const ::mesos::v1::TaskStatus& status) {
  std::vector<std::string> names;
  for (const auto& network : status.container_status().network_infos()) {
    for (const ::mesos::v1::Label& label : network.labels().labels()) {
      if (label.key() == has_volumes_label) {
        names.append_range(text::fields(label.value(), ",") | std::views::filter(is_volume_name) |
                           std::ranges::to<std::vector<std::string>>());
      }
    }
  }
  return names;
}

bool may_have_volumes(const ::mesos::v1::TaskStatus& status) {
  const auto& networks = status.container_status().network_infos();
  return networks.empty() ||
         std::ranges::any_of(networks[0].labels().labels(),
                             [](const auto& label) { return label.key() == has_volumes_label; });
}

}  // namespace synod::mesos
