#include "orchestration/containerizer/volumes/mount_points.h"

#include <fmt/format.h>

#include <algorithm>

#include "orchestration/containerizer/confinement.h"
#include "orchestration/containerizer/shell_word.h"
#include "orchestration/containerizer/volumes/mount_points.sh.h"
#include "orchestration/mesos/v1.h"
#include "platform/access/digest.h"
#include "platform/access/rights.h"
#include "platform/base/text/data_paths.h"

namespace synod::containerizer {

std::string mount_point_lines(const char* function, const std::string& work_dir,
                              const ::mesos::v1::TaskInfo& task, const Container& container) {
  const bool is_disposable = std::ranges::any_of(task.labels().labels(), [](const auto& label) {
    return label.key() == text::shared_paths_label && label.value() == text::disposable_paths;
  });
  std::string lines;
  for (const Mount& mount : container.mounts) {
    if (!is_disposable && is_of_host(mount) && !mount.file && !mount.read_only &&
        text::may_hold_data(mount.source) && !path_below(work_dir, mount.source)) {
      const std::string path = access::place_of_app(mount.source);
      lines += fmt::format(
          "{} {} {}\n", function, quoted(path),
          quoted(work_dir + "/meta/mount_points/" + access::to_hex(access::sha256(path))));
    }
  }
  return lines.empty() ? "" : volumes_mount_points_sh + lines;
}

}  // namespace synod::containerizer
