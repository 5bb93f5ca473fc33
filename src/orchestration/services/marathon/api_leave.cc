// Apps and their agents. /synod/v1/leave: apps leave an agent that is to be empty, while they
// serve. /synod/v1/volumes: which agent has the volumes of an instance.
#include <algorithm>

#include "orchestration/services/core/eviction/drain.h"
#include "orchestration/services/core/names.h"
#include "orchestration/services/core/storage/bindings.h"
#include "orchestration/services/core/storage/replicated.h"
#include "orchestration/services/explain/forecast_view.h"
#include "orchestration/services/explain/loss_view.h"
#include "orchestration/services/forecast/volume_forecast.h"
#include "orchestration/services/marathon/answers.h"
#include "orchestration/services/marathon/api.h"
#include "orchestration/services/marathon/reach.h"

namespace synod::services {
namespace {

// Volumes stay with an instance, running or not. Host paths are known only by a task.
bool keeps_state_on(const core::Core::Entry& entry, const std::string& agent) {
  const bool writes_locally = entry.app.keeps == core::Keeps::volumes ||
                              core::writes_to(entry.app, volumes::Kind::directory) ||
                              core::writes_to(entry.app, volumes::Kind::host_path);
  return (writes_locally && entry.tasks_on.contains(agent)) ||
         std::any_of(entry.instances.begin(), entry.instances.end(),
                     [&](const auto& one) { return one.second.home == agent; });
}

// Why a drain does not move the app's tasks; empty if it does.
const char* why_it_stays(const core::Core::Entry& entry, const std::string& agent) {
  return entry.removed || !core::ensemble_of(entry.app).empty() || core::leaves(entry, agent) ? ""
         : entry.app.global ? "is global"
         : entry.app.keeps == core::Keeps::volumes || entry.reads_volume_on == agent
             ? "has its volumes there"
             : "runs to completion";
}

json::Value staying_rows(const core::Core& core, const std::string& agent) {
  json::Value rows = json::Value::array();
  for (const auto& [name, entry] : core.apps()) {
    const std::string why = entry.tasks_on.contains(agent) ? why_it_stays(entry, agent) : "";
    if (!why.empty() && core::replication_of(core, entry.app) == nullptr) {
      rows.push(json::Value::object({{"app", name}, {"why", why}}));
    }
  }
  return rows;
}

json::Value volumes_row(const core::Core::Entry& entry) {
  const core::App& app = entry.app;
  json::Value persistent = json::Value::array();
  for (const core::Volume& volume : app.volumes) {
    persistent.push(
        json::Value::object({{"path", volume.path},
                             {"size", volume.size_milli / 1000},
                             {"is_on_main_disk", volume.type == core::DiskType::root}}));
  }
  json::Value homes = json::Value::array();
  for (const auto& [index, instance] : entry.instances) {
    const std::string name = app.name + "." + std::to_string(core::place_of(index));
    homes.push(
        json::Value::object({{"instance", core::place_of(index)},
                             {"agent_id", instance.home},
                             {"agent", instance.home_name},
                             {"reservation", core::reservation_name(name, instance.generation)},
                             {"has_task", !instance.task_id.empty()}}));
  }
  const json::Value container = json::parse(app.container).value_or({});
  return json::Value::object({{"app", app.name},
                              {"is_pod", !app.pod.empty()},
                              {"instances", app.instances},
                              {"cpus", static_cast<double>(app.cpus_milli) / 1000},
                              {"mem", static_cast<double>(app.mem_milli) / 1000},
                              {"persistent", std::move(persistent)},
                              {"parameters", container["docker"]["parameters"]},
                              {"homes", std::move(homes)}});
}

json::Value relocation_row(const forecast::RelocationForecast& one) {
  const auto has = [&one](auto kind) {
    return std::ranges::any_of(one.rejections, [](const placement::RejectedNode& node) {
      return std::holds_alternative<decltype(kind)>(node.rejection);
    });
  };
  json::Value row = json::Value::object({{"agent_id", one.agent_id}, {"agent", one.agent_name}});
  if (one.agent_id.empty()) {
    const std::string text = placement::describe(one.rejections);
    row.set("message", text.empty() ? "no such agent is offered to the app scheduler" : text);
    row.set("reason", has(placement::ConstraintUnmet()) ? "constraint" : "capacity");
  }
  return row;
}

json::Value leaving_apps(const core::Core& core, const std::string& agent, bool with_data) {
  json::Value apps = json::Value::array();
  for (const auto& [name, entry] : core.apps()) {
    // The app of an ensemble's member is deleted once another member votes in its place.
    const bool is_member = !core::ensemble_of(entry.app).empty() && entry.tasks_on.contains(agent);
    if (with_data ? keeps_state_on(entry, agent) : is_member || core::leaves(entry, agent)) {
      apps.push(name);
    }
  }
  return apps;
}

// The answer to a request with "data_on".
json::Value drain_view(const core::Core& core, const std::string& agent, const json::Value& asked) {
  const auto with = [](json::Value rows, const std::vector<core::DrainWait>& waits) {
    for (const core::DrainWait& one : waits) {
      rows.push(
          json::Value::object({{"app", one.app}, {"why", one.why}, {"blocked", one.is_blocked}}));
    }
    return rows;
  };
  const json::Value guarded = with(json::Value::array(), core::guarded_apps_on(core, agent));
  const json::Value waiting = asked["evict"].as_bool() ? guarded : json::Value::array();
  return json::Value::object(
      {{"apps", leaving_apps(core, agent, true)},
       {"volumes", volumes_at_risk_view(core, {agent}, [](const std::string&) { return true; })},
       {"staying", staying_rows(core, agent)},
       {"guarded", guarded},
       {"waiting",
        asked["await_runs"].as_bool() ? with(waiting, core::runs_on(core, agent)) : waiting}});
}

void forecast_drain(const core::Core& core, const forecast::SnapshotSource& snapshots,
                    ports::Turns& turns, const std::string& agent, http::Responder responder) {
  const auto to = std::make_shared<http::Responder>(std::move(responder));
  snapshots(forecast::Freshness::current, [&core, &turns, agent, to](const auto& snapshot) {
    using forecast::ChangeForecast;
    const auto run =
        snapshot == nullptr
            ? nullptr
            : std::make_shared<ChangeForecast>(ChangeForecast::of_drain(core, *snapshot, agent));
    turns.run([&core, agent, to, run] {
      if (run != nullptr && run->step()) {
        return true;
      }
      to->respond(answer(
          200, drain_view(core, agent, {}).set("moves", moves_view(core, agent, run.get()))));
      return false;
    });
  });
}

}  // namespace

// {"instances": [{"instance": 1, "agent_id": "..."}]}; without an agent the best one is chosen.
void Api::check_volumes(const http::Request& request, http::Responder responder) {
  constexpr std::size_t relocations_max = 1000;
  http::Response refused;
  const auto json = body_of(request, &refused);
  if (!json) {
    responder.respond(std::move(refused));
    return;
  }
  std::vector<forecast::Relocation> relocations;
  for (const json::Value& one : (*json)["instances"].items()) {
    const std::int64_t index = one["instance"].as_int();
    if (index < 1 || index >= core::next_place || relocations.size() == relocations_max) {
      responder.respond(refusal(Faults{{"/instances", "must name up to 1000 instances", true}}));
      return;
    }
    relocations.push_back(
        {static_cast<std::uint32_t>(index), std::string(one["agent_id"].as_string())});
  }
  const std::string name = access::place_of_app(request.params.at("id")).substr(1);
  const auto to = std::make_shared<http::Responder>(std::move(responder));
  snapshots_(forecast::Freshness::current, [this, name, relocations,
                                            to](const forecast::SnapshotPtr& snapshot) {
    const Entry* entry = find(name);
    if (entry == nullptr || snapshot == nullptr) {
      to->respond(entry == nullptr ? refusal(404, "App '/" + name + "' does not exist")
                                   : refusal(503, "no master has answered"));
      return;
    }
    json::Value rows = json::Value::array();
    for (const auto& one : forecast::forecast_relocations(core_, *snapshot, *entry, relocations)) {
      rows.push(relocation_row(one));
    }
    to->respond(answer(200, json::Value::object({{"instances", std::move(rows)}})));
  });
}

void Api::list_volumes(const http::Request& request, http::Responder responder) {
  json::Value apps = json::Value::array();
  for (const auto& [name, entry] : core_.apps()) {
    if (core::is_bound_to_home(entry.app) && !entry.removed &&
        !name.starts_with(core::run_prefix) &&
        request.pass.may(access::Right::read, place_of(entry))) {
      apps.push(volumes_row(entry));
    }
  }
  responder.respond(answer(200, json::Value::object({{"apps", std::move(apps)}})));
}

// {"instance": 1, "agent_id": "...", "agent": "a2"}; without an agent the volumes are given up.
// With one, the persistent volumes on its former agent are set aside, unless "delete_old" is true.
void Api::place_volumes(const http::Request& request, http::Responder responder) {
  http::Response refused;
  const auto json = body_of(request, &refused);
  if (!json) {
    responder.respond(std::move(refused));
    return;
  }
  const std::string name = access::place_of_app(request.params.at("id")).substr(1);
  const std::int64_t index = (*json)["instance"].as_int();
  // Only who can put data on an agent may leave reservations and records for it.
  const bool names_agent = !(*json)["agent_id"].as_string().empty();
  if (find(request, name) == nullptr || name.starts_with(core::run_prefix)) {
    responder.respond(refusal(404, "App '/" + name + "' does not exist"));
  } else if (auto no =
                 names_agent ? forbidden(request.pass, access::Right::own, "/") : std::nullopt) {
    responder.respond(std::move(*no));
  } else if (index < 1 || index >= core::next_place ||
             (!names_agent && !find(name)->instances.contains(static_cast<std::uint32_t>(index)))) {
    responder.respond(refusal(Faults{{"/instance", "must be the number of an instance", true}}));
  } else if (!turn_away(responder)) {
    const std::uint64_t kept =
        keep(std::move(responder), [] { return answer(200, json::Value::object()); });
    submit_(core::Wipe{lane_.now(),
                       kept,
                       name,
                       {static_cast<std::uint32_t>(index)},
                       lane_.wall().millis,
                       std::pair(std::string((*json)["agent_id"].as_string()),
                                 std::string((*json)["agent"].as_string())),
                       names_agent && !(*json)["delete_old"].as_bool()});
  }
}

// Answers which apps do. The agent is expected to be kept free of new tasks. {"data_on": AGENT}
// answers which apps have data there, and which a drain does not move or waits for. It changes
// nothing without "evict".
void Api::leave(const http::Request& request, http::Responder responder) {
  http::Response refused;
  const auto json = body_of(request, &refused);
  if (!json) {
    responder.respond(std::move(refused));
    return;
  }
  const bool only_asks = json->find("data_on") != nullptr;
  const std::string agent((*json)[only_asks ? "data_on" : "agent_id"].as_string());
  if (agent.empty()) {
    responder.respond(refusal(Faults{{"/agent_id", "error.path.missing", true}}));
    return;
  }
  const json::Value told = only_asks
                               ? drain_view(core_, agent, *json)
                               : json::Value::object({{"apps", leaving_apps(core_, agent, false)}});
  if (only_asks && (*json)["forecast"].as_bool()) {
    forecast_drain(core_, snapshots_, turns_, agent, std::move(responder));
  } else if (only_asks && (!(*json)["evict"].as_bool() || told["guarded"].items().empty())) {
    responder.respond(answer(200, told));
  } else if (!turn_away(responder)) {
    using Mode = core::Leave::Mode;
    const Mode mode = only_asks                    ? Mode::evict
                      : (*json)["force"].as_bool() ? Mode::force
                                                   : Mode::move;
    const std::uint64_t kept = keep(std::move(responder), [told] { return answer(200, told); });
    submit_(core::Leave{lane_.now(), kept, agent, mode});
  }
}

}  // namespace synod::services
