#include "orchestration/services/explain/forecast_view.h"

#include <utility>
#include <vector>

#include "orchestration/services/core/eviction/drain.h"

namespace synod::services {

json::Value placement_view(const forecast::AppForecast* forecast, const SeesApp& sees) {
  json::Value rooms = json::Value::array();
  if (forecast == nullptr) {
    return json::Value::object(
        {{"text", "capacity was not checked: no master has answered"}, {"rooms", rooms}});
  }
  for (const auto& [agent, count] : forecast->placed) {
    rooms.push(json::Value::object({{"agent", agent}, {"instances", count}}));
  }
  json::Value victims = json::Value::array();
  std::vector<std::string> names;
  std::vector<std::string> down;
  std::vector<std::string> failed;
  for (const forecast::Victim& one : forecast->victims) {
    if (!sees(one.app)) {
      continue;
    }
    victims.push(json::Value::object({{"name", one.name},
                                      {"agent", one.agent_name},
                                      {"app_goes_down", one.harm == placement::Harm::outage},
                                      {"run_fails", one.harm == placement::Harm::lost_run}}));
    names.push_back(one.name);
    if (one.harm == placement::Harm::outage) {
      down.push_back(one.app);
    } else if (one.harm == placement::Harm::lost_run) {
      failed.push_back(one.name);
    }
  }
  std::string text = to_text(*forecast);
  text += names.empty() ? "" : "; it stops " + placement::list_names(names);
  text += down.empty() ? "" : "; " + placement::list_names(down) + " would be DOWN";
  text += failed.empty() ? "" : "; " + placement::list_names(failed) + " would fail";
  return json::Value::object({{"text", text},
                              {"rooms", std::move(rooms)},
                              {"unplaced", forecast->unplaced},
                              {"preempted", static_cast<std::uint64_t>(forecast->victims.size())},
                              {"victims", std::move(victims)}});
}

json::Value moves_view(const core::Core& core, const std::string& agent_id,
                       const forecast::ChangeForecast* forecast) {
  json::Value rows = json::Value::array();
  for (const auto& [name, entry] : core.apps()) {
    if (core::leaves(entry, agent_id)) {
      const json::Value where = placement_view(forecast == nullptr ? nullptr : forecast->of(name),
                                               [](const std::string&) { return true; });
      rows.push(json::Value::object({{"app", name}, {"where", where}}));
    }
  }
  return rows;
}

}  // namespace synod::services
