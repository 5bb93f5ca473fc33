#include "orchestration/services/spec/scaling/autoscale.h"

#include <fmt/format.h>

#include "orchestration/services/core/storage/bindings.h"
#include "orchestration/services/spec/app_parts.h"
#include "orchestration/services/spec/unknown_fields.h"

namespace synod::services {
namespace {

struct AutoscaleMember {
  const char* name;
  std::uint32_t core::Autoscale::*field;
  std::int64_t least;
  std::int64_t most;
};

constexpr AutoscaleMember autoscale_members[] = {
    {"min", &core::Autoscale::min, 1, 10'000},
    {"max", &core::Autoscale::max, 1, 10'000},
    {"cpuPercent", &core::Autoscale::cpu_percent, 1, 1000},
    {"memoryPercent", &core::Autoscale::memory_percent, 1, 1000},
    {"requestsPerSecond", &core::Autoscale::requests_per_second, 1, 1'000'000},
    {"scaleDownAfterSeconds", &core::Autoscale::scale_down_after_s, 10, 3600},
};

}  // namespace

void read_autoscale(const json::Value* value, core::App* app, Faults* faults) {
  if (value == nullptr) {
    return;
  }
  app->autoscale.reset();
  if (value->members().empty() && says_nothing(*value)) {
    return;
  }
  reject_unknown_fields(
      *value, "/autoscale",
      {"min", "max", "cpuPercent", "memoryPercent", "requestsPerSecond", "scaleDownAfterSeconds"},
      faults);
  core::Autoscale policy;
  for (const auto& [name, field, least, most] : autoscale_members) {
    const std::int64_t number = (*value)[name].as_int(-1);
    if (number >= least && number <= most) {
      policy.*field = static_cast<std::uint32_t>(number);
    } else if (value->find(name) != nullptr || field == &core::Autoscale::max) {
      faults->push_back({fmt::format("/autoscale/{}", name),
                         fmt::format("must be a whole number from {} to {}", least, most)});
      return;
    }
  }
  if (policy.max < policy.min) {
    faults->push_back({"/autoscale/max", "must not be less than min"});
  } else if (policy.cpu_percent == 0 && policy.memory_percent == 0 &&
             policy.requests_per_second == 0) {
    faults->push_back({"/autoscale", "needs cpuPercent, memoryPercent or requestsPerSecond"});
  } else {
    app->autoscale = policy;
  }
}

void check_autoscale(const core::App& app, Faults* faults) {
  if (!app.autoscale) {
    return;
  }
  if (app.global) {
    faults->push_back({"/autoscale", "cannot be combined with the mode global"});
  } else if (!core::is_service(app)) {
    faults->push_back({"/autoscale", "cannot be set for an app that runs to completion"});
  } else if (!app.volumes.empty() || core::writes_to(app, volumes::Kind::named) ||
             core::writes_to(app, volumes::Kind::anonymous)) {
    faults->push_back({"/autoscale", "cannot be set for an app that is bound to its volumes"});
  } else if (app.autoscale->min < app.min_available) {
    faults->push_back({"/autoscale/min", "must not be less than minAvailable"});
  } else if (app.autoscale->cpu_percent != 0 && app.cpus_milli == 0) {
    faults->push_back({"/autoscale/cpuPercent", "needs cpus above 0"});
  } else if (app.autoscale->memory_percent != 0 && app.mem_milli == 0) {
    faults->push_back({"/autoscale/memoryPercent", "needs mem above 0"});
  }
}

void write_autoscale(const core::App& app, const std::string& member, json::Value* json) {
  if (!app.autoscale) {
    return;
  }
  const core::Autoscale& policy = *app.autoscale;
  json::Value written = json::Value::object();
  for (const AutoscaleMember& one : autoscale_members) {
    if (policy.*one.field != 0) {
      written.set(one.name, policy.*one.field);
    }
  }
  json->set(member, std::move(written));
}

}  // namespace synod::services
