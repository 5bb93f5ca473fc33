#include "orchestration/services/spec/app_ports.h"

#include <algorithm>
#include <optional>
#include <set>

#include "orchestration/services/spec/app_parts.h"
#include "orchestration/services/spec/unknown_fields.h"
#include "platform/base/text/strings.h"

namespace synod::services {
namespace {

using Json = json::Value;

constexpr std::string_view bridge_mode = "container/bridge";
constexpr std::string_view named_mode = "container";

// Four numbers to 255, without leading zeros.
bool is_dotted_quad(std::string_view address) {
  const auto parts = text::fields(address, ".");
  return parts.size() == 4 && std::ranges::count(address, '.') == 3 &&
         std::ranges::all_of(parts, [](std::string_view part) {
           return !part.empty() && part.find_first_not_of("0123456789") == part.npos &&
                  (part.size() == 1 || part.front() != '0') &&
                  (part.size() < 3 || (part.size() == 3 && part <= "255"));
         });
}

class PortReader {
 public:
  PortReader(const PortFields& fields, core::App* app, Faults* faults)
      : fields_(fields), app_(*app), faults_(*faults) {}

  void read() {
    const bool was_bridged = app_.bridged;
    read_networks();
    if (app_.bridged) {
      read_mappings(was_bridged);
    } else {
      read_definitions(was_bridged);
    }
    if (fields_.required != nullptr) {
      app_.ports_required = fields_.required->as_bool();
      if (fields_.required->kind() != Json::Kind::boolean) {
        form("/requirePorts", "error.expected.jsboolean");
      }
    }
    app_.ports_required = app_.ports_required && !app_.bridged;  // as in Marathon: hostPort decides
    check_unique();
  }

 private:
  void form(const std::string& path, const std::string& text) {
    faults_.push_back({path, text, true});
  }
  void rule(const std::string& path, const std::string& text) { faults_.push_back({path, text}); }

  static const Json& part(const Json* json, const char* name) {
    static const Json none;
    return json == nullptr ? none : (*json)[name];
  }
  const Json& docker() const { return part(fields_.container, "docker"); }
  const Json& mappings() const {
    const Json& own = part(fields_.container, "portMappings");
    return own.is_null() ? docker()["portMappings"] : own;
  }

  // A name does not choose among networks: a cluster has one for all its containers.
  void read_networks() {
    Json network = network_of_marathon_1_4();
    if (fields_.networks != nullptr && !fields_.networks->items().empty()) {
      if (fields_.networks->items().size() > 1) {
        rule("/networks", "only one network is supported");
      }
      const Json& given = fields_.networks->items().front();
      if (!network.is_null() && network_mode(network) != network_mode(given)) {
        rule(says_nothing(docker()["network"]) ? "/ipAddress" : "/container/docker/network",
             "contradicts networks");
      }
      network = given;
      check_network(network, &faults_);
    }
    if (!network.is_object()) {
      return;
    }
    app_.bridged = network_mode(network) != "host";
    app_.named_network.clear();
    if (network_mode(network) == named_mode) {
      app_.named_network = json::to_string(sorted(network.set("mode", named_mode)));
    }
  }
  // null if its fields say nothing.
  Json network_of_marathon_1_4() {
    const std::string_view old_form = docker()["network"].as_string();
    const bool has_address = fields_.address != nullptr && !says_nothing(*fields_.address);
    if (has_address) {
      reject_unknown_fields(*fields_.address, "/ipAddress", {"networkName"}, &faults_);
    }
    if (old_form == "USER" || (has_address && old_form.empty())) {
      Json network = Json::object({{"mode", named_mode}});
      const Json& name = part(fields_.address, "networkName");
      return says_nothing(name) ? network : network.set("name", name);
    }
    if (has_address) {
      rule("/ipAddress", "needs container.docker.network USER");
    }
    return old_form.empty() ? Json()
                            : Json::object({{"mode", old_form == "BRIDGE" ? bridge_mode : "host"}});
  }

  std::uint32_t number(const Json& json, const std::string& path) {
    const std::int64_t number = json.is_null() ? 0 : json.as_int(-1);
    if (number < 0 || number > 65535) {
      form(path, number < 0 ? "error.min" : "error.max");
    }
    return static_cast<std::uint32_t>(std::clamp<std::int64_t>(number, 0, 65535));
  }

  // What ports of both kinds have.
  core::Port named(const Json& json, const std::string& path,
                   const std::set<std::string_view>& others) {
    core::Port port;
    port.name = std::string(json["name"].as_string());
    for (const auto& [name, value] : json["labels"].members()) {
      port.labels[name] = std::string(value.as_string());
    }
    if (json.find("protocol") != nullptr) {
      port.protocol = std::string(json["protocol"].as_string());
      if (port.protocol != "tcp" && port.protocol != "udp" && port.protocol != "udp,tcp" &&
          port.protocol != "tcp,udp") {
        faults_.push_back(not_allowed(path + "/protocol", R"(tcp, udp, "udp,tcp")"));
      }
    }
    port.published = json["publish"].as_bool();
    if (json.find("publish") != nullptr && json["publish"].kind() != Json::Kind::boolean) {
      form(path + "/publish", "error.expected.jsboolean");
    }
    std::vector<std::string> known = {"name", "labels", "protocol", "publish"};
    known.insert(known.end(), others.begin(), others.end());
    reject_unknown_fields(json, path, known, &faults_);
    return port;
  }

  // --- of the machine

  void read_definitions(bool was_bridged) {
    if (!mappings().items().empty()) {
      rule("/container/portMappings", "need the network container/bridge");
    }
    if (fields_.definitions != nullptr) {
      app_.ports.clear();
      for (std::size_t i = 0; i < fields_.definitions->items().size(); ++i) {
        const Json& json = fields_.definitions->items()[i];
        const std::string path = "/portDefinitions(" + std::to_string(i) + ")";
        core::Port port = named(json, path, {"port"});
        port.number = number(json["port"], path + "/port");
        if (port.published && port.number == 0) {
          rule(path + "/publish", "needs a port other than 0");
        }
        app_.ports.push_back(std::move(port));
      }
    } else if (fields_.numbers != nullptr) {
      app_.ports.clear();
      for (const Json& json : fields_.numbers->items()) {
        app_.ports.emplace_back().number = number(json, "/ports");
      }
    } else if (was_bridged) {
      app_.ports = {core::Port()};
    }
  }

  // --- behind it

  void read_mappings(bool was_bridged) {
    if (mappings().is_array()) {
      app_.ports.clear();
      for (std::size_t i = 0; i < mappings().items().size(); ++i) {
        read_mapping(mappings().items()[i], "/container/portMappings(" + std::to_string(i) + ")");
      }
    } else if (!was_bridged || fields_.container != nullptr) {
      app_.ports.assign(app_.named_network.empty() ? 1 : 0, core::Port());
    }
    // Marathon 1.4 told the service ports a second time.
    for (const auto& [list, name] :
         {std::pair(fields_.definitions, "port"), {fields_.numbers, ""}}) {
      const Json::Array none;
      const auto& all = list == nullptr ? none : list->items();
      for (std::size_t i = 0; i < all.size(); ++i) {
        const std::uint32_t told = number(*name == '\0' ? all[i] : all[i][name], "/ports");
        if (i >= app_.ports.size() || (app_.ports[i].number != 0 && app_.ports[i].number != told)) {
          rule(*name == '\0' ? "/ports" : "/portDefinitions",
               "are valid only with host networking; use portMappings with container/bridge");
          return;
        }
        app_.ports[i].number = told;
      }
    }
  }
  void read_mapping(const Json& json, const std::string& path) {
    core::Port port = named(json, path, {"containerPort", "hostPort", "servicePort", "hostIp"});
    port.number = number(json["servicePort"], path + "/servicePort");
    port.outside = number(json["hostPort"], path + "/hostPort");
    port.inside = number(json["containerPort"], path + "/containerPort");
    port.host_ip = std::string(json["hostIp"].as_string());
    if (!says_nothing(json["hostIp"]) && !is_dotted_quad(port.host_ip)) {
      rule(path + "/hostIp", "must be an IPv4 address, such as 127.0.0.1");
    } else if (!port.host_ip.empty() && port.published != (port.outside != 0)) {
      rule(path + "/hostIp", "needs publish and a hostPort, or neither");
    }
    if (port.published && port.outside == 0 && port.number == 0) {
      rule(path + "/publish", "needs a hostPort or a servicePort other than 0");
    }
    app_.ports.push_back(std::move(port));
  }

  void check_unique() {
    const auto same = [](const core::Port& a, const core::Port& b) {
      // A published number may stand once for TCP and once for UDP.
      const bool may_share = a.published && b.published;
      const bool is_tcp_and_udp =
          a.protocol.size() == 3 && b.protocol.size() == 3 && a.protocol != b.protocol;
      return (a.number != 0 && a.number == b.number && !(may_share && is_tcp_and_udp)) ||
             (!a.name.empty() && a.name == b.name) ||
             (may_share ? core::collide(a, b) : a.outside != 0 && a.outside == b.outside);
    };
    for (std::size_t i = 0; i < app_.ports.size(); ++i) {
      for (std::size_t j = 0; j < i; ++j) {
        if (same(app_.ports[i], app_.ports[j])) {
          rule(app_.bridged ? "/container/portMappings" : "/portDefinitions",
               "Ports and their names must be unique.");
          return;
        }
      }
    }
  }

  const PortFields& fields_;
  core::App& app_;
  Faults& faults_;
};

}  // namespace

std::string_view network_mode(const Json& network) {
  return network.find("mode") == nullptr ? named_mode : network["mode"].as_string();
}

void check_network(const Json& network, Faults* faults) {
  const std::string_view mode = network_mode(network);
  if (!network.is_object() || (mode != "host" && mode != bridge_mode && mode != named_mode)) {
    faults->push_back({"/networks(0)/mode", "must be host, container or container/bridge"});
  }
  reject_unknown_fields(network, "/networks(0)", {"mode", "name", "labels"}, faults);
  for (const char* field : {"name", "labels"}) {
    if (mode != named_mode && !says_nothing(network[field])) {
      faults->push_back({std::string("/networks(0)/") + field, "needs the mode container"});
    }
  }
}

void read_ports(const PortFields& fields, core::App* app, Faults* faults) {
  PortReader(fields, app, faults).read();
}

Json without_ports(const Json& container) {
  Json kept = without_member(container, "portMappings");
  if (kept["docker"].is_object()) {
    Json docker = without_member(kept["docker"], "portMappings");
    if (docker["network"].as_string() == "BRIDGE" || docker["network"].as_string() == "USER") {
      docker = without_member(docker, "network");
    }
    kept.set("docker", std::move(docker));
  }
  return kept;
}

void write_ports(const core::App& app, Json* json) {
  Json ports = Json::array();
  for (const core::Port& port : app.ports) {
    Json one = app.bridged ? Json::object({{"containerPort", port.inside},
                                           {"hostPort", port.outside},
                                           {"servicePort", port.number}})
                           : Json::object({{"port", port.number}});
    one.set("protocol", port.protocol);
    if (port.published) {
      one.set("publish", true);
    }
    if (!port.host_ip.empty()) {
      one.set("hostIp", port.host_ip);
    }
    if (!port.name.empty()) {
      one.set("name", port.name);
    }
    if (!port.labels.empty()) {
      Json labels = Json::object();
      for (const auto& [name, value] : port.labels) {
        labels.append_member(name, value);
      }
      one.set("labels", labels);
    }
    ports.push(std::move(one));
  }
  const std::string_view mode = app.bridged ? bridge_mode : "host";
  const auto named = json::parse(app.named_network);
  json->set("networks", Json::array().push(named ? *named : Json::object({{"mode", mode}})));
  if (!app.bridged) {
    json->set("portDefinitions", ports);
    return;
  }
  Json container = (*json)["container"];
  if (app.container.empty()) {
    container.set("type", "MESOS");
  } else {  // without what it said before it was moved there
    container.set("docker", without_member(container["docker"], "network"));
  }
  json->set("container", container.set("portMappings", ports));
}

}  // namespace synod::services
