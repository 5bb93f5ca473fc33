// `synod explain`: why something runs, fails or waits, in the words of the leading master and of
// the scheduler of apps.
#include <fmt/format.h>

#include <algorithm>

#include "cli/apps/ensembles.h"
#include "cli/apps/explain.h"
#include "cli/apps/job.h"
#include "cli/apps/names.h"
#include "cli/client/job_client.h"
#include "cli/client/named.h"
#include "cli/client/routes_client.h"
#include "cli/client/without_quorum.h"
#include "platform/http/printable.h"
#include "server/calls/services_client.h"
#include "server/config/commands.h"
#include "server/config/escaped_output.h"
#include "server/config/flags.h"
#include "server/config/typed.h"
#include "server/session/cluster_view.h"
#include "server/session/session.h"

namespace synod::cli {
namespace {

using Json = json::Value;

}  // namespace

std::string reason_in_words(const Json& why, std::int64_t now_ms) {
  std::string text(why["text"].as_string());
  const std::string next(why["next"].as_string());
  if (!next.empty()) {
    text += "; " + next;
  }
  if (const std::int64_t at = why["next_at_ms"].as_int(); at > now_ms) {
    text += " in " + span_in_words(at - now_ms);
  }
  return text;
}

namespace {

// ", after 13 failures": in a row, of all instances that are not well again. As the page says it.
std::string after_failures(const Json& app) {
  const std::int64_t failures = app["failures"].as_int();
  return failures == 0 ? ""
                       : fmt::format(", after {} failure{}", failures, failures == 1 ? "" : "s");
}

// "Degraded (CrashLoop)"
std::string state_in_words(const Json& status) {
  return fmt::format("{} ({})", status["state"].as_string(), status["reason"].as_string());
}

std::string app_status_line(const Json& app, std::int64_t now_ms) {
  const Json& status = app["status"];
  const std::string counts = fmt::format("{}, {}/{} ready", state_in_words(status),
                                         status["ready"].as_int(), status["desired"].as_int());
  return fmt::format(" app      {}: {}{}: {}\n", app["name"].as_string(), counts,
                     after_failures(app), cause_of(app, now_ms));
}

}  // namespace

Json autoscale_decision(Session& session, const Target& target, const std::string& app) {
  http::Request request;
  request.target = "/synod/v1/autoscalers/" + app;
  const auto response = call_services(session, target, std::move(request));
  return response && response->status == 200 ? json::parse(response->body).value_or({}) : Json();
}

std::string cause_of(const Json& app, std::int64_t now_ms) {
  const Json& status = app["status"];
  const std::string_view reason = status["reason"].as_string();
  // For placement, `why` has the figures and what would help.
  const bool placement = reason == "Unschedulable" || reason == "WaitingForOffer";
  if (status.is_null() || (placement && !app["why"].is_null())) {
    return reason_in_words(app["why"], now_ms);
  }
  const std::string last(status["last_line"].as_string());
  return std::string(status["message"].as_string()) +
         (last.empty() ? "" : "; last log line: " + http::printable(last));
}

AppsHealth apps_health(Session& session, const Target& target, const ClusterView& view) {
  constexpr std::size_t apps_max = 5;
  if (!view.subscribed("synod-services")) {
    return {};
  }
  const auto services = ask_app_summaries(session, target);
  if (!services) {
    return services.error().code == ErrorCode::permission_denied
               ? AppsHealth()
               : AppsHealth{false, " apps     status unknown: " + services.error().message + "\n"};
  }
  std::vector<const Json*> listed;
  for (const Json& app : (*services)["apps"].items()) {
    if (const std::string_view state = app["status"]["state"].as_string();
        state != "Healthy" && state != "Stopped") {
      listed.push_back(&app);
    }
  }
  const auto progressing = std::stable_partition(listed.begin(), listed.end(), [](const Json* app) {
    return (*app)["status"]["state"].as_string() != "Progressing";
  });
  AppsHealth health{progressing == listed.begin(), "", all_ensembles(session, target)};
  health.lines = ensemble_lines(health.ensembles);
  for (std::size_t i = 0; i < std::min(listed.size(), apps_max); ++i) {
    health.lines += app_status_line(*listed[i], session.lane().wall().millis);
  }
  if (listed.size() > apps_max) {
    health.lines +=
        as_typed(fmt::format("          {} more: synod ps\n", listed.size() - apps_max));
  }
  health.jobs = job_problems(session, target);
  health.lines += job_problem_lines(health.jobs, session.lane().wall().millis);
  return health;
}

Json cluster_health(const ClusterView& view, const AppsHealth& apps) {
  Json health = view.json["health"];
  if (health["ok"].as_bool() && std::ranges::any_of(apps.ensembles.items(), needs_attention)) {
    health.set("ok", false).set("text", "Attention: not all ensembles are healthy");
  }
  if (health["ok"].as_bool() && !apps.ok) {
    health.set("ok", false).set("text", "Attention: not all apps are healthy");
  }
  return health;
}

namespace {

// What runs on agents that do not answer, and when it will start elsewhere.
std::string on_silent_agents(const Json& app, const ClusterView& view) {
  std::string text;
  const std::int64_t now_ms = view.json["now_at_ms"].as_int();
  for (const Json& agent : view.json["agents"].items()) {
    const std::string_view kind = agent["why"]["kind"].as_string();
    if (kind != "silent" && kind != "returning") {
      continue;
    }
    for (const Json& task : app["tasks"].items()) {
      if (task["agent_id"].as_string() != agent["id"].as_string() ||
          task["task_id"].as_string().empty()) {
        continue;
      }
      text += task["stays"].as_bool()
                  ? fmt::format(
                        " {} is on {}, which is unresponsive, and waits for it: its volumes are "
                        "there\n",
                        task["name"].as_string(), agent["name"].as_string())
                  : fmt::format(" {} is on {}: {}\n", task["name"].as_string(),
                                agent["name"].as_string(), reason_in_words(agent["why"], now_ms));
    }
  }
  return text;
}

// What is wrong with agents that run it, though it runs.
std::string on_warned_agents(const Json& app, const ClusterView& view) {
  std::string text;
  for (const Json& agent : view.json["agents"].items()) {
    const std::string warning(agent["warning"].as_string());
    const auto& tasks = app["tasks"].items();
    const bool has_some = std::any_of(tasks.begin(), tasks.end(), [&agent](const Json& task) {
      return task["agent_id"].as_string() == agent["id"].as_string();
    });
    text += warning.empty() || !has_some
                ? ""
                : fmt::format(" on {}: {}\n", agent["name"].as_string(), warning);
  }
  return text;
}

int explain_task(const Json& task, bool as_json) {
  if (as_json) {
    stdio::println("{}", json::to_pretty_string(task));
    return exit_success;
  }
  const auto text = [&task](const char* name) { return std::string(task[name].as_string()); };
  stdio::println(" {} of {} on {}: {}{}", text("id"), text("framework"), text("agent"),
                 text("state"), text("message").empty() ? "" : (", " + text("message")).c_str());
  if (const std::string met = progress_of(task); !met.empty() && met != text("message")) {
    stdio::println(" {}", met);
  }
  return exit_success;
}

// How all of it is, and what happened last.
int explain_cluster(Session& session, const Target& target, bool as_json) {
  const auto view = read_cluster_view(session, target);
  if (!view) {
    return fail("explain", view.error());
  }
  const AppsHealth apps = apps_health(session, target, *view);
  const Json health = cluster_health(*view, apps);
  if (as_json) {
    Json whole = Json::object({{"health", health}});
    whole.set("now_at_ms", view->json["now_at_ms"]).set("events", view->json["events"]);
    stdio::println("{}", json::to_pretty_string(whole));
    return exit_success;
  }
  stdio::print(" {}\n{}", std::string(health["text"].as_string()), apps.lines);
  for (const Json& event : view->json["events"].items()) {
    const std::int64_t ago = view->json["now_at_ms"].as_int() - event["at_ms"].as_int();
    stdio::println(" {:>8} ago  {}", span_in_words(ago), std::string(event["text"].as_string()));
  }
  return exit_success;
}

// Of the app, or of one of its instances; empty if all is as wanted.
std::string because_in_words(const Json& app, const std::string& instance) {
  const std::int64_t now_ms = app["now_at_ms"].as_int();
  if (instance.empty()) {
    return reason_in_words(app["why"], now_ms);
  }
  std::string text;
  for (const Json& task : app["tasks"].items()) {
    if (task["name"].as_string() == instance && !task["why"].is_null()) {
      text = reason_in_words(task["why"], now_ms);
    }
  }
  return text;
}

// What became of the app or, if it is named, of one of its instances.
void tell_notes(const Json& app, const std::string& instance) {
  for (const Json& note : app["notes"].items()) {
    const std::string task(note["task"].as_string());
    if (instance.empty() || instance == task) {
      const std::int64_t ago = app["now_at_ms"].as_int() - note["at_ms"].as_int();
      stdio::println(" {:>8} ago  {:<10} {}", span_in_words(ago), task,
                     std::string(note["text"].as_string()));
    }
  }
}

// The scheduler's status of the app, of its last deployment, and of failing health checks.
void tell_status(const Json& app) {
  const Json& status = app["status"];
  if (status.is_null()) {
    return;
  }
  std::string text = fmt::format(" status: {}: {}\n", state_in_words(status),
                                 cause_of(app, app["now_at_ms"].as_int()));
  if (const Json& last = app["last_deployment"];
      !last.is_null() && last["state"].as_string() != "succeeded") {
    const std::string_view message = last["message"].as_string();
    const bool repeats = message == status["message"].as_string();
    text += fmt::format(" deployment: {}{}{}\n", state_in_words(last), repeats ? "" : ": ",
                        repeats ? "" : message);
  }
  if (const Json& failed = app["last_deployment"]["reverts"]; !failed.is_null()) {
    text += fmt::format(" version {} was rolled back automatically ({}): {}\n",
                        failed["version"].as_int(), failed["reason"].as_string(),
                        failed["message"].as_string());
  }
  for (const Json& task : app["tasks"].items()) {
    if (const std::string_view probe = task["probe"].as_string(); !probe.empty()) {
      text += fmt::format(" {} (version {}) fails its health check: {}\n", task["name"].as_string(),
                          task["version"].as_int(), http::printable(probe));
    }
  }
  stdio::print("{}", text);
}

// How others reach it. Of schedulers that know no names nothing is said.
void tell_name(Session& session, const Target& target, const std::string& app) {
  const auto names = ask_names(session, target);
  for (const Json& one : names ? (*names)["apps"].items() : Json::Array()) {
    if (one["app"].as_string() == "/" + app && !one["ports"].items().empty()) {
      stdio::println(" {}", name_in_words(one));
      if (const std::string silent = who_does_not_listen(session, one); !silent.empty()) {
        stdio::println(" {}", silent);
      }
    }
  }
}

int explain_app(Session& session, const Target& target, const Named& named, bool as_json) {
  const auto app = find_app(session, target, named.app);
  if (!app) {
    return fail("explain", app.error(), "synod ps");
  }
  const Json scaling = autoscale_decision(session, target, named.app);
  if (as_json) {
    Json whole = *app;
    if (!scaling.is_null()) {
      whole.set("autoscale", scaling);
    }
    whole.set("waiting", why_waiting(session, target, *app));
    stdio::println("{}", json::to_pretty_string(whole));
    return exit_success;
  }
  const std::string instance = named.kind == Named::Kind::instance ? named.name : "";
  const auto wanted = (*app)["instances"].as_int();
  stdio::println(" {}: {} desired, {} running{}", named.app, wanted, (*app)["running"].as_int(),
                 after_failures(*app));
  tell_status(*app);
  if (!scaling.is_null()) {
    stdio::println(" autoscale: {}: {}", scaling["reason"].as_string(),
                   scaling["message"].as_string());
  }
  tell_notes(*app, instance);
  tell_name(session, target, named.app);
  for (const Json& warning : (*app)["warnings"].items()) {
    stdio::println(" warning: {}", std::string(warning.as_string()));
  }
  const std::string because = because_in_words(*app, instance);
  if (!because.empty()) {
    stdio::println(" because {}", because);
  } else if (const std::string why = why_waiting(session, target, *app); !why.empty()) {
    stdio::println(" waiting: {}", why);  // of a scheduler that gives no reasons yet
  } else if (wanted == 0 && !(*app)["global"].as_bool()) {
    const auto& versions = (*app)["versions"].items();
    const std::string by(versions.empty() ? "" : versions.front()["by"].as_string());
    stdio::println(" stopped{}: {}", by.empty() ? "" : (" by " + by).c_str(),
                   as_typed("synod start " + named.app));
  }
  const auto view = read_cluster_view(session, target);
  stdio::print("{}", view ? on_silent_agents(*app, *view).c_str() : "");
  stdio::print("{}", view ? on_warned_agents(*app, *view).c_str() : "");
  for (const Json& task : (*app)["tasks"].items()) {
    const std::string progress =
        view ? progress_of(task_of(*view, task["task_id"].as_string())) : "";
    if (!progress.empty()) {
      stdio::println(" {} {}", std::string(task["name"].as_string()), progress);
    }
  }
  return exit_success;
}

// "web.shop.synod" is the app "shop/web". Of a name that nobody has, what to do.
Result<std::string> without_zone(Session& session, const Target& target, const std::string& typed) {
  if (!typed.ends_with(".synod")) {
    return typed;
  }
  SYNOD_TRY_ASSIGN(const Json names, ask_names(session, target));
  const std::string app = app_of_name(names, typed);
  if (app.empty()) {
    return Error{ErrorCode::not_found,
                 typed +
                     " has no address: there is no app of that name. NAME.synod is the app "
                     "NAME, web.shop.synod the app shop/web"};
  }
  return app.substr(1);
}

int explain_named(Session& session, const Target& target, const std::string& name, bool as_json) {
  const auto of_app = without_zone(session, target, name);
  if (!of_app) {
    return fail("explain", of_app.error(), "synod names");
  }
  const std::string& typed = *of_app;
  const auto named = find_named(session, target, typed);
  if (!named || named->kind == Named::Kind::task) {
    if (const auto exit = explain_ensemble(session, target, typed, as_json)) {
      return *exit;
    }
  }
  // A namespace is also the beginning of its tasks' IDs.
  if (named ? named->name != plain_name(typed) : named.error().code != ErrorCode::unreachable) {
    if (const auto apps = apps_in_namespace(session, target, typed); !apps.empty()) {
      int exit = exit_success;
      for (const std::string& app : apps) {
        exit =
            std::max(exit, explain_app(session, target, {Named::Kind::app, app, app, ""}, as_json));
      }
      return exit;
    }
  }
  if (!named) {
    return fail("explain", named.error(), "synod ps");
  }
  if (named->kind == Named::Kind::job) {
    return show_job(session, target, named->name, as_json);
  }
  if (!named->app.empty()) {
    const int exit = explain_app(session, target, *named, as_json);
    const std::string hint =
        as_json || name == typed ? "" : why_not_found_here(session, target, name);
    stdio::print("{}", hint.empty() ? "" : (" " + hint + "\n").c_str());
    return exit;
  }
  // Tasks of other frameworks are no apps.
  const auto view = read_cluster_view(session, target);
  return view ? explain_task(task_of(*view, named->task_id), as_json)
              : fail("explain", view.error());
}

}  // namespace

int explain_main(const std::vector<std::string>& arguments) {
  TargetOptions options;
  std::vector<std::string> names;
  Flags flags("explain");
  add_target_flags(flags, &options);
  ExplainedRequest request;
  flags.text("method=METHOD", &request.method, "of the request for a URL");
  flags.list("header=NAME:VALUE", &request.headers, "of the request for a URL; may be repeated");
  flags.rest("NAME", &names,
             "an app (web), its name (web.synod), an instance (web.1), a namespace, a job, an "
             "ensemble, a task ID or a URL "
             "(default: the cluster)");
  if (const auto exit = flags.parse(arguments)) {
    return *exit;
  }
  if ((request.method != "GET" || !request.headers.empty()) &&
      std::ranges::none_of(names, names_url)) {
    return fail("explain", {ErrorCode::invalid_argument, "--method and --header need a URL"});
  }
  Session session;
  session.display_as(options.output);
  const auto target = find_target_of(session, options, names);
  if (!target) {
    return fail("explain", target.error());
  }
  const bool as_json = options.output == "json";
  if (!as_json) {
    if (const auto lost = tell_lost_quorum(session, *target, "explain")) {
      return *lost;
    }
  }
  if (names.empty()) {
    return explain_cluster(session, *target, as_json);
  }
  for (const std::string& name : names) {
    if (const int exit = names_url(name) ? explain_url(session, *target, name, request, as_json)
                                         : explain_named(session, *target, name, as_json);
        exit != exit_success) {
      return exit;
    }
  }
  return exit_success;
}

}  // namespace synod::cli
