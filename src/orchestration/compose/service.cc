#include "orchestration/compose/service.h"

#include <algorithm>

#include "orchestration/compose/scalars.h"
#include "platform/base/text/strings.h"

namespace synod::compose {
namespace {

// Replicas that share a node have a directory each in one volume, which the catalog can follow.
void expand_volume_name(const std::string& service_name, Node* mount) {
  const std::string name = replaced((*mount)["source"].text, "{{.Service.Name}}", service_name);
  const std::string shared = replaced(name, "{{.Task.Slot}}", "slots");
  mount->set("source", shared);
  if (shared != name) {
    mount->member("volume").set("subpath", "{{ instance }}/" + (*mount)["volume"]["subpath"].text);
  }
}

Node with_full_source(const Project& project, const Node& service, Node mount) {
  if (mount["type"].text != "volume" || mount["source"].text.empty()) {
    return mount;
  }
  const Node& volume = project.model["volumes"][mount["source"].text];
  const Node& options = volume["driver_opts"];
  if (options["o"].text == "bind" && !options["device"].text.empty()) {
    mount.set("type", "bind");
    mount.set("source", options["device"].text);
  } else if (options["type"].text == "tmpfs") {
    mount.set("type", "tmpfs");
    mount.member("tmpfs").set("o", options["o"].text);
  } else if (!options["device"].text.empty()) {
    mount.set("type", "network");
  } else {
    mount.set("source", volume["name"].text);
    if (is_true(volume["external"])) {
      mount.set("external", volume.key);
    }
    if (volume["driver"].text == "replicated") {
      mount.set("replicated", "true");
    }
    expand_volume_name(project.name + "_" + service.key, &mount);
    mount.set("type", is_true(volume["labels"][disposable_label]) ? "disposable" : "volume");
  }
  return mount;
}

}  // namespace

std::string replaced(std::string text, std::string_view from, std::string_view to) {
  for (std::size_t at = text.find(from); at != std::string::npos;
       at = text.find(from, at + to.size())) {
    text.replace(at, from.size(), to);
  }
  return text;
}

std::int64_t number_or(const Node& node, std::int64_t otherwise) {
  return read_integer(node.text).value_or(otherwise);
}

const Node& either(const Node& first, const Node& second) {
  return *(first.is_null() ? &second : &first);
}

std::int64_t replicas_of(const Node& service) {
  return number_or(either(service["deploy"]["replicas"], service["scale"]), 1);
}

bool is_global(const Node& service) { return service["deploy"]["mode"].text.starts_with("global"); }

const Node& network_owner_of(const Project& project, const Node& service) {
  constexpr std::string_view prefix = "service:";
  const Node* owner = &service;
  // Each depends on the next, so there is no cycle.
  while ((*owner)["network_mode"].text.starts_with(prefix)) {
    const Node* next =
        project.model["services"].find((*owner)["network_mode"].text.substr(prefix.size()));
    if (next == nullptr) {
      break;
    }
    owner = next;
  }
  return *owner;
}

std::string network_mode_of(const Project& project, const Node& service) {
  if (const Node& owner = network_owner_of(project, service); &owner != &service) {
    return network_mode_of(project, owner) == "host" ? "host" : "service";
  }
  for (const Node& joined : service["networks"].children) {
    const Node& network = project.model["networks"][joined.key];
    if (network["name"].text == "host" || network["driver"].text == "host") {
      return "host";
    }
  }
  const std::string& mode = service["network_mode"].text;
  return mode.empty() || mode == "default" ? "bridge" : mode;
}

bool is_built(const Node& service, bool is_stack) {
  return service["build"].is_map() && (!is_stack || service["image"].text.empty());
}

std::vector<Node> mounts_of(const Project& project, const Node& service) {
  std::vector<Node> mounts;
  for (const Node& mount : service["volumes"].children) {
    const auto has_target = [&](const Node& one) {
      return one["target"].text == mount["target"].text;
    };
    if (std::ranges::none_of(mounts, has_target)) {
      mounts.push_back(with_full_source(project, service, mount));
    }
  }
  return mounts;
}

bool is_docker_socket(const Node& mount) {
  return mount["type"].text == "bind" && mount["source"].text.ends_with("/docker.sock");
}

bool is_behind_traefik(const Node& service) {
  const auto is_its = [](const Node& label) { return label.key.starts_with("traefik."); };
  return std::ranges::any_of(service["labels"].children, is_its) ||
         std::ranges::any_of(service["deploy"]["labels"].children, is_its);
}

std::string id_of(const std::string& name) {
  std::string id = text::to_lower(name);
  std::ranges::replace_if(
      id, [](char c) { return !(c >= 'a' && c <= 'z') && !(c >= '0' && c <= '9'); }, '-');
  id = std::string(text::trim(id, "-"));
  // The API has routes of these names below an app.
  const bool is_reserved = id == "restart" || id == "tasks" || id == "versions";
  return id.empty() ? "service" : is_reserved ? id + "-service" : id;
}

std::string sign_of_stack(const Project& project) {
  for (const Node& service : project.model["services"].children) {
    const Node& deploy = service["deploy"];
    for (const char* key : {"placement", "update_config", "rollback_config", "endpoint_mode"}) {
      if (!deploy[key].is_null()) {
        return std::string("deploy.") + key;
      }
    }
    if (!deploy["mode"].is_null() && deploy["mode"].text != "replicated") {
      return "deploy.mode";
    }
    // A port at one address is never shared.
    const auto is_fixed = [](const Node& port) {
      const std::string& address = port["host_ip"].text;
      return number_or(port["published"], 0) != 0 && (address.empty() || address == "0.0.0.0");
    };
    if (number_or(deploy["replicas"], 1) > 1 &&
        std::ranges::any_of(service["ports"].children, is_fixed)) {
      return "replicas that share a published port";
    }
  }
  const auto is_overlay = [](const Node& network) { return network["driver"].text == "overlay"; };
  return std::ranges::any_of(project.model["networks"].children, is_overlay) ? "an overlay network"
                                                                             : "";
}

}  // namespace synod::compose
