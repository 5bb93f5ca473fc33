#include "orchestration/agent/io/volume_drivers.h"

#include "orchestration/agent/io/commit_volume.sh.h"
#include "orchestration/agent/io/host_directory.sh.h"
#include "orchestration/agent/io/volume_owners.h"
#include "orchestration/containerizer/shell_word.h"
#include "orchestration/containerizer/userns/id_map.h"
#include "orchestration/containerizer/volume_seeds.h"

namespace synod::agent {
namespace {

// $1 the volume, $2 1 if its files may change meanwhile, else 0.
// $3 the name of its index, if it is copied in two passes, $4 this program, $5 their folder.
constexpr char download_script[] = R"sh(
case $3 in '' | *[!0-9a-f-]*) ;; *)
  (umask 077 && mkdir -p -- "$5") || exit
  find "$5" -type f -mmin +1500 -delete
  [ "$2" = 0 ] || exec "$4" export-volume live "$1" "$5/$3"
  [ ! -e "$5/$3" ] || exec "$4" export-volume changes "$1" "$5/$3"
esac
[ "$2" = 0 ] || exec "$4" export-volume live "$1"
exec "$4" export-volume changes "$1"
)sh";

// $1 where it is unpacked, $2 set if no other upload can be there, $3 the user who gets the files,
// $4 set if that applies only to the files of the archive's own user. An agent that is not root
// runs all tasks as itself. $5 set if a team has made the archive: it keeps nothing by which a task
// could gain privileges. The users of a user namespace stay apart if the new owner has one too.
// $6 set if it has, and the archive is from a host: its users become those of the namespace.
// Before Linux 5.19 its containers run without one.
// $7 this program.
constexpr char upload_script[] = R"sh(
[ -z "$2" ] || rm -rf --one-file-system volumes/.upload-* persistent/*/.upload-*
(umask 066 && mkdir -p -- "${1%/*}") && mkdir -m 700 -- "$1" &&
  "$7" export-volume "extract${5:+-untrusted}" "$1" || exit
if [ -n "$3" ] && [ "$(id -u)" = 0 ]; then
  case $3 in
    *:*) user=${3%:*} group=${3#*:} ;;
    *[!0-9]*) user=$(id -u -- "$3") && group=$(id -g -- "$3") || exit ;;
    *) user=$3 group=$(id -g -- "$3" 2>/dev/null || echo "$3") ;;
  esac
  only=${4:+-uid $(stat -c %u -- "$1")}
  if ! is_mapped "$(stat -c %u -- "$1")" "$user"; then
    # Drops the ACL, which names the users of the former team.
    mkdir -- "$1.mode" && chmod --reference="$1" -- "$1.mode" &&
      cp -rT --preserve=mode -- "$1.mode" "$1" && rmdir -- "$1.mode" || exit
  fi
  holder=$(readlink "meta/id_ranges/$base")
  if [ -n "$6" ] && [ "${holder:-$user}" = "$user" ] &&
    { [ -n "$holder" ] || printf '5.19\n%s\n' "$(uname -r)" | sort -CV; }; then
    shift_owners "$1" "$user" "$group" 65536
  elif [ -z "$4" ] && [ "$holder" = "$user" ]; then
    shift_owners "$1" "$user" "$group" 0
  else
    find "$1" $only ! -uid "$user" ! \( -uid "+$base" -uid "-$((base + 65536))" \) \
      -exec chown -h -- "+$user:+$group" {} +
  fi || exit
fi
sync -f -- "$1"
)sh";

constexpr char remove_script[] = R"sh(
refuse_if_converting "$1"
refuse_if_mounted_below "$1"
remove_if_replicated "$1"
rm -rf --one-file-system -- "$1" &&
  rm -f -- "meta/volume_namespaces/${1#volumes/}" "meta/volume_owners/${1#volumes/}" \
    "meta/volume_projects/${1#volumes/}"
)sh";

// Follows a removal. A task may then create the volume again, whatever its scheduler expects.
constexpr char note_removal_script[] = R"sh(
[ $? = 0 ] || exit 1
if [ "${1%/*}" = volumes ] && [ ! -e "$1" ] && mkdir -p meta/volumes_removed; then
  find meta/volumes_removed -type f -mtime +30 -delete
  touch -- "meta/volumes_removed/${1#*/}" || true
fi
)sh";

std::string script_flag(const VolumeCopy& copy, const char* name) {
  return query_value(copy.request, name) == "true" ? "1" : "";
}

// Under which the old volume is kept; empty if it is not.
std::string set_aside_name(const std::string& stem, const VolumeCopy& copy) {
  return query_value(copy.request, "set_aside") == "true"
             ? stem + std::string(containerizer::set_aside_mark) + copy.id.substr(0, 8)
             : "";
}

// "volumes/NAME", also anonymous ones. The agent records their owners.
class NamedDriver : public VolumeDriver {
 public:
  bool is_in_use(const VolumeApi::Host& host, const std::string& name) const override {
    return host.is_mounted(name);
  }
  VolumeScript commit(const VolumeCopy& copy) const override {
    return {"commit",
            commit_volume_sh,
            {upload_path(copy.volume, copy.id), copy.volume, query_value(copy.request, "namespace"),
             set_aside_name(copy.volume, copy), script_flag(copy, "only_own"), copy.host.program,
             query_value(copy.request, "owner")}};
  }
};

// "persistent/ROLE/ID". It belongs to a reservation, unless it is a seed or set aside.
class ReservedDriver : public VolumeDriver {
 public:
  bool is_in_use(const VolumeApi::Host& host, const std::string& name) const override {
    return host.is_held(name);
  }
  VolumeScript commit(const VolumeCopy& copy) const override {
    const std::string aside =
        containerizer::is_seed(copy.volume) ? set_aside_name(copy.volume, copy) : "";
    return {"commit",
            commit_volume_sh,
            {upload_path(copy.volume, copy.id), copy.volume, "", aside, "", copy.host.program, ""}};
  }
  Result<VolumeScript> remove(const std::string& volume,
                              const http::Request& request) const override {
    if (!containerizer::is_seed(volume) && !volume.contains(containerizer::set_aside_mark)) {
      return Error{ErrorCode::busy, "a persistent volume is deleted with its reservation"};
    }
    return VolumeDriver::remove(volume, request);
  }
};

// A path on the host, below `within`.
class DirectoryDriver : public VolumeDriver {
 public:
  bool accepts(const std::string& volume, const std::string& within) const override {
    return volume.size() > 1 && volume == access::place_of_app(volume) && within.starts_with('/') &&
           access::is_within(volume, within) &&
           volume.find_first_of(std::string("\n\0", 2)) == std::string::npos;
  }
  // Only the scheduler knows its users.
  bool is_in_use(const VolumeApi::Host& /*host*/, const std::string& /*name*/) const override {
    return false;
  }
  VolumeScript download(const VolumeCopy& copy) const override {
    VolumeScript script = VolumeDriver::download(copy);
    script.text = host_directory_sh +
                  ("enter_source \"$1\" " + containerizer::quoted(copy.within)) +
                  "\nshift\nset -- . \"$@\"\n(" + script.text + ")";
    return script;
  }
  VolumeScript commit(const VolumeCopy& copy) const override {
    return {
        "commit-directory",
        host_directory_sh + std::string("commit_directory \"$@\""),
        {copy.volume, copy.within, upload_path(copy.volume, copy.id), set_aside_name("", copy)}};
  }
  Result<VolumeScript> remove(const std::string& /*volume*/,
                              const http::Request& /*request*/) const override {
    return Error{ErrorCode::busy, "a directory of the host is never deleted"};
  }
};

}  // namespace

bool VolumeDriver::accepts(const std::string& volume, const std::string& within) const {
  return within.empty() && is_volume_path(volume);
}

VolumeScript VolumeDriver::download(const VolumeCopy& copy) const {
  return {"download",
          download_script,
          {copy.volume, query_value(copy.request, "mode") == "live" ? "1" : "0",
           query_value(copy.request, "index"), copy.host.program,
           copy.host.work_dir + "/meta/volume_indexes"}};
}

Result<VolumeScript> VolumeDriver::remove(const std::string& volume,
                                          const http::Request& request) const {
  if (const std::string group = query_value(request, "group"); !group.empty()) {
    return VolumeScript{"remove-owned",
                        std::string(remove_owned_script) + note_removal_script,
                        {volume, group},
                        owned_removal_document};
  }
  const bool is_known = query_value(request, "known") == "true";  // to the scheduler's catalog
  return VolumeScript{
      "remove", std::string(remove_script) + (is_known ? "" : note_removal_script), {volume}};
}

const VolumeDriver& driver_of(const std::string& volume) {
  static const NamedDriver named;
  static const ReservedDriver reserved;
  static const DirectoryDriver directory;
  if (volume.starts_with('/')) {
    return directory;
  }
  if (volume.starts_with("volumes/")) {
    return named;
  }
  return reserved;
}

std::string upload_path(const std::string& volume, const std::string& id) {
  return (volume.starts_with('/') ? "volumes" : volume.substr(0, volume.rfind('/'))) + "/.upload-" +
         id;
}

VolumeScript upload_of(const VolumeCopy& copy, bool is_alone) {
  return {"upload",
          std::string(containerizer::id_map_script) + upload_script,
          {upload_path(copy.volume, copy.id), is_alone ? "1" : "",
           query_value(copy.request, "owner"), script_flag(copy, "keep_other_users"),
           script_flag(copy, "untrusted"), script_flag(copy, "map_users"), copy.host.program}};
}

VolumeScript removal_of_upload(const std::string& volume, const std::string& id) {
  return {"remove", remove_script, {upload_path(volume, id)}};
}

std::string query_value(const http::Request& request, const char* name) {
  const auto found = request.query.find(name);
  return found == request.query.end() ? "" : found->second;
}

}  // namespace synod::agent
