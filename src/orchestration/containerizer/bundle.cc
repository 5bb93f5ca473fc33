#include "orchestration/containerizer/bundle.h"

#include <algorithm>
#include <array>
#include <set>

#include "orchestration/containerizer/preparation.h"
#include "orchestration/containerizer/seccomp/profiles.h"
#include "orchestration/containerizer/shares/mounting.h"
#include "orchestration/mesos/v1.h"
#include "platform/json/value.h"

namespace synod::containerizer {

namespace {

namespace v1 = ::mesos::v1;
using Json = json::Value;

constexpr char image_path[] = "/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin";

// By the kernel's numbers.
constexpr std::array capability_names = {"CHOWN",
                                         "DAC_OVERRIDE",
                                         "DAC_READ_SEARCH",
                                         "FOWNER",
                                         "FSETID",
                                         "KILL",
                                         "SETGID",
                                         "SETUID",
                                         "SETPCAP",
                                         "LINUX_IMMUTABLE",
                                         "NET_BIND_SERVICE",
                                         "NET_BROADCAST",
                                         "NET_ADMIN",
                                         "NET_RAW",
                                         "IPC_LOCK",
                                         "IPC_OWNER",
                                         "SYS_MODULE",
                                         "SYS_RAWIO",
                                         "SYS_CHROOT",
                                         "SYS_PTRACE",
                                         "SYS_PACCT",
                                         "SYS_ADMIN",
                                         "SYS_BOOT",
                                         "SYS_NICE",
                                         "SYS_RESOURCE",
                                         "SYS_TIME",
                                         "SYS_TTY_CONFIG",
                                         "MKNOD",
                                         "LEASE",
                                         "AUDIT_WRITE",
                                         "AUDIT_CONTROL",
                                         "SETFCAP",
                                         "MAC_OVERRIDE",
                                         "MAC_ADMIN",
                                         "SYSLOG",
                                         "WAKE_ALARM",
                                         "BLOCK_SUSPEND",
                                         "AUDIT_READ",
                                         "PERFMON",
                                         "BPF",
                                         "CHECKPOINT_RESTORE"};

const std::set<std::string> docker_capabilities = {
    "CHOWN",   "DAC_OVERRIDE", "FSETID",           "FOWNER",
    "MKNOD",   "NET_RAW",      "SETGID",           "SETUID",
    "SETFCAP", "SETPCAP",      "NET_BIND_SERVICE", "SYS_CHROOT",
    "KILL",    "AUDIT_WRITE"};

Json strings(const std::vector<std::string>& words) {
  Json array = Json::array();
  for (const std::string& word : words) {
    array.push(word);
  }
  return array;
}

void append(const Json& words, std::vector<std::string>& target) {
  for (const Json& word : words.items()) {
    target.emplace_back(word.as_string());
  }
}

// The command line, by what the task says of it (see Source).
Result<std::vector<std::string>> arguments_of(const Container& container,
                                              const v1::CommandInfo& command, const Json& image) {
  std::vector<std::string> arguments;
  if (command.shell()) {
    return std::vector<std::string>{"/bin/sh", "-c", command.value()};
  }
  if (container.entrypoint && !container.entrypoint->empty()) {
    arguments.push_back(*container.entrypoint);
  } else if (!container.entrypoint && (container.is_docker || !command.has_value())) {
    append(image["Entrypoint"], arguments);
  }
  const std::size_t before = arguments.size();
  if (!container.is_docker && command.has_value()) {
    arguments.push_back(command.value());
    // The first of them is the name under which it runs, by Mesos' custom.
    for (int i = 1; i < command.arguments_size(); ++i) {
      arguments.push_back(command.arguments(i));
    }
  } else {
    if (command.has_value()) {
      arguments.push_back(command.value());
    }
    arguments.append_range(command.arguments());
  }
  if (arguments.size() == before && !container.entrypoint && !container.ignores_image_cmd) {
    append(image["Cmd"], arguments);
  }
  if (arguments.empty() || arguments.front().empty()) {
    return Error{ErrorCode::invalid_argument, "neither the task nor its image specifies a command"};
  }
  return arguments;
}

// Later ones win: the image, ours, docker's parameters, the task.
std::map<std::string, std::string> environment_of(const Container& container,
                                                  const v1::CommandInfo& command, const Json& image,
                                                  const Surroundings& around, const User& user) {
  std::map<std::string, std::string> environment = {{"PATH", image_path}};
  if (!user.home.empty()) {
    environment["HOME"] = user.home;
  }
  if (!container.hostname.empty()) {
    environment["HOSTNAME"] = container.hostname;
  }
  for (const Json& assignment : image["Env"].items()) {
    const std::string_view text = assignment.as_string();
    const std::size_t equals = std::min(text.find('='), text.size());
    environment[std::string(text.substr(0, equals))] =
        text.substr(std::min(equals + 1, text.size()));
  }
  for (const auto* some : {&around.environment, &container.environment}) {
    for (const auto& [name, value] : *some) {
      environment[name] = value;
    }
  }
  for (const auto& variable : command.environment().variables()) {
    environment[variable.name()] = variable.value();
  }
  for (const auto& [name, value] : around.secrets) {
    environment[name] = value;
  }
  return environment;
}

Result<std::vector<std::string>> capabilities_of(const Container& container,
                                                 const Surroundings& around) {
  std::set<std::string> wanted = docker_capabilities;
  const std::set<std::string> known(capability_names.begin(), capability_names.end());
  if (container.privileged) {
    wanted = known;
  } else if (container.capabilities) {
    wanted = {container.capabilities->begin(), container.capabilities->end()};
  }
  for (const std::string& name : container.capabilities_dropped) {
    if (name != "ALL" && !known.contains(name)) {
      return Error{ErrorCode::invalid_argument, "there is no capability " + name + " to drop"};
    }
    name == "ALL" ? wanted.clear() : static_cast<void>(wanted.erase(name));
  }
  const auto& added = container.capabilities_added;
  const bool all = container.privileged || std::ranges::contains(added, "ALL");
  if (all) {
    wanted = known;
    for (const std::string& name : container.capabilities_dropped) {
      wanted.erase(name);
    }
  } else {
    wanted.insert(added.begin(), added.end());
  }
  std::vector<std::string> names;
  for (std::size_t i = 0; i < capability_names.size(); ++i) {
    const bool ours = ((around.capabilities >> i) & 1) != 0;
    if (wanted.erase(capability_names[i]) != 0 && ours) {
      names.push_back(std::string("CAP_") + capability_names[i]);
    } else if (!ours && std::ranges::contains(added, capability_names[i])) {
      return Error{ErrorCode::unsupported, std::string("the capability ") + capability_names[i] +
                                               " is not available to the agent"};
    }
  }
  if (!wanted.empty()) {
    return Error{ErrorCode::invalid_argument, "there is no capability " + *wanted.begin()};
  }
  return names;
}

// no_new_privs lets a program file claim whatever is permitted before its exec. The bounding set
// stays whole, or the kernel would refuse to run such a file at all.
Json capability_sets(const std::vector<std::string>& bounding, const Surroundings& around) {
  std::vector<std::string> permitted = bounding;
  if (const auto& usable = around.usable_capabilities) {
    std::erase_if(permitted, [&usable](const std::string& name) {
      return !std::ranges::contains(*usable, name.substr(4));
    });
  }
  const Json list = strings(permitted);
  return Json::object({{"bounding", strings(bounding)}, {"effective", list}, {"permitted", list}});
}

bool has_seccomp(const Container& container) {
  return container.seccomp == Container::Seccomp::unspecified
             ? !container.privileged
             : container.seccomp == Container::Seccomp::on;
}

Json mount(const char* target, const char* type, const char* source,
           const std::vector<std::string>& options) {
  return Json::object(
      {{"destination", target}, {"type", type}, {"source", source}, {"options", strings(options)}});
}

Json bind_mount(const std::string& source, const std::string& target, const char* mode = "rw") {
  return mount(target.c_str(), "bind", source.c_str(), {"rbind", mode});
}

// Of an image's files, which it shares with others: what is written goes elsewhere.
Json overlay_mount(const Mount& wish, const std::string& target, const std::string& changes) {
  const auto escaped = [](const std::string& path) {
    std::string text;
    for (const char c : path) {
      text += c == ':' || c == ',' || c == '\\' ? std::string("\\") + c : std::string(1, c);
    }
    return text;
  };
  std::string lower = "lowerdir=" + escaped(wish.source);
  for (const std::string& source : wish.lower_sources) {
    lower += ":" + escaped(source);
  }
  return wish.read_only ? mount(target.c_str(), "overlay", "overlay", {lower, "ro"})
                        : mount(target.c_str(), "overlay", "overlay",
                                {lower, "upperdir=" + escaped(changes + "/upper"),
                                 "workdir=" + escaped(changes + "/work")});
}

// What is mounted below another comes after it.
void add_wished(const Container& container, const Surroundings& around, Json& mounts) {
  std::vector<Json> wished;
  for (std::size_t i = 0; i < container.mounts.size(); ++i) {
    const Mount& wish = container.mounts[i];
    const std::string source = !wish.confined_to.empty()    ? pinned_source(around.bundle, i)
                               : wish.source.front() == '/' ? wish.source
                                                            : around.sandbox + "/" + wish.source;
    const std::string target =
        wish.target.front() == '/' ? wish.target : around.sandbox_target + "/" + wish.target;
    // With "ro" the runtime sets all flags anew: a file in memory loses the noexec of /run.
    const bool is_recursive = around.binds_read_only_below && !wish.file;
    const char* mode = !wish.read_only ? "rw" : is_recursive ? "rro" : "ro";
    Json one = wish.image && (!wish.read_only || !wish.lower_sources.empty())
                   ? overlay_mount(wish, target, volume_changes(around.bundle, i))
                   : bind_mount(source, target, mode);
    if (container.forbids_device_files && (wish.image || wish.is_named || wish.is_anonymous)) {
      one.set("options", Json(one["options"]).push("nodev"));
    }
    wished.push_back(std::move(one));
  }
  for (std::size_t i = 0; i < container.shares.size(); ++i) {
    // With "rw" or "ro" the runtime would set all flags anew.
    wished.push_back(
        bind_mount(share_source(around.bundle, i), container.shares[i].target, "rprivate"));
  }
  for (const MemoryMount& wish : container.memory_mounts) {
    std::vector<std::string> options = {"nosuid", "nodev", "noexec"};
    options.append_range(wish.options);
    wished.push_back(mount(wish.target.c_str(), "tmpfs", "tmpfs", options));
  }
  for (const Device& device : container.devices) {
    if (container.privileged && device.source != device.target) {  // the others are there
      wished.push_back(bind_mount(device.source, device.target));
    }
  }
  const auto depth = [](const Json& one) {
    const std::string_view target = one["destination"].as_string();
    return std::count(target.begin(), target.end(), '/');
  };
  std::stable_sort(wished.begin(), wished.end(),
                   [&depth](const Json& a, const Json& b) { return depth(a) < depth(b); });
  for (Json& one : wished) {
    mounts.push(std::move(one));
  }
}

Json mounts_of(const Container& container, const Surroundings& around) {
  Json mounts = Json::array();
  mounts.push(mount("/proc", "proc", "proc", {"nosuid", "noexec", "nodev"}));
  if (container.privileged) {
    mounts.push(mount("/dev", "bind", "/dev", {"rbind", "rw"}));
  } else {
    mounts.push(
        mount("/dev", "tmpfs", "tmpfs", {"nosuid", "strictatime", "mode=755", "size=65536k"}));
    mounts.push(mount("/dev/pts", "devpts", "devpts",
                      {"nosuid", "noexec", "newinstance", "ptmxmode=0666", "mode=0620", "gid=5"}));
    if (container.share_ipc) {
      mounts.push(bind_mount("/dev/shm", "/dev/shm"));
    } else {
      const std::string size = "size=" + std::to_string(container.shm_bytes);
      mounts.push(
          mount("/dev/shm", "tmpfs", "shm", {"nosuid", "noexec", "nodev", "mode=1777", size}));
      mounts.push(mount("/dev/mqueue", "mqueue", "mqueue", {"nosuid", "noexec", "nodev"}));
    }
  }
  const std::string mode = container.privileged ? "rw" : "ro";
  mounts.push(mount("/sys", "sysfs", "sysfs", {"nosuid", "noexec", "nodev", mode}));
  mounts.push(
      mount("/sys/fs/cgroup", "cgroup", "cgroup", {"nosuid", "noexec", "nodev", "relatime", mode}));
  for (const char* name : {"hosts", "resolv.conf"}) {
    mounts.push(bind_mount(around.bundle + "/" + name, std::string("/etc/") + name));
  }
  if (!container.hostname.empty()) {
    mounts.push(bind_mount(around.bundle + "/hostname", "/etc/hostname"));
  }
  mounts.push(bind_mount(around.sandbox, around.sandbox_target));
  add_wished(container, around, mounts);
  return mounts;
}

// And the rules that open them. Their numbers are put in where the container is made.
Json devices_of(const Container& container, const Surroundings& around, Json& device_rules) {
  Json devices = Json::array();
  const std::string id = around.bundle.substr(around.bundle.rfind('/') + 1);
  for (std::size_t i = 0; i < container.devices.size() && !container.privileged; ++i) {
    const Json type = device_mark(id, i, "type");
    const Json major = device_mark(id, i, "major");
    const Json minor = device_mark(id, i, "minor");
    devices.push(Json::object({{"path", container.devices[i].target},
                               {"type", type},
                               {"major", major},
                               {"minor", minor},
                               {"fileMode", 0660},
                               {"uid", 0},
                               {"gid", 0}}));
    device_rules.push(Json::object({{"allow", true},
                                    {"type", type},
                                    {"major", major},
                                    {"minor", minor},
                                    {"access", container.devices[i].access}}));
  }
  return devices;
}

Json cgroup_limits_of(const Surroundings& around) {
  constexpr std::int64_t period_us = 100'000;
  Json resources = Json::object();
  if (around.memory_bytes > 0) {
    resources.set("memory", Json::object({{"limit", around.memory_bytes}}));
  }
  if (around.cpus_milli > 0) {
    resources.set(
        "cpu",
        Json::object({{"quota", std::max<std::int64_t>(1000, period_us * around.cpus_milli / 1000)},
                      {"period", period_us}}));
  }
  if (around.dies_whole) {
    resources.set("unified", Json::object({{"memory.oom.group", "1"}}));
  }
  return resources;
}

Json linux_of(const Container& container, const Surroundings& around) {
  Json namespaces = Json::array();
  const auto own = [&namespaces](const char* type) {
    namespaces.push(Json::object({{"type", type}}));
  };
  own("mount");
  if (container.has_init) {
    namespaces.push(Json::object({{"type", "pid"}, {"path", around.bundle + init_file}}));
  } else if (!container.share_pid) {
    own("pid");
  }
  if (around.hides_other_cgroups) {
    own("cgroup");
  }
  if (!container.share_ipc) {
    own("ipc");
  }
  if (!container.joined_network.empty()) {
    namespaces.push(Json::object({{"type", "network"}, {"path", container.joined_network}}));
  } else if (container.network != Container::Network::host) {
    own("network");
  }
  if (!container.hostname.empty() || container.network == Container::Network::none) {
    own("uts");
  }
  Json device_rules =
      Json(Json::Array{Json::object({{"allow", container.privileged}, {"access", "rwm"}})});
  const Json devices = devices_of(container, around, device_rules);
  Json resources = cgroup_limits_of(around).set("devices", device_rules);
  if (container.processes_max > 0) {
    resources.set("pids", Json::object({{"limit", container.processes_max}}));
  }
  Json made = Json::object(
      {{"cgroupsPath", around.cgroup}, {"namespaces", namespaces}, {"resources", resources}});
  if (!devices.items().empty()) {
    made.set("devices", devices);
  }
  auto kernel_settings = container.kernel_settings;
  if (container.joined_network.empty() && container.network != Container::Network::host) {
    kernel_settings.emplace("net.ipv4.ip_unprivileged_port_start", "0");  // as Docker does
  }
  if (!kernel_settings.empty()) {
    Json settings = Json::object();
    for (const auto& [name, value] : kernel_settings) {
      settings.set(name, value);
    }
    made.set("sysctl", settings);
  }
  if (!container.privileged && !container.shows_system_paths) {
    made.set("maskedPaths", strings({"/proc/asound", "/proc/acpi", "/proc/kcore", "/proc/keys",
                                     "/proc/latency_stats", "/proc/timer_list", "/proc/timer_stats",
                                     "/proc/sched_debug", "/proc/scsi", "/sys/firmware"}));
    made.set("readonlyPaths",
             strings({"/proc/bus", "/proc/fs", "/proc/irq", "/proc/sys", "/proc/sysrq-trigger"}));
  }
  return made;
}

Json rlimits_of(const std::vector<ProcessLimit>& limits) {
  Json array = Json::array();
  for (const ProcessLimit& limit : limits) {
    array.push(Json::object({{"type", limit.type}, {"soft", limit.soft}, {"hard", limit.hard}}));
  }
  return array;
}

// The user's own word, else this machine's (which is no business of the image's), else the image's.
Result<User> user_of(const Container& container, const v1::CommandInfo& command,
                     const ImageFiles& image, const Json& config, const Surroundings& around) {
  if (!container.user.empty()) {
    return find_user(container.user, image.passwd, image.group);
  }
  if (around.user) {
    return *around.user;
  }
  if (container.is_docker && command.has_user()) {
    return find_user(command.user(), image.passwd, image.group);
  }
  return find_user(std::string(config["User"].as_string()), image.passwd, image.group);
}

std::string directory_of(const Container& container, const Json& config,
                         const Surroundings& around) {
  if (!container.directory.empty()) {
    return container.directory;
  }
  const std::string_view said = config["WorkingDir"].as_string();
  if (!said.empty()) {
    return std::string(said);
  }
  return container.is_docker ? "/" : around.sandbox_target;
}

}  // namespace

bool is_usual_capability(const std::string& name) { return docker_capabilities.contains(name); }

std::string volume_changes(const std::string& bundle, std::size_t mount) {
  return bundle + "/volume-" + std::to_string(mount);
}

std::string pinned_source(const std::string& bundle, std::size_t mount) {
  return bundle + "/source-" + std::to_string(mount);
}

Result<Bundle> make_bundle(const Container& container, const v1::CommandInfo& command,
                           const ImageFiles& image, const Surroundings& around) {
  const auto whole = json::parse(image.config);
  if (!whole) {
    return Error{ErrorCode::corrupt, "the image's configuration: " + whole.error().message};
  }
  const Json& config = (*whole)["config"];
  SYNOD_TRY_ASSIGN(const User user, user_of(container, command, image, config, around));
  SYNOD_TRY_ASSIGN(const auto arguments, arguments_of(container, command, config));
  SYNOD_TRY_ASSIGN(const auto capabilities, capabilities_of(container, around));
  std::vector<std::string> environment;
  for (const auto& [name, value] : environment_of(container, command, config, around, user)) {
    environment.push_back(name + "=" + value);
  }
  Json groups = Json::array();
  for (const std::uint32_t group : user.groups) {
    groups.push(group);
  }
  for (const std::string& group : container.groups) {
    SYNOD_TRY_ASSIGN(const User member, find_user("0:" + group, image.passwd, image.group));
    groups.push(member.gid);
  }
  Json process = Json::object(
      {{"user", Json::object({{"uid", user.uid}, {"gid", user.gid}, {"additionalGids", groups}})},
       {"args", strings(arguments)},
       {"env", strings(environment)},
       {"cwd", directory_of(container, config, around)},
       {"capabilities", capability_sets(capabilities, around)},
       {"noNewPrivileges", container.no_new_privileges},
       {"rlimits", rlimits_of(container.limits)}});
  if (around.terminal) {
    process.set("terminal", true);
    process.set("consoleSize", Json::object({{"height", std::uint32_t{around.terminal->rows}},
                                             {"width", std::uint32_t{around.terminal->columns}}}));
  }
  Json annotations = Json::object();
  for (const auto& [name, value] : container.labels) {
    annotations.set(name, value);
  }
  Json kernel = linux_of(container, around);
  if (!container.seccomp_profile.empty()) {
    SYNOD_TRY_ASSIGN(Json named,
                     named_seccomp_profile(around.seccomp_profile, capabilities, around.kernel));
    kernel.set("seccomp", std::move(named));
  } else if (has_seccomp(container)) {
    kernel.set("seccomp", seccomp_profile(capabilities));
  }
  Json made =
      Json::object({{"ociVersion", "1.0.2"},
                    {"process", process},
                    {"root", Json::object({{"path", "rootfs"}, {"readonly", container.read_only}})},
                    {"mounts", mounts_of(container, around)},
                    {"linux", kernel},
                    {"annotations", annotations}});
  if (!container.hostname.empty()) {
    made.set("hostname", container.hostname);
  }
  const std::string of_image(config["StopSignal"].as_string());
  return Bundle{json::to_string(made),
                container.stop_signal.empty() ? of_image : container.stop_signal, user, arguments};
}

}  // namespace synod::containerizer
