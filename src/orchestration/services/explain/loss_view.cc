#include "orchestration/services/explain/loss_view.h"

#include <algorithm>
#include <array>
#include <iterator>
#include <set>
#include <utility>

#include "orchestration/services/core/storage/bindings.h"
#include "orchestration/services/forecast/rebalance_plan.h"

namespace synod::services {
namespace {

struct LossCause {
  const char* name;
  const char* consequence;
  bool is_fault;  // else it follows from what the apps ask for
};
constexpr std::array loss_causes = {
    LossCause{"control_plane", "the control plane would stop", true},
    LossCause{"no_capacity", "the other nodes would lack capacity for", true},
    LossCause{"excluded", "no other node would be suitable for", false},
    LossCause{"bound", "only its return or a backup would restore", false}};

struct Risk {
  std::vector<std::string> nodes;
  std::set<std::string> apps;
};

std::map<std::string, Risk> risks_of(const Survey& survey, const SeesApp& sees) {
  std::map<std::string, Risk> risks;
  for (std::size_t i = 0; i < survey.losses.size(); ++i) {
    std::set<std::string> causes;
    const auto note = [&](const char* cause, const std::string& app) {
      causes.insert(cause);
      risks[cause].apps.insert(app);
    };
    for (const auto& [app, loss] : survey.losses[i].apps) {
      if (loss.is_restored() || !sees(app)) {
        continue;
      }
      if (!loss.volumes.empty()) {
        note(to_string(forecast::Fate::bound), app);
      }
      for (const forecast::DisplacedInstance& instance : loss.instances) {
        if (!forecast::is_restored(instance.fate)) {
          note(to_string(instance.fate), app);
        }
      }
    }
    const forecast::FailureDomain& node = survey.topology.nodes[i];
    if (!survey.topology.works_without(node)) {
      causes.insert(loss_causes.front().name);
    }
    for (const std::string& cause : causes) {
      risks[cause].nodes.push_back(node.name);
    }
  }
  return risks;
}

json::Value name_list(const std::vector<std::string>& names) {
  json::Value list = json::Value::array();
  for (const std::string& name : names) {
    list.push(name);
  }
  return list;
}

json::Value count_row(std::uint32_t before, std::uint32_t after) {
  return json::Value::object({{"before", before}, {"after", after}});
}

}  // namespace

json::Value loss_summary(const forecast::Topology& topology, const forecast::FailureDomain& domain,
                         const forecast::Loss& loss, const SeesApp& sees) {
  const forecast::ControlPlane left = topology.left_without(domain);
  const bool works = topology.works_without(domain);
  json::Value coordinators = count_row(topology.up.voters, left.voters);
  coordinators.set("voters", topology.voters).set("quorum", topology.has_quorum(left));
  json::Value ensembles = json::Value::array();
  for (const auto& [name, ensemble] : loss.ensembles) {
    if (sees(name)) {
      ensembles.push(json::Value::object({{"name", name},
                                          {"members", ensemble.members},
                                          {"left", ensemble.left},
                                          {"quorum", ensemble.keeps_quorum()}}));
    }
  }
  const bool apps_are_restored = std::ranges::all_of(
      loss.apps, [&](const auto& one) { return one.second.is_restored() || !sees(one.first); });
  std::vector<std::string> uncertain;
  std::ranges::copy_if(loss.uncertain, std::back_inserter(uncertain), sees);
  return json::Value::object({{"lost", domain.name},
                              {"kind", domain.is_zone ? "zone" : "node"},
                              {"agents", static_cast<std::uint64_t>(domain.agents.size())},
                              {"restored", works && apps_are_restored && uncertain.empty()},
                              {"uncertain", name_list(uncertain)},
                              {"control_plane_works", works},
                              {"coordinators", std::move(coordinators)},
                              {"masters", count_row(topology.up.masters, left.masters)},
                              {"schedulers", count_row(topology.up.schedulers, left.schedulers)},
                              {"ensembles", std::move(ensembles)}});
}

json::Value app_loss_row(const std::string& app, const forecast::AppLoss& loss,
                         const SeesApp& sees) {
  json::Value instances = json::Value::array();
  for (const forecast::DisplacedInstance& one : loss.instances) {
    const bool is_preempted = !one.preempted_by.empty();
    instances.push(json::Value::object(
        {{"instance", one.index},
         {"from", one.from},
         {"fate", to_string(one.fate)},
         {"to", one.to},
         {"reason", one.reason},
         {"preempted", is_preempted},
         {"preempted_by", is_preempted && sees(one.preempted_by) ? one.preempted_by : ""}}));
  }
  json::Value volumes = json::Value::array();
  for (const std::uint32_t index : loss.volumes) {
    volumes.push(index);
  }
  return json::Value::object({{"app", app},
                              {"ready", count_row(loss.ready, loss.ready_left)},
                              {"down", loss.goes_down()},
                              {"stays_down", loss.stays_down()},
                              {"restored", loss.is_restored()},
                              {"instances", std::move(instances)},
                              {"volumes", std::move(volumes)}});
}

CriticalNodes critical_nodes(const Survey& survey, const SeesApp& sees) {
  std::map<std::string, Risk> risks = risks_of(survey, sees);
  CriticalNodes nodes;
  for (const LossCause& cause : loss_causes) {
    nodes[cause.name] = std::move(risks[cause.name].nodes);
  }
  return nodes;
}

json::Value survey_view(const Survey& survey, const SeesApp& sees) {
  const std::map<std::string, Risk> risks = risks_of(survey, sees);
  json::Value rows = json::Value::array();
  for (const LossCause& cause : loss_causes) {
    const auto risk = risks.find(cause.name);
    if (risk == risks.end()) {
      continue;
    }
    const std::vector<std::string>& nodes = risk->second.nodes;
    const std::vector<std::string> apps(risk->second.apps.begin(), risk->second.apps.end());
    const std::string text = std::string("after the loss of ") +
                             (nodes.size() == 1 ? "" : "any one of ") +
                             placement::list_names(nodes) + ", " + cause.consequence +
                             (apps.empty() ? "" : " " + placement::list_names(apps));
    rows.push(json::Value::object({{"cause", cause.name},
                                   {"fault", cause.is_fault},
                                   {"text", text},
                                   {"nodes", name_list(nodes)},
                                   {"apps", name_list(apps)}}));
  }
  return json::Value::object({{"survives", risks.empty()}, {"risks", std::move(rows)}});
}

json::Value volumes_at_risk_view(const core::Core& core, const std::set<std::string>& agents,
                                 const SeesApp& sees) {
  json::Value rows = json::Value::array();
  for (const std::string& agent : agents) {
    for (const auto& [volume, has_owner] : core::volumes_at_risk(core, agent)) {
      const auto copies = core.volumes().replicated().find({volume->name_space, volume->name});
      const bool has_standby = copies != core.volumes().replicated().end() &&
                               !copies->second.standby.id.empty() &&
                               !agents.contains(copies->second.standby.id);
      if (sees(volume->name_space.substr(volume->name_space.empty() ? 0 : 1))) {
        rows.push(json::Value::object({{"name", volume->name},
                                       {"agent", volume->node.name},
                                       {"owner", has_owner ? volume->owner.name : ""},
                                       {"has_standby", has_standby},
                                       {"is_anonymous", volume->kind == volumes::Kind::anonymous},
                                       {"in_use", has_owner}}));
      }
    }
  }
  return rows;
}

json::Value apps_on_one_node(const core::Core& core, const SeesApp& sees) {
  json::Value rows = json::Value::array();
  for (const auto& [name, entry] : core.apps()) {
    if (const std::string node = forecast::only_node_of(entry); !node.empty() && sees(name)) {
      rows.push(json::Value::object({{"app", name}, {"agent", node}}));
    }
  }
  return rows;
}

}  // namespace synod::services
