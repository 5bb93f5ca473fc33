// The part of a plan that needs the image: what its container finds, and how it is run.
#include <algorithm>
#include <charconv>
#include <utility>

#include "orchestration/containerizer/apparmor.sh.h"
#include "orchestration/containerizer/compose_service.h"
#include "orchestration/containerizer/confinement.h"
#include "orchestration/containerizer/content/mounting.h"
#include "orchestration/containerizer/images/health_check.h"
#include "orchestration/containerizer/images/passwd_entry.h"
#include "orchestration/containerizer/network.h"
#include "orchestration/containerizer/plan.h"
#include "orchestration/containerizer/preparation.h"
#include "orchestration/containerizer/shell_word.h"
#include "orchestration/containerizer/task_files.h"
#include "orchestration/containerizer/userns/setup.h"
#include "orchestration/containerizer/volumes/replaced_volumes.h"
#include "orchestration/mesos/v1.h"
#include "platform/access/limits.h"
#include "platform/base/text/base64.h"
#include "platform/base/text/strings.h"

namespace synod::containerizer {

namespace {

namespace v1 = ::mesos::v1;

// What Mesos tells a task, with the paths of the container.
std::map<std::string, std::string> told_to_task(const Options& options, const Request& request) {
  const v1::TaskInfo& task = request.tasks.front();
  std::map<std::string, std::string> told = options.environment;
  told.erase("PATH");  // this machine's
  told.erase("SYNOD_UMASK");
  told["MESOS_SANDBOX"] = options.sandbox_directory;
  told["MESOS_DIRECTORY"] = options.sandbox_directory;
  told["MESOS_FRAMEWORK_ID"] = request.key.framework_id;
  told["MESOS_EXECUTOR_ID"] = request.key.executor_id;
  told["MESOS_SLAVE_ID"] = request.key.agent_id;
  told["MESOS_AGENT_ENDPOINT"] = options.agent_endpoint;
  told["MESOS_TASK_ID"] = task.task_id().value();
  told.merge(mesh_environment(options.mesh, options.sandbox_directory,
                              options.mesh.identities.empty() ? "" : identity_in_image));
  for (const auto& resource : task.resources()) {
    if (resource.has_allocation_info()) {
      told["MESOS_ALLOCATION_ROLE"] = resource.allocation_info().role();
    }
  }
  told[container_variable] = request.key.container_id;
  return told;
}

// The same for an executor of the framework's own: all that it would find without an image, but for
// what is ours or this machine's.
std::map<std::string, std::string> told_to_executor(const Options& options, const Plan& plan) {
  std::map<std::string, std::string> told = plan.process.env;
  std::erase_if(told, [](const auto& one) {
    return one.first == "PATH" ||
           (one.first.starts_with("SYNOD_") && one.first != container_variable);
  });
  told["MESOS_SANDBOX"] = told["MESOS_DIRECTORY"] = options.sandbox_directory;
  return told;
}

// As docker does for a path that is not there; below the sandbox they are the task's own. What
// a namespace or a project claims, or what is confined, is made by the container's preparation.
void make_sources(const Container& container, const std::string& bundle,
                  const mesos::VolumeLabels& labels, Plan& plan) {
  for (const char* name : {"upper", "work", "rootfs"}) {
    plan.directories.push_back(bundle + "/" + name);
  }
  for (std::size_t i = 0; i < container.mounts.size(); ++i) {
    const Mount& mount = container.mounts[i];
    if (mount.file || mount.is_anonymous || mount.tree) {
      continue;
    }
    const bool has_owner = labels.has_owner(mount.source.substr(mount.source.rfind('/') + 1));
    if (mount.image) {
      for (const char* name : {"/upper", "/work"}) {
        plan.directories.push_back(volume_changes(bundle, i) + name);
      }
    } else if (mount.source.front() != '/') {
      plan.directories.push_back(plan.sandbox + "/" + mount.source);
    } else if (mount.is_named
                   ? container.volumes_namespace.empty() && !has_owner && mount.may_create
                   : container.is_docker && mount.confined_to.empty() && !mount.is_persistent &&
                         mount.may_create) {
      plan.wanted_directories.push_back(mount.source);
    }
  }
}

// In another network they would hide a service that is named like the machine.
std::string without_loopback_names(const std::string& of_machine) {
  std::string kept = "127.0.0.1\tlocalhost\n::1\tlocalhost ip6-localhost ip6-loopback\n";
  for (const std::string_view line : text::split_trimmed(of_machine, '\n')) {
    const std::string_view address = line.substr(0, line.find_first_of(" \t"));
    if (!line.empty() && !address.starts_with("127.") && address != "::1") {
      kept.append(line).append("\n");
    }
  }
  return kept;
}

std::string hosts_text(const Container& container, const std::string& of_machine,
                       const std::string& network_prefix) {
  const std::string gateway =
      container.network == Container::Network::bridge ? network_prefix + ".0.1" : "127.0.0.1";
  const std::string wanted = std::string(host_gateway) + "\t";
  // One without a hostname has the machine's, and must resolve it.
  const bool is_apart =
      container.network == Container::Network::bridge && !container.hostname.empty();
  std::string text =
      is_apart || of_machine.empty() ? without_loopback_names(of_machine) : of_machine;
  text += text.ends_with('\n') ? "" : "\n";
  for (const std::string& line : container.hosts) {
    text += (line.starts_with(wanted) ? gateway + line.substr(wanted.size() - 1) : line) + "\n";
  }
  return text;
}

// What the task says, and of the rest what the machine says.
std::string resolv_text(const Container& container, const std::string& of_machine,
                        const std::string& resolver) {
  const bool uses_resolver = !resolver.empty() && container.name_servers.empty() &&
                             container.network == Container::Network::host;
  const auto is_said = [&](const std::string& line) {
    return ((uses_resolver || !container.name_servers.empty()) && line.starts_with("nameserver")) ||
           (!container.name_search.empty() && line.starts_with("search")) ||
           (!container.name_options.empty() && line.starts_with("options"));
  };
  std::string text = uses_resolver ? "nameserver " + resolver + "\n" : "";
  for (std::size_t begin = 0; begin < of_machine.size();) {
    const std::size_t end = std::min(of_machine.find('\n', begin), of_machine.size());
    const std::string line = of_machine.substr(begin, end - begin);
    text += is_said(line) ? "" : line + "\n";
    begin = end + 1;
  }
  for (const std::string& server : container.name_servers) {
    text += "nameserver " + server + "\n";
  }
  const auto add = [&text](const char* name, const std::vector<std::string>& words) {
    if (words.empty() || words.front() == ".") {  // docker's word for no search at all
      return;
    }
    text += name;
    for (const std::string& word : words) {
      text += " " + word;
    }
    text += "\n";
  };
  add("search", container.name_search);
  add("options", container.name_options);
  return text;
}

// Mounts that are read-only with all below them came with Linux 5.12.
bool binds_read_only_below(const std::string& kernel) {
  int major = 0;
  int minor = 0;
  const char* end = kernel.data() + kernel.size();
  const auto [dot, error] = std::from_chars(kernel.data(), end, major);
  if (error != std::errc() || dot == end) {
    return true;
  }
  std::from_chars(dot + 1, end, minor);
  return major > 5 || (major == 5 && minor >= 12);
}

// A v2 group that holds a process hands no controllers down. So the executor gets one beside its
// task's, which then has limits of its own to show.
void part_groups(const Options& options, Plan& plan) {
  if (options.cgroups.version != CgroupVersion::v2 || plan.cgroups.directories.empty()) {
    return;
  }
  const std::string group = plan.cgroups.directories.back();
  plan.cgroups.directories.push_back(group + "/executor");
  for (const auto& [has, name] :
       {std::pair(options.cgroups.cpu, "+cpu"), std::pair(options.cgroups.memory, "+memory")}) {
    if (has) {
      plan.cgroups.writes.push_back({group + "/cgroup.subtree_control", name});
    }
  }
  plan.process.cgroups = {group + "/executor"};
}

// The runtime reads variables from config.json, and may keep a copy beside its state. What holds
// secrets lies in memory.
void add_config(const std::string& directory, const std::string& config, Plan& plan) {
  if (plan.memory.empty()) {
    plan.files.push_back({directory + "/config.json", config});
    return;
  }
  plan.private_files.push_back({plan.memory + "/config.json", config});
  plan.directories.push_back(plan.memory + "/state");
  for (const std::string name : {"/config.json", "/state"}) {
    plan.links.push_back({plan.memory + name, directory + name});
  }
}

std::map<std::string, std::string> take_secrets(std::map<std::string, std::string>& environment) {
  const std::string prefix = secret_variable_prefix;
  std::map<std::string, std::string> secrets;
  for (auto it = environment.begin(); it != environment.end();) {
    const bool is_secret = it->first.starts_with(prefix);
    if (is_secret) {
      secrets[it->first.substr(prefix.size())] = it->second;
    }
    it = is_secret ? environment.erase(it) : std::next(it);
  }
  return secrets;
}

// What the image of a namespace that may not be root can claim by a file's capabilities.
std::vector<std::string> usable_capabilities(const access::Walls& walls,
                                             const Container& container) {
  std::vector<std::string> names = walls.capabilities;
  names.emplace_back("NET_BIND_SERVICE");
  if (container.network != Container::Network::host) {
    names.emplace_back("NET_RAW");  // ping; in the machine's network it reads everybody's packets
  }
  return names;
}

// Whoever runs as their namespace's user finds no way to another one in the image.
Status choose_user(const Request& request, const HostFiles& host, Plan& plan,
                   Surroundings& around) {
  Container& container = *plan.container;
  access::Walls walls;
  if (!request.walls.empty()) {
    SYNOD_TRY_ASSIGN(walls, access::walls_from(request.walls));
    container.volumes_namespace = access::top_of(walls.place);
  }
  const bool held = !request.walls.empty() && !walls.root;
  if (container.id_map) {
    container.volumes_owner = container.id_map->host_owner(0, 0);
    container.forbids_device_files = true;
    // Only namespaces from before access control have the app scheduler's own user.
    container.inherits_volumes =
        !walls.framework_names_user && walls.user == request.framework.user();
    return {};
  }
  if (container.userns == Container::Userns::required) {
    return Error{ErrorCode::unsupported,
                 "its user or group needs a user namespace, which this agent cannot create: " +
                     (host.why_no_userns.empty() ? "it cannot run tasks as " + walls.user
                                                 : host.why_no_userns)};
  }
  if ((!held && container.is_docker) || plan.sandbox_owner.empty()) {
    return {};
  }
  SYNOD_TRY_ASSIGN(User user, find_user(plan.sandbox_owner, host.passwd, host.group));
  if (user.gid == 0) {
    user.gid = user.uid;  // a number that passwd does not have, as without an image
  }
  around.user = user;
  if (held) {
    container.user.clear();  // it names the same one, by this machine's passwd
    container.no_new_privileges = true;
    container.volumes_owner = std::to_string(user.uid) + ":" + std::to_string(user.gid);
  }
  if (held && !walls.privileged) {
    container.forbids_device_files = true;
    around.usable_capabilities = usable_capabilities(walls, container);
  }
  return {};
}

// For its namespace's user, whom the image does not know. Java does not start without one.
void add_passwd_entry(const ImageFiles& image, const Surroundings& around, Plan& plan) {
  Container& container = *plan.container;
  const auto is_its_own = [](const Mount& one) {
    return one.target == "/etc/passwd" || one.target == "/etc";
  };
  if (!around.user || container.volumes_owner.empty() ||
      std::ranges::any_of(container.mounts, is_its_own)) {
    return;
  }
  const User& user = *around.user;
  if (const auto known = find_user(std::to_string(user.uid), image.passwd, "");
      known && !known->home.empty()) {
    return;
  }
  Mount mount;
  mount.source = around.bundle + private_directory + "/passwd";
  mount.target = "/etc/passwd";
  mount.read_only = true;
  mount.file = Mount::File{"0:0", "0644"};
  plan.directories.push_back(around.bundle + private_directory);
  plan.files.push_back({mount.source, with_passwd_entry(image.passwd, user.uid, user.gid, "/")});
  container.mounts.push_back(std::move(mount));
}

// A node that is itself a container may not raise its limit, and the usual Compose files of
// databases ask for more. Returns a line of its preparation.
std::string cap_nofile(const Options& options, Container& container) {
  std::string warning;
  for (ProcessLimit& limit : container.limits) {
    if (container.is_docker && limit.type == "RLIMIT_NOFILE" &&
        limit.hard > options.open_files_max) {
      limit.hard = options.open_files_max;
      limit.soft = std::min(limit.soft, limit.hard);
      warning = "synod: warning: the ulimit nofile is lowered to " + std::to_string(limit.hard) +
                ", the most that this agent may grant";
    }
  }
  return warning.empty() ? "" : "printf '%s\\n' " + quoted(std::as_const(warning)) + " >&2\n";
}

// A line of its preparation.
std::string fallback_warning(const HostFiles& host, const Plan& plan) {
  if (plan.container->userns == Container::Userns::none || plan.sandbox_owner.empty()) {
    return "";
  }
  const std::string warning =
      "synod: warning: the image starts as the user " + plan.sandbox_owner +
      " instead of its own, because " +
      (host.why_no_userns.empty()
           ? "that is not in its /etc/passwd, or has an ID above 65535"
           : "this agent cannot create a user namespace: " + host.why_no_userns);
  return "printf '%s\\n' " + quoted(warning) + " >&2\n";
}

// Lines of its preparation. A container that was given what the profile denies has none.
std::string apparmor_lines(const HostFiles& host, const Container& container) {
  const auto mounts = [](const std::string& name) { return name == "SYS_ADMIN" || name == "ALL"; };
  const bool is_exempt =
      container.skips_apparmor || container.privileged || container.share_pid ||
      container.shows_system_paths || container.seccomp == Container::Seccomp::off ||
      !container.seccomp_profile.empty() ||
      std::ranges::any_of(container.capabilities_added, mounts) ||
      (container.capabilities && std::ranges::any_of(*container.capabilities, mounts));
  return host.has_apparmor && !is_exempt ? std::string(apparmor_sh) + "apply_apparmor_profile\n"
                                         : "";
}

// For connect_script. It travels as a label.
std::string wanted_mtu(const Container& container) {
  const auto label = container.labels.find("com.docker.network.driver.mtu");
  return label == container.labels.end() ? "" : "wanted_mtu=" + quoted(label->second) + "\n";
}

// What its executor does between the container's creation and its start.
void add_network(const Options& options, const Request& request, const std::string& directory,
                 Plan& plan) {
  const Container& container = *plan.container;
  if (container.network == Container::Network::host) {
    return;
  }
  plan.process.env["SYNOD_NETWORK"] =
      container.network == Container::Network::bridge ? "bridge" : "none";
  if (container.network == Container::Network::none) {
    return;
  }
  if (!container.joined_network.empty()) {
    plan.files.push_back({directory + "/connect", join_script(*plan.network, container.hostname)});
    return;  // its ports are known already
  }
  NetworkAddresses addresses = options.network_addresses();
  if (!container.name_servers.empty()) {
    addresses.resolver.clear();
  }
  // Programs such as nginx resolve a name once, so a restarted instance should keep its address.
  const std::string name = request.tasks.empty() ? "" : request.tasks.front().name();
  plan.files.push_back({directory + "/open_host", open_host_script(addresses)});
  plan.files.push_back(
      {directory + "/connect",
       link_group(options, request, container) + wanted_mtu(container) +
           connect_script(request.key.container_id, addresses, container.hostname, name)});
  plan.process.env["SYNOD_PORTS"] = ports_text(container.ports, options.agent_ip);
}

// What the task asks for beyond Mesos' fields, and what its image declares.
Status add_setup(const Options& options, const Request& request, const ImageFiles& image,
                 const mesos::VolumeLabels& volumes, const std::string& directory, Plan& plan) {
  const json::Value whole = json::parse(image.config).value_or(json::Value());
  SYNOD_TRY(add_anonymous_volumes(options, whole["config"], volumes, directory, plan));
  if (plan.setup.image_check) {
    SYNOD_TRY_ASSIGN(const v1::HealthCheck check,
                     image_health_check(whole["config"], *plan.setup.image_check));
    plan.process.env["SYNOD_IMAGE_CHECK"] = text::to_base64(check.SerializeAsString());
  }
  return add_container_files(options, request, directory, plan);
}

// Their ids, one in each line.
std::string used_images(const ImageFiles& image, const Plan& plan) {
  std::string ids = image.id;
  for (const std::string& id : plan.volume_images) {
    ids += "\n" + id;
  }
  return ids;
}

std::string prepared_mounts(const Options& options, const ImageFiles& image,
                            const PreparationPlace& place, Plan& plan) {
  const Container& container = *plan.container;
  const json::Value whole = json::parse(image.config).value_or(json::Value());
  const ReplacedVolumes replaced =
      replaced_volumes(options, whole["config"]["Volumes"], place.volumes, container);
  for (const std::string& name : replaced.hidden) {
    std::string& report = plan.process.env["SYNOD_KEPT_VOLUMES"];
    report += (report.empty() ? "" : ",") + name;
  }
  return replaced.before_filling + preparation(container, place) + replaced.after_mounting;
}

Surroundings place_of_container(const Options& options, const Request& request,
                                const HostFiles& host, const std::string& directory,
                                const Plan& plan) {
  Surroundings around;
  around.sandbox = plan.sandbox;
  around.sandbox_target = options.sandbox_directory;
  around.bundle = directory;
  // Below the group that limits the whole container, its executor included.
  around.cgroup = "/" + options.cgroups.root + "/" + cgroup_name(request.key) + runtime_group;
  // Shown to programs that size themselves by it.
  if (options.cgroups.memory) {
    around.memory_bytes = plan.limits.memory_bytes_max;
    around.dies_whole = options.cgroups.version == CgroupVersion::v2;
  }
  around.cpus_milli = options.cgroups.cpu ? plan.limits.cpus_milli_max : 0;
  around.hides_other_cgroups = options.cgroups.version == CgroupVersion::v2;
  around.binds_read_only_below = binds_read_only_below(host.kernel);
  return around;
}

}  // namespace

bool runs_as_sandbox_owner(const Plan& plan) {
  return !plan.container || !plan.container->is_docker || !plan.container->volumes_owner.empty();
}

std::vector<std::string> volumes_in_sandbox(const Plan& plan) {
  std::vector<std::string> found;
  const bool runs_as_owner = plan.container && runs_as_sandbox_owner(plan);
  for (std::size_t i = 0; runs_as_owner && i < plan.container->mounts.size(); ++i) {
    const Mount& mount = plan.container->mounts[i];
    if (!mount.image && !mount.is_named && mount.source.front() != '/') {
      found.push_back(plan.sandbox + "/" + mount.source);
    }
  }
  return found;
}

Status add_image(const Options& options, const Request& request, const ImageFiles& image,
                 const HostFiles& host, Plan& plan) {
  Container& container = *plan.container;
  const std::string directory = bundle_directory(options.work_dir, request.key.container_id);
  Surroundings around = place_of_container(options, request, host, directory, plan);
  const bool is_command = request.kind == RunKind::command;
  around.secrets = take_secrets(plan.process.env);
  around.environment =
      is_command ? told_to_task(options, request) : told_to_executor(options, plan);
  around.capabilities = options.capabilities;
  around.terminal = plan.terminal;
  around.kernel = host.kernel;
  if (!container.seccomp_profile.empty()) {
    around.seccomp_profile = options.seccomp_profiles.at(container.seccomp_profile);
  }
  container.id_map = host.why_no_userns.empty() ? wanted_id_map(plan, image, host) : std::nullopt;
  SYNOD_TRY(choose_user(request, host, plan, around));
  const v1::CommandInfo& command =
      is_command ? request.tasks.front().command() : request.executor.command();
  const mesos::VolumeLabels volumes =
      is_command ? mesos::volume_labels_of(request.tasks.front()) : mesos::VolumeLabels();
  SYNOD_TRY(add_setup(options, request, image, volumes, directory, plan));
  const auto required = require_data(options, request, container) + cap_nofile(options, container);
  hide_cluster_directory(options.work_dir, &container);
  locate_content(options.work_dir, container);
  add_passwd_entry(image, around, plan);
  add_docker_socket(request, volumes, directory, plan);
  add_service_name(request, volumes, directory, plan);
  SYNOD_TRY_ASSIGN(Bundle bundle, make_bundle(container, command, image, around));
  add_service_files(options, image, bundle, volumes, directory, plan);
  SYNOD_TRY(own_container_files(image, bundle.user, container));
  container.owns_persistent = !around.user;
  if (bundle.user.uid != 0) {
    container.persistent_owner = owner_on_host(container, bundle.user);
  }
  make_sources(container, directory, volumes, plan);
  plan.files.push_back({directory + "/image", used_images(image, plan)});
  plan.files.push_back(
      {directory + "/hosts", hosts_text(container, host.hosts, options.network_prefix)});
  if (!container.hostname.empty()) {
    plan.files.push_back({directory + "/hostname", container.hostname + "\n"});
  }
  plan.files.push_back(
      {directory + "/resolv.conf", resolv_text(container, host.resolv_conf, options.resolver)});
  plan.process.env["SYNOD_RUNTIME"] = options.runtime;
  std::string for_userns = fallback_warning(host, plan);
  if (container.id_map) {
    SYNOD_TRY_ASSIGN(
        for_userns, add_user_namespace(options, *container.id_map, image, directory, bundle, plan));
  }
  add_config(directory, bundle.config, plan);
  const PreparationPlace place{request.key.container_id, options.work_dir, plan.sandbox,
                               options.program, volumes};
  const std::string text = required + shared_name_files(plan) +
                           prepared_mounts(options, image, place, plan) + for_userns +
                           apparmor_lines(host, container);
  if (!text.empty()) {
    plan.files.push_back({directory + "/prepare", text});
  }
  part_groups(options, plan);
  add_network(options, request, directory, plan);
  plan.process.env["SYNOD_BUNDLE"] = directory;
  plan.process.env["SYNOD_IMAGE_ROOT"] = image_root_from_bundle(image.id, image.layers);
  plan.process.env["SYNOD_STOP_SIGNAL"] = bundle.stop_signal;
  return {};
}

}  // namespace synod::containerizer
