#include "network/names/table_json.h"

#include "platform/base/input_limits.h"

namespace synod::names {
namespace {

using core::App;
using core::Instance;
using json::Value;
using json::Writer;

void append_app(Writer& out, const App& app) {
  out.field("place", app.place);
  out.key("ports").begin_array();
  for (const core::Port& port : app.ports) {
    out.begin_object();
    if (!port.name.empty()) {
      out.field("name", port.name);
    }
    out.field("number", port.number).field("protocol", port.protocol).end_object();
  }
  out.end_array().key("labels").begin_object();
  for (const auto& [name, value] : app.labels) {
    out.field(name, value);
  }
  out.end_object();
}

void append_instance(Writer& out, const Instance& instance) {
  out.begin_object().field("id", instance.id).field("host", instance.host);
  out.field("address", instance.address).key("ports").begin_array();
  for (const std::uint32_t port : instance.ports) {
    out.unsigned_integer(port);
  }
  out.end_array().field("state", core::to_string(instance.state));
  if (!instance.zone.empty()) {
    out.field("zone", instance.zone);
  }
  if (!instance.region.empty()) {
    out.field("region", instance.region);
  }
  if (instance.weight != 1) {
    out.field("weight", static_cast<std::int64_t>(instance.weight));
  }
  if (instance.trial != 0) {
    out.field("trial", instance.trial);
  }
  if (instance.container_address) {
    out.field("container_address", *instance.container_address);
  }
  if (!instance.exposed.empty()) {
    out.field("exposed", instance.exposed);
  }
  out.field("since_ms", instance.since_ms).end_object();
}

// "/shop/web"; nullopt: it names no app.
std::optional<std::string> name_of(const Value& json) {
  const std::string_view name = json["app"].as_string();
  return name.size() > 1 && name.front() == '/' ? std::optional(std::string(name.substr(1)))
                                                : std::nullopt;
}

App app_of(const Value& json, std::string name) {
  App app;
  app.name = std::move(name);
  app.place = static_cast<std::uint32_t>(json["place"].as_unsigned());
  for (const Value& port : json["ports"].items()) {
    app.ports.push_back({std::string(port["name"].as_string()),
                         static_cast<std::uint32_t>(port["number"].as_unsigned()),
                         std::string(port["protocol"].as_string())});
  }
  for (const auto& [label, value] : json["labels"].members()) {
    app.labels[label] = std::string(value.as_string());
  }
  return app;
}

Instance instance_of(const Value& json) {
  Instance instance;
  instance.id = std::string(json["id"].as_string());
  instance.host = std::string(json["host"].as_string());
  instance.address = std::string(json["address"].as_string());
  for (const Value& port : json["ports"].items()) {
    instance.ports.push_back(static_cast<std::uint32_t>(port.as_unsigned()));
  }
  instance.state = core::state_of(json["state"].as_string());
  instance.zone = std::string(json["zone"].as_string());
  instance.region = std::string(json["region"].as_string());
  instance.since_ms = json["since_ms"].as_int();
  instance.exposed = json["exposed"].as_string();
  instance.trial = json["trial"].as_unsigned();
  if (const Value* address = json.find("container_address")) {
    instance.container_address = std::string(address->as_string());
  }
  instance.weight =
      json.find("weight") == nullptr ? 1 : static_cast<std::uint32_t>(json["weight"].as_unsigned());
  return instance;
}

}  // namespace

void append_row(Writer& out, const core::Row& row) {
  out.begin_object().field("app", "/" + row.app.name);
  out.field("name", core::dotted_name(row.app.name)).field("changed", to_string(row.changed));
  append_app(out, row.app);
  out.key("instances").begin_array();
  for (const auto& [id, instance] : row.instances) {
    append_instance(out, instance);
  }
  out.end_array().end_object();
}

std::optional<core::Row> row_of(const Value& json) {
  auto name = name_of(json);
  if (!name) {
    return std::nullopt;
  }
  core::Row row;
  row.app = app_of(json, *std::move(name));
  row.changed = core::version_of(json["changed"].as_string());
  for (const Value& one : json["instances"].items()) {
    Instance instance = instance_of(one);
    std::string id = instance.id;
    row.instances[std::move(id)] = std::move(instance);
  }
  return row;
}

Value names_json(const std::set<std::string, std::less<>>& names) {
  Value list = Value::array();
  for (const std::string& name : names) {
    list.push(name);
  }
  return list;
}

std::set<std::string, std::less<>> names_of(const Value& json) {
  std::set<std::string, std::less<>> names;
  for (const Value& name : json.items()) {
    names.emplace(name.as_string());
  }
  return names;
}

std::string change_text(const core::Change& change) {
  Writer out;
  out.begin_object().field("version", to_string(change.to)).key("apps").begin_array();
  for (const core::AppChange& one : change.apps) {
    out.begin_object().field("app", "/" + one.name);
    if (one.is_gone) {
      out.field("gone", true);
    }
    if (one.app) {
      append_app(out, *one.app);
    }
    if (!one.instances.empty()) {
      out.key("instances").begin_array();
      for (const Instance& instance : one.instances) {
        append_instance(out, instance);
      }
      out.end_array();
    }
    if (!one.gone.empty()) {
      out.key("ended").begin_array();
      for (const std::string& id : one.gone) {
        out.string(id);
      }
      out.end_array();
    }
    out.end_object();
  }
  out.end_array().end_object();
  return out.take();
}

std::optional<core::Change> change_of(const Value& json) {
  core::Change change;
  change.to = core::version_of(json["version"].as_string());
  if (change.to == core::Version()) {
    return std::nullopt;
  }
  for (const Value& one : json["apps"].items()) {
    auto name = name_of(one);
    if (!name) {
      return std::nullopt;
    }
    core::AppChange app;
    app.name = *name;
    app.is_gone = one["gone"].as_bool();
    if (one.find("ports") != nullptr) {
      app.app = app_of(one, *std::move(name));
    }
    for (const Value& instance : one["instances"].items()) {
      app.instances.push_back(instance_of(instance));
    }
    for (const Value& id : one["ended"].items()) {
      app.gone.emplace_back(id.as_string());
    }
    change.apps.push_back(std::move(app));
  }
  return change;
}

Result<std::set<std::string, std::less<>>> names_to_follow(ByteView body) {
  constexpr std::size_t name_bytes_max = 260;
  const Error too_many{ErrorCode::invalid_argument, limits::past(limits::followed_names)};
  if (body.size() > limits::followed_names.value * name_bytes_max) {
    return too_many;
  }
  const auto asked = json::parse(body);
  if (!asked || !(*asked)["only"].is_array()) {
    return Error{ErrorCode::invalid_argument, "\"only\" must be a list of names"};
  }
  if ((*asked)["only"].items().size() > limits::followed_names.value) {
    return too_many;
  }
  return names_of((*asked)["only"]);
}

}  // namespace synod::names
