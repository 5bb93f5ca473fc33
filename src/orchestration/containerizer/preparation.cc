#include "orchestration/containerizer/preparation.h"

#include <algorithm>

#include "orchestration/containerizer/bundle.h"
#include "orchestration/containerizer/confinement.h"
#include "orchestration/containerizer/content/mounting.h"
#include "orchestration/containerizer/fill_volume.sh.h"
#include "orchestration/containerizer/hand_over.sh.h"
#include "orchestration/containerizer/paths.h"
#include "orchestration/containerizer/shares/mounting.h"
#include "orchestration/containerizer/shell_word.h"
#include "platform/access/limits.h"
#include "platform/base/text/data_paths.h"
#include "platform/base/text/time_zone_files.h"

namespace synod::containerizer {

namespace {

// $1 a named volume, $2 the record of its namespace, $3 ours, $4 whose it must be; empty: whoever
// may be root uses any. A volume without a record is older than those, and belongs to its owner.
// $5 is set in a user namespace, and `heir` if that may take such a volume over.
constexpr char claim_script[] = R"sh(
claim() {
  name=${1##*/}
  [ -e "$1" ] || [ ! -L "$1" ] || refuse "the name $name is taken by a replicated volume here"
  { [ -d "${1%/*}" ] && [ -d "${2%/*}" ] || mkdir -p -- "${1%/*}" "${2%/*}"; } &&
    exec 8>>"$2" && flock 8 || refuse "the namespace of the volume $name cannot be recorded"
  if [ ! -e "$1" ]; then
    printf '%s\n' "$3" >"$2" && mkdir -m 755 -- "$1" && sync -- "$2" "${2%/*}" "${1%/*}" ||
      refuse "the volume $name cannot be made"
  fi
  read -r holder <"$2" || :
  user=$(stat -L -c %u "$1")
  if [ -z "$4" ]; then :
  elif [ -n "$holder" ] && [ "$holder" != "$3" ]; then
    refuse "the volume $name belongs to another namespace on this agent: choose another name"
  elif is_mapped "$user" "${4%:*}"; then :
  elif [ -n "$holder" ] && [ -z "$(ls -A "$1")" ]; then
    chown -- "$4" "$1" && chmod 0750 -- "$1" || refuse "the volume $name cannot be handed to $4"
  elif [ "$5" = heir ] || { [ -n "$holder" ] && [ -n "$5" ]; }; then
    adopt "$1" "${4%:*}" "${4#*:}" || refuse "the volume $name cannot be handed to $4"
  else
    refuse "the volume $name belongs to the user $user, not to ${4%:*}"
  fi
  exec 8<&-
}
)sh";

// $1 the work directory. rename_former: $2 a volume, $3 its name in 0.5.0, $4 our namespace.
// record_owner: $2 a volume, $3 its owner, $4 that one's namespace, $5 set if it also gets a volume
// that exists without an owner. record_project: $2 an anonymous volume, $3 the exact name of its
// project, which its own name does not tell.
constexpr char owner_script[] = R"sh(
rename_former() {
  [ -d "$1/volumes" ] || return 0
  exec 8<"$1/volumes" && flock 8
  spaces=$1/meta/volume_namespaces
  if [ ! -e "$1/volumes/$2" ] && [ -d "$1/volumes/$3" ] && [ ! -s "$1/meta/volume_owners/$3" ] &&
    [ "$(cat "$spaces/$3" 2>/dev/null)" = "$4" ]; then
    printf '%s\n' "$4" >"$spaces/$2" && sync -- "$spaces/$2" "$spaces" &&
      mv -T -- "$1/volumes/$3" "$1/volumes/$2" && sync -- "$1/volumes" && rm -f -- "$spaces/$3" ||
      refuse "the volume $3 cannot be renamed to $2"
  fi
  exec 8<&-
}
record_owner() {
  record=$1/meta/volume_owners/$2
  [ -e "$1/volumes/$2" ] || [ ! -L "$1/volumes/$2" ] || return 0
  if [ -e "$1/volumes/$2" ]; then
    space=$(cat "$1/meta/volume_namespaces/$2" 2>/dev/null)
    [ -n "$5" ] && [ ! -s "$record" ] && [ "${space:-$4}" = "$4" ] || return 0
  fi
  mkdir -p -- "${record%/*}" && printf '%s\n' "$3" >"$record" && sync -- "$record" "${record%/*}" ||
    refuse "the owner of the volume $2 cannot be recorded"
}
record_project() {
  record=$1/meta/volume_projects/$2
  [ "$(cat "$record" 2>/dev/null)" != "$3" ] || return 0
  mkdir -p -- "${record%/*}" && printf '%s\n' "$3" >"$record" && sync -- "$record" "${record%/*}" ||
    refuse "the project of the volume $2 cannot be recorded"
}
make_volume() {
  (umask 066 && mkdir -p -- "${1%/*}") && mkdir -p -m 755 -- "$1" && sync -- "${1%/*}" ||
    refuse "the volume ${1##*/} cannot be made"
}
)sh";

// Sets `from` to the directory $1 of the image, or to nothing: no link leads out of the image.
constexpr char in_image_script[] = R"sh(
in_image() {
  from=$(realpath -e "rootfs$1" 2>/dev/null)
  case $from in "$(realpath rootfs)/"*) [ -d "$from" ] || from= ;; *) from= ;; esac
}
)sh";

// $1 a persistent volume, $2 its path in the container, $3 whose it becomes while it is empty;
// none: as in the image, whose entry point may turn from root into that user.
constexpr char own_script[] = R"sh(
own() {
  [ -z "$(ls -A "$1")" ] || return 0
  in_image "$2"
  if [ -n "$3" ]; then chown -- "$3" "$1" && chmod 0750 -- "$1"
  elif [ -n "$from" ]; then chown --reference="$from" -- "$1" && chmod --reference="$from" -- "$1"
  fi || refuse "the persistent volume at $2 cannot be handed to the user of the container"
}
)sh";

// $1 a device, $2 what stands for it in config.json.
constexpr char device_script[] = R"sh(
device() {
  if [ -b "$1" ]; then type=b; elif [ -c "$1" ]; then type=c
  else refuse "there is no device $1 on this agent"; fi
  sed -i --follow-symlinks -e "s/$2-type/$type/g" \
    -e "s/\"$2-major\"/$((0x$(stat -L -c %t "$1")))/g" \
    -e "s/\"$2-minor\"/$((0x$(stat -L -c %T "$1")))/g" config.json
}
)sh";

// It waits for whatever is left to it, and ends with the container's groups.
constexpr char init_script[] = R"sh(
: >init
setsid unshare --pid=init --fork --kill-child /bin/sh -c 'sleep infinity & wait' \
  </dev/null >/dev/null 2>&1 &
tries=0
until [ "$(stat -f -c %T init)" = nsfs ]; do
  tries=$((tries + 1))
  [ $tries -lt 500 ] || refuse 'its first process (docker parameter init) did not start'
  sleep 0.01
done
)sh";

// The owner is recorded before the volume exists, so none is ever without one.
std::string owned_volumes(const Container& container, const PreparationPlace& place) {
  std::string lines;
  for (const Mount& mount : container.mounts) {
    const std::string name = mount.source.substr(mount.source.rfind('/') + 1);
    if (!mount.is_named || !place.volumes.has_owner(name)) {
      continue;
    }
    const std::string which = quoted(place.work_dir) + " " + quoted(name) + " ";
    const auto former = place.volumes.former_names.find(name);
    if (former != place.volumes.former_names.end() && !container.volumes_namespace.empty()) {
      lines += "rename_former " + which + quoted(former->second) + " " +
               quoted(container.volumes_namespace) + "\n";
    }
    lines += "record_owner " + which + quoted(place.volumes.owner_of(name)) + " " +
             quoted(access::top_of(place.volumes.holder)) +
             (place.volumes.is_own_name(name) ? " 1\n" : " ''\n");
    if (place.volumes.is_anonymous(name) && !place.volumes.app.empty()) {
      lines += "record_project " + which + quoted(place.volumes.project) + "\n";
    }
    if (container.volumes_namespace.empty()) {  // else `claim` makes it
      lines += "make_volume " + quoted(mount.source) + "\n";
    }
  }
  return lines.empty() ? "" : owner_script + lines;
}

std::string filled_volumes(const Container& container, const PreparationPlace& place) {
  std::string lines;
  const std::string owner = quoted(container.volumes_owner);
  const std::string ending = owner + (container.inherits_volumes ? " heir\n"
                                      : container.id_map         ? " userns\n"
                                                                 : "\n");
  for (const Mount& mount : container.mounts) {
    if (mount.is_named && !container.volumes_namespace.empty()) {
      const std::string name = mount.source.substr(mount.source.rfind('/') + 1);
      lines += "claim " + quoted(mount.source) + " " +
               quoted(volume_namespace_file(place.work_dir, name)) + " " +
               quoted(container.volumes_namespace) + " " + ending;
    }
    if (mount.is_anonymous && !container.volumes_owner.empty()) {
      lines += "must chown " + owner + " " + quoted(mount.source) + "\n";
    }
    if ((mount.is_named || mount.is_anonymous) && mount.is_filled && mount.subpath.empty() &&
        mount.target.starts_with('/')) {
      lines += (mount.is_named ? "fill kept " : "fill temporary ") + quoted(mount.source) + " " +
               quoted(mount.target) + " " + ending;
    }
  }
  return lines.empty() ? "" : std::string(id_map_script) + claim_script + fill_volume_sh + lines;
}

std::string own_files(const Container& container) {
  const auto is_private = [](const Mount& mount) { return mount.file || mount.is_anonymous; };
  if (std::ranges::none_of(container.mounts, is_private)) {
    return "";
  }
  std::string lines = std::string("must chmod 0700 .") + private_directory + "\n";
  for (const Mount& mount : container.mounts) {
    if (mount.file) {
      lines += "must chown " + quoted(mount.file->owner) + " " + quoted(mount.source) + "\n";
      lines += "must chmod " + mount.file->mode + " " + quoted(mount.source) + "\n";
    } else if (mount.is_anonymous) {
      lines += "must chmod 0755 " + quoted(mount.source) + "\n";
    }
  }
  return lines;
}

std::string persistent_volumes(const Container& container) {
  std::string lines;
  for (const Mount& mount : container.mounts) {
    if (mount.is_persistent && !mount.read_only && container.owns_persistent) {
      const std::string& volume = mount.confined_to.empty() ? mount.source : mount.confined_to;
      lines += "own " + quoted(volume) + " " + quoted(mount.target) + " " +
               quoted(container.persistent_owner) + "\n";
    }
  }
  return lines.empty() ? "" : own_script + lines;
}

std::string confined_sources(const Container& container, const PreparationPlace& place) {
  std::string lines;
  for (std::size_t i = 0; i < container.mounts.size(); ++i) {
    const Mount& mount = container.mounts[i];
    if (mount.confined_to.empty()) {
      continue;
    }
    const std::string source =
        (mount.source.starts_with('/') ? mount.source : place.sandbox + "/" + mount.source) +
        (mount.subpath.empty() ? "" : "/" + mount.subpath);
    // As docker does, and Mesos does not, for a path of the machine that is not there.
    const bool creates =
        mount.is_named || (mount.may_create && (!mount.is_host_path || container.is_docker));
    // Newer distributions have no /etc/timezone. An empty /etc/localtime means UTC.
    if (mount.is_host_path && text::is_time_zone_file(source)) {
      lines +=
          "[ ! -e " + source +
          " ] && readlink /etc/localtime | sed 's,.*zoneinfo/,,' | install -m 644 /dev/stdin " +
          pinned_source(".", i) + " || ";
    }
    lines += "must";
    for (const std::string& word : bind_arguments(
             place.program,
             {mount.confined_to, source, pinned_source(".", i), mount.is_host_path, creates})) {
      lines += " " + quoted(word);
    }
    lines += "\n";
  }
  // Its user's other tasks reach these files through /proc, without its rules for devices.
  lines += container.forbids_device_files ? "must mount -o remount,bind,nodev rootfs\n" : "";
  return lines;
}

// A part of a volume is not filled from the image, but gets the owner that it would have then.
std::string owned_subpaths(const Container& container) {
  std::string lines;
  for (std::size_t i = 0; i < container.mounts.size() && container.owns_persistent; ++i) {
    if (const Mount& mount = container.mounts[i];
        (!mount.subpath.empty() || (mount.belongs_to_user && mount.is_named)) && mount.is_filled &&
        !mount.read_only) {
      lines += "own " + (mount.subpath.empty() ? quoted(mount.source) : pinned_source(".", i)) +
               " " + quoted(mount.target) + " " +
               quoted(mount.belongs_to_user ? container.persistent_owner : "") + "\n";
    }
  }
  return lines.empty() ? "" : std::string(in_image_script) + own_script + lines;
}

std::string written_host_paths(const Container& container, const PreparationPlace& place) {
  std::string owner = container.volumes_owner;
  std::ranges::replace(owner, ':', ' ');
  std::string lines;
  for (std::size_t i = 0; i < container.mounts.size() && !owner.empty(); ++i) {
    const Mount& mount = container.mounts[i];
    const std::string which = pinned_source(".", i) + " " + quoted(mount.source) + " " + owner;
    if (mount.is_owned) {
      lines += "hand_over " + which + " " + std::to_string(container.id_map ? IdMap::count : 0) +
               " " + quoted(place.work_dir) + "\n";
    } else if (mount.is_host_path && !mount.read_only && text::may_hold_data(mount.source)) {
      lines += "warn_unless_writable " + which + " " + quoted(container.volumes_namespace) + "\n";
    }
  }
  return lines.empty() ? "" : std::string(id_map_script) + hand_over_sh + lines;
}

}  // namespace

std::string preparation(const Container& container, const PreparationPlace& place) {
  std::string devices;
  for (std::size_t i = 0; i < container.devices.size() && !container.privileged; ++i) {
    devices += "device " + quoted(container.devices[i].source) + " " +
               device_mark(place.container_id, i, "") + "\n";
  }
  std::string text = owned_volumes(container, place) + filled_volumes(container, place) +
                     unpacked_content(container, place.work_dir) + persistent_volumes(container) +
                     mounted_shares(container, place.program);
  text.insert(0, text.empty() ? "" : in_image_script);
  const std::string files = own_files(container);
  const std::string sources = confined_sources(container, place);
  text = (files.empty() && sources.empty() ? "" : must_script) + files + text + sources;
  text += written_host_paths(container, place) + owned_subpaths(container);
  text += devices.empty() ? "" : device_script + devices;
  text += container.has_init && !container.id_map ? init_script : "";
  return text.empty() ? "" : refuse_script + text;
}

std::string device_mark(const std::string& container_id, std::size_t device, const char* what) {
  return container_id + "-device-" + std::to_string(device) +
         (*what == '\0' ? "" : "-" + std::string(what));
}

}  // namespace synod::containerizer
