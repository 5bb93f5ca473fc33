#include "cli/apps/exited.h"

#include <fmt/format.h>

#include "cli/client/waiting.h"
#include "orchestration/services/view/instances.h"
#include "server/calls/services_client.h"
#include "server/config/commands.h"
#include "server/config/escaped_output.h"

namespace synod::cli {
namespace {

// A retry is no deployment, so the scheduler has no status of it.
int wait_for_start(Session& session, const Target& target, const ChangeOptions& options,
                   const std::string& name, const std::set<std::string>& instances) {
  Waiting waiting(session, options.limit);
  do {
    const auto app = find_app(session, target, name);
    const auto started = app ? services::view::have_started(*app, instances) : app.error();
    if (!started) {
      return fail(options.command, started.error(), "synod logs " + name);
    }
    if (*started) {
      stdio::println(options.as_json() ? stderr : stdout, " started {}",
                     fmt::join(instances, ", "));
      return exit_success;
    }
    if (const json::Value& status = (*app)["status"]; !options.as_json()) {
      waiting.tell(name, status["reason"].as_string(), std::string(status["message"].as_string()));
    }
  } while (waiting.goes_on());
  stdio::println(stderr, " {} is still starting: {}", name, waiting.how_it_ended());
  return waiting.exit_code();
}

}  // namespace

int start_exited(Session& session, const Target& target, const ChangeOptions& options,
                 const json::Value& app) {
  const std::string name(app["name"].as_string());
  // Unlike a retry, a restart waits for the app's dependencies.
  if (services::view::have_all_exited(app)) {
    return restart_app(session, target, options, name);
  }
  http::Request request;
  request.method = "DELETE";
  request.target = "/v2/queue/" + http::percent_encode(name) + "/delay?exited=true";
  const auto answer = call_services(session, target, std::move(request));
  if (!answer) {
    return fail(options.command, with_context(name, answer.error()));
  }
  if (answer->status != 204 && answer->status != 404) {
    return fail(options.command, {ErrorCode::internal, name + ": " + message_of(*answer)});
  }
  return wait_for_start(session, target, options, name, services::view::instances_down(app));
}

}  // namespace synod::cli
