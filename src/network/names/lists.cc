#include "network/names/lists.h"

#include <algorithm>
#include <charconv>

#include "platform/base/text/duration.h"
#include "platform/json/writer.h"

namespace synod::names {
namespace {

using core::Instance;
using core::Row;
using core::State;
using Json = json::Value;

constexpr char datacenter[] = "dc1";

// What Prometheus takes for the name of a label.
std::string label_name(std::string_view text) {
  std::string name;
  for (const char c : text) {
    const bool usual =
        (c >= 'a' && c <= 'z') || (c >= 'A' && c <= 'Z') || (c >= '0' && c <= '9') || c == '_';
    name += usual ? c : '_';
  }
  return name;
}

std::string host_port(const std::string& address, std::uint32_t port) {
  const bool is_long = address.contains(':');
  return (is_long ? "[" + address + "]" : address) + ":" + std::to_string(port);
}

// Also one that drains is critical, as in Consul's maintenance: Traefik calls those with a warning.
const char* consul_status(State state) { return state == State::healthy ? "passing" : "critical"; }

// Labels are tags: Traefik finds its rules there, as it does with Marathon's.
Json tags_of(const Row& row) {
  Json tags = Json::array();
  for (const auto& [name, value] : row.app.labels) {
    tags.push(name + "=" + value);
  }
  return tags;
}

bool has_tag(const Row& row, const std::string& tag) {
  return tag.empty() ||
         std::any_of(row.app.labels.begin(), row.app.labels.end(),
                     [&tag](const auto& label) { return label.first + "=" + label.second == tag; });
}

Json meta_of(const Instance& instance) {
  Json meta = Json::object();
  if (!instance.zone.empty()) {
    meta.set("zone", instance.zone);
  }
  if (!instance.region.empty()) {
    meta.set("region", instance.region);
  }
  return meta;
}

Json check_of(const Row& row, const Instance& instance) {
  return Json::object({{"Node", instance.host},
                       {"CheckID", "synod:" + instance.id},
                       {"Name", "result of the app's health checks"},
                       {"Status", consul_status(instance.state)},
                       {"Notes", ""},
                       {"Output", core::to_string(instance.state)},
                       {"ServiceID", instance.id},
                       {"ServiceName", core::dotted_name(row.app.name)}});
}

// Those that can be reached at all.
bool is_listed(const Row& row, const Instance& instance, const ConsulFilter& filter) {
  return !instance.address.empty() && has_tag(row, filter.tag) &&
         (!filter.only_passing || instance.state == State::healthy);
}

std::uint32_t first_port(const Instance& instance) {
  return instance.ports.empty() ? 0U : instance.ports.front();
}

std::string without_brackets(const std::string& list) { return list.substr(1, list.size() - 2); }

}  // namespace

std::string prometheus_targets(const Row& row, const Instance& instance) {
  const std::string& name = row.app.name;
  json::Writer out;
  out.begin_array();
  for (std::size_t i = 0; i < instance.ports.size() && !instance.address.empty(); ++i) {
    out.begin_object().key("targets").begin_array();
    out.string(host_port(instance.address, instance.ports[i])).end_array();
    out.key("labels").begin_object().field("__meta_synod_app", "/" + name);
    out.field("__meta_synod_name", core::dotted_name(name)).field("__meta_synod_task", instance.id);
    out.field("__meta_synod_state", core::to_string(instance.state));
    out.field("__meta_synod_host", instance.host).field("__meta_synod_zone", instance.zone);
    out.field("__meta_synod_region", instance.region);
    out.field("__meta_synod_port_index", std::to_string(i));
    if (i < row.app.ports.size()) {
      out.field("__meta_synod_port_name", row.app.ports[i].name);
    }
    for (const auto& [label, value] : row.app.labels) {
      out.field("__meta_synod_app_label_" + label_name(label), value);
    }
    out.end_object().end_object();
  }
  return without_brackets(out.end_array().take());
}

std::uint64_t consul_index(const core::Version& version) {
  return std::max<std::uint64_t>(version.epoch << 32 | (version.serial & 0xffffffff), 1);
}

std::string consul_service(const Row& row) {
  return row.instances.empty()
             ? ""
             : json::quote(core::dotted_name(row.app.name)) + ":" + json::to_string(tags_of(row));
}

std::string consul_health(const Row& row, const Instance& instance, const ConsulFilter& filter) {
  if (!is_listed(row, instance, filter)) {
    return "";
  }
  const Json addresses = Json::object({{"lan", instance.address}, {"wan", instance.address}});
  return json::to_string(Json::object(
      {{"Node", Json::object({{"ID", instance.host},
                              {"Node", instance.host},
                              {"Address", instance.address},
                              {"Datacenter", datacenter},
                              {"TaggedAddresses", addresses},
                              {"Meta", Json::object()}})},
       {"Service",
        Json::object({{"ID", instance.id},
                      {"Service", core::dotted_name(row.app.name)},
                      {"Tags", tags_of(row)},
                      {"Address", instance.address},
                      {"Port", first_port(instance)},
                      {"Meta", meta_of(instance)},
                      {"Weights", Json::object({{"Passing", instance.weight}, {"Warning", 1}})}})},
       {"Checks", Json::array().push(check_of(row, instance))}}));
}

std::string consul_catalog(const Row& row, const Instance& instance, const ConsulFilter& filter) {
  if (!is_listed(row, instance, filter)) {
    return "";
  }
  return json::to_string(Json::object({{"ID", instance.host},
                                       {"Node", instance.host},
                                       {"Address", instance.address},
                                       {"Datacenter", datacenter},
                                       {"ServiceID", instance.id},
                                       {"ServiceName", core::dotted_name(row.app.name)},
                                       {"ServiceAddress", instance.address},
                                       {"ServicePort", first_port(instance)},
                                       {"ServiceTags", tags_of(row)},
                                       {"ServiceMeta", meta_of(instance)}}));
}

std::string consul_check(const Row& row, const Instance& instance, std::string_view state) {
  const bool is_asked_for = state == "any" || state == consul_status(instance.state);
  return is_asked_for ? json::to_string(check_of(row, instance)) : "";
}

std::optional<std::int64_t> consul_wait_ms(std::string_view text) {
  if (text.empty()) {
    return 0;
  }
  const auto wait = text::parse_duration(text, Duration::seconds(1));
  return wait ? std::optional(wait->millis()) : std::nullopt;
}

}  // namespace synod::names
