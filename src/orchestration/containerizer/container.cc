#include "orchestration/containerizer/container.h"

#include <algorithm>

#include "orchestration/containerizer/parameters.h"
#include "orchestration/containerizer/secrets.h"
#include "orchestration/mesos/task_setup.h"
#include "orchestration/mesos/v1.h"

namespace synod::containerizer {

namespace {

namespace v1 = ::mesos::v1;

Error refused(const std::string& what) {
  return Error{ErrorCode::unsupported, what + " is not supported by this agent"};
}

// Below the sandbox and not out of it again.
Status check_relative(const std::string& path) {
  const std::string whole = "/" + path + "/";
  if (whole.contains("/../")) {
    return Error{ErrorCode::invalid_argument, "a volume's path must stay in the sandbox: " + path};
  }
  return {};
}

Status read_mesos_image(const v1::Image& image, const std::string& default_registry,
                        ImageWish& wish) {
  if (image.type() != v1::Image::DOCKER) {
    return refused("an image of type APPC");
  }
  wish.force_pull = !image.cached();
  if (image.docker().has_credential()) {
    return refused("Image.Docker.credential (deprecated; 'config' is)");
  }
  if (image.docker().has_config()) {
    const v1::Secret& secret = image.docker().config();
    if (auto why = unsupported_source(secret)) {
      return Error{ErrorCode::unsupported, *std::move(why)};
    }
    wish.credentials = secret.value().data();  // of a REFERENCE they come with the task's secrets
  }
  SYNOD_TRY_ASSIGN(wish.image, parse_reference(image.docker().name(), default_registry));
  return {};
}

// Docker's own driver keeps a folder on this machine, and so do we.
Status check_driver(const std::string& driver) {
  return driver.empty() || driver == "local"
             ? Status()
             : Status(refused("the volume driver \"" + driver + "\" (local is)"));
}

Status read_source(const v1::Volume& volume, Mount& mount) {
  using Source = v1::Volume::Source;
  if (!volume.has_source()) {
    mount.source = volume.host_path();
    return volume.has_host_path() ? Status()
                                  : Status(refused("a volume without host_path or source"));
  }
  const Source& source = volume.source();
  switch (source.type()) {
    case Source::HOST_PATH:
      mount.source = source.host_path().path();
      return source.host_path().has_mount_propagation()
                 ? Status(refused("mount_propagation of a volume"))
                 : Status();
    case Source::SANDBOX_PATH:
      mount.is_shared = source.sandbox_path().type() == Source::SandboxPath::PARENT;
      mount.source = source.sandbox_path().path();
      return mount.source.starts_with('/')
                 ? Status(Error{ErrorCode::invalid_argument,
                                "sandbox_path of a volume must be relative"})
                 : Status();
    case Source::DOCKER_VOLUME:
      if (source.docker_volume().driver_options().parameter_size() > 0) {
        return refused("driver_options of a volume");
      }
      mount.source = source.docker_volume().name();
      mount.is_named = true;
      return check_driver(source.docker_volume().driver());
    default: return refused("a volume of source " + Source::Type_Name(source.type()));
  }
}

Status read_volumes(const v1::ContainerInfo& info, const std::string& default_registry,
                    Container& container) {
  for (const v1::Volume& volume : info.volumes()) {
    if (is_secret(volume)) {  // a link in the sandbox leads to it, or it is one of the task's files
      const auto why = unsupported_secret(volume, true);
      SYNOD_TRY(why ? Status(Error{ErrorCode::unsupported, *why}) : Status());
      continue;
    }
    Mount mount;
    if (volume.image().docker().config().type() == v1::Secret::REFERENCE) {
      return refused("a secret of type REFERENCE for the image of a volume");
    }
    if (volume.has_image()) {
      SYNOD_TRY(read_mesos_image(volume.image(), default_registry, mount.image.emplace()));
      mount.source = "/";  // of the image
    } else {
      SYNOD_TRY(read_source(volume, mount));
    }
    // As in Mesos: with a driver a relative path is a name.
    mount.is_named = mount.is_named || (!volume.has_source() && !mount.source.starts_with('/') &&
                                        info.docker().has_volume_driver());
    mount.target = volume.container_path();
    mount.read_only = volume.mode() == v1::Volume::RO;
    for (const std::string* path : {&mount.source, &mount.target}) {
      if (path->empty()) {
        return Error{ErrorCode::invalid_argument, "a volume needs two paths"};
      }
      if (path->front() != '/' && !mount.is_named) {
        SYNOD_TRY(check_relative(*path));
      }
    }
    SYNOD_TRY(check_name(mount));
    container.mounts.push_back(std::move(mount));
  }
  return {};
}

// Messages of Docker's and Mesos' own have the same members.
template <typename Mappings>
Status read_ports(const Mappings& mappings, Container& container) {
  constexpr std::uint32_t port_max = 65535;
  for (const auto& mapping : mappings) {
    const std::string& protocol = mapping.protocol();
    const bool is_udp = protocol == "udp" || protocol == "UDP";
    if (!is_udp && protocol != "" && protocol != "tcp" && protocol != "TCP") {
      return refused("a port mapping of protocol \"" + protocol + "\" (tcp and udp are)");
    }
    for (const std::uint32_t port : {mapping.host_port(), mapping.container_port()}) {
      if (port == 0 || port > port_max) {
        return Error{ErrorCode::invalid_argument,
                     "a mapped port must be from 1 to 65535, not " + std::to_string(port)};
      }
    }
    container.ports.push_back({static_cast<std::uint16_t>(mapping.host_port()),
                               static_cast<std::uint16_t>(mapping.container_port()), is_udp});
  }
  return {};
}

// Without a name a container of Mesos' shares the machine's network, unless it maps ports.
Status read_networks(const v1::ContainerInfo& info, Container& container) {
  const bool is_cut_off = container.network == Container::Network::none;
  for (const v1::NetworkInfo& network : info.network_infos()) {
    // What Marathon and Docker call the usual one.
    const bool is_usual = network.name() == "mesos-bridge" || network.name() == "bridge";
    if (network.has_name() && !is_usual) {
      return refused("the container network \"" + network.name() + "\"");
    }
    if (network.groups_size() > 0 || network.labels().labels_size() > 0) {
      return refused("a network with groups or labels");
    }
    for (const auto& wish : network.ip_addresses()) {
      if (wish.has_ip_address() || wish.protocol() != v1::NetworkInfo::IPv4) {
        return refused("a container network with an address of the framework's choice, or IPv6,");
      }
    }
    if (is_usual || network.port_mappings_size() > 0) {
      if (is_cut_off) {
        return refused("network_infos together with docker's network NONE");
      }
      container.network = Container::Network::bridge;
    }
    SYNOD_TRY(read_ports(network.port_mappings(), container));
  }
  return {};
}

// It stands in a file, and in a script.
Status check_hostname(const std::string& name) {
  const bool good = std::all_of(name.begin(), name.end(), [](char c) {
    return (c >= 'a' && c <= 'z') || (c >= 'A' && c <= 'Z') || (c >= '0' && c <= '9') || c == '-' ||
           c == '.' || c == '_';
  });
  return good ? Status()
              : Status(
                    Error{ErrorCode::invalid_argument, "\"" + name + "\" is not a valid hostname"});
}

Status read_docker(const v1::ContainerInfo::DockerInfo& docker, Container& container) {
  using Docker = v1::ContainerInfo::DockerInfo;
  container.force_pull = docker.force_pull_image();
  container.privileged = docker.privileged();
  switch (docker.network()) {
    case Docker::HOST: break;
    case Docker::NONE: container.network = Container::Network::none; break;
    case Docker::BRIDGE: container.network = Container::Network::bridge; break;
    default:
      return refused("docker's network " + Docker::Network_Name(docker.network()) +
                     " (HOST, BRIDGE and NONE are)");
  }
  SYNOD_TRY(read_ports(docker.port_mappings(), container));
  SYNOD_TRY(check_driver(docker.volume_driver()));
  for (const v1::Parameter& parameter : docker.parameters()) {
    SYNOD_TRY(apply_parameter(parameter.key(), parameter.value(), container));
  }
  return {};
}

std::vector<std::string> names_of(const v1::CapabilityInfo& info) {
  std::vector<std::string> names;
  for (const int capability : info.capabilities()) {
    names.push_back(v1::CapabilityInfo::Capability_Name(
        static_cast<v1::CapabilityInfo::Capability>(capability)));
  }
  return names;
}

Status read_linux(const v1::LinuxInfo& info, Container& container) {
  container.seccomp_profile = info.seccomp().profile_name();
  if (!container.seccomp_profile.empty() && info.seccomp().unconfined()) {
    return Error{ErrorCode::invalid_argument, "seccomp cannot be unconfined and have a profile"};
  }
  if (info.seccomp().has_unconfined()) {
    container.seccomp =
        info.seccomp().unconfined() ? Container::Seccomp::off : Container::Seccomp::on;
  }
  if (info.has_effective_capabilities() && info.has_capability_info() &&
      names_of(info.effective_capabilities()) != names_of(info.capability_info())) {
    return refused("capability_info other than the effective_capabilities");
  }
  if (info.has_effective_capabilities()) {
    container.capabilities = names_of(info.effective_capabilities());
  } else if (info.has_capability_info()) {
    container.capabilities = names_of(info.capability_info());
  }
  if (info.has_bounding_capabilities()) {
    auto bounding = names_of(info.bounding_capabilities());
    if (!container.capabilities) {
      container.capabilities = std::move(bounding);
    } else if (bounding != *container.capabilities) {
      return refused("bounding_capabilities other than the effective ones");
    }
  }
  container.share_pid = container.share_pid || info.share_pid_namespace();
  container.share_ipc = container.share_ipc || info.ipc_mode() == v1::LinuxInfo::SHARE_PARENT;
  if (info.has_shm_size()) {
    container.shm_bytes = static_cast<std::uint64_t>(info.shm_size()) << 20;
  }
  return {};
}

Status read_limits(const v1::RLimitInfo& info, Container& container) {
  for (const v1::RLimitInfo::RLimit& limit : info.rlimits()) {
    if (limit.has_soft() != limit.has_hard()) {
      return Error{ErrorCode::invalid_argument,
                   "a limit of rlimit_info needs both 'soft' and 'hard', or neither"};
    }
    const std::string name = v1::RLimitInfo::RLimit::Type_Name(limit.type());  // "RLMT_NOFILE"
    if (!name.starts_with("RLMT_")) {
      return Error{ErrorCode::invalid_argument, "a limit of rlimit_info needs a type"};
    }
    container.limits.push_back({"RLIMIT_" + name.substr(5), limit.has_soft() ? limit.soft() : ~0ULL,
                                limit.has_hard() ? limit.hard() : ~0ULL});
  }
  return {};
}

Status read_image(const v1::ContainerInfo& info, const std::string& default_registry,
                  Container& container) {
  if (info.type() != v1::ContainerInfo::DOCKER) {
    return read_mesos_image(info.mesos().image(), default_registry, container);
  }
  container.is_docker = true;
  SYNOD_TRY_ASSIGN(container.image, parse_reference(info.docker().image(), default_registry));
  return {};
}

// Those of the machine itself are not the container's to set.
Status check_kernel_settings(const Container& container) {
  for (const auto& [name, value] : container.kernel_settings) {
    const bool is_net = name.starts_with("net.");
    const bool is_ipc = name.starts_with("kernel.shm") || name.starts_with("kernel.msg") ||
                        name == "kernel.sem" || name.starts_with("fs.mqueue.");
    if (is_net ? container.network == Container::Network::host : !is_ipc || container.share_ipc) {
      return refused("the docker parameter sysctl=" + name +
                     (is_net ? " in the machine's own network" : " for one container alone"));
    }
  }
  return {};
}

}  // namespace

Status check_name(const Mount& mount) {
  const auto is_plain = [](char c) {
    return (c >= 'a' && c <= 'z') || (c >= 'A' && c <= 'Z') || (c >= '0' && c <= '9');
  };
  const std::string& name = mount.source;
  const bool good = !mount.is_named || (!name.empty() && is_plain(name.front()) &&
                                        std::all_of(name.begin(), name.end(), [&](char c) {
                                          return is_plain(c) || c == '_' || c == '.' || c == '-';
                                        }));
  return good ? Status()
              : Status(Error{ErrorCode::invalid_argument,
                             "\"" + name + "\" is neither a path nor the name of a volume"});
}

void apply_setup(const mesos::TaskSetup& setup, Container& container) {
  container.ignores_image_cmd = setup.ignores_image_cmd;
  // One number may be mapped at several addresses: both lists have them in the same order.
  std::multimap<std::pair<std::uint32_t, bool>, PortMapping*> unbound;
  for (PortMapping& mapping : container.ports) {
    unbound.emplace(std::pair(mapping.host, mapping.is_udp), &mapping);
  }
  for (const mesos::PortBinding& binding : setup.ports) {
    if (const auto [first, end] = unbound.equal_range({binding.host_port, binding.is_udp});
        first != end) {
      first->second->address = binding.address;
      first->second->is_published = binding.is_published;
      unbound.erase(first);
    }
  }
}

bool has_image(const v1::ContainerInfo& info) {
  return info.has_type() && (info.type() == v1::ContainerInfo::DOCKER || info.mesos().has_image());
}

Result<Container> network_from(const v1::ContainerInfo& info) {
  Container container;
  container.hostname = info.hostname();
  SYNOD_TRY(check_hostname(container.hostname));
  SYNOD_TRY(read_networks(info, container));
  return container;
}

Result<Container> container_from(const v1::ContainerInfo& info,
                                 const std::string& default_registry) {
  Container container;
  SYNOD_TRY(read_image(info, default_registry, container));
  if (info.type() == v1::ContainerInfo::DOCKER) {
    SYNOD_TRY(read_docker(info.docker(), container));
  }
  SYNOD_TRY(read_volumes(info, default_registry, container));
  if (info.has_hostname()) {
    container.hostname = info.hostname();
  }
  SYNOD_TRY(check_hostname(container.hostname));
  SYNOD_TRY(read_networks(info, container));
  if (container.network != Container::Network::bridge && !container.ports.empty()) {
    return refused("a port mapping in a network other than BRIDGE");
  }
  SYNOD_TRY(read_linux(info.linux_info(), container));
  SYNOD_TRY(read_limits(info.rlimit_info(), container));
  SYNOD_TRY(check_kernel_settings(container));
  return container;
}

}  // namespace synod::containerizer
