#include "orchestration/services/spec/container.h"

#include <algorithm>
#include <set>

#include "orchestration/containerizer/container.h"
#include "orchestration/containerizer/host_links.h"
#include "orchestration/containerizer/images/reference.h"
#include "orchestration/containerizer/parameters.h"
#include "orchestration/mesos/v1.h"
#include "orchestration/services/spec/app_parts.h"
#include "orchestration/services/spec/app_secrets.h"
#include "orchestration/services/spec/unknown_fields.h"
#include "orchestration/translate/file_template.h"

namespace synod::services {
namespace {

namespace v1 = ::mesos::v1;
using Json = json::Value;

constexpr std::size_t hostname_size_max = 255;
constexpr std::string_view slot_subpath = "volume-subpath={{ instance }}";

Error unfit(const std::string& field, const std::string& what) {
  return Error{ErrorCode::invalid_argument, "container" + field + " " + what};
}

Status refuse_others(const Json& json, const std::string& where,
                     const std::vector<std::string>& known) {
  for (const auto& [name, value] : json.members()) {
    if (!std::ranges::contains(known, name) && !says_nothing(value)) {
      return Error{ErrorCode::unsupported,
                   unfit(where + "." + name, unknown_field_text(name, known)).message};
    }
  }
  return {};
}

Status check_docker(const Json& docker) {
  SYNOD_TRY(refuse_others(
      docker, ".docker",
      {"image", "network", "privileged", "forcePullImage", "parameters", "ignoreImageCmd"}));
  if (const Json* ignores = docker.find("ignoreImageCmd");
      ignores != nullptr && ignores->kind() != Json::Kind::boolean) {
    return unfit(".docker.ignoreImageCmd", "must be true or false");
  }
  if (docker["image"].as_string().empty()) {
    return unfit(".docker.image", "is missing");
  }
  const std::string_view network = docker["network"].as_string();
  if (!network.empty() && network != "HOST" && network != "NONE") {
    return unfit(".docker.network", "must be HOST, BRIDGE, USER or NONE");
  }
  for (const Json& parameter : docker["parameters"].items()) {
    if (!parameter["key"].is_string() || !parameter["value"].is_string()) {
      return unfit(".docker.parameters", "must have a key and a value, both strings");
    }
  }
  return {};
}

Status check_volume(const Json& volume) {
  SYNOD_TRY(refuse_others(volume, ".volumes", {"containerPath", "hostPath", "mode"}));
  if (volume["containerPath"].as_string().empty() || volume["hostPath"].as_string().empty()) {
    return unfit(".volumes", "need containerPath and hostPath");
  }
  const std::string_view mode = volume["mode"].as_string();
  return mode.empty() || mode == "RO" || mode == "RW" ? Status()
                                                      : unfit(".volumes.mode", "must be RO or RW");
}

Status check_linux_info(const Json& info) {
  SYNOD_TRY(refuse_others(info, ".linuxInfo", {"seccomp", "ipcInfo"}));
  SYNOD_TRY(refuse_others(info["seccomp"], ".linuxInfo.seccomp", {"unconfined", "profileName"}));
  if (const Json& name = info["seccomp"]["profileName"]; !says_nothing(name)) {
    if (!name.is_string() || name.as_string().contains('/')) {
      return unfit(".linuxInfo.seccomp.profileName", "must be the name of a file");
    }
    if (info["seccomp"]["unconfined"].as_bool()) {
      return unfit(".linuxInfo.seccomp", "cannot be unconfined and have a profileName");
    }
  }
  SYNOD_TRY(refuse_others(info["ipcInfo"], ".linuxInfo.ipcInfo", {"mode", "shmSize"}));
  const std::string_view mode = info["ipcInfo"]["mode"].as_string();
  if (!mode.empty() && mode != "PRIVATE" && mode != "SHARE_PARENT") {
    return unfit(".linuxInfo.ipcInfo.mode", "must be PRIVATE or SHARE_PARENT");
  }
  return info["ipcInfo"]["shmSize"].as_int() > UINT32_MAX
             ? unfit(".linuxInfo.ipcInfo.shmSize", "is too large")
             : Status();
}

void fill_seccomp_profile(const Json& info, v1::ContainerInfo* target) {
  if (const std::string name(info["seccomp"]["profileName"].as_string()); !name.empty()) {
    target->mutable_linux_info()->mutable_seccomp()->set_profile_name(name);
  }
}

void fill_linux_info(const Json& info, v1::ContainerInfo* target) {
  fill_seccomp_profile(info, target);
  if (const Json* unconfined = info["seccomp"].find("unconfined")) {
    target->mutable_linux_info()->mutable_seccomp()->set_unconfined(unconfined->as_bool());
  }
  const Json& ipc = info["ipcInfo"];
  if (ipc["mode"].as_string() == "SHARE_PARENT") {
    target->mutable_linux_info()->set_ipc_mode(v1::LinuxInfo::SHARE_PARENT);
  }
  if (const std::int64_t mebibytes = ipc["shmSize"].as_int(); mebibytes > 0) {
    target->mutable_linux_info()->set_shm_size(static_cast<std::uint32_t>(mebibytes));
  }
}

void fill_host_paths(const Json& volumes, v1::ContainerInfo* target) {
  for (const Json& said : volumes.items()) {
    v1::Volume* volume = target->add_volumes();
    volume->set_container_path(std::string(said["containerPath"].as_string()));
    volume->set_host_path(std::string(said["hostPath"].as_string()));
    volume->set_mode(said["mode"].as_string() == "RO" ? v1::Volume::RO : v1::Volume::RW);
  }
}

// Of `ipAddress`, the labels become the network's and the discovery ports become mappings.
void move_address_fields(Json* app, Json* container) {
  Json address = (*app)["ipAddress"];
  if (app->find("networks") == nullptr && !says_nothing(address["labels"])) {
    Json network = Json::object({{"mode", "container"}, {"labels", address["labels"]}});
    if (!says_nothing(address["networkName"])) {
      network.set("name", address["networkName"]);
    }
    app->set("networks", Json::array().push(std::move(network)));
    address = without_member(address, "labels");
  }
  const Json& discovery = address["discovery"];
  const bool has_mappings = !says_nothing((*container)["portMappings"]) ||
                            !says_nothing((*container)["docker"]["portMappings"]);
  if (discovery.members().size() == 1 && discovery["ports"].is_array() &&
      (!has_mappings || discovery["ports"].items().empty())) {
    Json mappings;
    for (const Json& port : discovery["ports"].items()) {
      mappings.push(without_member(port, "number").set("containerPort", port["number"]));
    }
    if (!mappings.is_null()) {
      container->set("portMappings", std::move(mappings));
      if (container->find("type") == nullptr && container->find("docker") == nullptr) {
        container->set("type", "MESOS");
      }
    }
    address.set("discovery", Json());
  }
  app->set("ipAddress", std::move(address));
}

}  // namespace

Json with_current_fields(Json app) {
  Json container = app["container"];
  if (!container.is_null() && !container.is_object()) {
    return app;
  }
  if (const Json& address = app["ipAddress"]; address.is_object() && !says_nothing(address)) {
    move_address_fields(&app, &container);
  }
  if (!container.is_null()) {
    app.set("container", std::move(container));
  }
  return app;
}

Result<std::string> plain_container_from_json(const Json& json) {
  SYNOD_TRY(refuse_others(json, "", {"type", "volumes", "linuxInfo"}));
  const Json& linux_info = json["linuxInfo"];
  SYNOD_TRY(check_linux_info(linux_info));
  // A plain task has no default seccomp filter, and the machine's IPC namespace.
  const Json& seccomp = linux_info["seccomp"];
  if (!says_nothing(linux_info["ipcInfo"]) ||
      (!seccomp["unconfined"].as_bool(true) && says_nothing(seccomp["profileName"]))) {
    return unfit(".linuxInfo",
                 "needs an image, except for seccomp.unconfined: true or a profileName");
  }
  for (const Json& volume : json["volumes"].items()) {
    SYNOD_TRY(check_volume(volume));
  }
  v1::ContainerInfo info;
  fill_host_paths(json["volumes"], &info);
  for (const v1::Volume& volume : info.volumes()) {
    if (const auto why = containerizer::unsupported_host_link(volume)) {
      return unfit(".volumes", *why);
    }
  }
  return json::to_string(json);
}

void fill_plain_container(const std::string& text, v1::ContainerInfo* target) {
  const auto read = json::parse(text);
  target->set_type(v1::ContainerInfo::MESOS);
  fill_host_paths(read ? (*read)["volumes"] : Json(), target);
  fill_seccomp_profile(read ? (*read)["linuxInfo"] : Json(), target);
}

Result<std::string> container_from_json(const Json& json) {
  if (!json.is_object()) {
    return unfit("", "must be an object");
  }
  SYNOD_TRY(refuse_others(json, "", {"type", "docker", "volumes", "linuxInfo"}));
  SYNOD_TRY(check_linux_info(json["linuxInfo"]));
  const std::string_view type = json["type"].as_string();
  if (!type.empty() && type != "DOCKER" && type != "MESOS") {
    return unfit(".type", "must be DOCKER or MESOS");
  }
  if (!json["volumes"].items().empty() && json["docker"]["image"].as_string().empty()) {
    return unfit(".volumes", "from the host need container.docker.image, or the type MESOS");
  }
  SYNOD_TRY(check_docker(json["docker"]));
  if (type == "MESOS") {
    for (const char* name : {"network", "privileged", "parameters"}) {
      if (!says_nothing(json["docker"][name])) {
        return unfit(std::string(".docker.") + name, "needs the type DOCKER");
      }
    }
  }
  for (const Json& volume : json["volumes"].items()) {
    SYNOD_TRY(check_volume(volume));
  }
  return json::to_string(json);
}

Status check_for_agents(const std::string& text, bool bridged) {
  v1::ContainerInfo info;
  fill_container(text, &info);
  if (bridged) {
    fill_bridge({}, &info);
  }
  const auto given = containerizer::container_from(info, "docker.io");
  if (given) {
    return {};
  }
  std::string why = given.error().message;
  const std::string one = " by this agent";
  if (const std::size_t at = why.find(one); at != std::string::npos) {
    why.replace(at, one.size(), " by agents");
  }
  return Error{ErrorCode::invalid_argument, why};
}

core::Image image_of(const core::App& app) {
  // Compose resolves its own tags, and only a task is given an app's credentials.
  if (app.container.empty() || app.restart == core::RestartPolicy::never ||
      app.labels.contains("compose.project") || !secrets_of(app).pull_config.empty()) {
    return {};
  }
  const Json docker = json::parse(app.container).value_or({})["docker"];
  const std::string name(docker["image"].as_string());
  const auto reference = containerizer::parse_reference(name);
  if (!reference || !reference->file.empty() || reference->host == content::store_host) {
    return {};
  }
  const bool is_pinned = !name.contains('@') && !docker["forcePullImage"].as_bool();
  return name == app.image.name && is_pinned == app.image.is_pinned ? app.image
                                                                    : core::Image{name, is_pinned};
}

bool has_image_file(const core::App& app) {
  const auto reference = containerizer::parse_reference(
      std::string(json::parse(app.container).value_or({})["docker"]["image"].as_string()));
  return reference && !reference->file.empty();
}

std::string layer_key_of(const std::string& text) {
  constexpr std::string_view prefix = "synod.layer=";
  const Json json = json::parse(text).value_or({});
  std::string key;
  for (const Json& parameter : json["docker"]["parameters"].items()) {
    const std::string_view value = parameter["value"].as_string();
    if (parameter["key"].as_string() == "label" && value.starts_with(prefix)) {
      key = value.substr(prefix.size());
    }
  }
  return key;
}

void fill_container(const std::string& text, v1::ContainerInfo* target, std::uint32_t instance,
                    const std::string& host) {
  const auto read = json::parse(text);
  const Json json = read ? *read : Json();
  const Json& docker = json["docker"];
  const std::string image(docker["image"].as_string());
  if (json["type"].as_string() == "MESOS") {
    target->set_type(v1::ContainerInfo::MESOS);
    v1::Image* wanted = target->mutable_mesos()->mutable_image();
    wanted->set_type(v1::Image::DOCKER);
    wanted->mutable_docker()->set_name(image);
    wanted->set_cached(!docker["forcePullImage"].as_bool());
  } else {
    using Docker = v1::ContainerInfo::DockerInfo;
    target->set_type(v1::ContainerInfo::DOCKER);
    Docker* wanted = target->mutable_docker();
    wanted->set_image(image);
    wanted->set_network(docker["network"].as_string() == "NONE" ? Docker::NONE : Docker::HOST);
    wanted->set_privileged(docker["privileged"].as_bool());
    wanted->set_force_pull_image(docker["forcePullImage"].as_bool());
    for (const Json& said : docker["parameters"].items()) {
      v1::Parameter* parameter = wanted->add_parameters();
      parameter->set_key(std::string(said["key"].as_string()));
      parameter->set_value(std::string(said["value"].as_string()));
      if (const std::size_t at = parameter->value().find(slot_subpath);
          parameter->key() == "mount" && at != std::string::npos) {
        parameter->mutable_value()->replace(at, slot_subpath.size(),
                                            "volume-subpath=" + std::to_string(instance));
      }
      if (parameter->key() == "hostname") {
        // What cannot be expanded is then refused as a host name.
        parameter->set_value(translate::expand_template(
                                 parameter->value(),
                                 {{"instance", std::to_string(instance)}, {"node.hostname", host}},
                                 hostname_size_max)
                                 .value_or(parameter->value()));
      }
    }
  }
  fill_host_paths(json["volumes"], target);
  fill_linux_info(json["linuxInfo"], target);
}

void fill_bridge(const std::vector<PortPair>& ports, v1::ContainerInfo* target) {
  const auto fill = [&ports](auto* network) {
    for (const PortPair& port : ports) {
      for (const char* protocol : {"tcp", "udp"}) {
        if (port.protocol.contains(protocol)) {
          auto* mapping = network->add_port_mappings();
          mapping->set_host_port(port.outside);
          mapping->set_container_port(port.inside);
          mapping->set_protocol(protocol);
        }
      }
    }
  };
  if (target->has_type() && target->type() == v1::ContainerInfo::DOCKER) {
    target->mutable_docker()->set_network(v1::ContainerInfo::DockerInfo::BRIDGE);
    return fill(target->mutable_docker());
  }
  target->set_type(v1::ContainerInfo::MESOS);
  v1::NetworkInfo* network = target->add_network_infos();
  network->set_name("mesos-bridge");
  fill(network);
}

}  // namespace synod::services
