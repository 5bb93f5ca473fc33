#include "orchestration/services/spec/app_ports.h"

#include <algorithm>
#include <optional>
#include <set>

#include "orchestration/services/spec/app_parts.h"
#include "orchestration/services/spec/unknown_fields.h"

namespace synod::services {
namespace {

using Json = json::Value;

constexpr std::string_view bridge_mode = "container/bridge";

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

  void read_networks() {
    std::optional<bool> bridged;
    if (fields_.networks != nullptr && !fields_.networks->items().empty()) {
      const auto& all = fields_.networks->items();
      if (all.size() > 1) {
        rule("/networks", "only one network is supported");
      }
      bridged = all.front()["mode"].as_string() == bridge_mode;
      if (!*bridged && all.front()["mode"].as_string() != "host") {
        rule("/networks(0)/mode", "must be host or container/bridge");
      }
      for (const auto& [name, value] : all.front().members()) {
        if (name != "mode" && !says_nothing(value)) {
          rule("/networks(0)/" + name, "is not supported");
        }
      }
    }
    const std::string_view old_form = docker()["network"].as_string();
    if (!old_form.empty()) {
      if (bridged && *bridged != (old_form == "BRIDGE")) {
        rule("/container/docker/network", "contradicts networks");
      }
      bridged = old_form == "BRIDGE";
    }
    app_.bridged = bridged.value_or(app_.bridged);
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
        form(path + "/protocol", "error.unknown.enum.literal");
      }
    }
    std::vector<std::string> known = {"name", "labels", "protocol"};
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
      app_.ports = {core::Port()};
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
    core::Port port = named(json, path, {"containerPort", "hostPort", "servicePort"});
    port.number = number(json["servicePort"], path + "/servicePort");
    port.outside = number(json["hostPort"], path + "/hostPort");
    port.inside = number(json["containerPort"], path + "/containerPort");
    if (port.protocol != "tcp") {
      rule(path + "/protocol", "only tcp can be mapped into a container");
    }
    app_.ports.push_back(std::move(port));
  }

  void check_unique() {
    const auto same = [](const core::Port& a, const core::Port& b) {
      return (a.number != 0 && a.number == b.number) || (!a.name.empty() && a.name == b.name) ||
             (a.outside != 0 && a.outside == b.outside);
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

// Without the member; the order stays.
Json without(const Json& json, std::string_view name) {
  Json kept = Json::object();
  for (const auto& [key, value] : json.members()) {
    if (key != name) {
      kept.append_member(key, value);
    }
  }
  return kept;
}

}  // namespace

void read_ports(const PortFields& fields, core::App* app, Faults* faults) {
  PortReader(fields, app, faults).read();
}

Json without_ports(const Json& container) {
  Json kept = without(container, "portMappings");
  if (kept["docker"].is_object()) {
    Json docker = without(kept["docker"], "portMappings");
    if (docker["network"].as_string() == "BRIDGE") {
      docker = without(docker, "network");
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
  json->set("networks", Json::array().push(Json::object({{"mode", mode}})));
  if (!app.bridged) {
    json->set("portDefinitions", ports);
    return;
  }
  Json container = (*json)["container"];
  // What it said before it was moved there.
  container.set("docker", without(container["docker"], "network"));
  json->set("container", container.set("portMappings", ports));
}

}  // namespace synod::services
