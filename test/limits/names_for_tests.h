// Inputs of a given size for the limits of names: why each is refused, or "".
#pragma once

#include <cstddef>
#include <string>

#include "network/names/calls/report_json.h"
#include "network/names/core/exposure.h"
#include "network/names/table_json.h"
#include "platform/json/value.h"

namespace synod {

inline std::string following_of(std::size_t count) {
  json::Value only = json::Value::array();
  for (std::size_t i = 0; i < count; ++i) {
    only.push(std::string(240, 'a') + std::to_string(i));
  }
  const auto asked = names::names_to_follow(json::to_string(json::Value::object({{"only", only}})));
  return asked ? "" : asked.error().message;
}

inline std::string routes_of(std::size_t count) {
  names::core::App app;
  app.name = "web";
  app.ports.emplace_back();
  for (std::size_t i = 0; i < count; ++i) {
    app.labels["ingress"] += (i == 0 ? "h" : ",h") + std::to_string(i) + ".example.com";
  }
  const auto warnings = names::core::exposure_of(app).warnings;
  return warnings.empty() ? "" : warnings.front();
}

inline std::string report_of(std::size_t count) {
  json::Value rows = json::Value::array();
  for (std::size_t i = 0; i < count; ++i) {
    rows.push(json::Value::object({{"from", "/web"},
                                   {"to", "/db" + std::to_string(i)},
                                   {"kind", "connections"},
                                   {"count", 1},
                                   {"failed", 0}}));
  }
  const auto heard =
      names::calls::tally_of(json::to_string(json::Value::object({{"calls", rows}})));
  return heard ? "" : heard.error().message;
}

}  // namespace synod
