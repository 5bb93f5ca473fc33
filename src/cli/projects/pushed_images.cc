#include "cli/projects/pushed_images.h"

#include <fmt/format.h>

#include <algorithm>

#include "cli/projects/builder.h"
#include "cli/projects/image_pulls.h"
#include "cli/projects/registry_logins.h"
#include "server/config/escaped_output.h"

namespace synod::cli {
namespace {

bool may_be_pushed(const compose::Node& service) {
  const std::string& policy = service["pull_policy"].text;
  return service["build"].is_map() && !service["image"].text.empty() && policy != "build" &&
         policy != "never";
}

Result<bool> is_in_registry(Session& session, const Target& target, const std::string& group,
                            ImageOnAgent pull) {
  SYNOD_TRY_ASSIGN(const ClusterView view, read_cluster_view(session, target));
  for (const json::Value& agent : view.json["agents"].items()) {
    if (agent["state"].as_string() == "active") {
      pull.agent_id = agent["id"].as_string();
      SYNOD_TRY_ASSIGN(
          const PullOutcomes outcomes,
          pull_images(session, view.master_leader(), group, {"compose", {}, {}}, {pull}));
      if (!outcomes.at(pull)) {
        stdio::println(stderr, " warning: {}", outcomes.at(pull).error().message);
      }
      return outcomes.at(pull).has_value();
    }
  }
  return false;
}

}  // namespace

Status prefer_pushed_images(Session& session, const Target& target, const DeployChoices& choices,
                            OpenProject* open) {
  std::vector<compose::Node>& services = open->project.model.member("services").children;
  if (choices.builds == DeployChoices::Builds::always ||
      std::ranges::none_of(services, may_be_pushed)) {
    return {};
  }
  SYNOD_TRY_ASSIGN(const json::Value::Array apps, identify_project(session, target, open));
  compose::Site site = open->site();
  SYNOD_TRY(find_registry_logins(session, *open, apps, &site));
  for (compose::Node& service : services) {
    if (site.is_stack || !may_be_pushed(service)) {
      continue;
    }
    const std::string image = service["image"].text;
    const auto deployed = std::ranges::find_if(apps, [&](const json::Value& app) {
      return is_of_project(app, *open) &&
             app["labels"][compose::service_label].as_string() == service.key;
    });
    const bool is_built_here = !last_built_image(target, *open, service).empty();
    const bool was_pulled =
        deployed != apps.end() &&
        (std::string((*deployed)["container"]["docker"]["image"].as_string()) + "@")
            .starts_with(image + "@");
    const bool is_chosen = choices.services.empty() || choices.services.contains(service.key);
    const bool may_not_build = choices.builds == DeployChoices::Builds::never && !is_built_here;
    const bool refreshes =
        choices.pulls == Pulls::always || service["pull_policy"].text == "always";
    bool is_pulled = was_pulled && !is_built_here;
    if (!is_pulled && is_chosen && (refreshes || may_not_build)) {
      SYNOD_TRY_ASSIGN(is_pulled,
                       is_in_registry(session, target, open->group,
                                      {image, "", refreshes, site.logins[service.key].config}));
    }
    if (is_pulled) {
      forget_last_build(target, *open, service);
      service.erase("build");
    }
  }
  return {};
}

}  // namespace synod::cli
