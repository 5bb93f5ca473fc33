// A service's network, its names inside the project, and its published ports.
#include <fmt/format.h>

#include <algorithm>

#include "orchestration/compose/draft.h"
#include "orchestration/compose/scalars.h"
#include "orchestration/compose/service.h"
#include "orchestration/compose/short_forms.h"
#include "platform/base/text/strings.h"

namespace synod::compose {
namespace {

bool has_replicas(const Node& service) { return replicas_of(service) > 1 || is_global(service); }

// As Compose calls its containers, without the number.
std::string container_stem(const Draft& draft) {
  return draft.project.name + "-" + draft.service.key;
}

// The names that the service has on each of its networks.
std::set<std::string> names_everywhere(const Draft& draft) {
  const Node& service = draft.service;
  const std::string& hostname = service["hostname"].text;
  std::set<std::string> names = {service.key, service["container_name"].text,
                                 container_stem(draft) + "-#"};
  if (draft.site.is_stack) {
    names.insert(draft.project.name + "_" + service.key);
  }
  if (hostname.empty() && has_replicas(service)) {
    names.insert(id_of(service.key) + "-#");
  } else if (!hostname.contains("{{")) {
    const std::string own = hostname.empty() ? id_of(service.key) : hostname;
    names.insert(own);
    if (!service["domainname"].text.empty()) {
      names.insert(own + "." + service["domainname"].text);
    }
  }
  if (const auto aliases = draft.relations.link_aliases.find(service.key);
      aliases != draft.relations.link_aliases.end()) {
    names.insert(aliases->second.begin(), aliases->second.end());
  }
  names.erase("");
  return names;
}

void add_names(Draft* draft) {
  const Node& service = draft->service;
  const std::set<std::string> everywhere = names_everywhere(*draft);
  std::vector<std::string> entries;
  for (const Node& network : service["networks"].children) {
    std::set<std::string> names = everywhere;
    for (const Node& alias : network["aliases"].children) {
      names.insert(alias.text);
    }
    names.erase(service.key);
    // The first name is the one that a container's address resolves to.
    entries.push_back(text::to_lower(network.key + ":" + service.key));
    for (const std::string& name : names) {
      if (name.empty() || name.find_first_of(",: ") != std::string::npos) {
        draft->reject(network, "networks", "an alias or host name is not a DNS name");
      }
      entries.push_back(text::to_lower(network.key + ":" + name));
    }
  }
  if (!entries.empty()) {
    draft->labels.set("discovery.names", fmt::format("{}", fmt::join(entries, ",")));
  }
  const Node& mode = service["deploy"]["endpoint_mode"];
  if (!mode.is_null() && mode.text != "vip" && mode.text != "dnsrr") {
    draft->reject(mode, "deploy.endpoint_mode", "must be vip or dnsrr");
  }
  // Where containers move or are replaced while others serve, callers need an address that stays.
  const bool asks = mode.text == "vip" || !service["deploy"]["update_config"].is_null();
  if (mode.text != "dnsrr" && (asks || draft->site.is_stack || draft->site.placement.spans)) {
    draft->labels.set("discovery.names.vip", "true");
  }
}

// Returns whether all its networks are internal.
bool add_networks(Draft* draft) {
  std::vector<std::string> named;
  bool is_internal = !draft->service["networks"].children.empty();
  for (const Node& use : draft->service["networks"].children) {
    const Node& network = draft->project.model["networks"][use.key];
    const std::string& name = network["name"].text;
    if (name.contains(',')) {
      draft->verdicts.reject(network, "networks." + use.key + ".name", "must have no comma");
    } else if (is_true(network["external"]) || name != draft->project.name + "_" + use.key) {
      named.push_back(text::to_lower(use.key) + "=" + name);
    }
    is_internal = is_internal && read_boolean(network["internal"].text).value_or(false);
  }
  if (!named.empty()) {
    draft->labels.set("discovery.networks", fmt::format("{}", fmt::join(named, ",")));
  }
  if (draft->site.isolates_networks) {
    draft->labels.set(isolated_label, "true");
  }
  if (is_internal) {
    draft->parameter("internal", "true");
  }
  return is_internal;
}

// Traefik chooses among these and the image's ports, unless a label names one.
void add_exposed(Draft* draft) {
  std::vector<std::string> ports = texts_of(draft->service["expose"]);
  for (const Node& port : draft->service["ports"].children) {
    ports.push_back(port["target"].text + "/" + port["protocol"].text);
  }
  if (!ports.empty() && is_behind_traefik(draft->service)) {
    draft->labels.set("compose.expose", fmt::format("{}", fmt::join(ports, ",")));
  }
}

// A container has one interface for all its networks.
void add_mtu(Draft* draft) {
  std::set<std::int64_t> sizes;
  for (const Node& network : draft->service["networks"].children) {
    const Node& option = draft->project.model["networks"][network.key]["driver_opts"][mtu_option];
    const std::int64_t size = read_integer(option.text).value_or(0);
    if (size >= 68 && size <= 65535) {
      sizes.insert(size);
    } else if (!option.is_null()) {
      draft->verdicts.reject(option, "networks." + network.key + ".driver_opts." + mtu_option,
                             "must be a number from 68 to 65535");
    }
  }
  if (!sizes.empty()) {
    draft->parameter("label", fmt::format("{}={}", mtu_option, *sizes.begin()));
  }
}

void add_hostname(const Node& service, Draft* draft) {
  const Node& written = service["hostname"];
  std::string hostname = written.text;
  const std::vector<std::pair<std::string, std::string>> templates = {
      {"{{.Task.Slot}}", "{{ instance }}"},
      {"{{.Node.Hostname}}", "{{ node.hostname }}"},
      {"{{.Service.Name}}", id_of(container_stem(*draft))}};
  for (const auto& [swarm, ours] : templates) {
    if (const std::size_t at = hostname.find(swarm); at != std::string::npos) {
      hostname.replace(at, swarm.size(), ours);
    }
  }
  if (hostname.contains("{{.")) {
    draft->reject(written, "hostname",
                  "only the templates .Task.Slot, .Node.Hostname and .Service.Name are expanded");
  }
  constexpr std::size_t stem_size_max = 56;  // a host name has 63 characters
  if (hostname.empty()) {
    hostname = id_of(service.key.substr(0, stem_size_max)) +
               (has_replicas(service) ? "-{{ instance }}" : "");
  }
  draft->parameter("hostname", hostname);
}

void add_resolver(Draft* draft, bool is_bridged) {
  const Node& service = draft->service;
  for (const Node& host : service["extra_hosts"].children) {
    draft->parameter("add-host", host.text);
  }
  for (const Node& server : service["dns"].children) {
    draft->parameter("dns", server.text);
  }
  if (is_bridged && !service["dns"].children.empty()) {
    draft->reject(service["dns"], "dns",
                  "needs network_mode: host; other containers ask their node's name servers");
  }
  for (const Node& domain : service["dns_search"].children) {
    draft->parameter("dns-search", domain.text);
  }
  if (is_bridged) {
    // As Docker does: a service's name is tried before the node's search domains.
    draft->parameter("dns-option", "ndots:0");
  }
  for (const Node& option : service["dns_opt"].children) {
    draft->parameter("dns-option", option.text);
  }
}

void publish(const Node& port, const PublishedPort& published, Draft* draft) {
  const bool is_one_machine = !draft->site.placement.spans;
  for (const PublishedPort& other : draft->translation.ports) {
    if (other.port == published.port && other.protocol == published.protocol &&
        (other.address == published.address || other.address.empty() ||
         published.address.empty()) &&
        (is_one_machine || other.is_on_all_nodes || published.is_on_all_nodes)) {
      draft->reject(port, "ports", "the service " + other.service + " publishes the same port");
    }
  }
  if (is_one_machine && !published.is_on_all_nodes && replicas_of(draft->service) > 1) {
    draft->reject(
        port, "ports",
        std::string("several replicas on one machine cannot have the same host port; they can "
                    "share it if you remove ") +
            (published.address.empty() ? "mode: host" : "the address before it (host_ip)"));
  }
  draft->translation.ports.push_back(published);
  draft->translation.privileges.ports.insert(std::to_string(published.port));
}

bool is_ipv4_address(const std::string& address) {
  const std::vector<std::string> parts = text::to_strings(text::split(address, '.'));
  return parts.size() == 4 && std::ranges::all_of(parts, [](const std::string& part) {
           const std::int64_t number = read_integer(part).value_or(-1);
           return number >= 0 && number <= 255 && std::to_string(number) == part;
         });
}

void add_fixed_addresses(Draft* draft) {
  for (const Node& network : draft->service["networks"].children) {
    if (const Node& address = network["ipv4_address"]; is_ipv4_address(address.text)) {
      draft->list_in("compose.addresses", address.text);
    } else if (!address.text.empty()) {
      draft->reject(address, "networks.ipv4_address", "must be an address such as 172.22.1.5");
    }
  }
}

Json mapping_of(const Node& port, Draft* draft) {
  const Node& service = draft->service;
  PublishedPort published{service.key, port["host_ip"].text,
                          read_port_range(port["published"].text).value_or({}).first,
                          port["protocol"].text};
  if (const auto moved = draft->site.moved_ports.find(published.port);
      moved != draft->site.moved_ports.end()) {
    draft->list_in(moved_ports_label, fmt::format("{}={}", moved->first, moved->second));
    published.port = moved->second;
  }
  if (published.address == "0.0.0.0") {
    published.address.clear();
  } else if (!published.address.empty() && !is_ipv4_address(published.address)) {
    draft->reject(port, "ports", "the address must be an IP address, such as 127.0.0.1");
  }
  if (published.protocol != "tcp" && published.protocol != "udp") {
    draft->reject(port, "ports.protocol", "must be tcp or udp");
  }
  const std::string& mode = port["mode"].text;
  if (!mode.empty() && mode != "host" && mode != "ingress") {
    draft->reject(port, "ports.mode", "must be host or ingress");
  }
  published.is_on_all_nodes = mode != "host" && published.address.empty() &&
                              (draft->site.placement.spans || has_replicas(service));
  Json mapping = Json::object({{"containerPort", number_or(port["target"], 0)},
                               {"hostPort", 0},
                               {"protocol", published.protocol}});
  if (!published.address.empty()) {
    mapping.set("hostIp", published.address);
  }
  if (published.port != 0) {
    mapping.set(published.is_on_all_nodes ? "servicePort" : "hostPort", published.port);
    mapping.set("publish", true);
    publish(port, published, draft);
  }
  return mapping;
}

void share_network(const Node& owner, Draft* draft) {
  const Node& service = draft->service;
  for (const std::string key :
       {"ports", "extra_hosts", "dns", "dns_search", "dns_opt", "x-allow-from"}) {
    if (!service[key].children.empty()) {
      draft->reject(service[key], key, "belongs to " + owner.key + ", whose network it shares");
    }
  }
  add_hostname(service["hostname"].is_null() ? owner : service, draft);
  draft->parameter("network", "service:" + id_of(owner.key));
  draft->app.set("portDefinitions", Json::array());
}

}  // namespace

void add_networking(Draft* draft) {
  const Node& service = draft->service;
  Json callers = Json::array();
  for (const Node& caller : service["x-allow-from"].children) {
    callers.push(caller.text);
  }
  if (!callers.items().empty()) {
    draft->app.set("allowFrom", std::move(callers));
  }
  const std::string mode = network_mode_of(draft->project, service);
  if (const Node& owner = network_owner_of(draft->project, service);
      &owner != &service && mode != "host") {
    return share_network(owner, draft);
  }
  add_resolver(draft, mode == "bridge");
  if (mode != "host" || !service["hostname"].is_null()) {
    add_hostname(service, draft);
  }
  if (mode != "bridge") {
    if (mode == "none") {
      draft->parameter("network", "none");
    } else if (mode != "host") {
      draft->reject(service["network_mode"], "network_mode",
                    "must be bridge, host, none or service:NAME, with a service that is enabled");
    }
    if (!service["ports"].children.empty()) {
      draft->ignore("ports (without a bridge network)");
    }
    draft->app.set("portDefinitions", Json::array());
    return;
  }
  draft->app.set("networks", Json::array().push(Json::object({{"mode", "container/bridge"}})));
  add_names(draft);
  add_mtu(draft);
  add_fixed_addresses(draft);
  add_exposed(draft);
  const bool is_internal = add_networks(draft);
  Json mappings = Json::array();
  for (const Node& port : service["ports"].children) {
    if (is_internal) {
      draft->ignore("ports (on internal networks only)");
    } else if (port["host_ip"].text.contains(':')) {
      draft->reject(port, "ports",
                    "cannot have an IPv6 address; leave it out to serve both families");
    } else {
      mappings.push(mapping_of(port, draft));
    }
  }
  draft->container.set("portMappings", mappings);
}

}  // namespace synod::compose
