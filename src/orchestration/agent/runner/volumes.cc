#include "orchestration/agent/runner/volumes.h"

#include <fmt/format.h>

#include <algorithm>
#include <cstdlib>

#include "orchestration/containerizer/kept_volumes.h"
#include "orchestration/containerizer/volume_seeds.h"
#include "platform/ports/entropy.h"
#include "platform/ports/submit.h"

namespace synod::agent {

namespace {

// "shop_db.1.5f3a-7.data@deleted-1800000000000": in milliseconds since 1970.
constexpr std::string_view deleted_mark = "@deleted-";

struct Arranged {
  std::vector<std::string> out;  // of their places, to be removed with all that is in them
  std::vector<std::string> errors;
};

void note(Arranged& arranged, const std::string& path, const Status& status) {
  if (!status) {
    arranged.errors.push_back(path + ": " + to_string(status.error()));
  }
}

Status move_out(ports::Disk& disk, const std::string& path, const std::string& name,
                Arranged& arranged) {
  SYNOD_TRY_ASSIGN(const bool there, disk.exists(path));
  if (!there) {
    return {};
  }
  const std::string out = containerizer::leaving_directory(path);
  SYNOD_TRY(disk.make_directories(out));
  static_cast<void>(disk.set_owner(out, ""));  // an app may have opened its volume to everybody
  SYNOD_TRY(disk.rename(path, out + "/" + name));
  arranged.out.push_back(out + "/" + name);
  return disk.sync_directory(path.substr(0, path.rfind('/')));
}

// Data that lies where a new volume is made is another volume's, which nobody has asked to delete.
Status set_aside(ports::Disk& disk, const std::string& path, const std::string& name) {
  SYNOD_TRY_ASSIGN(const bool there, disk.exists(path));
  if (!there) {
    return {};
  }
  SYNOD_TRY(
      disk.rename(path, path + std::string(containerizer::set_aside_mark) + name.substr(0, 8)));
  return disk.sync_directory(path.substr(0, path.rfind('/')));
}

Status make_volume(ports::Disk& disk, const std::string& path) {
  SYNOD_TRY(take_seed(disk, path));
  return disk.make_directories(path);
}

// `app_volumes`: their directory on the main disk. Another disk must be free for its next user.
Arranged arrange_files(ports::Disk& disk, const core::ArrangeVolumes& order,
                       const std::string& name, const std::string& app_volumes, WallTime now) {
  Arranged arranged;
  for (std::size_t i = 0; i < order.remove.size(); ++i) {
    const std::string& path = order.remove[i];
    constexpr std::size_t own_name_size_max = 230;
    const std::string leaves_as =
        path.starts_with(app_volumes)
            ? fmt::format("{}{}{}", path.substr(app_volumes.size(), own_name_size_max),
                          deleted_mark, now.millis + static_cast<std::int64_t>(i))
            : name + "." + std::to_string(i);
    note(arranged, path,
         std::ranges::contains(order.make, path) ? set_aside(disk, path, name)
                                                 : move_out(disk, path, leaves_as, arranged));
  }
  for (const std::string& path : order.make) {
    note(arranged, path, make_volume(disk, path));
    hide_names_above(disk, path, 2);  // of volumes, and of roles
    // In advance: the disk may be full when the volume is deleted. move_out() reports a failure.
    static_cast<void>(disk.make_directories(containerizer::leaving_directory(path)));
  }
  return arranged;
}

}  // namespace

Status take_seed(ports::Disk& disk, const std::string& path) {
  const std::string parent = path.substr(0, path.rfind('/') + 1);
  if (parent.ends_with(containerizer::app_volumes_directory) &&
      disk.exists(parent).value_or(false) && !disk.exists(path).value_or(true)) {
    SYNOD_TRY_ASSIGN(const auto names, disk.list(parent));
    for (const std::string& name : names) {
      if (containerizer::matches_seed(path.substr(parent.size()), name)) {
        SYNOD_TRY(disk.rename(parent + name, path));
        return disk.sync_directory(parent);
      }
    }
  }
  return {};
}

Volumes::Volumes(const LauncherPorts& ports, Removal& removal, Sandboxes& sandboxes,
                 std::string work_dir, Removed removed)
    : ports_(ports),
      removal_(removal),
      sandboxes_(sandboxes),
      work_dir_(std::move(work_dir)),
      removed_(std::move(removed)) {}

void Volumes::remove_or_keep(const std::vector<std::string>& paths) {
  std::vector<std::string> at_once;
  for (const std::string& path : paths) {
    const std::size_t mark = path.find(deleted_mark, path.rfind('/'));
    if (mark == std::string::npos) {
      at_once.push_back(path);
    } else {
      sandboxes_.expire(path,
                        WallTime{std::strtoll(&path[mark + deleted_mark.size()], nullptr, 10)});
    }
  }
  removal_.remove(at_once);
}

void Volumes::start() {
  auto back = scope_.wrap([this](const std::vector<std::string>& left) { remove_or_keep(left); });
  ports::submit(
      ports_.lane, ports_.journal_lane,
      [disk = &ports_.disk,
       directory = containerizer::leaving_directory(work_dir_ + "/persistent/ROLE/ID")] {
        std::vector<std::string> paths;
        if (const auto names = disk->list(directory); names) {
          for (const std::string& name : *names) {
            paths.push_back(directory + "/" + name);
          }
        }
        return paths;
      },
      back);
}

void Volumes::arrange(const core::ArrangeVolumes& order) {
  auto back = scope_.wrap([this, order](const Arranged& arranged) {
    for (const std::string& error : arranged.errors) {
      ports_.lane.log().error("agent", "volume {}", error);
    }
    remove_or_keep(arranged.out);
    if (arranged.errors.empty() && !order.remove.empty()) {
      removed_(order.remove);
    }
  });
  ports::submit(
      ports_.lane, ports_.journal_lane,
      [disk = &ports_.disk, order, name = to_string(ports_.lane.entropy().uuid()),
       app_volumes = work_dir_ + "/" + std::string(containerizer::app_volumes_directory),
       now = ports_.lane.wall()] { return arrange_files(*disk, order, name, app_volumes, now); },
      back);
}

}  // namespace synod::agent
