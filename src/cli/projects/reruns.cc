#include "cli/projects/reruns.h"

#include <map>

#include "cli/apps/exited.h"
#include "orchestration/services/view/instances.h"
#include "server/calls/services_client.h"

namespace synod::cli {

Result<ExitedServices> find_exited_services(Session& session, const Target& target,
                                            const OpenProject& open,
                                            const compose::Translation& translation,
                                            bool reruns_completed) {
  std::map<std::string, std::string> names;  // of services, by those of their apps
  for (const compose::ServiceApp& one : translation.apps) {
    names.emplace(one.app["id"].as_string().substr(1), one.service);
  }
  SYNOD_TRY_ASSIGN(const json::Value all, ask_services(session, target, ""));
  ExitedServices exited;
  for (const json::Value& app : all["apps"].items()) {
    const auto service = names.find(std::string(app["name"].as_string()));
    if (service == names.end() || services::view::exited_instances(app).empty() ||
        open.project.model["services"][service->second]["deploy"]["mode"].text.ends_with("-job")) {
      continue;
    }
    if (!reruns_completed && services::view::has_completed_instances(app)) {
      exited.completed.insert(service->second);
    } else if (services::view::have_all_exited(app)) {
      exited.whole.insert(service->second);
    } else {
      exited.partial.push_back(app);
    }
  }
  return exited;
}

int start_exited_replicas(Session& session, const Target& target, const ChangeOptions& options,
                          const ExitedServices& exited) {
  for (const json::Value& before : exited.partial) {
    const auto app = find_app(session, target, std::string(before["name"].as_string()));
    if (!app) {
      return fail(options.command, app.error());
    }
    // A new version has started them all.
    if ((*app)["version"] == before["version"] && !services::view::instances_down(*app).empty()) {
      if (const int exit = start_exited(session, target, options, *app); exit != exit_success) {
        return exit;
      }
    }
  }
  return exit_success;
}

}  // namespace synod::cli
