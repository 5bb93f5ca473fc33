#include "orchestration/services/spec/network/allow_from.h"

#include <fmt/format.h>

#include <map>
#include <set>

#include "network/names/core/allow_rules.h"
#include "orchestration/services/spec/app_parts.h"
#include "orchestration/services/spec/unknown_fields.h"

namespace synod::services {
namespace {

constexpr std::size_t allow_rules_max = 1000;

// As FROM:PORTS, one for each port.
std::vector<std::string> rule_texts(const json::Value& entry, const std::string& path,
                                    Faults* faults) {
  if (!entry.is_object()) {
    return {entry.is_string() ? std::string(entry.as_string()) : json::to_string(entry)};
  }
  reject_unknown_fields(entry, path, {"from", "ports"}, faults);
  const std::string from(entry["from"].as_string());
  if (entry["ports"].is_null()) {
    return {from};
  }
  if (entry["ports"].items().empty()) {
    faults->push_back({path + "/ports", "must be a list of ports, such as [5432]"});
  }
  std::vector<std::string> texts;
  for (const json::Value& port : entry["ports"].items()) {
    texts.push_back(
        fmt::format("{}:{}", from, port.is_string() ? port.as_string() : json::to_string(port)));
  }
  return texts;
}

}  // namespace

void read_allow_from(const json::Value* value, core::App* app, Faults* faults) {
  if (value == nullptr) {
    return;
  }
  if (!value->is_array() && !says_nothing(*value)) {
    faults->push_back({"/allowFrom", "must be a list, such as [/pay, 10.1.0.0/16]"});
  }
  std::set<std::string> rules;
  for (std::size_t i = 0; i < value->items().size(); ++i) {
    const std::string path = fmt::format("/allowFrom({})", i);
    for (const std::string& text : rule_texts(value->items()[i], path, faults)) {
      const auto rule = names::core::parse_allow_rule(text);
      if (!rule) {
        faults->push_back({path, rule.error().message});
        return;
      }
      rules.insert(to_string(*rule));
      if (rules.size() > allow_rules_max) {
        faults->push_back({"/allowFrom", "has more than 1000 pairs of a caller and a port"});
        return;
      }
    }
  }
  app->allow_from = fmt::format("{}", fmt::join(rules, ","));
}

void write_allow_from(const core::App& app, json::Value* json) {
  json::Value entries = json::Value::array();
  std::map<std::string, json::Value> ports;
  for (const auto& [from, span] : names::core::allow_rules_in(app.allow_from)) {
    if (span == names::core::PortSpan()) {
      entries.push(from);
    } else {
      ports.try_emplace(from, json::Value::array())
          .first->second.push(span.first == span.last ? json::Value(std::uint32_t{span.first})
                                                      : json::Value(to_string(span)));
    }
  }
  for (const auto& [from, list] : ports) {
    entries.push(json::Value::object({{"from", from}, {"ports", list}}));
  }
  if (!entries.items().empty()) {
    json->set("allowFrom", std::move(entries));
  }
}

}  // namespace synod::services
