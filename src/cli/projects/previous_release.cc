#include "cli/projects/previous_release.h"

#include "cli/data/volume_client.h"
#include "orchestration/compose/scalars.h"
#include "server/calls/services_client.h"

namespace synod::cli {

Result<projects::Plan> plan_in_client(Session& session, const Target& target,
                                      const OpenProject& open, const Survey& survey,
                                      const projects::PlanRequest& request) {
  projects::ClusterState state{survey.apps, survey.view.json, {}, {}, open.directories, open.spans};
  if (projects::needs_volumes(request, state)) {
    auto listed = list_stored_volumes(session, target, "", false);
    if (!listed.ok() && listed.error().code != ErrorCode::permission_denied) {
      return with_context("the volumes are not known", listed.error());
    }
    state.volumes = std::move(listed).value_or({});
  }
  SYNOD_TRY_ASSIGN(const json::Value live, ask_services(session, target, ""));
  for (const json::Value& app : live["apps"].items()) {
    for (const json::Value& instance : app["tasks"].items()) {
      if (const std::string_view name = instance["name"].as_string(); instance["stays"].as_bool()) {
        const std::int64_t replica =
            compose::read_integer(name.substr(name.rfind('.') + 1)).value_or(1);
        state.homes["/" + std::string(app["name"].as_string())][replica] =
            instance["agent_id"].as_string();
      }
    }
  }
  return projects::plan_placement(request, state);
}

Status reject_newer_keys(const compose::Translation& translation) {
  for (const compose::ServiceApp& one : translation.apps) {
    if (!one.app["labels"]["compose.templates"].is_null() ||
        !one.app["labels"]["compose.addresses"].is_null()) {
      return Error{
          ErrorCode::unsupported,
          one.service + ": templates and ipv4_address need a cluster of release 0.8.0 or later"};
    }
  }
  return {};
}

}  // namespace synod::cli
