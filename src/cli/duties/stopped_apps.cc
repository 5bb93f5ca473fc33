#include "cli/duties/stopped_apps.h"

#include <fmt/format.h>

#include <algorithm>

#include "cli/client/waiting.h"
#include "cli/duties/stateful_apps.h"
#include "server/calls/services_client.h"

namespace synod::cli {
namespace {

constexpr Duration stop_wait_max = Duration::seconds(600);

}  // namespace

Status scale_app(Session& session, const Target& target, const std::string& name,
                 std::int64_t count) {
  http::Request request;
  request.method = "PUT";
  request.target = "/v2/apps/" + name + "?force=true";
  request.headers.set("content-type", "application/json");
  request.body = json::to_string(json::Value::object({{"instances", count}}));
  SYNOD_TRY_ASSIGN(const http::Response answer, call_services(session, target, std::move(request)));
  return answer.status == 200 ? Status() : Error{ErrorCode::io, message_of(answer)};
}

Status await_stopped(Session& session, const Target& target, const std::string& name) {
  Waiting waiting(session, stop_wait_max);
  do {
    SYNOD_TRY_ASSIGN(StoredData data, stored_data(session, target, {name}));
    if (std::ranges::none_of(data.owners[name].instances,
                             [](const auto& one) { return one.second.is_in_use; })) {
      return {};
    }
  } while (waiting.goes_on() && session.wait(Duration::millis(250)));
  return Error{ErrorCode::timed_out, name + " has not stopped"};
}

// The app scheduler checks this too, but only for the instances that still run when an operation
// begins. Those that share a volume are suspended later, when a refusal would leave half the
// work.
Status check_can_restart(Session& session, const Target& target,
                         const std::set<std::string>& names) {
  SYNOD_TRY_ASSIGN(StoredData data, stored_data(session, target, names));
  for (const BlockedInstance& one : data.blocked) {
    const auto stops_it = [&](const std::string& name) {
      return name == one.app || std::ranges::any_of(one.volumes, [&](const auto& volume) {
               return data.owners[name].written.contains(volume);
             });
    };
    if (one.is_running && std::ranges::any_of(names, stops_it)) {
      return Error{ErrorCode::busy,
                   fmt::format("{} is not stopped, because it could not start again: {}. To "
                               "accept that, stop it first",
                               one.app, one.why)};
    }
  }
  return {};
}

}  // namespace synod::cli
