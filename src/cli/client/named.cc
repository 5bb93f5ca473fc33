#include "cli/client/named.h"

#include <algorithm>
#include <optional>

#include "cli/client/end_task.h"
#include "cli/client/job_client.h"
#include "orchestration/services/core/names.h"
#include "platform/base/nearest.h"
#include "server/calls/services_client.h"
#include "server/config/context_file.h"
#include "server/session/cluster_view.h"

namespace synod::cli {
namespace {

using Json = json::Value;

constexpr std::size_t suggested_max = 3;

// "web" of "web.1"; empty if it is no name of an instance.
std::string app_behind(const std::string& name) {
  const std::size_t dot = name.rfind('.');
  const bool counts = dot != std::string::npos && dot + 1 < name.size() &&
                      name.find_first_not_of("0123456789", dot + 1) == std::string::npos;
  return counts ? name.substr(0, dot) : "";
}

// Runs of jobs are apps that nobody names.
std::vector<std::string> names_in(const Known& known) {
  std::vector<std::string> names;
  for (const Json& app : known.apps.items()) {
    if (!app["name"].as_string().starts_with(services::core::run_prefix)) {
      names.emplace_back(app["name"].as_string());
    }
  }
  for (const Json& job : known.jobs.items()) {
    names.emplace_back(job["job"]["id"].as_string());
  }
  for (const Json& task : known.tasks.items()) {
    if (is_live(task) && task["framework"].as_string() != "synod-services") {
      names.emplace_back(task["name"].as_string());
    }
  }
  std::sort(names.begin(), names.end());
  names.erase(std::unique(names.begin(), names.end()), names.end());
  return names;
}

// The app of an instance that it has not, then those of another group, those that begin so, and
// what differs by a letter or two.
std::vector<std::string> nearest_of(const std::string& name, std::vector<std::string> names) {
  std::vector<std::string> found;
  const auto take = [&](const auto& fits) {
    for (auto it = names.begin(); it != names.end() && found.size() < suggested_max;) {
      if (fits(*it)) {
        found.push_back(std::move(*it));
        it = names.erase(it);
      } else {
        ++it;
      }
    }
  };
  const std::string last = services::core::last_of(name);
  take([&](const std::string& one) { return one == app_behind(name); });
  take([&](const std::string& one) { return services::core::last_of(one) == last; });
  take([&](const std::string& one) { return one.starts_with(name); });
  while (found.size() < suggested_max) {
    const auto next = nearest(name, names);
    if (!next) {
      break;
    }
    found.push_back(*next);
    std::erase(names, *next);
  }
  return found;
}

std::string suggestion(const std::string& name, const Known& known) {
  const std::vector<std::string> found = nearest_of(name, names_in(known));
  std::string text;
  for (std::size_t i = 0; i < found.size(); ++i) {
    text += (i == 0 ? "" : i + 1 == found.size() ? " or " : ", ") + found[i];
  }
  return text.empty() ? "" : "; did you mean " + text + "?";
}

// A beginning of an app's task has to tell more than its instance's name: "we" is no task.
bool begins_id(const Json& task, const std::string& typed) {
  const std::string_view id = task["id"].as_string();
  const std::string_view name = task["name"].as_string();
  return id.starts_with(typed) && (!id.starts_with(name) || typed.size() > name.size());
}

Named of_task(const Json& task, const Known& known) {
  const std::string id(task["id"].as_string());
  for (const Json& app : known.apps.items()) {
    for (const Json& instance : app["tasks"].items()) {
      if (instance["task_id"].as_string() == id) {
        return {Named::Kind::instance, std::string(instance["name"].as_string()),
                std::string(app["name"].as_string()), id};
      }
    }
  }
  return {Named::Kind::task, id, "", id};
}

// nullopt: none fits.
std::optional<Result<Named>> find_task_named(const Known& known, const std::string& name) {
  using Fits = bool (*)(const Json&, const std::string&);
  const Fits ways[] = {
      [](const Json& task, const std::string& typed) { return task["id"].as_string() == typed; },
      [](const Json& task, const std::string& typed) { return task["name"].as_string() == typed; },
      begins_id};
  for (const Fits fits : ways) {
    for (const bool live : {true, false}) {
      std::vector<const Json*> found;
      for (const Json& task : known.tasks.items()) {
        if (is_live(task) == live && fits(task, name)) {
          found.push_back(&task);
        }
      }
      if (live && found.size() > 1) {  // those that are being replaced are seldom meant
        std::vector<const Json*> running = found;
        std::erase_if(running, [](const Json* task) {
          return (*task)["state"].as_string() != "TASK_RUNNING";
        });
        found = running.empty() ? found : running;
      }
      if (live && found.size() > 1) {
        std::string ids;
        for (const Json* task : found) {
          ids += " " + std::string((*task)["id"].as_string());
        }
        return Error{ErrorCode::invalid_argument, "\"" + name + "\" is ambiguous:" + ids};
      }
      if (!found.empty()) {  // the last of several that are over
        Named named = of_task(**std::max_element(found.begin(), found.end(),
                                                 [](const Json* a, const Json* b) {
                                                   return (*a)["started_at_ms"].as_int() <
                                                          (*b)["started_at_ms"].as_int();
                                                 }),
                              known);
        named.is_by_prefix = fits == begins_id;
        return named;
      }
    }
  }
  return std::nullopt;
}

}  // namespace

std::string plain_name(const std::string& typed) {
  const std::size_t first = std::min(typed.find_first_not_of('/'), typed.size());
  const std::size_t last = typed.find_last_not_of('/');
  return first == typed.size() ? "" : typed.substr(first, last + 1 - first);
}

std::string in_namespace(const std::string& space, const std::string& typed) {
  const bool is_whole = typed.find_first_of("/:_") != std::string::npos ||
                        typed.ends_with(".synod") ||
                        (typed + ".").starts_with(job_id_of(space) + ".");
  return space.empty() || typed.empty() || is_whole ? typed : space + "/" + typed;
}

std::string default_namespace(const Target& target) {
  return target.is_of_context ? read_context().value_or(ClusterContext()).default_namespace : "";
}

Result<Target> find_target_of(Session& session, const TargetOptions& options,
                              std::span<std::string> names, std::size_t count) {
  SYNOD_TRY_ASSIGN(Target target, find_target(session, options));
  for (std::string& name : names.first(std::min(count, names.size()))) {
    name = in_namespace(default_namespace(target), name);
  }
  return target;
}

std::string job_id_of(const std::string& typed) {
  std::string id = plain_name(typed);
  std::replace(id.begin(), id.end(), '/', '.');
  return id;
}

Result<Named> find_named(const Known& known, const std::string& typed) {
  const std::string name = plain_name(typed);
  if (name.empty()) {
    return Error{ErrorCode::invalid_argument, "\"" + typed + "\" is not a valid name"};
  }
  for (const Json& app : known.apps.items()) {
    if (app["name"].as_string() == name) {
      return Named{Named::Kind::app, name, name, ""};
    }
  }
  for (const Json& job : known.jobs.items()) {
    if (job["job"]["id"].as_string() == job_id_of(name)) {
      return Named{Named::Kind::job, job_id_of(name), "", ""};
    }
  }
  // While an app changes, two may have the same name: the one that stays counts.
  const Json* instance = nullptr;
  std::string app_name;
  for (const Json& app : known.apps.items()) {
    for (const Json& one : app["tasks"].items()) {
      const bool fits = one["name"].as_string() == name || one["task_id"].as_string() == name;
      if (fits && (instance == nullptr || !one["old"].as_bool())) {
        instance = &one;
        app_name = app["name"].as_string();
      }
    }
  }
  if (instance != nullptr) {
    return Named{Named::Kind::instance, std::string((*instance)["name"].as_string()), app_name,
                 std::string((*instance)["task_id"].as_string())};
  }
  if (auto task = find_task_named(known, name)) {
    return std::move(*task);
  }
  return Error{ErrorCode::not_found,
               "there is no app, job or task \"" + typed + "\"" + suggestion(name, known)};
}

Result<Named> find_named(Session& session, const Target& target, const std::string& typed) {
  const std::string name = plain_name(typed);
  Known known;
  std::optional<Error> silent;  // of the scheduler
  // Most names are those of apps and their instances, of which others need not be read.
  for (const std::string& app : {name, app_behind(name)}) {
    const auto one = app.empty() ? Result<Json>(Json()) : ask_services(session, target, app);
    known.apps = one ? (*one)["apps"] : Json();
    auto found = find_named(known, typed);
    if (found) {
      return found;
    }
    if (!one) {
      silent = one.error();
      break;
    }
  }
  const auto all = silent ? Result<Json>(*silent) : ask_services(session, target, "");
  const auto jobs = all ? ask_jobs(session, target, "") : all;
  const auto view = read_cluster_view(session, target);
  known.apps = all ? (*all)["apps"] : Json();
  known.jobs = jobs ? (*jobs)["jobs"] : Json();
  known.tasks = view ? view->json["tasks"] : Json();
  auto found = find_named(known, typed);
  if (found || found.error().code != ErrorCode::not_found || (all && view)) {
    return found;
  }
  return view ? all.error() : view.error();  // nobody knows whether there is one
}

Error with_nearest(Session& session, const Target& target, const std::string& typed, Error error) {
  if (error.code == ErrorCode::not_found) {
    const auto apps = ask_services(session, target, "");
    const auto jobs = apps ? ask_jobs(session, target, "") : apps;
    const Known known{apps ? (*apps)["apps"] : Json(), jobs ? (*jobs)["jobs"] : Json(), Json()};
    error.message += find_named(known, typed) ? "" : suggestion(plain_name(typed), known);
  }
  return error;
}

Result<std::string, NoApp> name_of_app(Session& session, const Target& target,
                                       const std::string& command, const std::string& typed) {
  const auto named = find_named(session, target, typed);
  if (!named) {
    return NoApp{named.error(), "synod ps"};
  }
  const auto refused = [&](const std::string& why, const std::string& advice) {
    return NoApp{Error{ErrorCode::invalid_argument, why}, advice};
  };
  switch (named->kind) {
    case Named::Kind::app: return named->app;
    case Named::Kind::instance:
      return refused(named->name + " is one instance of " + named->app +
                         ", and this command applies to a whole app",
                     "synod " + command + " " + named->app);
    case Named::Kind::job:
      return refused(named->name + " is a job, and this command is for apps",
                     command == "stop" ? "synod job stop " + named->name
                     : command == "start" || command == "restart"
                         ? "synod job run " + named->name
                         : "synod job show " + named->name);
    case Named::Kind::task: break;
  }
  return refused(named->name + " is a task of another framework, not an app",
                 "synod explain " + named->name);
}

std::vector<std::string> apps_in_namespace(Session& session, const Target& target,
                                           const std::string& typed) {
  const std::string prefix = plain_name(typed) + "/";
  const Json all = ask_services(session, target, "").value_or({});
  std::vector<std::string> names;
  for (const Json& app : all["apps"].items()) {
    if (app["name"].as_string().starts_with(prefix) && !app["removed"].as_bool()) {
      names.emplace_back(app["name"].as_string());
    }
  }
  if (names.empty() || find_job(session, target, job_id_of(typed))) {
    return {};
  }
  http::Request request;
  request.target = "/synod/v1/ensembles";
  const auto response = call_services(session, target, std::move(request));
  if (!response) {
    return {};
  }
  const Json answer = json::parse(response->body).value_or({});
  for (const Json& ensemble : answer["ensembles"].items()) {
    std::erase_if(names, [&ensemble](const std::string& name) {
      return services::core::group_of(name) == ensemble["name"].as_string();
    });
  }
  return names;
}

Result<std::vector<std::string>, NoApp> names_of_apps(Session& session, const Target& target,
                                                      const std::string& command,
                                                      const std::string& typed) {
  const auto name = name_of_app(session, target, command, typed);
  if (name) {
    return std::vector{*name};
  }
  if (name.error().error.code != ErrorCode::unreachable) {
    if (auto names = apps_in_namespace(session, target, typed); !names.empty()) {
      return names;
    }
  }
  return name.error();
}

}  // namespace synod::cli
