#include "orchestration/services/explain/app_metrics.h"

#include "orchestration/services/core/health.h"
#include "orchestration/services/explain/status_view.h"
#include "orchestration/services/forecast/rebalance_plan.h"
#include "platform/http/prometheus.h"

namespace synod::services {
namespace {

constexpr char desired_metric[] = "synod_app_instances_desired";
constexpr char ready_metric[] = "synod_app_instances_ready";
constexpr char restarts_metric[] = "synod_app_restarts_total";
constexpr char status_metric[] = "synod_app_status";
constexpr char deployment_metric[] = "synod_deployment_state";
constexpr char one_node_metric[] = "synod_app_on_one_node";

// A rollback that succeeded must not hide the deployment that it reverted.
core::DeploymentState exported_deployment_state(const core::Core::Entry& entry) {
  const std::vector<core::AppDeployment>& all = entry.status.deployments;
  if (all.size() > 1 && all.back().state == core::DeploymentState::succeeded) {
    const core::AppDeployment& before = all[all.size() - 2];
    if (before.state == core::DeploymentState::rolled_back && before.next == all.back().id) {
      return before.state;
    }
  }
  return shown_state(entry, all.back());
}

}  // namespace

AppMetrics::AppMetrics() {
  using http::MetricFamily;
  MetricFamily(desired_, desired_metric)
      .declare("gauge", "Instances that should run: those that have completed are left out.");
  MetricFamily(ready_, ready_metric).declare("gauge", "Instances that run and pass their checks.");
  MetricFamily(restarts_, restarts_metric)
      .declare("counter", "Instances that crashed, were killed or were lost.");
  MetricFamily(status_, status_metric).declare("gauge", "1 for the app's current health state.");
  MetricFamily(deployments_, deployment_metric)
      .declare("gauge", "1 for the state of the app's newest deployment.");
  MetricFamily(on_one_node_, one_node_metric)
      .declare("gauge", "1 if the app has several instances, and all are on this node.");
}

void AppMetrics::add(const core::Core::Entry& entry) {
  using http::MetricFamily;
  if (!core::is_shown(entry)) {
    return;
  }
  const std::string& app = entry.app.name;
  const core::Census census = core::census_of(entry);
  const core::Health health = core::health_of(entry, census);
  MetricFamily(desired_, desired_metric)
      .add({{"app", app}}, census.desired - std::min(census.finished, census.desired));
  if (!entry.tracking.is_unconfirmed) {  // else a failover would look like an outage
    MetricFamily(ready_, ready_metric).add({{"app", app}}, census.ready);
  }
  MetricFamily(restarts_, restarts_metric).add({{"app", app}}, entry.status.restarts);
  MetricFamily(status_, status_metric)
      .add(
          {{"app", app}, {"state", core::to_string(health.state)}, {"reason", health.cause.reason}},
          1);
  if (const std::string node = forecast::only_node_of(entry); !node.empty()) {
    MetricFamily(on_one_node_, one_node_metric).add({{"app", app}, {"node", node}}, 1);
  }
  if (!entry.status.deployments.empty()) {
    const core::DeploymentState state = exported_deployment_state(entry);
    MetricFamily(deployments_, deployment_metric)
        .add({{"app", app}, {"state", core::to_string(state)}}, 1);
  }
}

}  // namespace synod::services
