#include "network/dockerapi/inventory.h"

#include <fmt/format.h>

#include <algorithm>
#include <set>

#include "platform/base/checksum.h"
#include "platform/base/text/strings.h"
#include "platform/base/text/utc.h"

namespace synod::dockerapi {
namespace {

using Json = json::Value;
using names::core::Instance;
using names::core::Labels;
using names::core::Row;
using names::core::State;

// 64 hexadecimal digits, of which clients show the first twelve.
std::string docker_id(const std::string& name) {
  std::string id;
  for (std::string text = name; id.size() < 64; std::ranges::reverse(text += id)) {
    id += fmt::format("{:08x}", crc32c(0, text));
  }
  return id;
}

std::string label_or(const Row& row, const char* name, std::string_view otherwise) {
  const auto found = row.app.labels.find(name);
  return found == row.app.labels.end() ? std::string(otherwise) : found->second;
}

std::string project_of(const Row& row) {
  const std::string_view group = names::core::group_of(row.app.name);
  return label_or(row, "compose.project",
                  names::core::dashed_name(group.substr(0, group.size() - 1)));
}

std::string service_of(const Row& row) {
  return label_or(row, "compose.service", row.app.name.substr(row.app.name.rfind('/') + 1));
}

// "2" of the task "shop_web.2.5f3a1c22-7".
std::string number_of(const Instance& instance) {
  const std::string stem = instance.id.substr(0, instance.id.rfind('.'));
  return stem.substr(stem.rfind('.') + 1);
}

bool is_listed(const Instance& instance) {
  return instance.state != State::draining && !instance.container_address.value_or("").empty() &&
         instance.container_address != instance.address;
}

Labels labels_of(const Row& row) {
  Labels labels = row.app.labels;
  std::erase_if(labels, [](const auto& one) {
    return one.first.starts_with("compose.") || one.first.starts_with("discovery.");
  });
  return labels;
}

Json object_of(const Labels& labels) {
  Json object = Json::object();
  for (const auto& [name, value] : labels) {
    object.append_member(name, value);
  }
  return object;
}

std::string name_of(const names::core::Networks::Network& network) {
  return network.name.empty() ? network.id : network.name;
}

std::set<std::string> exposed_ports(const Row& row, const Instance& instance) {
  std::set<std::string> ports;
  for (const std::string& list : {instance.exposed, label_or(row, "compose.expose", "")}) {
    for (const std::string_view port : text::fields(list, ",")) {
      ports.insert(std::string(port) + (!port.contains('/') ? "/tcp" : ""));
    }
  }
  return ports;
}

bool has_label(const Labels& labels, const std::string& wanted) {
  const std::size_t equals = wanted.find('=');
  const auto found = labels.find(wanted.substr(0, equals));
  return found != labels.end() &&
         (equals == std::string::npos || found->second == wanted.substr(equals + 1));
}

// Docker takes a regular expression, of which clients use the anchors.
bool has_name(const std::string& name, const std::string& wanted) {
  return ("^" + name + "$").contains(wanted) || ("^/" + name + "$").contains(wanted);
}

}  // namespace

Result<Filters> parse_filters(const std::string& text) {
  SYNOD_TRY_ASSIGN(const Json json, json::parse(text.empty() ? "{}" : text));
  Filters filters;
  for (const auto& [name, values] : json.members()) {
    for (const auto& [value, is_wanted] : values.members()) {
      filters[name].push_back(value);
    }
    for (const Json& value : values.items()) {
      filters[name].emplace_back(value.as_string());
    }
  }
  return filters;
}

Result<bool> matches(const Described& object, const Filters& filters) {
  bool all = true;
  for (const auto& filter : filters) {
    const std::string& name = filter.first;
    const auto own = object.values.find(name);
    if (name != "label" && name != "id" && own == object.values.end()) {
      return Error{ErrorCode::invalid_argument, "the filter " + name + " is not supported"};
    }
    const auto fits = [&](const std::string& wanted) {
      return name == "label"     ? has_label(object.labels, wanted)
             : name == "id"      ? object.id.starts_with(wanted)
             : name == "name"    ? has_name(own->second, wanted)
             : name == "network" ? own->second.contains("," + wanted + ",")
                                 : own->second == wanted || own->second.starts_with(wanted + ":");
    };
    all = all && (name == "label" ? std::ranges::all_of(filter.second, fits)
                                  : std::ranges::any_of(filter.second, fits));
  }
  return all;
}

Inventory::Inventory(const names::core::Table& table, const std::string& asker) : networks_(table) {
  std::set<std::string> apps = networks_.neighbors_of(asker);
  const std::string top = asker == "*" ? "" : asker.substr(0, asker.find('/')) + "/";
  for (auto row = table.rows().lower_bound(top);
       row != table.rows().end() && row->first.starts_with(top); ++row) {
    apps.insert(row->first);
  }
  for (const std::string& app : apps) {
    if (!networks_.of(app).empty()) {
      rows_.push_back(table.find(app));
    }
  }
}

Described Inventory::container_of(const Row& row, const Instance& instance) const {
  const std::string name =
      label_or(row, "compose.container_name",
               fmt::format("{}-{}-{}", project_of(row), service_of(row), number_of(instance)));
  const std::string image = label_or(row, "compose.image", row.app.name);
  const std::string health = instance.state == State::healthy     ? "healthy"
                             : instance.state == State::unhealthy ? "unhealthy"
                                                                  : "starting";
  Described one{docker_id(instance.id),
                {{"name", name}, {"status", "running"}, {"health", health}},
                labels_of(row)};
  one.app = row.app.name;
  one.task = instance.id;
  one.labels["com.docker.compose.project"] = project_of(row);
  one.labels["com.docker.compose.service"] = service_of(row);
  one.labels["com.docker.compose.container-number"] = number_of(instance);
  Json networks = Json::object();
  for (const auto& [key, network] : networks_.of(row.app.name)) {
    one.values["network"] += "," + name_of(network) + "," + docker_id(network.id) + ",";
    networks.set(name_of(network),
                 Json::object({{"NetworkID", docker_id(network.id)},
                               {"IPAddress", instance.container_address.value_or("")},
                               {"IPPrefixLen", 32}}));
  }
  Json ports = Json::array();
  Json exposed = Json::object();
  Json bindings = Json::object();
  for (const std::string& port : exposed_ports(row, instance)) {
    const std::size_t slash = port.find('/');
    const std::int64_t number = json::parse(port.substr(0, slash)).value_or({}).as_int();
    if (number > 0 && number <= 65535) {
      ports.push(Json::object({{"PrivatePort", number}, {"Type", port.substr(slash + 1)}}));
      exposed.append_member(port, Json::object());
      bindings.append_member(port, Json());
    }
  }
  const Json host = Json::object({{"NetworkMode", networks.members().front().first}});
  const std::string since = text::utc_millis(WallTime{instance.since_ms});
  one.listed = Json::object({{"Id", one.id},
                             {"Names", Json::array().push("/" + name)},
                             {"Image", image},
                             {"Created", instance.since_ms / 1000},
                             {"State", "running"},
                             {"Status", "Up (" + health + ")"},
                             {"Ports", ports},
                             {"Labels", object_of(one.labels)},
                             {"HostConfig", host},
                             {"NetworkSettings", Json::object({{"Networks", networks}})}});
  const Json state = Json::object({{"Status", "running"},
                                   {"Running", true},
                                   {"StartedAt", since},
                                   {"Health", Json::object({{"Status", health}})}});
  const Json config = Json::object({{"Image", image},
                                    {"Env", Json::array()},
                                    {"Tty", false},
                                    {"Labels", object_of(one.labels)},
                                    {"ExposedPorts", exposed}});
  one.inspected = Json::object(
      {{"Id", one.id},
       {"Name", "/" + name},
       {"Created", since},
       {"State", state},
       {"Config", config},
       {"HostConfig", host},
       {"Mounts", Json::array()},
       {"NetworkSettings", Json::object({{"Ports", bindings}, {"Networks", networks}})}});
  return one;
}

std::vector<Described> Inventory::containers() const {
  std::vector<Described> all;
  for (const Row* row : rows_) {
    for (const auto& [id, instance] : row->instances) {
      if (is_listed(instance)) {
        all.push_back(container_of(*row, instance));
      }
    }
  }
  return all;
}

// Clients of Swarm ask only for its networks, so all look like those.
std::vector<Described> Inventory::networks() const {
  std::vector<Described> all;
  std::set<std::string> seen;
  for (const Row* row : rows_) {
    for (const auto& [key, network] : networks_.of(row->app.name)) {
      if (seen.insert(network.id).second) {
        Described& one = all.emplace_back();
        one.id = docker_id(network.id);
        one.values = {{"name", name_of(network)}, {"scope", "swarm"}, {"driver", "overlay"}};
        one.listed = Json::object({{"Id", one.id},
                                   {"Name", name_of(network)},
                                   {"Scope", "swarm"},
                                   {"Driver", "overlay"},
                                   {"Labels", Json::object()}});
      }
    }
  }
  return all;
}

// Without virtual IPs, so that proxies balance over the tasks themselves.
std::vector<Described> Inventory::services() const {
  std::vector<Described> all;
  for (const Row* row : rows_) {
    const std::string name = project_of(*row) + "_" + service_of(*row);
    Described one{docker_id(row->app.name), {{"name", name}}, labels_of(*row)};
    one.labels["com.docker.stack.namespace"] = project_of(*row);
    const Json replicas = Json::object({{"Replicas", std::ssize(row->instances)}});
    const Json spec = Json::object({{"Name", name},
                                    {"Labels", object_of(one.labels)},
                                    {"Mode", Json::object({{"Replicated", replicas}})},
                                    {"EndpointSpec", Json::object({{"Mode", "dnsrr"}})}});
    one.listed = Json::object({{"ID", one.id}, {"Spec", spec}});
    all.push_back(std::move(one));
  }
  return all;
}

std::vector<Described> Inventory::tasks() const {
  std::vector<Described> all;
  for (const Row* row : rows_) {
    for (const auto& [id, instance] : row->instances) {
      if (!is_listed(instance)) {
        continue;
      }
      Json attachments = Json::array();
      for (const auto& [key, network] : networks_.of(row->app.name)) {
        const Json which = Json::object(
            {{"ID", docker_id(network.id)}, {"Spec", Json::object({{"Name", name_of(network)}})}});
        attachments.push(Json::object(
            {{"Network", which},
             {"Addresses", Json::array().push(instance.container_address.value_or("") + "/32")}}));
      }
      const std::string service = docker_id(row->app.name);
      Described one{docker_id(id), {{"service", service}, {"desired-state", "running"}}};
      const char* state = instance.state == State::healthy ? "running" : "starting";
      one.listed = Json::object({{"ID", one.id},
                                 {"ServiceID", service},
                                 {"Slot", json::parse(number_of(instance)).value_or({}).as_int()},
                                 {"DesiredState", "running"},
                                 {"Status", Json::object({{"State", state}})},
                                 {"NetworksAttachments", attachments}});
      all.push_back(std::move(one));
    }
  }
  return all;
}

}  // namespace synod::dockerapi
