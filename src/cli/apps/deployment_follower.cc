// Displays the scheduler's status of a deployment (GET /synod/v1/deployments/ID).
#include <fmt/format.h>

#include <cstdio>
#include <map>

#include "cli/apps/change.h"
#include "cli/apps/explain.h"
#include "cli/client/waiting.h"
#include "platform/http/printable.h"
#include "server/calls/services_client.h"
#include "server/config/commands.h"
#include "server/config/escaped_output.h"
#include "server/config/typed.h"

namespace synod::cli {
namespace {

using Json = json::Value;

class DeploymentFollower {
 public:
  DeploymentFollower(Session& session, const Target& target, const ChangeOptions& options)
      : session_(session), target_(target), options_(options), waiting_(session, options.limit) {}

  std::optional<int> follow(const std::string& id) {
    Json last;
    do {
      auto deployment = read(id);
      if (options_.meanwhile) {
        options_.meanwhile();
      }
      if (deployment) {
        last = std::move(*deployment);
        if (const auto exit = show(last)) {
          return finish(last, *exit);
        }
      } else if (deployment.error().code == ErrorCode::not_found) {
        return std::nullopt;
      } else if (deployment.error().code == ErrorCode::permission_denied) {
        return fail(options_.command, deployment.error());
      } else if (!options_.as_json()) {
        waiting_.tell("deployment", "no scheduler", deployment.error().message);
      }
    } while (waiting_.goes_on());
    if (options_.meanwhile && session_.interrupted()) {
      return waiting_.exit_code();  // the caller decides whether it continues
    }
    const std::string_view app = last["app"].as_string();
    print(fmt::format("{} {}: {}; the deployment continues: {}", session_.interrupted() ? "\n" : "",
                      app.empty() ? id : app, waiting_.how_it_ended(),
                      as_typed(fmt::format("synod explain {}", app))));
    return finish(last, waiting_.exit_code());
  }

 private:
  Result<Json> read(const std::string& id) {
    http::Request request;
    request.target = "/synod/v1/deployments/" + http::percent_encode(id);
    SYNOD_TRY_ASSIGN(const http::Response response,
                     call_services(session_, target_, std::move(request)));
    if (response.status != 200) {
      return Error{response.status == 404 ? ErrorCode::not_found : ErrorCode::unreachable,
                   message_of(response)};
    }
    return json::parse(response.body);
  }

  // The exit code, once there is nothing more to wait for.
  std::optional<int> show(const Json& deployment) {
    const std::string_view state = deployment["state"].as_string();
    const std::string name(deployment["app"].as_string());
    const std::string_view message = deployment["message"].as_string();
    if (state == "failed" || state == "rolled_back") {
      show_failed(deployment);
      return exit_failed;
    }
    for (const Json& app : deployment["apps"].items()) {
      show_progress(app);
      // The scheduler keeps trying until the deadline. Only a rollback is worth waiting for,
      // and where failures are tolerated for a while, no longer than that.
      const bool awaits_rollback =
          app["auto_revert"].as_bool() && options_.failures_tolerated == Duration();
      if (state != "succeeded" && app["state"].as_string() != "succeeded" &&
          app.find("failure") != nullptr && !awaits_rollback && !app["retries"].as_bool() &&
          !is_tolerated(app)) {
        show_failure(app);
        show_advice(app);
        return exit_failed;
      }
    }
    if (state == "paused") {
      print(fmt::format(" {}: paused: {}; resume with: {}", name, message,
                        as_typed("synod promote " + name)));
      return exit_success;
    }
    if (state == "succeeded") {
      return show_succeeded(deployment);
    }
    show_wait(name, deployment["reason"].as_string(), std::string(message));
    return std::nullopt;
  }

  // Shows an app's first failure.
  bool is_tolerated(const Json& app) {
    if (options_.failures_tolerated == Duration()) {
      return false;
    }
    const auto [first, is_new] =
        failed_at_.emplace(std::string(app["name"].as_string()), waiting_.elapsed());
    if (is_new) {
      show_failure(app);
    }
    // After a crash loop the scheduler watches ready instances for longer than that.
    return app["updated"].as_int() >= app["desired"].as_int() ||
           waiting_.elapsed() - first->second < options_.failures_tolerated;
  }

  int show_succeeded(const Json& deployment) {
    int exit = exit_success;
    for (const Json& app : deployment["apps"].items()) {
      const std::string name(app["name"].as_string());
      // Applying an unchanged file succeeds at once, also between two crashes.
      if (options_.command == "apply" || options_.failures_tolerated != Duration()) {
        const auto now = find_app(session_, target_, name);
        if (now && (*now)["status"]["state"].as_string() == "Failed") {
          const Json& status = (*now)["status"];
          print(fmt::format(" {}: Failed ({}): {}", name, status["reason"].as_string(),
                            status["message"].as_string()));
          show_advice(app);
          exit = exit_failed;
          continue;
        }
      }
      print(fmt::format(" {}: done in {:.1f} s", name,
                        static_cast<double>(waiting_.elapsed().millis()) / 1000));
    }
    return exit;
  }

  void show_failed(const Json& deployment) const {
    const std::string name(deployment["app"].as_string());
    const std::string_view reason = deployment["reason"].as_string();
    const bool rolled_back = deployment["state"].as_string() == "rolled_back";
    print(fmt::format(" {}: deployment {} ({}): {}", name, rolled_back ? "rolled back" : "failed",
                      reason, deployment["message"].as_string()));
    if (reason == "Superseded" || reason == "Cancelled") {
      print(as_typed(" versions: synod history " + name));
      return;
    }
    for (const Json& app : deployment["apps"].items()) {
      if (app["name"].as_string() == name) {
        show_failure(app);
        if (!rolled_back) {
          show_advice(app);
        }
      }
    }
  }

  void show_failure(const Json& app) const {
    const Json& failure = app["failure"];
    if (failure.is_null()) {
      return;
    }
    const std::string_view name = app["name"].as_string();
    print(fmt::format(" {}: {} failed: {}", name, failure["instance"].as_string(),
                      failure["message"].as_string()));
    if (const std::string_view line = failure["last_line"].as_string(); !line.empty()) {
      print(fmt::format(" {}: last log line: {}", name, http::printable(line)));
    }
  }

  void show_advice(const Json& app) const {
    print(as_typed(
        fmt::format(" {1}why: synod explain {0}   logs: synod logs {0}   undo: synod rollback {0}",
                    app["name"].as_string(),
                    app["old"].as_int() > 0 ? "the old instances keep serving; " : "")));
  }

  void show_progress(const Json& app) {
    const std::string name(app["name"].as_string());
    // A new instance may yet fail to count, and a deployment succeeds once all have.
    const bool has_succeeded = app["state"].as_string() == "succeeded";
    const std::int64_t updated = app[has_succeeded ? "updated" : "counted"].as_int();
    if (!has_succeeded && updated >= app["desired"].as_int() && app["old"].as_int() == 0) {
      return;
    }
    const auto [shown, is_first] = updated_.try_emplace(name, updated);
    if (app["desired"].as_int() == 0 || app["runs_to_completion"].as_bool() ||
        (!is_first && shown->second == updated)) {
      return;
    }
    shown->second = updated;
    waiting_.moved();
    print(fmt::format(" {}: {}/{} ready on version {}", name, updated, app["desired"].as_int(),
                      app["version"].as_int()));
  }

  void show_wait(const std::string& name, std::string_view reason, std::string message) {
    // A failing check may go from "connection refused" to "503"; other messages count time.
    const std::string kind = reason == "HealthCheckFailing" ? message : std::string(reason);
    if (options_.as_json() || reason == "RollingUpdate" || !waiting_.is_due(kind)) {
      return;
    }
    if (const auto app = find_app(session_, target_, name);
        app && (*app)["status"]["reason"].as_string() == reason) {
      message = cause_of(*app, session_.lane().wall().millis);
    }
    if (reason == "CanaryNoTraffic") {
      message += ": " + as_typed("synod promote " + name);
    }
    waiting_.tell(name, kind, message);
  }

  void print(const std::string& line) const {
    if (!options_.as_json()) {
      stdio::println("{}", line);
      std::fflush(stdout);
    }
  }

  int finish(const Json& deployment, int exit) const {
    if (options_.as_json()) {
      stdio::println("{}", json::to_string(deployment));
    }
    return exit;
  }

  Session& session_;
  const Target& target_;
  const ChangeOptions& options_;
  Waiting waiting_;
  std::map<std::string, std::int64_t> updated_;  // by app, as last printed
  std::map<std::string, Duration> failed_at_;    // by app, first
};

}  // namespace

std::optional<int> follow_deployment(Session& session, const Target& target,
                                     const ChangeOptions& options, const std::string& id) {
  return DeploymentFollower(session, target, options).follow(id);
}

}  // namespace synod::cli
