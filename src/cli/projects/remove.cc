#include "cli/projects/remove.h"

#include <fmt/format.h>

#include <algorithm>

#include "cli/projects/builder.h"
#include "cli/projects/operation.h"
#include "cli/projects/project_volumes.h"
#include "cli/projects/survey.h"
#include "orchestration/compose/service.h"
#include "orchestration/controllers/projects/core/removal.h"
#include "orchestration/services/view/instances.h"
#include "server/calls/services_client.h"
#include "server/config/escaped_output.h"

namespace synod::cli {

bool has_ended(Session& session, const Target& target, const json::Value& app) {
  const auto now = find_app(session, target, std::string(app["id"].as_string().substr(1)));
  return now && services::view::has_ended(*now);
}

std::set<std::string> find_orphans(Session& session, const Target& target, const OpenProject& open,
                                   const json::Value::Array& apps) {
  std::set<std::string> ids;
  for (const compose::Node& service : open.project.model["services"].children) {
    ids.insert(open.group + "/" + compose::id_of(service.key));
  }
  std::set<std::string> orphans;
  for (const json::Value& app : apps) {
    const std::string service(app["labels"][compose::service_label].as_string());
    if (is_of_project(app, open) && !ids.contains(std::string(app["id"].as_string())) &&
        open.project.disabled["services"].find(service) == nullptr &&
        (app["labels"][compose::oneoff_label].is_null() || has_ended(session, target, app))) {
      orphans.emplace(app["id"].as_string());
    }
  }
  return orphans;
}

Status remove_project(Session& session, const Target& target, OpenProject open, Duration limit,
                      bool removes_volumes, std::int64_t grace_seconds) {
  compose::VolumeFacts facts;
  SYNOD_TRY_ASSIGN(facts.apps, identify_project(session, target, &open));
  warn_of_other_groups(open, facts.apps);
  projects::DownChoices choices{{open.flags.services.begin(), open.flags.services.end()},
                                open.flags.removes_orphans,
                                removes_volumes,
                                open.flags.is_compose_verb};
  for (const json::Value& app : facts.apps) {
    const std::string_view one_off = app["labels"][compose::oneoff_label].as_string();
    if (is_of_project(app, open) &&
        (one_off == "held" || (!one_off.empty() && open.flags.removes_orphans)) &&
        has_ended(session, target, app)) {
      choices.abandoned.emplace(app["id"].as_string());
    }
  }
  if (removes_volumes && !open.flags.group.empty()) {  // they may have the names of 0.5.0
    facts.held = list_held_volumes(session, target);
  }
  projects::Removal removal = projects::plan_down(open.project, open.group, choices, facts);
  removal.request.grace_seconds = grace_seconds;
  SYNOD_TRY(ProjectOperation(session, target, limit).run(removal.request));
  for (const std::string& note : removal.notes) {
    stdio::println(" {}", note);
  }
  if (removal.request.prunes) {
    std::set<std::string> images;
    SYNOD_TRY_ASSIGN(const json::Value::Array remaining, list_apps(session, target));
    for (const json::Value& app : remaining) {
      if (app["id"].as_string().starts_with(open.group + "/")) {
        images.emplace(app["container"]["docker"]["image"].as_string());
      }
    }
    remove_images_except(target, open, images);
  }
  return {};
}

}  // namespace synod::cli
