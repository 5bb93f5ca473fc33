#include "network/names/registrations.h"

#include <charconv>

#include "network/names/core/turns.h"
#include "network/names/dns/answers.h"
#include "platform/base/text/strings.h"
#include "platform/json/writer.h"

namespace synod::names {
namespace {

using core::Instance;
using core::Row;
using json::Writer;

constexpr char curator_label[] = "discovery.zookeeper";
constexpr char serverset_label[] = "discovery.serverset";
constexpr char nerve_label[] = "discovery.nerve";

// Ten digits that an instance keeps as long as it is there, whoever writes its entry.
std::string member_of(const std::string& id) {
  std::uint64_t hash = 14695981039346656037U;  // FNV-1a
  for (const char c : id) {
    hash = (hash ^ static_cast<unsigned char>(c)) * 1099511628211U;
  }
  std::string digits = std::to_string(hash % 10'000'000'000U);
  return "member_" + std::string(10 - digits.size(), '0') + digits;
}

// The number of the instance, from 0: 0 of "shop_web.1.5f3a1c22-7".
int shard_of(const std::string& id) {
  const std::size_t end = id.rfind('.');
  const std::size_t begin = end == std::string::npos ? end : id.rfind('.', end - 1);
  int number = 1;
  if (begin != std::string::npos) {
    std::from_chars(id.data() + begin + 1, id.data() + end, number);
  }
  return number - 1;
}

void append_endpoint(Writer& out, const Instance& instance, std::size_t port) {
  out.begin_object().field("host", instance.address).field("port", instance.ports[port]);
  out.end_object();
}

Bytes for_curator(const std::string& name, const Instance& instance) {
  Writer out;
  out.begin_object().field("name", name).field("id", instance.id);
  out.field("address", instance.address).field("port", instance.ports.front());
  out.key("sslPort").null().key("payload").begin_object();
  out.field("@class", "org.springframework.cloud.zookeeper.discovery.ZookeeperInstance");
  out.field("id", name).field("name", name).key("metadata").begin_object();
  out.field("instance_status", "UP");
  if (!instance.zone.empty()) {
    out.field("zone", instance.zone);
  }
  out.end_object().end_object().field("registrationTimeUTC", instance.since_ms);
  out.field("serviceType", "PERMANENT").key("uriSpec").begin_object().key("parts").begin_array();
  for (const auto& [part, is_variable] : {std::pair{"scheme", true},
                                          {"://", false},
                                          {"address", true},
                                          {":", false},
                                          {"port", true}}) {
    out.begin_object().field("value", part).field("variable", is_variable).end_object();
  }
  return out.end_array().end_object().end_object().take();
}

Bytes for_serverset(const Row& row, const Instance& instance) {
  Writer out;
  out.begin_object().key("serviceEndpoint");
  append_endpoint(out, instance, 0);
  out.key("additionalEndpoints").begin_object();
  for (std::size_t i = 0; i < instance.ports.size() && i < row.app.ports.size(); ++i) {
    if (!row.app.ports[i].name.empty()) {
      out.key(row.app.ports[i].name);
      append_endpoint(out, instance, i);
    }
  }
  out.end_object().field("status", "ALIVE").field("shard", shard_of(instance.id));
  return out.end_object().take();
}

Bytes for_nerve(const Instance& instance) {
  Writer out;
  out.begin_object().field("host", instance.address).field("port", instance.ports.front());
  return out.field("name", instance.id).end_object().take();
}

// "" without the label, or with one that names no folder.
std::string root_by(const core::App& app, const char* label) {
  const auto it = app.labels.find(label);
  return it != app.labels.end() && is_root(it->second) ? it->second : "";
}

}  // namespace

bool is_root(const std::string& path) {
  if (path.size() < 2 || path.front() != '/' || path.back() == '/') {
    return false;
  }
  for (const std::string_view name : text::split(std::string_view(path).substr(1), '/')) {
    if (name.empty() || name == "." || name == ".." || name.contains('\0')) {
      return false;
    }
  }
  return true;
}

std::vector<std::string> roots_of(const core::App& app) {
  std::vector<std::string> roots;
  for (const char* label : {curator_label, serverset_label, nerve_label}) {
    if (std::string root = root_by(app, label); !root.empty()) {
      roots.push_back(std::move(root));
    }
  }
  return roots;
}

std::map<std::string, Bytes> registrations_of(const Row& row) {
  std::map<std::string, Bytes> all;
  const std::string name = core::dotted_name(row.app.name);
  const std::string curator = root_by(row.app, curator_label);
  const std::string serverset = root_by(row.app, serverset_label);
  const std::string nerve = root_by(row.app, nerve_label);
  if (curator.empty() && serverset.empty() && nerve.empty()) {
    return all;
  }
  std::size_t count = 0;
  for (const Instance* instance : core::serving(row)) {
    if (instance->address.empty() || instance->ports.empty() || ++count > registrations_max) {
      continue;
    }
    if (!curator.empty()) {
      all[curator + "/" + name + "/" + instance->id] = for_curator(name, *instance);
    }
    if (!serverset.empty()) {
      all[serverset + "/" + name + "/" + member_of(instance->id)] = for_serverset(row, *instance);
    }
    if (!nerve.empty()) {
      all[nerve + "/" + name + "/" + instance->id] = for_nerve(*instance);
    }
  }
  return all;
}

}  // namespace synod::names
