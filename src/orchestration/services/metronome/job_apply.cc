// /synod/v1/plan/jobs, apply/jobs and prune/jobs. A file replaces its job as a whole.
#include <algorithm>
#include <set>

#include "orchestration/services/apply/prune.h"
#include "orchestration/services/explain/differences.h"
#include "orchestration/services/metronome/job_answers.h"
#include "orchestration/services/metronome/job_api.h"
#include "orchestration/services/metronome/job_limits.h"
#include "orchestration/services/metronome/schedule_rules.h"
#include "orchestration/services/spec/app_parts.h"

namespace synod::services {
namespace {

using Json = json::Value;

JobFaults as_job_faults(const Faults& faults) {
  JobFaults all;
  for (const Fault& fault : faults) {
    all.push_back({fault.path, fault.text});
  }
  return all;
}

jobs::Job applied_job(const Json& item, JobKeeper& keeper, JobFaults* faults) {
  jobs::Job job = job_of_user(
      item.is_object() ? without_member(item, apply_set_field) : item,
      [&keeper](const std::string& zone) { return keeper.timetable().wrong_with(zone); }, faults);
  if (const std::string error = faults->empty() ? jobs::definition_error(job) : "";
      !error.empty()) {
    faults->push_back({"/", error});
  }
  keep_pause(keeper.core().find(job.id), item, &job);
  return job;
}

Json compared_job(const jobs::Job& job) {
  Json schedules = Json::array();
  if (job.schedule) {
    schedules.push(schedule_to_json(*job.schedule, WallTime()));
  }
  return job_to_json(job).set("schedules", std::move(schedules));
}

Json planned_job(const jobs::Record* before, const jobs::Job& job) {
  Json fields = Json::array();
  const Json now = before == nullptr ? Json::object({{"id", job.id}}) : compared_job(before->job);
  for (const Difference& one : differences(now, compared_job(job))) {
    if (before != nullptr || !says_nothing(one.after)) {
      fields.push(Json::object({{"path", one.path}, {"before", one.before}, {"after", one.after}}));
    }
  }
  const char* action = before == nullptr ? "create" : fields.items().empty() ? "none" : "update";
  return Json::object(
      {{"name", job.id}, {"kind", "job"}, {"action", action}, {"fields", std::move(fields)}});
}

// In an order in which they can be removed: each after those that depend on it.
std::vector<std::string> jobs_to_prune(const jobs::Core& core, Pruning* pruning) {
  std::set<std::string> left;
  std::map<std::string, int> dependants;
  for (const auto& [id, record] : core.jobs()) {
    if (record.removed) {
      continue;
    }
    for (const std::string& parent : record.job.dependencies) {
      ++dependants[parent];
    }
    if (pruning->selects(access::place_of_job(id), record.apply_set)) {
      left.insert(id);
    }
  }
  std::vector<std::string> order;
  std::ranges::copy_if(left, std::back_inserter(order),
                       [&](const std::string& id) { return dependants[id] == 0; });
  for (std::size_t i = 0; i < order.size(); ++i) {
    left.erase(order[i]);
    pruning->report(access::place_of_job(order[i]), "delete");
    for (const std::string& parent : core.jobs().at(order[i]).job.dependencies) {
      if (--dependants[parent] == 0 && left.contains(parent)) {
        order.push_back(parent);
      }
    }
  }
  for (const std::string& id : left) {
    pruning->report(access::place_of_job(id), "keep", "another job depends on it", true);
  }
  return order;
}

}  // namespace

void JobApi::apply(const http::Request& request, http::Responder responder) {
  const auto item = job_answers::json_in(request, responder);
  if (!item) {
    return;
  }
  Faults of_set;
  std::string set = apply_set_of(*item, &of_set);
  JobFaults faults = as_job_faults(of_set);
  jobs::Job job = applied_job(*item, keeper_, &faults);
  if (!faults.empty()) {
    responder.respond(job_answers::faulty(faults));
    return;
  }
  const std::string id = job.id;
  if (!may_change(request.pass, id, responder)) {
    return;
  }
  const auto must = keeper_.core().find(id) == nullptr ? jobs::Must::be_new : jobs::Must::be_there;
  put(
      request, std::move(job), must, std::move(responder),
      [this, id](const jobs::Reply&) { return job_answers::said(200, with_schedules(id)); },
      std::move(set));
}

// A rejection has the `index` of its job.
void JobApi::plan(const http::Request& request, http::Responder responder) {
  const auto items = job_answers::json_in(request, responder);
  if (!items) {
    return;
  }
  if (!items->is_array()) {
    responder.respond(job_answers::faulty({{"/", "must be a list of jobs"}}));
    return;
  }
  const auto right =
      job_answers::is_set(request, "check") ? access::Right::change : access::Right::read;
  Json planned = Json::array();
  std::set<std::string> earlier;
  for (const Json& item : items->items()) {
    JobFaults faults;
    const jobs::Job job = applied_job(item, keeper_, &faults);
    auto no = faults.empty() ? why_not(request.pass, right, job, jobs::Must::be_new, "")
                             : job_answers::faulty(faults);
    for (const std::string& other : job.dependencies) {
      if (!no && !earlier.contains(other) && keeper_.core().find(other) == nullptr) {
        no = job_answers::faulty({{"/dependencies", "name the unknown job " + other}});
      }
    }
    if (no) {
      Json body = json::parse(no->body).value_or({});
      responder.respond(job_answers::said(
          no->status, body.set("index", static_cast<std::uint64_t>(planned.items().size()))));
      return;
    }
    earlier.insert(job.id);
    planned.push(planned_job(keeper_.core().find(job.id), job));
  }
  responder.respond(job_answers::said(200, Json::object({{"jobs", std::move(planned)}})));
}

void JobApi::prune(const http::Request& request, http::Responder responder) {
  const auto body = job_answers::json_in(request, responder);
  if (!body || turn_away(responder)) {
    return;
  }
  const bool is_dry_run = job_answers::is_set(request, "dry_run");
  Faults faults;
  Pruning pruning(*body, request.pass, is_dry_run, &faults);
  if (!faults.empty()) {
    responder.respond(job_answers::faulty(as_job_faults(faults)));
    return;
  }
  const std::vector<std::string> ids = jobs_to_prune(keeper_.core(), &pruning);
  const Success success = [told = pruning.answer()](const jobs::Reply&) {
    return job_answers::said(200, told);
  };
  if (is_dry_run || ids.empty()) {
    responder.respond(success({}));
    return;
  }
  // For the audit log.
  static_cast<void>(request.pass.judge(access::Right::change, access::place_of_job(ids.front())));
  // Records become durable in order, so the last one answers for all.
  const std::uint64_t last = keep(std::move(responder), Waiting{{}, success, ids.back(), ""});
  for (const std::string& id : ids) {
    keeper_.submit(jobs::Remove{lane_.wall(), id == ids.back() ? last : 0, id, true});
  }
}

}  // namespace synod::services
