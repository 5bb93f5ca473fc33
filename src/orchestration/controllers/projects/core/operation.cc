#include "orchestration/controllers/projects/core/operation.h"

#include <fmt/format.h>

#include <algorithm>
#include <functional>

#include "orchestration/compose/deployed/directories.h"
#include "orchestration/compose/translate.h"
#include "orchestration/compose/volume_names.h"
#include "orchestration/controllers/projects/core/lifecycle.h"
#include "orchestration/controllers/projects/core/moves.h"

namespace synod::projects {
namespace {

using Json = json::Value;
using Kind = Step::Kind;

std::string text_of(const Json& object, const char* name) {
  return std::string(object[name].as_string());
}

const Json* app_with_id(const Json::Array& apps, const std::string& id) {
  const auto found =
      std::ranges::find(apps, id, [](const Json& app) { return text_of(app, "id"); });
  return found == apps.end() ? nullptr : &*found;
}

bool removes_volumes(const Request& request) {
  return !request.volumes.empty() || !request.anonymous_of.empty();
}

void spare_used_volumes(const Json::Array& apps, Operation* operation) {
  Request& request = operation->request;
  std::map<std::string, Names> users;
  for (const Json& app : apps) {
    if (const std::string id = text_of(app, "id"); !request.remove.contains(id)) {
      request.anonymous_of.erase(id);
      for (const std::string& volume : compose::volumes_of_app(app)) {
        users[volume].insert(id);
      }
    }
  }
  for (const auto& [volume, ids] : users) {
    operation->in_use.insert(volume);
    if (request.volumes.contains(volume)) {
      operation->notes.push_back(
          fmt::format("the volume {} is kept for {}", volume, fmt::join(ids, ", ")));
    }
  }
}

// The app whose anonymous volume a row of the listing is; "" unless that is the project's.
std::string service_of_volume(const Key& key, const Json& row) {
  const std::string owner = text_of(row, "project");
  const std::string name = text_of(row, "project_name");
  return owner.starts_with(key.group + ":") && (name.empty() || name == key.name)
             ? key.group + "/" + owner.substr(key.group.size() + 1)
             : "";
}

// The agent keeps a named one that is another group's.
void add_volume_steps(Kind kind, const Json& listing, Operation* operation) {
  const Request& request = operation->request;
  std::map<std::pair<std::string, std::string>, Step, std::greater<>> steps;  // rows repeat
  for (const Json& row : listing["volumes"].items()) {
    const Step step{kind, text_of(row, "name"), text_of(row, "agent_id"), text_of(row, "agent")};
    if (text_of(row, "type") == "named" && row["path"].is_string() &&
        !operation->in_use.contains(step.object) &&
        (request.volumes.contains(step.object) ||
         request.anonymous_of.contains(service_of_volume(request.project, row)))) {
      steps[{step.object, step.agent_id}] = step;
    }
  }
  for (const auto& [place, step] : steps) {
    operation->steps.push_front(step);
  }
}

void take_listing(const Json& listing, Operation* operation, Project* project) {
  const Request& request = operation->request;
  if (listing["unlisted"].items().empty()) {
    project->volumes.clear();
    project->may_have_volumes = false;
  }
  for (const Json& row : listing["volumes"].items()) {
    if (text_of(row, "project") == request.project.group ||
        !service_of_volume(request.project, row).empty()) {
      project->volumes.insert(text_of(row, "name"));
    }
  }
  add_volume_steps(Kind::remove_volume, listing, operation);
  for (const Json& agent : listing["unlisted"].items()) {
    for (const Json& volume : agent["volumes"].items()) {
      if (const std::string name = text_of(volume, "name");
          text_of(volume, "project") == request.project.group && request.volumes.contains(name) &&
          !operation->in_use.contains(name)) {
        operation->steps.push_back(
            {Kind::forget_volume, name, text_of(agent, "agent_id"), text_of(agent, "agent")});
      }
    }
    const std::string unknown = fmt::format("volumes on {} are not known: {}",
                                            text_of(agent, "agent"), text_of(agent, "message"));
    if (!request.volumes.empty()) {
      operation->failure = "the " + unknown;
    } else if (removes_volumes(request)) {  // it may have none at all
      operation->notes.push_back("warning: anonymous " + unknown);
    }
  }
}

bool must_wait(const Step& step, const Json& body) {
  const auto is_it = [&step](const Json& app) { return text_of(app, "name") == step.object; };
  const std::string_view state = body["state"].as_string();
  return step.kind == Kind::await_deletion
             ? std::ranges::any_of(body["apps"].items(), is_it)
             : step.kind == Kind::await_deployment && state != "succeeded" && state != "failed" &&
                   state != "rolled_back";
}

void take_success(const Step& step, const Json& body, Operation* operation, Projects* projects) {
  Request& request = operation->request;
  Project& project = (*projects)[request.project];
  const std::string volume = "the volume " + step.object;
  switch (step.kind) {
    case Kind::check_volumes: return add_volume_steps(Kind::check_volume, body, operation);
    case Kind::check_volume:
    case Kind::delete_app: return;
    case Kind::await_deletion: return operation->notes.push_back(step.object + " was deleted");
    case Kind::deploy:
      operation->deployment = body["deploymentId"].as_string();
      project.spans = request.spans;
      project.is_portable = !request.volume_paths.is_null();
      for (const auto& [path, is_file] : volume_paths_from(request.volume_paths)) {
        project.volume_paths[path] = is_file;
      }
      std::erase_if(project.volume_paths, [&request](const auto& one) {
        return request.volume_paths[one.first].as_string() == "content";
      });
      project.may_have_volumes = true;
      return request.deploy.clear();
    case Kind::await_deployment:
      if (body["state"].as_string() != "succeeded") {  // a rollback needs the secrets
        operation->steps.clear();
      }
      return;
    case Kind::remove_secret: project.secrets.erase(step.object); return;
    case Kind::list_volumes: return take_listing(body, operation, &project);
    case Kind::remove_volume:
      project.volumes.erase(step.object);
      return operation->notes.push_back(
          text_of(body, "kept_for").empty()
              ? fmt::format("{} was removed from {}", volume, step.agent)
              : fmt::format("{} on {} belongs to {} and is kept", volume, step.agent,
                            text_of(body, "kept_for")));
    case Kind::forget_volume:
      return operation->notes.push_back(
          fmt::format("{} stays on {}, but `up` no longer needs it", volume, step.agent));
    default: return;
  }
}

void take_refusal(const Step& step, int status, const Json& body, Operation* operation) {
  const std::string why = text_of(body, "message");
  if (step.kind == Kind::check_volumes || step.kind == Kind::check_volume) {
    if (status == 403) {
      abort(operation, "nothing was deleted: volume " + step.object + ": " + why);
    }
  } else if (step.kind == Kind::remove_secret && status == 409) {
    if (operation->deployment.empty()) {
      operation->notes.push_back(fmt::format("the secret {} is kept for {}", step.object,
                                             fmt::join(names_in(body["users"]), ", ")));
    }
  } else if (step.kind == Kind::deploy) {
    operation->rejection = Json::object({{"status", status}, {"body", body}});
    abort(operation, "rejected: " + why);
  } else if (step.kind != Kind::list_volumes) {
    abort(operation, step.object + (step.agent.empty() ? "" : " on " + step.agent) + ": " + why);
  } else if (removes_volumes(operation->request)) {
    abort(operation, "the volumes are not known: " + why);
  }
}

// Whether the step would delete what the app needs, or deploy another version of it.
bool conflicts(const Request& earlier, const Step& step, const Json& app) {
  const std::string id = text_of(app, "id");
  switch (step.kind) {
    case Kind::delete_app:
    case Kind::await_deletion: return "/" + step.object == id;
    case Kind::deploy: {
      const Json* other = app_with_id(earlier.deploy, id);
      return other != nullptr && *other != app;
    }
    case Kind::list_volumes:
    case Kind::remove_volume:
    case Kind::forget_volume:
      return earlier.anonymous_of.contains(id) ||
             std::ranges::any_of(compose::volumes_of_app(app), [&](const std::string& name) {
               return earlier.volumes.contains(name);
             });
    default: return false;
  }
}

}  // namespace

Status check_ownership(const Request& request, const Json::Array& apps) {
  for (const auto& [id, agent] : request.moves.members()) {
    if (app_with_id(request.deploy, id) == nullptr) {
      return Error{ErrorCode::invalid_argument, "moves: " + id + " is not in deploy"};
    }
  }
  for (const Json& app : apps) {
    const std::string id = text_of(app, "id");
    if (key_of(app) != request.project &&
        (request.remove.contains(id) || names_in_lifecycle(request, id) ||
         app_with_id(request.deploy, id) != nullptr)) {
      return Error{
          ErrorCode::already_exists,
          "the app " + id +
              " is not of this project; delete it, or give another --project-name or --group"};
    }
  }
  return {};
}

Result<Operation> begin(Request request, const Json::Array& apps, Projects* projects) {
  adopt(apps, projects);
  SYNOD_TRY(check_ownership(request, apps));
  if (is_taken(*projects, request.project)) {
    return Error{
        ErrorCode::already_exists,
        request.project.group +
            " belongs to a project with a similar name; repeat the command without --group"};
  }
  Operation operation{std::move(request)};
  const Request& asked = operation.request;
  Project& project = (*projects)[asked.project];
  if (project.is_portable && !asked.deploy.empty() && asked.volume_paths.is_null()) {
    return Error{ErrorCode::busy,
                 "the project is portable, so its data is in volumes and not in bind mounts; "
                 "the request lacks volume_paths"};
  }
  project.secrets.insert(asked.secrets.begin(), asked.secrets.end());
  std::erase_if(project.secrets,
                [&](const std::string& one) { return asked.external.contains(one); });
  std::deque<Step>& steps = operation.steps;
  if (removes_volumes(asked)) {
    spare_used_volumes(apps, &operation);
    steps.push_back({Kind::check_volumes});
  }
  for (const std::string& id : asked.only_ended ? asked.remove : Names()) {
    steps.push_back({Kind::check_ended, id.substr(1)});
  }
  for (const std::vector<std::string>& names : dependents_first(apps, asked.remove)) {
    for (const Kind kind : {Kind::delete_app, Kind::await_deletion}) {
      for (const std::string& name : names) {
        steps.push_back({kind, name});
      }
    }
  }
  add_lifecycle_steps(apps, &operation);
  const bool deploys = !asked.deploy.empty();
  Names unused = asked.prunes ? project.secrets : Names();
  if (deploys) {
    std::erase_if(unused, [&](const std::string& one) { return asked.secrets.contains(one); });
    add_move_steps(&operation);
    steps.push_back({Kind::deploy});
  }
  if (deploys && !unused.empty()) {
    steps.push_back({Kind::await_deployment});
  }
  for (const std::string& secret : unused) {
    steps.push_back({Kind::remove_secret, secret});
  }
  if (removes_volumes(asked) || (asked.prunes && !deploys)) {
    steps.push_back({Kind::list_volumes});
  }
  return operation;
}

Call next_call(const Operation& operation) {
  constexpr char volumes[] = "/synod/v1/stored-volumes";
  const Step& step = operation.steps.front();
  switch (step.kind) {
    case Kind::check_volumes:
    case Kind::list_volumes: return {"GET", volumes, {{"sizes", "false"}}};
    case Kind::delete_app:
      return {"DELETE", "/v2/apps/" + step.object, query_of_change(operation.request)};
    case Kind::await_deletion: return {"GET", "/synod/v1/services", {{"app", step.object}}};
    case Kind::deploy:
      return {"PUT",
              "/v2/apps",
              {{"force", "true"},
               {"partialUpdate", "false"},
               {"ignoreConditions", operation.request.no_dependencies ? "true" : "false"}},
              json::to_string(operation.request.deploy)};
    case Kind::await_deployment: return {"GET", "/synod/v1/deployments/" + operation.deployment};
    case Kind::remove_secret: return {"DELETE", "/synod/v1/secrets" + step.object};
    case Kind::check_volume:
    case Kind::remove_volume:
    case Kind::forget_volume: break;
    default: return is_move(step) ? move_call(step) : lifecycle_call(operation);
  }
  return {"DELETE",
          volumes,
          {{"agent_id", step.agent_id},
           {"volume", "volumes/" + step.object},
           {"group", operation.request.project.group},
           {"dryRun", step.kind == Kind::check_volume ? "true" : "false"},
           {"forget", step.kind == Kind::forget_volume ? "true" : "false"}}};
}

bool advance(Operation* operation, Projects* projects, int status, const Json& body) {
  const Step step = operation->steps.front();
  if (status == 503 || status == 307 || (status == 200 && must_wait(step, body))) {
    return false;
  }
  if (is_move(step)) {
    return advance_move(operation, status, body);
  }
  if (step.kind >= Kind::check_ended) {
    return advance_lifecycle(operation, status, body);
  }
  const bool is_gone =
      status == 404 && step.kind != Kind::deploy && step.kind != Kind::list_volumes;
  operation->steps.pop_front();
  if (status / 100 == 2 || is_gone) {
    take_success(step, body, operation, projects);
  } else {
    take_refusal(step, status, body, operation);
  }
  return true;
}

void abort(Operation* operation, std::string why) {
  operation->steps.clear();
  operation->request.deploy.clear();
  operation->request.changes = Json::object();
  operation->failure = std::move(why);
}

bool is_paused(const Operation& operation) {
  return !operation.steps.empty() && operation.steps.front().kind == Kind::pause &&
         operation.failure.empty();
}

bool keeps_suspended(const Operation& operation) {
  return operation.request.suspends &&
         std::ranges::contains(operation.steps, Kind::pause, &Step::kind);
}

bool notice_start(Operation* operation, const Json& app) {
  const Request& request = operation->request;
  const std::string id = text_of(app, "id");
  if (key_of(app) != request.project || app["constraints"] == constraints_of_pause()) {
    return false;
  }
  if (request.stop.contains(id) || !app["labels"][compose::oneoff_label].is_null()) {
    return std::erase_if(operation->steps, [](const Step& one) {
             return one.kind == Kind::suspend || one.kind == Kind::pause;
           }) != 0;
  }
  const auto is_portable = [](const Json& one) {
    return !one["labels"][compose::portable_label].is_null();
  };
  const Json* coming = app_with_id(request.deploy, id);
  if (coming == nullptr || !is_portable(*coming) || is_portable(app) ||
      !compose::writes_to_directories(app)) {
    return false;
  }
  abort(operation, id + " was started after its files were copied; repeat the command");
  return true;
}

bool is_superseded(const Operation& earlier, const Request& later) {
  const auto is_deployed = [&](const std::string& id) {
    return app_with_id(earlier.request.deploy, id) != nullptr;
  };
  // If only some are started, the end of the pause starts the others.
  const bool starts_all = std::ranges::includes(later.start, earlier.request.start) &&
                          later.changes == earlier.request.changes;
  const auto is_taken_over = [&](const std::string& id) {
    return later.stop.contains(id) || (starts_all && later.start.contains(id)) ||
           app_with_id(later.deploy, id) != nullptr;
  };
  const auto undoes_it = [&](const Step& step) {
    return (step.kind == Kind::deploy && later.deploy.empty() &&
            (std::ranges::any_of(later.remove, is_deployed) ||
             std::ranges::any_of(later.stop, is_deployed))) ||
           is_overruled(step, later) ||
           (step.kind == Kind::pause && std::ranges::any_of(earlier.request.stop, is_taken_over)) ||
           (step.kind == Kind::remove_secret && later.secrets.contains(step.object) &&
            (!later.prunes || !later.deploy.empty())) ||
           std::ranges::any_of(later.deploy, [&](const Json& app) {
             return conflicts(earlier.request, step, app);
           });
  };
  return earlier.request.project == later.project && std::ranges::any_of(earlier.steps, undoes_it);
}

bool strands_paused_service(const Operation& earlier, const Request& later) {
  const auto is_handled = [&](const std::string& id) {
    const bool is_global = earlier.request.changes[id]["constraints"].is_array();
    return (later.stop.contains(id) && !is_global && !later.suspends) || later.start.contains(id) ||
           later.remove.contains(id) || app_with_id(later.deploy, id) != nullptr;
  };
  return std::ranges::contains(earlier.steps, Kind::pause, &Step::kind) &&
         is_superseded(earlier, later) && !std::ranges::all_of(earlier.request.start, is_handled);
}

}  // namespace synod::projects
