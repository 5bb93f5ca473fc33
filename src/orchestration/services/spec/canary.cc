#include "orchestration/services/spec/canary.h"
#include "orchestration/services/spec/unknown_fields.h"

#include <cmath>
#include <vector>

namespace synod::services {
namespace {

using Json = json::Value;

constexpr char canary_field[] = "/upgradeStrategy/canary";
constexpr std::int64_t seconds_max = 7 * 24 * 3600;
constexpr std::size_t steps_max = 20;
constexpr std::int64_t calls_max = 1'000'000'000;

// `kept`: where it is not said.
std::int64_t canary_number(const Json& json, const char* name, std::int64_t kept, std::int64_t most,
                           Faults* faults) {
  const Json* const said = json.find(name);
  const std::int64_t value = said == nullptr ? kept : said->as_int(-1);
  if (value < 0 || value > most) {
    faults->push_back({std::string(canary_field) + "/" + name,
                       "must be a whole number from 0 to " + std::to_string(most)});
    return kept;
  }
  return value;
}

}  // namespace

void read_canary(const Json& json, core::App* app, Faults* faults) {
  const core::App defaults;
  app->canary.clear();
  app->canary_override.reset();
  app->canary_time = defaults.canary_time;
  app->canary_holds = defaults.canary_holds;
  app->canary_failed_percent = defaults.canary_failed_percent;
  app->canary_calls = defaults.canary_calls;
  app->canary_latency_milli = defaults.canary_latency_milli;
  if (json.is_null()) {
    return;
  }
  reject_unknown_fields(json, canary_field,
                        {"weight", "seconds", "hold", "failedPercent", "calls", "latencyFactor"},
                        faults);
  const Json& weight = json["weight"];
  const Json::Array steps = weight.is_array() ? weight.items() : Json::Array{weight};
  std::int64_t last = 0;
  for (const Json& step : steps) {
    const std::int64_t share = step.as_int(-1);
    if (share <= last || share >= 100 || steps.size() > steps_max) {
      faults->push_back(
          {std::string(canary_field) + "/weight",
           "must be a percentage of traffic from 1 to 99, or an increasing list of percentages"});
      return;
    }
    last = share;
    app->canary.push_back(static_cast<std::uint32_t>(share));
  }
  if (app->canary.empty()) {
    faults->push_back({std::string(canary_field) + "/weight", "error.path.missing", true});
  }
  app->canary_time = Duration::seconds(
      canary_number(json, "seconds", app->canary_time.seconds(), seconds_max, faults));
  app->canary_failed_percent = static_cast<std::uint32_t>(
      canary_number(json, "failedPercent", app->canary_failed_percent, 100, faults));
  app->canary_calls =
      static_cast<std::uint32_t>(canary_number(json, "calls", 0, calls_max, faults));
  if (const Json* said = json.find("latencyFactor")) {
    const double factor = said->as_double(-1);
    if (factor >= 1 && factor <= 1000) {
      app->canary_latency_milli = static_cast<std::uint32_t>(std::lround(factor * 1000));
    } else if (factor != 0) {
      faults->push_back(
          {std::string(canary_field) + "/latencyFactor", "must be a number from 1 to 1000"});
    }
  }
  if (const Json* hold = json.find("hold")) {
    if (hold->as_bool(true) != hold->as_bool(false)) {  // it is neither
      faults->push_back({std::string(canary_field) + "/hold", "must be true or false"});
    }
    app->canary_holds = hold->as_bool();
  }
}

void check_canary(const core::App& app, Faults* faults) {
  if (!app.canary.empty() && app.keeps != core::Keeps::nothing) {
    faults->push_back({canary_field,
                       "needs versions that can run side by side, but this app writes to a volume "
                       "or a host path"});
  }
}

Json canary_to_json(const core::App& app) {
  if (app.canary.empty()) {
    return {};
  }
  Json steps = Json::array();
  for (const std::uint32_t share : app.canary) {
    steps.push(share);
  }
  Json json = Json::object({{"weight", app.canary.size() == 1 ? Json(app.canary.front()) : steps},
                            {"seconds", app.canary_time.seconds()}});
  if (app.canary_holds) {
    json.set("hold", true);
  }
  if (app.canary_failed_percent != core::App().canary_failed_percent) {
    json.set("failedPercent", app.canary_failed_percent);
  }
  if (app.canary_latency_milli != 0) {
    json.set("latencyFactor", static_cast<double>(app.canary_latency_milli) / 1000);
  }
  if (app.canary_calls != 0) {
    json.set("calls", app.canary_calls);
  }
  return json;
}

}  // namespace synod::services
