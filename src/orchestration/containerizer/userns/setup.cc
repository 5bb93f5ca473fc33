#include "orchestration/containerizer/userns/setup.h"

#include <algorithm>
#include <charconv>
#include <set>

#include "orchestration/containerizer/outer_network.sh.h"
#include "orchestration/containerizer/preparation.h"
#include "orchestration/containerizer/shell_word.h"
#include "orchestration/containerizer/unmapped_owners.sh.h"
#include "platform/base/text/strings.h"
#include "platform/json/value.h"

namespace synod::containerizer {
namespace {

using Json = json::Value;

// runc walks to the root as the team's user, to whom the container's directory is closed. On the
// host this one stays empty.
constexpr char reachable_root[] = "/run/synod-rootfs";

// A hook; its arguments are paths and values. Whether the host's root or the container's may write
// a setting depends on the kernel: IPC settings changed sides in Linux 6.9.
constexpr char sysctl_hook[] = R"sh(
pid=$(sed -n 's/.*[,{]"pid":\([0-9][0-9]*\).*/\1/p')
write='printf "%s\n" "$1" >"/proc/sys/$0"'
while [ $# -gt 0 ]; do
  nsenter -t "$pid" --net --ipc /bin/sh -c "$write" "$1" "$2" 2>/dev/null ||
    nsenter -t "$pid" --net --ipc --user /bin/sh -c "$write" "$1" "$2" || exit
  shift 2
done
)sh";

// If $1 belongs to the user $2, gives that user's files there to $3. chown takes the directory
// itself last, so an interrupted call is repeated.
constexpr char take_from_root_script[] = R"sh(
take_from_root() {
  [ "$(stat -L -c %u -- "$1")" = "$2" ] || return 0
  if [ -d "$1" ]; then top=$1/; else top=$1; fi
  chown -Rh --from="+$2" -- "+${3%:*}:+${3#*:}" "$top"
}
)sh";

std::string userns_command(const Options& options, const IdMap& ids) {
  return quoted(options.program) + " userns " + std::to_string(ids.uid) + " " +
         std::to_string(ids.gid) + " " + std::to_string(ids.base());
}

bool has_foreign_network(const Container& container) {
  return container.network == Container::Network::host || !container.joined_network.empty();
}

Json id_mappings(std::uint32_t root, std::uint32_t base) {
  return Json(Json::Array{
      Json::object({{"containerID", 0}, {"hostID", root}, {"size", 1}}),
      Json::object({{"containerID", 1}, {"hostID", base + 1}, {"size", IdMap::count - 1}})});
}

// Only the owner of a network can mount its sysfs. A remount must keep the flags of the host's
// mount, which the recursive options do.
Json mount_in_userns(Json mount, const Container& container, const std::string& directory) {
  const Json before = mount;
  if (before["type"].as_string() == "sysfs" && has_foreign_network(container)) {
    mount.set("type", "bind").set("source", directory + "/sys");
    mount.set("options", Json::array().push("rbind"));
  } else if (before["type"].as_string() == "bind") {
    Json options = Json::array();
    for (const Json& option : before["options"].items()) {
      const std::string name(option.as_string());
      if (name != "rw") {
        options.push(name == "ro" || name == "nodev" ? "r" + name : name);
      }
    }
    mount.set("options", options);
  }
  return mount;
}

Json sysctl_hooks(const Json& settings) {
  Json words = Json::array().push("sh").push("-c").push(sysctl_hook).push("sysctl");
  for (const auto& [name, value] : settings.members()) {
    std::string path = name;
    std::ranges::replace(path, '.', '/');
    words.push(path).push(value);
  }
  const Json hook = Json::object({{"path", "/bin/sh"}, {"args", words}});
  return Json::object({{"createRuntime", Json::array().push(hook)}});
}

Json config_in_userns(const Json& before, const Container& container, const IdMap& ids,
                      const std::string& directory) {
  Json user = Json::object({{"type", "user"}});
  if (container.has_init) {
    user.set("path", directory + "/user");
  }
  Json namespaces = Json::array().push(user);
  for (const Json& one : before["linux"]["namespaces"].items()) {
    if (one["type"].as_string() != "network" || container.joined_network.empty()) {
      namespaces.push(one);
    }
  }
  Json config = before;
  Json kernel = before["linux"];
  kernel.set("namespaces", namespaces);
  kernel.set("uidMappings", id_mappings(ids.uid, ids.base()));
  kernel.set("gidMappings", id_mappings(ids.gid, ids.base()));
  if (!container.kernel_settings.empty()) {
    config.set("hooks", sysctl_hooks(before["linux"]["sysctl"]));
    kernel.set("sysctl", Json::object());
  }
  Json mounts = Json::array();
  const Json::Array& all = before["mounts"].items();
  for (auto one = all.begin(); one != all.end(); ++one) {
    // runc 1.1.15 must read what it mounts on, and the team's user may not read a hidden mount.
    const auto hides = [&](const Json& later) {
      return later["destination"] == (*one)["destination"];
    };
    if ((*one)["type"].as_string() != "bind" || std::none_of(one + 1, all.end(), hides)) {
      mounts.push(mount_in_userns(*one, container, directory));
    }
  }
  config.set("linux", kernel).set("mounts", mounts);
  config.set("root", Json(before["root"]).set("path", reachable_root));
  return config;
}

// The host's UIDs of those that the container is likely to run as. Images add theirs last.
std::string likely_users(const IdMap& ids, const ImageFiles& image, const User& user) {
  constexpr std::size_t users_max = 100;
  std::string list = std::to_string(ids.uid) + "," + std::to_string(ids.host_uid(user.uid));
  const auto lines = text::split(image.passwd, '\n');
  for (std::size_t i = lines.size() - std::min(lines.size(), users_max); i < lines.size(); ++i) {
    if (const auto fields = text::split(lines[i], ':'); fields.size() > 2) {
      std::uint16_t uid = 0;
      std::from_chars(fields[2].data(), fields[2].data() + fields[2].size(), uid);
      list += "," + std::to_string(ids.host_uid(uid));
    }
  }
  return list;
}

std::set<std::string> persistent_directories(const Container& container, const Plan& plan) {
  std::set<std::string> volumes(plan.kept_volumes.begin(), plan.kept_volumes.end());
  for (const Mount& mount : container.mounts) {
    if (mount.is_persistent) {
      volumes.insert(mount.confined_to.empty() ? mount.source : mount.confined_to);
    }
  }
  return volumes;
}

// Only the layers are idmapped: whatever is written has the host's IDs of the team.
std::string before_overlay(const Options& options, const IdMap& ids, const ImageFiles& image,
                           const Container& container, const Plan& plan) {
  std::string lines = std::string(refuse_script) + must_script + id_map_script;
  lines += "must chmod 0700 .\n";
  // The pipes too, since programs open /dev/stdout again.
  lines += "must chown " + ids.host_owner(0, 0) +
           " upper hosts resolv.conf /proc/$$/fd/1 /proc/$$/fd/2\n";
  lines += "must " + userns_command(options, ids) + " idmap";
  for (const std::string& root : image_roots(options.work_dir, image.id, image.layers)) {
    lines += " " + quoted(root);
  }
  for (const std::string& volume : persistent_directories(container, plan)) {
    lines += "\nmust adopt " + quoted(volume) + " " + std::to_string(ids.uid) + " " +
             std::to_string(ids.gid);
  }
  return lines + "\n";
}

// Whatever was written without a user namespace belongs to the container's root.
std::string volumes_for_user(const IdMap& ids, const User& user, const Container& container) {
  std::string lines;
  for (std::size_t i = 0; i < container.mounts.size() && user.uid != 0; ++i) {
    const Mount& mount = container.mounts[i];
    if (!mount.read_only &&
        (mount.is_named || mount.is_anonymous || mount.is_persistent || mount.is_owned)) {
      lines += "must take_from_root " +
               (mount.confined_to.empty() ? quoted(mount.source) : pinned_source(".", i)) + " " +
               std::to_string(ids.uid) + " " + ids.host_owner(user.uid, user.gid) + "\n";
    }
  }
  return lines.empty() ? "" : take_from_root_script + lines;
}

// These directories are closed to other teams, and so would be to the container's other users.
std::string share_directories(const std::string& share, const User& user,
                              const Container& container, const Plan& plan) {
  std::string sandboxes = " " + quoted(plan.sandbox);
  std::string volumes;
  for (std::size_t i = 0; i < container.mounts.size(); ++i) {
    const Mount& mount = container.mounts[i];
    if (mount.is_named || mount.is_anonymous) {
      volumes += " " + quoted(mount.source);
    } else if (!mount.confined_to.empty() && !mount.is_host_path && !mount.is_persistent &&
               !mount.tree) {
      sandboxes += " " + pinned_source(".", i);
    }
  }
  for (const std::string& volume : persistent_directories(container, plan)) {
    volumes += " " + quoted(volume);
  }
  const std::string writable =
      "must find" + sandboxes + " -maxdepth 0 -type d ! -uid 0 -exec chmod g+w {} +\n";
  return "must " + share + sandboxes + volumes + "\n" + (user.uid == 0 ? "" : writable);
}

// What the runtime cannot mount from inside the user namespace.
std::string mounts_of_host_root(const Container& container, const std::string& in_network) {
  std::string lines;
  for (const Mount& mount : container.mounts) {
    if (mount.file && mount.file->mode.find_first_of("1357") != std::string::npos) {
      const std::string file = quoted(mount.source);  // perhaps below /run, which has noexec
      lines += "must mount --bind " + file + " " + file + "\n";
      lines += "must mount -o remount,bind,exec " + file + "\n";
    }
  }
  if (has_foreign_network(container)) {
    lines += "must " + in_network +
             "mount -t sysfs -o X-mount.mkdir,nosuid,nodev,noexec sysfs sys\n"
             "must mount -o remount,bind,ro,nosuid,nodev,noexec sys\n";
  }
  return lines + "must mount --bind -o X-mount.mkdir rootfs " + reachable_root + "\n";
}

// The paths of the settings of its own network, as shell words.
std::string network_settings(const Container& container) {
  std::string words;
  for (const auto& [name, value] : container.kernel_settings) {
    std::string path = name;
    std::ranges::replace(path, '.', '/');
    words += path.starts_with("net/") && !has_foreign_network(container)
                 ? " " + containerizer::quoted(path)
                 : "";
  }
  return words;
}

}  // namespace

std::vector<std::string> runtime_prefix(const Container& container, const std::string& directory) {
  if (!container.joined_network.empty()) {
    return {"nsenter", "--net=" + container.joined_network};
  }
  if (network_settings(container).empty()) {
    return {};
  }
  return {"/bin/sh", "-c", std::string(outer_network_sh) + R"(exec_in_network "$0" "$@")",
          directory};
}

std::optional<IdMap> wanted_id_map(const Plan& plan, const ImageFiles& image,
                                   const HostFiles& host) {
  if (!plan.container || plan.container->userns == Container::Userns::none) {
    return std::nullopt;
  }
  if (plan.container->userns == Container::Userns::preferred) {
    const Json whole = json::parse(image.config).value_or({});
    const auto first =
        find_user(std::string(whole["config"]["User"].as_string()), image.passwd, image.group);
    if (!first || std::max(first->uid, first->gid) >= IdMap::count) {
      return std::nullopt;
    }
  }
  const auto team = find_user(plan.sandbox_owner, host.passwd, host.group);
  if (!team || team->uid == 0) {
    return std::nullopt;
  }
  return IdMap{team->uid, team->gid == 0 ? team->uid : team->gid};
}

std::string userns_trial_script(const Options& options, const IdMap& ids) {
  return "user=" + std::to_string(ids.uid) +
         " record=" + quoted(options.work_dir + "/meta/id_ranges/" + std::to_string(ids.base())) +
         "\nidmap() { " + userns_command(options, ids) + R"sh( idmap "$@"; }
mkdir -p a b root "${record%/*}" || exit
why=$(exec 2>&1; idmap a b && mount -t overlay overlay -o lowerdir=a:b root &&
  unshare --map-root-user --pid --fork --mount-proc true) || {
  echo "it needs Linux 5.19 and idmapped mounts in --work_dir:" $why >&2
  exit 1
}
[ -L "$record" ] || { ln -s "$user" "$record" && sync "${record%/*}"; } || exit
[ "$(readlink "$record")" = "$user" ] ||
  { echo "the user $(readlink "$record") has the ID range of $user: change run_as" >&2; exit 1; }
)sh";
}

Result<std::string> add_user_namespace(const Options& options, const IdMap& ids,
                                       const ImageFiles& image, const std::string& directory,
                                       Bundle& bundle, Plan& plan) {
  if (!plan.container || std::max(bundle.user.uid, bundle.user.gid) >= IdMap::count) {
    return Error{ErrorCode::invalid_argument, "a user namespace has only the IDs 0 to 65535"};
  }
  const Container& container = *plan.container;
  SYNOD_TRY_ASSIGN(const Json config, json::parse(bundle.config));
  bundle.config = json::to_string(config_in_userns(config, container, ids, directory));
  plan.files.push_back(
      {directory + userns_file, before_overlay(options, ids, image, container, plan)});
  const std::string command = userns_command(options, ids);
  std::string lines = volumes_for_user(ids, bundle.user, container);
  lines += share_directories(command + " share " + likely_users(ids, image, bundle.user),
                             bundle.user, container, plan);
  lines += std::string(unmapped_owners_sh) + "warn_of_unmapped_owners " +
           quoted(provisioner_directory(options.work_dir) + "/images/" + image.id + "/unmapped") +
           "\n";
  if (container.has_init) {
    lines += ": >user; : >init\nmust " + command + " init user ." + init_file + "\n";
  }
  if (const std::string settings = network_settings(container); !settings.empty()) {
    lines +=
        outer_network_sh + ("! needs_outer_network" + settings) + " || must make_outer_network\n";
  }
  std::string in_network;
  for (const std::string& word : runtime_prefix(container, directory)) {
    in_network += quoted(word) + " ";
  }
  if (!in_network.empty()) {
    const std::string wrapper = "exec " + in_network + quoted(options.runtime) + " \"$@\"";
    lines += "printf '#!/bin/sh\\n%s\\n' " + quoted(wrapper) + " >runtime\nmust chmod +x runtime\n";
    plan.process.env["SYNOD_RUNTIME"] = directory + "/runtime";
  }
  return lines + mounts_of_host_root(container, in_network);
}

}  // namespace synod::containerizer
