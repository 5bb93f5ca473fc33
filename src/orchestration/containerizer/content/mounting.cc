#include "orchestration/containerizer/content/mounting.h"

#include <fmt/format.h>

#include "orchestration/containerizer/content_sum.sh.h"
#include "orchestration/containerizer/paths.h"
#include "orchestration/containerizer/read_object.sh.h"
#include "orchestration/containerizer/shell_word.h"
#include "orchestration/containerizer/unpack_content.sh.h"

namespace synod::containerizer {

std::string content_directory(const std::string& work_dir) {
  return provisioner_directory(work_dir) + "/content";
}

std::string seed_record(const std::string& work_dir, const std::string& volume) {
  return work_dir + "/meta/volume_seeds/" + volume;
}

void locate_content(const std::string& work_dir, Container& container) {
  for (Mount& mount : container.mounts) {
    if (mount.tree) {
      mount.source = fmt::format("{}/{}/trees/{}/for-{}{}", content_directory(work_dir),
                                 mount.tree->name_space, mount.tree->digest,
                                 container.volumes_owner, container.id_map ? "-userns" : "");
    }
    if (!mount.subpath.empty() || mount.tree) {
      mount.confined_to = mount.source;
    }
  }
}

std::string unpacked_content(const Container& container, const std::string& work_dir) {
  const auto in_store = [&work_dir](const content::Reference& object) {
    return "store=" + quoted(content_directory(work_dir) + "/" + object.name_space) + "\n";
  };
  std::string lines;
  for (const Mount& mount : container.mounts) {
    if (mount.tree) {
      lines += fmt::format("{}provide_tree {} {}\n", in_store(*mount.tree), mount.tree->digest,
                           quoted(mount.source));
    }
  }
  for (const ContentNeed& need : container.objects) {
    if (!need.volume.empty()) {
      lines += fmt::format("{}seed {} {} {} {}\n", in_store(need.object), need.object.digest,
                           quoted(need.sum), quoted(volume_directory(work_dir, need.volume)),
                           quoted(seed_record(work_dir, need.volume)));
    }
  }
  return lines.empty()
             ? ""
             : fmt::format("{}{}{}{}owner={} kept_apart={}\n{}", id_map_script, read_object_sh,
                           content_sum_sh, unpack_content_sh, quoted(container.volumes_owner),
                           container.id_map ? IdMap::count : 0, lines);
}

std::string object_reader_script() { return read_object_sh; }

std::string fingerprint_script() {
  return std::string(content_sum_sh) +
         R"sh(echo "$(layout_sum "$@")-$(data_sum "$@")-$(mode_sum "$@")")sh";
}

std::string seed_state_script() {
  return std::string(content_sum_sh) + unpack_content_sh + R"sh(
[ -z "$3" ] || (exec 8<"$1" && flock 8 && has_sum "$1" "$3" &&
  record=$2 identity=$(identity_of "$1") && record_seed "$3") >/dev/null 2>&1
read_seed "$1" "$2"
if [ -L "$1" ] && [ ! -e "$1" ]; then state=unknown
elif [ ! -e "$1" ] || is_unchanged "$1"; then state=unchanged; else state=changed; fi
printf '%s\n' $state "$seeded_sum"
[ $state != unchanged ] || [ -z "$seeded_sum" ] || list_files "$1")sh";
}

}  // namespace synod::containerizer
