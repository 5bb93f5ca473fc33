#include "cli/upgrade/namespace_limits.h"

#include <fmt/format.h>

#include "orchestration/rights/unconfirmed_root.h"
#include "orchestration/services/metronome/run_app.h"
#include "orchestration/services/spec/app_json.h"
#include "orchestration/services/spec/walls.h"
#include "platform/access/rights.h"

namespace synod::cli {

std::vector<DefaultChange> changes_for_limits(const json::Value& rights, const json::Value& apps,
                                              const json::Value& jobs) {
  std::vector<DefaultChange> changes;
  if (rights["state"].as_string() != "on") {
    return changes;
  }
  access::LimitsBook before;
  for (const json::Value& one : rights["limits"].items()) {
    const std::string place(one["place"].as_string());
    before.places[place] = access::limits_from(one).value_or(access::Limits());
    if (rights::has_unconfirmed_root(before.places[place])) {
      changes.push_back({fmt::format(
          "{0} will lose root=yes. From their next start its images run in a user namespace: "
          "volumes are handed over, and Compose services get a new writable layer. To keep its "
          "root: synod acl limit {0} root=yes userns=no",
          place)});
    }
  }
  const access::LimitsBook after = rights::without_unconfirmed_root(before);
  const auto check = [&](const std::string& name, const std::string& place,
                         const services::core::App& app) {
    const auto walls = access::walls_of(after, place);
    if (!walls || walls->user.empty()) {
      return;
    }
    if (const auto why = services::why_beyond(*walls, app)) {
      changes.push_back({fmt::format("{} will not start again: {}", name, *why)});
    } else if (walls != access::walls_of(before, place)) {
      if (const auto loss = services::why_user_changes(*walls, app)) {
        changes.push_back({fmt::format("{}: {}", name, *loss)});
      }
    }
  };
  for (const json::Value& app : apps.items()) {
    if (const auto read = services::app_from_json(app)) {
      const std::string id(app["id"].as_string());
      check(id, id, *read);
    }
  }
  for (const json::Value& job : jobs.items()) {
    const std::string id(job["id"].as_string());
    services::JobFaults faults;
    check("job " + id, access::place_of_job(id), services::app_of_run(job["run"], "job", &faults));
  }
  return changes;
}

}  // namespace synod::cli
