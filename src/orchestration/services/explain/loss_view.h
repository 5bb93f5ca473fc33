// Forecasts of the loss of a node or zone, as JSON and in words.
//
// Format   docs/formats/cluster-view.md, /synod/v1/plan/loss.
// Threads  plain functions.
#pragma once

#include <functional>
#include <map>
#include <string>
#include <vector>

#include "orchestration/services/forecast/failure_domains.h"
#include "platform/json/value.h"

namespace synod::services {

// Whether the caller may see the app of that name.
using SeesApp = std::function<bool(const std::string&)>;

// The members of the answer but for `apps`.
json::Value loss_summary(const forecast::Topology& topology, const forecast::FailureDomain& domain,
                         const forecast::Loss& loss, const SeesApp& sees);
json::Value app_loss_row(const std::string& app, const forecast::AppLoss& loss,
                         const SeesApp& sees);

// The loss of each node, alone.
struct Survey {
  forecast::Topology topology;
  std::vector<forecast::Loss> losses;  // in the order of its nodes
};

// The nodes whose loss would not be restored, by cause; all causes are listed.
using CriticalNodes = std::map<std::string, std::vector<std::string>>;
CriticalNodes critical_nodes(const Survey& survey, const SeesApp& sees);

json::Value survey_view(const Survey& survey, const SeesApp& sees);
// [{"app": "web", "agent": "a1"}]
json::Value apps_on_one_node(const core::Core& core, const SeesApp& sees);

// The recorded volumes that exist only on these agents.
json::Value volumes_at_risk_view(const core::Core& core, const std::set<std::string>& agents,
                                 const SeesApp& sees);

}  // namespace synod::services
