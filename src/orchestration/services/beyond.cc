#include "orchestration/services/beyond.h"

#include <set>

#include "orchestration/services/marathon/reach.h"
#include "orchestration/services/spec/walls.h"
#include "platform/json/value.h"

namespace synod::services {
namespace {

json::Value namespaces_in_use(const core::Core& core, const jobs::Core& jobs) {
  std::set<std::string> all;
  for (const auto& [name, entry] : core.apps()) {
    all.insert(access::top_of(place_of(entry)));
  }
  for (const auto& [id, record] : jobs.jobs()) {
    all.insert(access::top_of(access::place_of_job(id)));
  }
  all.erase("/");
  return json::Value::Array(all.begin(), all.end());
}

}  // namespace

void serve_beyond(http::Router& router, const core::Core& core, const jobs::Core& jobs,
                  const rights::Doors& doors, const std::string& user) {
  router.add(
      "GET", "/synod/v1/rights/beyond", {access::Right::own, access::Where::root},
      [&core, &jobs, &doors, user](const http::Request&, http::Responder responder) {
        // Outside audit mode the caller's own has no limits.
        const access::Pass pass({}, doors.book(), 0);
        json::Value found = json::Value::array();
        // Apart, because `cluster secure` prevents them by itself.
        json::Value user_changes = json::Value::array();
        for (const auto& [name, entry] : core.apps()) {
          const std::string place = place_of(entry);
          auto walls = pass.walls_once_on(place);
          if (!walls || !core::is_shown(entry)) {
            continue;
          }
          if (walls->user.empty()) {
            walls->user = user;
            walls->root = walls->root || access::is_root(user);
          }
          if (const auto why = why_beyond(*walls, entry.app)) {
            found.push(json::Value::object({{"place", place}, {"why", *why}}));
          }
          // Until the first launch under access control, images have run as their own users.
          const bool is_first = !doors.book()->limits.has_former;
          if (const auto why = is_first ? why_user_changes(*walls, entry.app) : std::nullopt) {
            user_changes.push(json::Value::object({{"place", place}, {"why", *why}}));
          }
        }
        responder.respond(http::json_response(
            200,
            json::to_string(json::Value::object({{"beyond", std::move(found)},
                                                 {"user_changes", std::move(user_changes)},
                                                 {"user", user},
                                                 {"namespaces", namespaces_in_use(core, jobs)}}))));
      });
}

}  // namespace synod::services
