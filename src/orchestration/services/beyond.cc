#include "orchestration/services/beyond.h"

#include <set>

#include "orchestration/services/marathon/reach.h"
#include "orchestration/services/metronome/run_app.h"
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

// Without runs of jobs, which may end before access control is turned on.
std::set<std::string> namespaces_with_tasks(const core::Core& core) {
  std::set<std::string> all;
  for (const auto& [name, entry] : core.apps()) {
    if (core::is_shown(entry) && !entry.tasks_on.empty()) {
      all.insert(access::top_of(place_of(entry)));
    }
  }
  return all;
}

class LimitsPreview {
 public:
  LimitsPreview(const rights::Doors& doors, std::string user)
      : pass_({}, doors.book(), 0),
        is_first_(doors.book() != nullptr && !doors.book()->limits.has_former),
        user_(std::move(user)) {}

  void check(const std::string& place, const core::App& app) {
    auto walls = pass_.walls_once_on(place);
    if (!walls) {
      return;
    }
    if (walls->user.empty()) {
      walls->user = user_;
      walls->root = walls->root || access::is_root(user_);
    }
    if (const auto why = why_beyond(*walls, app)) {
      exceeded_.push(row(place, *why));
    }
    if (const auto why = is_first_ ? why_user_changes(*walls, app) : std::nullopt) {
      user_changes_.push(row(place, *why));
    }
  }

  // A namespace without tasks gets a new user, who cannot write the files of earlier runs.
  void check_idle_job(const std::string& place, const core::App& run) {
    const auto walls = pass_.walls_once_on(place);
    if (!walls || !walls->user.empty() || !run.container.empty()) {
      return;
    }
    const std::string& user = run.user.empty() ? user_ : run.user;
    user_changes_.push(row(place, "this job may get a new Unix user; if it needs the files of " +
                                      user + ": synod acl limit " + access::top_of(place) +
                                      " run_as=" + user));
  }

  json::Value result() const {
    return json::Value::object(
        {{"beyond", exceeded_}, {"user_changes", user_changes_}, {"user", user_}});
  }

 private:
  static json::Value row(const std::string& place, const std::string& why) {
    return json::Value::object({{"place", place}, {"why", why}});
  }

  // Outside audit mode the caller's own has no limits.
  const access::Pass pass_;
  // Until the first launch under access control, images have run as their own users.
  const bool is_first_;
  const std::string user_;
  json::Value exceeded_ = json::Value::array();
  // Apart, because these do start.
  json::Value user_changes_ = json::Value::array();
};

json::Value preview_limits(const core::Core& core, const jobs::Core& jobs, LimitsPreview preview) {
  for (const auto& [name, entry] : core.apps()) {
    if (core::is_shown(entry)) {
      preview.check(place_of(entry), entry.app);
    }
  }
  const std::set<std::string> active = namespaces_with_tasks(core);
  for (const auto& [id, record] : jobs.jobs()) {
    if (record.removed) {
      continue;
    }
    const std::string place = access::place_of_job(id);
    const core::App run = app_of_run(record.job, "job");
    preview.check(place, run);
    if (!active.contains(access::top_of(place))) {
      preview.check_idle_job(place, run);
    }
  }
  return preview.result().set("namespaces", namespaces_in_use(core, jobs));
}

}  // namespace

void serve_beyond(http::Router& router, const core::Core& core, const jobs::Core& jobs,
                  const rights::Doors& doors, const std::string& user) {
  router.add("GET", "/synod/v1/rights/beyond", {access::Right::own, access::Where::root},
             [&core, &jobs, &doors, user](const http::Request&, http::Responder responder) {
               responder.respond(http::json_response(
                   200, json::to_string(preview_limits(core, jobs, {doors, user}))));
             });
}

}  // namespace synod::services
