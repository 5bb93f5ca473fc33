#include "orchestration/containerizer/volumes/replaced_volumes.h"

#include <fmt/format.h>

#include <map>
#include <set>

#include "orchestration/containerizer/confinement.h"
#include "orchestration/containerizer/preparation.h"
#include "orchestration/containerizer/shares/mounting.h"
#include "orchestration/containerizer/shell_word.h"
#include "orchestration/containerizer/volumes/replaced_volumes.sh.h"
#include "platform/base/checksum.h"

namespace synod::containerizer {
namespace {

struct DataMount {
  std::string source;
  bool is_filled = false;
  bool is_share = false;  // it is mounted only during the preparation
};

// Those that outlive the task, by their path in the container.
std::map<std::string, DataMount> data_mounts(const Container& container) {
  std::map<std::string, DataMount> mounts;
  const auto add = [&mounts](const std::string& target, DataMount mount) {
    if (const auto relative = path_below("/", target); relative && target.starts_with('/')) {
      mounts["/" + *relative] = std::move(mount);
    }
  };
  for (const Mount& mount : container.mounts) {
    if ((mount.is_named || is_of_host(mount)) && !mount.is_anonymous && !mount.file &&
        !mount.read_only) {
      add(mount.target, {mount.source, mount.is_named && mount.is_filled && mount.subpath.empty()});
    }
  }
  for (std::size_t i = 0; i < container.shares.size(); ++i) {
    add(container.shares[i].target, {.source = share_source(".", i), .is_share = true});
  }
  return mounts;
}

}  // namespace

ReplacedVolumes replaced_volumes(const Options& options, const json::Value& declared,
                                 const mesos::VolumeLabels& labels, const Container& container) {
  if (labels.instance.empty() || labels.disposes_of_image_volumes) {
    return {};
  }
  const std::map<std::string, DataMount> mounts = data_mounts(container);
  std::set<std::string> paths;
  for (const auto& [path, ignored] : declared.members()) {
    paths.insert("/" + path_below("/", path).value_or(""));
  }
  for (const auto& [target, ignored] : mounts) {
    paths.insert(target);
  }
  ReplacedVolumes lines;
  for (const std::string& path : paths) {
    const std::string* innermost = nullptr;
    for (const auto& [target, ignored] : mounts) {
      innermost = path_below(target, path) ? &target : innermost;
    }
    if (innermost == nullptr) {
      continue;
    }
    const DataMount& mount = mounts.at(*innermost);
    const std::string line =
        fmt::format("replace_volume {} {} {} {} {}", quoted(options.work_dir),
                    quoted(labels.anonymous_name(path)), quoted(container.volumes_namespace),
                    quoted(mount.source), quoted(path));
    if (!mount.is_share) {
      lines.before_filling += line + (mount.is_filled && *innermost == path ? " copy\n" : "\n");
    }
    lines.after_mounting += line + " mounted\n";
    if (*innermost != path) {
      lines.hidden.push_back(
          fmt::format("_{:08x}.{}", crc32c(0, *innermost), labels.anonymous_name(path)));
    }
  }
  if (!lines.after_mounting.empty()) {
    const auto node = options.node_facts.find("node.hostname");
    lines.before_filling.insert(
        0, fmt::format("{}{}node_name={}\n", refuse_script, volumes_replaced_volumes_sh,
                       quoted(node == options.node_facts.end() ? "NODE" : node->second)));
  }
  return lines;
}

}  // namespace synod::containerizer
