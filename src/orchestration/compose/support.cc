#include "orchestration/compose/support.h"

#include "orchestration/compose/keys.h"
#include "orchestration/compose/scalars.h"

namespace synod::compose {
namespace {

bool says_nothing(const Node& node) {
  return node.children.empty() && (node.text.empty() || read_boolean(node.text) == false);
}

void judge_below(const Node& node, Form form, const std::string& pattern, const std::string& path,
                 Verdicts* verdicts) {
  for (const Node& child : node.children) {
    const Key* key = find_key(join_path(pattern, form == Form::section ? child.key : "*"));
    if (key == nullptr || says_nothing(child)) {
      continue;
    }
    const std::string below = node.is_map() ? join_path(path, child.key) : path;
    if (key->support == Support::ignored) {
      verdicts->ignored.insert(short_key(key->path));
    } else if (key->support == Support::rejected) {
      verdicts->reject(child, below, "is not supported. " + std::string(key->note));
    } else if (key->form != Form::pairs) {
      judge_below(child, key->form, std::string(key->path), below, verdicts);
    }
  }
}

// Most of them decide who reaches a container, as host_binding_ipv4 does.
void judge_driver_options(const Node& network, Verdicts* verdicts) {
  const std::map<std::string, std::string> defaults = {
      {"encrypted", "false"},
      {"com.docker.network.bridge.enable_icc", "true"},
      {"com.docker.network.bridge.enable_ip_masquerade", "true"},
      {"com.docker.network.bridge.host_binding_ipv4", "0.0.0.0"}};
  for (const Node& option : network["driver_opts"].children) {
    const auto usual = defaults.find(option.key);
    if (option.key == "com.docker.network.bridge.name") {
      verdicts->ignored.insert("networks.driver_opts." + option.key);
    } else if (option.key != mtu_option &&
               (usual == defaults.end() || usual->second != option.text)) {
      verdicts->reject(option, "networks." + network.key + ".driver_opts." + option.key,
                       option.key == "encrypted" ? "remove it: the overlay is always encrypted"
                                                 : "is not supported");
    }
  }
}

void judge_resources(const Node& model, Verdicts* verdicts) {
  for (const Node& network : model["networks"].children) {
    const std::string& driver = network["driver"].text;
    if (!driver.empty() && driver != "bridge" && driver != "overlay" && driver != "host") {
      verdicts->reject(network["driver"], "networks." + network.key + ".driver",
                       "must be bridge, overlay or host");
    }
    if (network["enable_ipv4"].text == "false") {
      verdicts->reject(network["enable_ipv4"], "networks." + network.key + ".enable_ipv4",
                       "containers have IPv4 only");
    }
    judge_driver_options(network, verdicts);
  }
  for (const Node& volume : model["volumes"].children) {
    const std::string& driver = volume["driver"].text;
    if (!driver.empty() && driver != "local" &&
        (driver != "replicated" || !volume["driver_opts"].children.empty())) {
      verdicts->reject(volume["driver"], "volumes." + volume.key + ".driver",
                       "must be local, or replicated without driver_opts");
    }
    const Node& options = volume["driver_opts"];
    const std::string& type = options["type"].text;
    const bool is_network = type == "nfs" || type == "nfs4" || type == "cifs";
    if (!options.children.empty() && type != "tmpfs" &&
        ((options["o"].text != "bind" && !is_network) || options["device"].text.empty())) {
      verdicts->reject(options, "volumes." + volume.key + ".driver_opts",
                       "only `type: tmpfs`, and nfs, nfs4, cifs or `o: bind` with a device, are "
                       "supported; mount other file systems on the node, and bind them");
    }
  }
}

}  // namespace

std::string short_key(std::string_view pattern) {
  constexpr std::string_view of_service = "services.*.";
  std::string name(pattern.substr(pattern.starts_with(of_service) ? of_service.size() : 0));
  for (std::size_t at = name.find(".*"); at != std::string::npos; at = name.find(".*")) {
    name.erase(at, 2);
  }
  return name;
}

Verdicts judge_keys(const Node& model) {
  Verdicts verdicts;
  judge_below(model, Form::section, "", "", &verdicts);
  judge_resources(model, &verdicts);
  return verdicts;
}

}  // namespace synod::compose
