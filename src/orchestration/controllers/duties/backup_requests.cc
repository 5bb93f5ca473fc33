#include "orchestration/controllers/duties/backup_requests.h"

#include <algorithm>

#include "orchestration/controllers/duties/core/backup_jobs.h"

namespace synod::duties {
namespace {

constexpr std::size_t request_size_max = 2048;
constexpr std::size_t requests_per_user = 10;

access::Right right_for(BackupJob::Kind kind) {
  return kind == BackupJob::Kind::list      ? access::Right::read
         : kind == BackupJob::Kind::restore ? access::Right::change
                                            : access::Right::own;
}

// Without any, all that the caller may read.
Result<json::Value> requested_paths(const json::Value& body, BackupJob::Kind kind,
                                    const access::Pass& pass) {
  json::Value paths = body["paths"];
  if (paths.items().empty() && kind == BackupJob::Kind::list &&
      !pass.may_everywhere(access::Right::read)) {
    for (const std::string& place : pass.places_of_theirs()) {
      if (pass.may(access::Right::read, place)) {
        paths.push(place);
      }
    }
  }
  if (paths.items().empty()) {
    paths = json::Value::Array{"/"};
  }
  for (const json::Value& path : paths.items()) {
    if (!path.as_string().starts_with('/') ||
        (kind == BackupJob::Kind::verify && path.as_string() != "/")) {
      return Error{ErrorCode::invalid_argument, "paths begin with /, and verify takes none"};
    }
    if (const auto no = pass.judge(right_for(kind), path.as_string())) {
      return Error{ErrorCode::permission_denied, no->text};
    }
  }
  return paths;
}

// The oldest result of this user makes room.
Status make_room(BackupSchedule& schedule, const std::string& author) {
  const auto is_own = [&author](const auto& one) {
    return one.second.is_requested() && one.second.author == author;
  };
  if (static_cast<std::size_t>(std::ranges::count_if(schedule.jobs, is_own)) < requests_per_user) {
    return {};
  }
  const auto done = std::ranges::find_if(schedule.jobs, [&](const auto& one) {
    return is_own(one) && one.second.state == BackupJob::State::done;
  });
  if (done == schedule.jobs.end()) {
    return Error{ErrorCode::refused, "ten of your requests are waiting: synod status"};
  }
  schedule.jobs.erase(done);
  return {};
}

}  // namespace

Status add_requested_job(BackupSchedule& schedule, const json::Value& body,
                         const access::Pass& pass, WallTime now) {
  const std::string_view kind = body["kind"].as_string();
  if ((kind != "list" && kind != "restore" && kind != "verify") || body["id"].as_string().empty() ||
      json::to_string(body).size() > request_size_max) {
    return Error{ErrorCode::invalid_argument,
                 "a request has an id, the kind list, restore or verify, and at most 2 KiB"};
  }
  BackupJob job;
  job.kind = kind == "list"      ? BackupJob::Kind::list
             : kind == "restore" ? BackupJob::Kind::restore
                                 : BackupJob::Kind::verify;
  SYNOD_TRY_ASSIGN(const json::Value paths, requested_paths(body, job.kind, pass));
  job.path = paths.items().front().as_string();
  for (const json::Value& path : paths.items()) {
    if (kind == "restore" && access::top_of(path.as_string()) != access::top_of(job.path)) {
      if (!pass.may_everywhere(access::Right::own)) {
        return Error{ErrorCode::invalid_argument, "restore one namespace at a time"};
      }
      job.path = "/";  // apps of two namespaces may share a volume
    }
  }
  job.author = pass.who().name;
  job.limit = kind == "list" ? Duration::seconds(600) : job.limit;
  job.request = json::to_string(json::Value(body)
                                    .set("paths", paths)
                                    .set("restricted", !pass.may_everywhere(access::Right::own)));
  if (std::ranges::any_of(schedule.jobs,
                          [&job](const auto& one) { return one.second.request == job.request; })) {
    return {};
  }
  SYNOD_TRY(make_room(schedule, job.author));
  add_job(schedule, std::move(job), now);
  return {};
}

bool may_follow_job(const BackupJob& job, const access::Pass& pass) {
  const json::Value request = json::parse(job.request).value_or({});
  return job.is_requested() && job.author == pass.who().name &&
         std::ranges::all_of(request["paths"].items(), [&](const json::Value& path) {
           return pass.may(right_for(job.kind), path.as_string());
         });
}

}  // namespace synod::duties
