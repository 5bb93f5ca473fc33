#include "orchestration/services/spec/pod_parts.h"

#include <algorithm>
#include <string_view>

#include "orchestration/services/spec/app_parts.h"
#include "orchestration/services/spec/unknown_fields.h"
#include "orchestration/services/spec/volumes.h"
#include "platform/base/text/strings.h"

namespace synod::services {
namespace {

using Json = json::Value;

bool is_name(std::string_view text) {
  return !text.empty() && text.size() <= 63 && text.front() != '-' && text.back() != '-' &&
         std::all_of(text.begin(), text.end(), [](char c) {
           return (c >= 'a' && c <= 'z') || (c >= '0' && c <= '9') || c == '-';
         });
}

void copy(const Json& from, const char* name, const char* as, Json* to) {
  if (const Json* value = from.find(name); value != nullptr && !value->is_null()) {
    to->set(as, *value);
  }
}

class ContainerReader {
 public:
  ContainerReader(const PodParts& parts, const Json& json, PodContainer* made, Faults* faults)
      : parts_(parts), json_(json), made_(*made), faults_(*faults) {}

  Json read() {
    if (!is_name(made_.name)) {
      fault("/name", "must be 1 to 63 characters of a-z, 0-9 and -");
    }
    read_command();
    read_resources();
    read_image();
    read_environment();
    read_endpoints();
    read_volumes();
    if (const Json* check = json_.find("healthCheck"); check != nullptr && !says_nothing(*check)) {
      app_.set("healthChecks", Json::array().push(check_of(*check)));
    }
    copy(json_["lifecycle"], "killGracePeriodSeconds", "taskKillGracePeriodSeconds", &app_);
    copy(json_, "artifacts", "fetch", &app_);
    copy(json_, "labels", "labels", &app_);
    copy(parts_.pod, "user", "user", &app_);
    copy(json_, "user", "user", &app_);
    reject_unknown_fields(
        json_, "",
        {"name", "exec", "resources", "resourceLimits", "endpoints", "image", "environment", "user",
         "healthCheck", "volumeMounts", "artifacts", "labels", "lifecycle", "linuxInfo"},
        &faults_);
    copy(json_, "linuxInfo", "linuxInfo", &container_);
    if (!container_.members().empty()) {
      app_.set("container", container_.set("type", "MESOS"));
    }
    return app_;
  }

 private:
  void fault(const std::string& path, const std::string& text) { faults_.push_back({path, text}); }
  bool has_image() const { return !json_["image"]["id"].as_string().empty(); }

  void read_command() {
    const Json& exec = json_["exec"];
    const Json& command = exec["command"];
    copy(command, "shell", "cmd", &app_);
    copy(command, "argv", "args", &app_);
    made_.replaces_entry_point = has_image() && exec["overrideEntrypoint"].as_bool();
    if (!has_image() && says_nothing(command)) {
      fault("/exec", "a container needs a command or an image");
    }
    reject_unknown_fields(exec, "/exec", {"command", "overrideEntrypoint"}, &faults_);
    reject_unknown_fields(command, "/exec/command", {"shell", "argv"}, &faults_);
  }

  void read_resources() {
    const Json& resources = json_["resources"];
    // As in Marathon the object is required, and its members have the defaults of an app.
    if (!resources.is_object()) {
      faults_.push_back({"/resources", "error.path.missing", true});
    }
    for (const auto& [name, value] : resources.members()) {
      app_.set(name, value);
    }
    reject_unknown_fields(resources, "/resources", {"cpus", "mem", "disk"}, &faults_);
    copy(json_, "resourceLimits", "resourceLimits", &app_);
  }

  void read_image() {
    const Json& image = json_["image"];
    if (says_nothing(image)) {
      return;
    }
    if (!text::equals_ignoring_case(image["kind"].as_string(), "DOCKER")) {
      fault("/image/kind", "must be DOCKER");
    }
    // Stored pods may have "force". Admission rejects it in new ones.
    reject_unknown_fields(without_member(image, "force"), "/image",
                          {"kind", "id", "forcePull", "pullConfig"}, &faults_);
    Json docker = Json::object({{"image", image["id"].as_string()}});
    copy(image, "forcePull", "forcePullImage", &docker);
    copy(image, "pullConfig", "pullConfig", &docker);
    container_.set("docker", docker);
  }

  // Its own variables go before those of the pod.
  void read_environment() {
    Json environment = Json::object();
    for (const Json* some : {&parts_.pod["environment"], &json_["environment"]}) {
      for (const auto& [name, value] : some->members()) {
        environment.set(name, value);
      }
    }
    app_.set("env", environment);
    copy(parts_.pod, "secrets", "secrets", &app_);
  }

  void read_endpoints() {
    Json ports = Json::array();
    for (std::size_t i = 0; i < json_["endpoints"].items().size(); ++i) {
      const Json& said = json_["endpoints"].items()[i];
      const std::string path = "/endpoints(" + std::to_string(i) + ")";
      PodEndpoint endpoint{std::string(said["name"].as_string()),
                           static_cast<std::uint32_t>(said["containerPort"].as_int()),
                           static_cast<std::uint32_t>(said["hostPort"].as_int()),
                           {}};
      if (!is_name(endpoint.name)) {
        fault(path + "/name", "must be 1 to 63 characters of a-z, 0-9 and -");
      }
      if (parts_.has_network == (said.find("containerPort") == nullptr)) {
        fault(path + "/containerPort", parts_.has_network
                                           ? "is required with a container network"
                                           : "is valid only with a container network");
      }
      const std::string protocol = protocol_of(said["protocol"], path);
      if (said.find("hostPort") != nullptr) {
        endpoint.place = ports.items().size();
        Json port = Json::object({{"port", 0}, {"name", endpoint.name}, {"protocol", protocol}});
        copy(said, "labels", "labels", &port);
        ports.push(std::move(port));
      }
      reject_unknown_fields(said, path, {"name", "containerPort", "hostPort", "protocol", "labels"},
                            &faults_);
      made_.endpoints.push_back(std::move(endpoint));
    }
    app_.set("portDefinitions", ports);
  }
  std::string protocol_of(const Json& said, const std::string& path) {
    bool udp = false;
    bool tcp = says_nothing(said);
    for (const Json& one : said.items()) {
      udp = udp || text::equals_ignoring_case(one.as_string(), "udp");
      tcp = tcp || !text::equals_ignoring_case(one.as_string(), "udp");
    }
    if (udp && parts_.has_network) {
      fault(path + "/protocol", "udp is not supported with a container/bridge network");
    }
    return udp && tcp ? "udp,tcp" : udp ? "udp" : "tcp";
  }

  const Json* volume(std::string_view name) const {
    for (const Json& one : parts_.pod["volumes"].items()) {
      if (one["name"].as_string() == name) {
        return &one;
      }
    }
    return nullptr;
  }

  void read_volumes() {
    Json volumes = Json::array();
    for (std::size_t i = 0; i < json_["volumeMounts"].items().size(); ++i) {
      const Json& mount = json_["volumeMounts"].items()[i];
      const std::string path = "/volumeMounts(" + std::to_string(i) + ")";
      reject_unknown_fields(mount, path, {"name", "mountPath", "readOnly"}, &faults_);
      const std::string target(mount["mountPath"].as_string());
      const Json* said = volume(mount["name"].as_string());
      if (said == nullptr || target.empty()) {
        fault(path, said == nullptr ? "names no volume of the pod" : "needs a mountPath");
        continue;
      }
      if (const Json* host = said->find("host")) {
        volumes.push(Json::object({{"containerPath", target},
                                   {"hostPath", *host},
                                   {"mode", mount["readOnly"].as_bool() ? "RO" : "RW"}}));
      } else if (const Json* secret = said->find("secret")) {
        volumes.push(Json::object({{"containerPath", target}, {"secret", *secret}}));
      } else if (said->members().size() > 1 && said->find("persistent") == nullptr) {
        fault(path, "a pod's volume must be a host path, a secret, persistent or ephemeral");
      } else {
        if (said->find("persistent") != nullptr) {
          app_.set("taskKillGracePeriodSeconds", stateful_kill_grace.seconds());
        }
        if (!has_image() && target.contains('/')) {
          fault(path + "/mountPath", "must be a single directory name, unless there is an image");
        }
        made_.folders.push_back({pod_volume_path(*said), target, mount["readOnly"].as_bool()});
      }
    }
    if (!volumes.items().empty()) {
      container_.set("volumes", volumes);
    }
  }

  Json check_of(const Json& said) {
    Json check = Json::object();
    for (const char* name : {"gracePeriodSeconds", "intervalSeconds", "maxConsecutiveFailures",
                             "timeoutSeconds", "delaySeconds"}) {
      copy(said, name, name, &check);
    }
    const Json& http = said["http"];
    const Json& tcp = said["tcp"];
    const Json& exec = said["exec"];
    if (!says_nothing(exec)) {
      check.set("protocol", "COMMAND")
          .set("command", Json::object({{"value", exec["command"]["shell"].as_string()}}));
      return check;
    }
    const bool is_http = !says_nothing(http);
    const bool is_safe = text::equals_ignoring_case(http["scheme"].as_string(), "HTTPS");
    check.set("protocol", !is_http ? "MESOS_TCP" : is_safe ? "MESOS_HTTPS" : "MESOS_HTTP");
    copy(http, "path", "path", &check);
    const std::string_view name = (is_http ? http : tcp)["endpoint"].as_string();
    const auto endpoint = std::find_if(made_.endpoints.begin(), made_.endpoints.end(),
                                       [name](const PodEndpoint& one) { return one.name == name; });
    if (endpoint == made_.endpoints.end()) {
      fault("/healthCheck", "names no endpoint of its container");
    } else if (endpoint->inside != 0) {
      check.set("port", endpoint->inside);
    } else if (endpoint->place) {
      check.set("portIndex", static_cast<std::uint64_t>(*endpoint->place));
    } else {
      fault("/healthCheck", "its endpoint has no port");
    }
    reject_unknown_fields(said, "/healthCheck",
                          {"http", "tcp", "exec", "gracePeriodSeconds", "intervalSeconds",
                           "maxConsecutiveFailures", "timeoutSeconds", "delaySeconds"},
                          &faults_);
    return check;
  }

  const PodParts& parts_;
  const Json& json_;
  PodContainer& made_;
  Faults& faults_;
  Json app_ = Json::object({{"id", "/pod"}});
  Json container_ = Json::object();
};

}  // namespace

std::string pod_volume_path(const Json& volume) {
  return (volume.find("persistent") == nullptr ? "volumes/" : "persistent-") +
         std::string(volume["name"].as_string());
}

Json container_as_app(const PodParts& parts, const Json& container, PodContainer* made,
                      Faults* faults) {
  return ContainerReader(parts, container, made, faults).read();
}

namespace {

Json amounts(std::int64_t cpus_milli, std::int64_t mem_milli, std::int64_t disk_milli) {
  const auto number = [](std::int64_t milli) { return static_cast<double>(milli) / 1000; };
  return Json::object(
      {{"cpus", number(cpus_milli)}, {"mem", number(mem_milli)}, {"disk", number(disk_milli)}});
}

}  // namespace

Json pod_in_full(const Json& json, const Pod& pod) {
  Json containers = Json::array();
  for (std::size_t i = 0; i < pod.containers.size(); ++i) {
    Json container = json["containers"].items()[i];
    const core::App& app = pod.containers[i].app;
    container.set("resources",
                  amounts(app.cpus_milli, app.mem_milli, app.disk_milli).set("gpus", 0));
    for (const char* name : {"endpoints", "volumeMounts", "artifacts"}) {
      if (container.find(name) == nullptr) {
        container.set(name, Json::array());
      }
    }
    containers.push(std::move(container));
  }
  Json full =
      Json::object({{"containers", containers},
                    {"environment", Json::object()},
                    {"secrets", Json::object()},
                    {"volumes", Json::array()},
                    {"networks", Json::array().push(Json::object({{"mode", "host"}}))},
                    {"executorResources", amounts(pod.cpus_milli, pod.mem_milli, pod.disk_milli)}});
  for (const char* name : {"environment", "secrets", "volumes", "networks", "user"}) {
    if (const Json* part = json.find(name); part != nullptr && !says_nothing(*part)) {
      full.set(name, *part);
    }
  }
  if (const Json* most = json["scaling"].find("maxInstances")) {
    full.set("scaling", Json::object({{"maxInstances", *most}}));
  }
  return sorted(full);
}

Json pod_as_app(const Json& pod, Faults* faults) {
  Json app = Json::object({{"cmd", "-"}, {"portDefinitions", Json::array()}});
  if (pod.find("id") == nullptr) {
    faults->push_back({"/id", "error.path.missing", true});
  }
  copy(pod, "id", "id", &app);
  copy(pod, "labels", "labels", &app);
  const Json& scaling = pod["scaling"];
  copy(scaling, "instances", "instances", &app);
  if (const auto kind = scaling["kind"].as_string(); !kind.empty() && kind != "fixed") {
    faults->push_back({"/scaling/kind", "must be fixed"});
  }
  if (app["instances"].as_int(1) > scaling["maxInstances"].as_int(INT64_MAX)) {
    faults->push_back({"/scaling/instances", "must not be above maxInstances"});
  }
  reject_unknown_fields(scaling, "/scaling", {"kind", "instances", "maxInstances"}, faults);
  copy(pod, "role", "role", &app);
  const Json& scheduling = pod["scheduling"];
  const Json& backoff = scheduling["backoff"];
  copy(backoff, "backoff", "backoffSeconds", &app);
  copy(backoff, "backoffFactor", "backoffFactor", &app);
  copy(backoff, "maxLaunchDelay", "maxLaunchDelaySeconds", &app);
  reject_unknown_fields(backoff, "/scheduling/backoff",
                        {"backoff", "backoffFactor", "maxLaunchDelay"}, faults);
  copy(scheduling, "upgrade", "upgradeStrategy", &app);
  copy(scheduling, "killSelection", "killSelection", &app);
  copy(scheduling, "unreachableStrategy", "unreachableStrategy", &app);
  const Json& placement = scheduling["placement"];
  copy(placement, "acceptedResourceRoles", "acceptedResourceRoles", &app);
  Json constraints = Json::array();
  for (const Json& said : placement["constraints"].items()) {
    Json one = Json::array();
    one.push(said["fieldName"]).push(said["operator"]);
    if (!says_nothing(said["value"])) {
      one.push(said["value"]);
    }
    constraints.push(std::move(one));
  }
  app.set("constraints", constraints);
  reject_unknown_fields(placement, "/scheduling/placement",
                        {"constraints", "acceptedResourceRoles"}, faults);
  reject_unknown_fields(scheduling, "/scheduling",
                        {"backoff", "upgrade", "killSelection", "unreachableStrategy", "placement"},
                        faults);
  reject_unknown_fields(
      pod, "",
      {"id", "labels", "version", "user", "environment", "containers", "secrets", "volumes",
       "networks", "scaling", "scheduling", "executorResources", "servicePorts", "role"},
      faults);
  return app;
}

}  // namespace synod::services
