#include "orchestration/containerizer/mount_words.h"

#include <algorithm>
#include <array>
#include <set>
#include <vector>

#include "orchestration/containerizer/confinement.h"
#include "orchestration/containerizer/container.h"
#include "orchestration/containerizer/parameters.h"
#include "platform/base/text/mount_fields.h"
#include "platform/base/text/strings.h"

namespace synod::containerizer {

namespace {

Status add_volume(Mount mount, const std::string& key, const std::string& value,
                  Container& container) {
  mount.is_named = !mount.source.starts_with('/');
  if (!mount.target.starts_with('/')) {
    return wrong_parameter(key, value, "a path in the container that begins with /");
  }
  SYNOD_TRY(check_name(mount));
  container.mounts.push_back(std::move(mount));
  return {};
}

Status add_anonymous_volume(Mount mount, const std::string& key, const std::string& value,
                            Container& container) {
  if (!mount.target.starts_with('/') || path_below("/", mount.target).value_or("").empty()) {
    return wrong_parameter(key, value, "an absolute path in the container, other than /");
  }
  container.anonymous_volumes.push_back(std::move(mount));
  return {};
}

// False: nobody here can do that.
bool read_mode(const std::string& mode, Mount& mount) {
  constexpr std::array without_effect = {"rw",        "z",          "Z",       "cached",
                                         "delegated", "consistent", "private", "rprivate"};
  mount.read_only = mount.read_only || mode == "ro";
  mount.is_filled = mount.is_filled && mode != "nocopy";
  return mode == "ro" || mode == "nocopy" || std::ranges::contains(without_effect, mode);
}

// What runc makes flags of, and what tmpfs knows.
bool is_memory_option(const std::string& option) {
  static const std::set<std::string> flags = {
      "rw",    "ro",      "exec",     "noexec",   "suid",       "nosuid", "dev",  "nodev",
      "atime", "noatime", "relatime", "diratime", "nodiratime", "sync",   "async"};
  static const std::set<std::string> values = {"size", "mode",      "uid",
                                               "gid",  "nr_inodes", "nr_blocks"};
  const std::size_t equals = option.find('=');
  return equals == std::string::npos
             ? flags.contains(option)
             : values.contains(option.substr(0, equals)) && equals + 1 < option.size();
}

// As docker reads it. Anything else is an error: "readonly=yes" must not mean writable.
Result<bool> switch_of(const std::string& text, const std::string& value) {
  static const std::set<std::string> yes = {"", "1", "t", "T", "true", "True", "TRUE"};
  static const std::set<std::string> no = {"0", "f", "F", "false", "False", "FALSE"};
  if (!yes.contains(text) && !no.contains(text)) {
    return wrong_parameter("mount", value, "true or false, not " + text);
  }
  return yes.contains(text);
}

Status add_share(const std::map<std::string, std::string>& driver_options, const Mount& mount,
                 bool is_volume, Container& container) {
  SYNOD_TRY_ASSIGN(Share share, share_from(driver_options));
  if (!is_volume || mount.source.starts_with('/') || !mount.target.starts_with('/') ||
      path_below("/", mount.target).value_or("").empty()) {
    return Error{ErrorCode::invalid_argument,
                 "a network volume needs type=volume, and an absolute target other than /"};
  }
  share.target = mount.target;
  share.read_only |= mount.read_only;
  share.is_filled = mount.is_filled;
  container.shares.push_back(std::move(share));
  return {};
}

// `fields`: volume-subpath, volume-seed and volume-seed-sum, as far as they are given.
Status add_with_content(std::map<std::string, std::string> fields, const std::string& type,
                        Mount mount, const std::string& value, Container& container) {
  const bool is_tree = type == "content";
  const auto subpath = path_below("", fields["volume-subpath"]);
  const std::string& seed = fields["volume-seed"];
  const std::string& sum = fields["volume-seed-sum"];
  const auto object = content::parse_reference(is_tree ? mount.source : seed);
  if (!subpath || !mount.target.starts_with('/') || mount.source.starts_with('/') ||
      (!is_tree && type != "volume")) {
    return wrong_parameter("mount", value,
                           "a named volume, a subpath inside it, and an absolute target");
  }
  if (seed.empty() != sum.empty() ||
      sum.find_first_not_of("0123456789abcdef-") != std::string::npos ||
      (is_tree ? !object || !seed.empty() : !object && !seed.empty())) {
    return wrong_parameter(
        "mount", value, "an object of the content store, and with volume-seed its volume-seed-sum");
  }
  mount.subpath = *subpath;
  mount.is_filled = mount.is_filled && !object;
  if (object) {
    container.objects.push_back({*object, is_tree ? "" : mount.source, sum});
  }
  if (!is_tree) {
    return add_volume(std::move(mount), "mount", value, container);
  }
  mount.tree = object;
  mount.source = "/";  // until the plan knows where it is unpacked
  mount.read_only = true;
  mount.may_create = false;
  container.mounts.push_back(std::move(mount));
  return {};
}

}  // namespace

Status read_volume(const std::string& value, Container& container) {
  const std::vector<std::string> parts = text::to_strings(text::split(value, ':'));
  if (parts.size() > 3) {
    return wrong_parameter("volume", value,
                           "/HOST:/CONTAINER[:ro], NAME:/CONTAINER[:ro] or /CONTAINER");
  }
  Mount mount;
  if (parts.size() == 1) {
    mount.target = value;
    return add_anonymous_volume(std::move(mount), "volume", value, container);
  }
  mount.source = parts[0];
  mount.target = parts[1];
  for (const std::string& mode :
       text::to_strings(text::split(parts.size() == 3 ? parts[2] : "rw", ','))) {
    if (!read_mode(mode, mount)) {
      return Error{ErrorCode::unsupported,
                   "the mode \"" + mode + "\" of the docker parameter volume=" + value +
                       " is not supported by this agent (ro, rw, nocopy, z and Z are)"};
    }
  }
  return add_volume(std::move(mount), "volume", value, container);
}

Status read_mount(const std::string& value, Container& container) {
  std::string type = "volume";
  Mount mount;
  MemoryMount memory;
  std::map<std::string, std::string> driver_options;
  std::map<std::string, std::string> content_fields;
  for (const std::string& part : text::mount_fields(value)) {
    const std::size_t equals = std::min(part.find('='), part.size());
    const std::string name = part.substr(0, equals);
    const std::string said = part.substr(std::min(equals + 1, part.size()));
    if (name == "type") {
      type = said;
    } else if (name == "source" || name == "src") {
      mount.source = said;
    } else if (name == "target" || name == "dst" || name == "destination") {
      mount.target = said;
    } else if (name == "readonly" || name == "ro") {
      SYNOD_TRY_ASSIGN(mount.read_only, switch_of(said, value));
    } else if (name == "volume-nocopy") {
      SYNOD_TRY_ASSIGN(const bool stays_empty, switch_of(said, value));
      mount.is_filled = !stays_empty;
    } else if (name == "volume-subpath" || name == "volume-seed" || name == "volume-seed-sum") {
      content_fields[name] = said;
    } else if (part == "volume-owner=user") {
      mount.belongs_to_user = true;
    } else if (name == "tmpfs-size" || name == "tmpfs-mode") {
      memory.options.push_back(name.substr(6) + "=" + said);
    } else if (const std::size_t end = said.find('=');
               name == "volume-opt" && end != std::string::npos) {
      driver_options[said.substr(0, end)] = said.substr(end + 1);
    } else if (name != "consistency" && part != "volume-driver=local" &&
               part != "bind-propagation=rprivate") {
      return Error{ErrorCode::unsupported, "\"" + part + "\" of the docker parameter mount=" +
                                               value + " is not supported by this agent"};
    }
  }
  if (type == "content" || !content_fields.empty()) {
    const bool is_local = driver_options.empty() && memory.options.empty();
    return add_with_content(content_fields, is_local ? type : "", mount, value, container);
  }
  if (!driver_options.empty()) {
    return add_share(driver_options, mount, type == "volume" && memory.options.empty(), container);
  }
  if (type == "tmpfs" && mount.source.empty() && mount.target.starts_with('/')) {
    memory.target = mount.target;
    if (mount.read_only) {
      memory.options.emplace_back("ro");
    }
    container.memory_mounts.push_back(std::move(memory));
    return {};
  }
  const bool is_path = mount.source.starts_with('/');
  if (!memory.options.empty() || !(type == "bind" ? is_path : type == "volume" && !is_path)) {
    return wrong_parameter(
        "mount", value,
        "type=bind,source=/HOST,target=/CONTAINER, or type=volume with a name, or "
        "type=tmpfs without a source");
  }
  const auto add = mount.source.empty() ? add_anonymous_volume : add_volume;
  return add(std::move(mount), "mount", value, container);
}

Status read_memory_mount(const std::string& value, Container& container) {
  const std::size_t colon = std::min(value.find(':'), value.size());
  MemoryMount mount{value.substr(0, colon), {}};
  if (colon + 1 < value.size()) {
    mount.options = text::to_strings(text::split(value.substr(colon + 1), ','));
  }
  const bool known = std::all_of(mount.options.begin(), mount.options.end(), is_memory_option);
  if (!mount.target.starts_with('/') || !known) {
    return wrong_parameter("tmpfs", value, "/CONTAINER[:size=64m,mode=1777,exec]");
  }
  container.memory_mounts.push_back(std::move(mount));
  return {};
}

Status read_device(const std::string& value, Container& container) {
  std::vector<std::string> parts = text::to_strings(text::split(value, ':'));
  Device device;
  device.source = parts.front();
  const auto is_access = [](const std::string& text) {
    return !text.empty() && text.find_first_not_of("rwm") == std::string::npos;
  };
  if (parts.size() > 1 && is_access(parts.back())) {
    device.access = parts.back();
    parts.pop_back();
  }
  device.target = parts.back();
  if (parts.size() > 2 || !device.source.starts_with("/dev/") || !device.target.starts_with('/')) {
    return wrong_parameter("device", value, "/dev/HOST[:/dev/CONTAINER][:rwm]");
  }
  container.devices.push_back(std::move(device));
  return {};
}

}  // namespace synod::containerizer
