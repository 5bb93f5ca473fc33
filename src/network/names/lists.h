// The table in the forms that programs ask for by HTTP.
//
// Source   Prometheus, http_sd; Consul 1.20, API of the catalog and of health.
// Purity   Functions of their arguments.
#pragma once

#include <functional>
#include <optional>
#include <string>
#include <string_view>

#include "network/names/core/table.h"
#include "platform/json/value.h"

namespace synod::names {

// Whether the caller may see an app, by its name.
using Sees = std::function<bool(const std::string& app)>;

// Lists are written piece by piece (walk.h): these give the part of one instance or app, without
// brackets around it, and "" where it has none.

// One group for each port, also of an instance that does not serve: it is watched.
std::string prometheus_targets(const core::Row& row, const core::Instance& instance);

// --- Consul's. Services are apps by their dotted names; each instance has its first port.

// A number that grows with the version.
std::uint64_t consul_index(const core::Version& version);
struct ConsulFilter {
  bool only_passing = false;
  std::string tag = {};
};
std::string consul_service(const core::Row& row);
std::string consul_health(const core::Row& row, const core::Instance& instance,
                          const ConsulFilter& filter);
std::string consul_catalog(const core::Row& row, const core::Instance& instance,
                           const ConsulFilter& filter);
// `state`: "any", "passing", "warning", "critical".
std::string consul_check(const core::Row& row, const core::Instance& instance,
                         std::string_view state);

// "10s", "250ms", "1m"; nullopt: no time. 0: not said.
std::optional<std::int64_t> consul_wait_ms(std::string_view text);

}  // namespace synod::names
