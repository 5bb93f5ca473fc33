#include "orchestration/services/metronome/job_api.h"

#include <algorithm>

#include "orchestration/services/explain/idempotency.h"
#include "orchestration/services/metronome/job_answers.h"
#include "orchestration/services/metronome/job_json.h"
#include "orchestration/services/metronome/job_limits.h"
#include "orchestration/services/metronome/job_problem.h"
#include "orchestration/services/metronome/run_app.h"
#include "orchestration/services/metronome/run_overrides.h"
#include "orchestration/services/metronome/schedule_rules.h"
#include "orchestration/services/metronome/seen_job.h"
#include "orchestration/services/spec/app_json.h"
#include "orchestration/services/spec/walls.h"
#include "platform/access/area.h"
#include "platform/base/input_limits.h"

namespace synod::services {
namespace {

using Json = json::Value;
using job_answers::faulty;
using job_answers::json_in;
using job_answers::not_there;
using job_answers::refused;
using job_answers::said;

std::string matched(const http::Request& request, const std::string& name) {
  const auto it = request.params.find(name);
  return it == request.params.end() ? "" : it->second;
}

// embed=a&embed=b: the query as a map keeps one of them.
bool embeds(const http::Request& request, const std::string& what) {
  const std::size_t mark = request.target.find('?');
  std::string query = mark == std::string::npos ? "" : request.target.substr(mark + 1);
  while (!query.empty()) {
    const std::size_t end = std::min(query.find('&'), query.size());
    if (query.substr(0, end) == "embed=" + what) {
      return true;
    }
    query.erase(0, end + 1);
  }
  return false;
}

Json runs_under_way(const jobs::Record& record) {
  Json runs = Json::array();
  for (const jobs::Run& run : record.runs) {
    runs.push(run_to_json(run, record.job.id));
  }
  return runs;
}

// Where it is, or was.
const jobs::Run* find_run(const jobs::Record& record, const std::string& id) {
  for (const auto* runs : {&record.runs, &record.history.failed, &record.history.succeeded}) {
    for (const jobs::Run& run : *runs) {
      if (run.id == id) {
        return &run;
      }
    }
  }
  return nullptr;
}

}  // namespace

std::string JobApi::carried_run(const std::string& app) const {
  const std::string job = keeper_.job_of(app);
  return job.empty() ? ""
                     : "'/" + app + "' is a run of job " + job +
                           ", and ends with it (synod job stop " + job + ")";
}

void JobApi::serve(http::Router& router) {
  const auto on = [&](const char* method, const char* pattern, Work work) {
    const bool may_only_read = work == &JobApi::plan || work == &JobApi::prune;
    const access::Right right = method == std::string_view("GET") ? access::Right::see
                                : may_only_read                   ? access::Right::read
                                                                  : access::Right::change;
    const auto handler = operations::leader_route(leader_, std::bind_front(work, this));
    router.add(method, pattern, {right, access::Where::behind}, handler);
  };
  on("GET", "/v1/jobs", &JobApi::list_jobs);
  on("POST", "/v1/jobs", &JobApi::create_job);
  on("GET", "/v1/jobs/{job}", &JobApi::get_job);
  on("PUT", "/v1/jobs/{job}", &JobApi::change_job);
  on("DELETE", "/v1/jobs/{job}", &JobApi::delete_job);
  on("GET", "/v1/jobs/{job}/schedules", &JobApi::list_schedules);
  on("POST", "/v1/jobs/{job}/schedules", &JobApi::create_schedule);
  on("GET", "/v1/jobs/{job}/schedules/{schedule}", &JobApi::get_schedule);
  on("PUT", "/v1/jobs/{job}/schedules/{schedule}", &JobApi::change_schedule);
  on("DELETE", "/v1/jobs/{job}/schedules/{schedule}", &JobApi::delete_schedule);
  on("GET", "/v1/jobs/{job}/runs", &JobApi::list_runs);
  on("POST", "/v1/jobs/{job}/runs", &JobApi::start_run);
  // Commands use this method, because they repeat the request with an idempotency key.
  on("PUT", "/v1/jobs/{job}/runs", &JobApi::start_run);
  on("GET", "/v1/jobs/{job}/runs/{run}", &JobApi::get_run);
  on("POST", "/v1/jobs/{job}/runs/{run}/actions/stop", &JobApi::stop_run);
  on("GET", "/v1/queue", &JobApi::list_queue);
  on("POST", "/v0/scheduled-jobs", &JobApi::create_job);
  on("PUT", "/v0/scheduled-jobs/{job}", &JobApi::change_whole_job);
  on("GET", "/synod/v1/jobs", &JobApi::for_commands);
  on("POST", "/synod/v1/plan/jobs", &JobApi::plan);
  router.describe("POST", "/synod/v1/plan/jobs", http::read_only);
  on("PUT", "/synod/v1/apply/jobs", &JobApi::apply);
  on("POST", "/synod/v1/prune/jobs", &JobApi::prune);
  router.describe("POST", "/synod/v1/prune/jobs", [](const http::Request& request) {
    return http::Action{.changes = !job_answers::is_set(request, "dry_run")};
  });
}

// --- answers

void JobApi::on_store(const std::string& trouble) {
  trouble_ = trouble;
  if (trouble.empty()) {
    return;
  }
  for (auto& request : std::exchange(waiting_, {})) {
    http::Response later = refused(503, "Not stored yet, retrying: " + trouble);
    later.headers.set("Synod-Error-Code", "NotStoredYet");
    request.second.responder.respond(std::move(later));
  }
}

bool JobApi::turn_away(http::Responder& responder) const {
  if (!trouble_.empty()) {
    responder.respond(refused(503, "Nothing can be stored at the moment: " + trouble_));
  }
  return !trouble_.empty();
}

std::uint64_t JobApi::keep(http::Responder responder, Waiting waiting) {
  waiting.responder = std::move(responder);
  waiting_[++requests_] = std::move(waiting);
  return requests_;
}

void JobApi::on_reply(const jobs::Reply& reply) {
  const auto it = waiting_.find(reply.request);
  if (it == waiting_.end()) {
    return;
  }
  Waiting waiting = std::move(it->second);
  waiting_.erase(it);
  switch (reply.answer) {
    case jobs::Answer::done: waiting.responder.respond(waiting.success(reply)); return;
    case jobs::Answer::no_job: waiting.responder.respond(not_there(waiting.job, "Job")); return;
    case jobs::Answer::no_run: waiting.responder.respond(not_there(waiting.run, "Job Run")); return;
    case jobs::Answer::conflict: waiting.responder.respond(refused(409, reply.text)); return;
    case jobs::Answer::invalid: waiting.responder.respond(refused(422, reply.text)); return;
  }
}

// False, and answered, if they may not.
bool JobApi::may_change(const access::Pass& pass, const std::string& job,
                        http::Responder& responder) {
  const auto no = pass.judge(access::Right::change, access::place_of_job(job));
  if (no) {
    responder.respond(refused(403, no->text));
  }
  return !no;
}

const jobs::Record* JobApi::find(const http::Request& request, http::Responder& responder) const {
  const std::string id = matched(request, "job");
  const jobs::Record* record = keeper_.core().find(id);
  if (record == nullptr || !request.pass.may(access::Right::see, access::place_of_job(id))) {
    responder.respond(not_there(id, "Job"));
    return nullptr;
  }
  const bool only_reads = request.method == "GET" || request.method == "HEAD";
  return only_reads || may_change(request.pass, id, responder) ? record : nullptr;
}

const jobs::Record* JobApi::find_scheduled(const http::Request& request,
                                           http::Responder& responder) const {
  const jobs::Record* record = find(request, responder);
  const std::string id = matched(request, "schedule");
  if (record != nullptr && (!record->job.schedule || record->job.schedule->id != id)) {
    responder.respond(not_there(id, "Schedule"));
    return nullptr;
  }
  return record;
}

// --- jobs

Json JobApi::with_schedules(const std::string& id) const {
  const jobs::Record* record = keeper_.core().find(id);
  if (record == nullptr) {
    return Json::object({{"id", id}});
  }
  Json schedules = Json::array();
  if (record->job.schedule) {
    schedules.push(schedule_to_json(*record->job.schedule, keeper_.core().next_start(id)));
  }
  return job_to_json(record->job).set("schedules", schedules);
}

// Null if it has none (any more).
Json JobApi::schedule_of(const std::string& id) const {
  const Json schedules = with_schedules(id)["schedules"];
  return schedules.items().empty() ? Json() : schedules.items().front();
}

Json JobApi::embedding(const jobs::Record& record, const http::Request& request) const {
  Json job = embeds(request, "schedules") ? with_schedules(record.job.id) : job_to_json(record.job);
  if (embeds(request, "activeRuns")) {
    job.set("activeRuns", runs_under_way(record));
  }
  if (embeds(request, "history")) {
    job.set("history", history_to_json(record.history, true));
  }
  if (embeds(request, "historySummary")) {
    job.set("historySummary", history_to_json(record.history, false));
  }
  return job;
}

void JobApi::list_jobs(const http::Request& request, http::Responder responder) {
  const access::Area sees(request.pass, access::Right::see);
  Json jobs = Json::array();
  for (const auto& [id, record] : keeper_.core().jobs()) {
    if (!record.removed && sees.holds(access::place_of_job(id))) {
      jobs.push(job_for(request.pass, embedding(record, request)));
    }
  }
  responder.respond(said(200, jobs));
}

void JobApi::get_job(const http::Request& request, http::Responder responder) {
  if (const jobs::Record* record = find(request, responder)) {
    responder.respond(said(200, job_for(request.pass, embedding(*record, request))));
  }
}

std::optional<jobs::Job> JobApi::read(const http::Request& request, const std::string& id,
                                      http::Responder& responder) {
  auto json = json_in(request, responder);
  if (!json) {
    return std::nullopt;
  }
  if (!id.empty() && json->is_object()) {
    json->set("id", id);
  }
  JobFaults faults;
  jobs::Job job = job_of_user(
      *json, [this](const std::string& zone) { return keeper_.timetable().wrong_with(zone); },
      &faults);
  if (!faults.empty()) {
    responder.respond(faulty(faults));
    return std::nullopt;
  }
  if (job_answers::is_set(request, "keepPause")) {
    keep_pause(keeper_.core().find(job.id), *json, &job);
  }
  return job;
}

std::optional<http::Response> JobApi::why_not(const access::Pass& pass, access::Right right,
                                              const jobs::Job& job, jobs::Must must,
                                              const std::string& pause_reason) const {
  const std::string place = access::place_of_job(job.id);
  JobFaults faults;
  check_pause(job, pause_reason, &faults);
  const std::string no_secrets =
      why_no_secrets_ ? why_no_secrets_(app_of_run(job, "job"), place) : "";
  if (!no_secrets.empty()) {
    faults.push_back({"/run/secrets", no_secrets});
  }
  if (const std::string above = keeper_.why_not_priority(job); !above.empty()) {
    faults.push_back({"/run/priority", above});
  }
  if (!faults.empty()) {
    return faulty(faults);
  }
  if (const auto wrong = too_large(job)) {
    return refused(413, *wrong);
  }
  if (must == jobs::Must::be_there && !pass.may(access::Right::see, place)) {
    return not_there(job.id, "Job");
  }
  if (const auto no = pass.judge(right, place)) {
    return refused(403, no->text);
  }
  // To wait for another job tells whether it is there, and how it fares.
  const jobs::Record* before = keeper_.core().find(job.id);
  for (const std::string& other : job.dependencies) {
    const bool is_new =
        before == nullptr || !std::ranges::contains(before->job.dependencies, other);
    const auto no = pass.judge(access::Right::see, access::place_of_job(other));
    if (is_new && no) {
      return refused(403, no->text);
    }
  }
  if (job.schedule && (before == nullptr || !before->job.schedule ||
                       before->job.schedule->cron != job.schedule->cron)) {
    if (const std::string wrong = wrong_with_days(job.schedule->cron); !wrong.empty()) {
      return faulty({{"/schedules(0)/cron", wrong}});
    }
  }
  const bool runs_another = before == nullptr || before->job.run != job.run;
  const auto walls = runs_another ? pass.walls_at(place) : std::optional<access::Walls>();
  if (const auto beyond = walls ? why_beyond(*walls, app_of_run(job, "job")) : std::nullopt) {
    return refused(422, *beyond);
  }
  const std::string full = admit_ ? admit_(pass, job) : "";
  return full.empty() ? std::nullopt : std::optional(refused(422, full));
}

void JobApi::put(const http::Request& asked, jobs::Job job, jobs::Must must,
                 http::Responder responder, Success success, std::optional<std::string> apply_set) {
  if (turn_away(responder)) {
    return;
  }
  const auto because = asked.query.find("because");
  const std::string why = because == asked.query.end() ? "" : because->second;
  if (auto no = why_not(asked.pass, access::Right::change, job, must, why)) {
    responder.respond(std::move(*no));
    return;
  }
  const Success warned = [success = std::move(success),
                          warnings =
                              schedule_warnings(keeper_.core().find(job.id), job,
                                                apply_set.has_value())](const jobs::Reply& reply) {
    http::Response response = success(reply);
    for (const auto& [name, text] : warnings) {
      response.headers.add(name, text);
    }
    return response;
  };
  const std::uint64_t request = keep(std::move(responder), Waiting{{}, warned, job.id, ""});
  keeper_.submit(jobs::Put{lane_.wall(), request, std::move(job), must, author_of_(asked), why,
                           std::move(apply_set)});
}

void JobApi::create_job(const http::Request& request, http::Responder responder) {
  auto job = read(request, "", responder);
  if (job) {
    const std::string id = job->id;
    put(request, std::move(*job), jobs::Must::be_new, std::move(responder),
        [this, id](const jobs::Reply&) { return said(201, with_schedules(id)); });
  }
}

void JobApi::change_whole_job(const http::Request& request, http::Responder responder) {
  auto job = read(request, matched(request, "job"), responder);
  if (job) {
    const std::string id = job->id;
    // `synod job apply` may have taken it from another directory, so it leaves its set.
    put(
        request, std::move(*job), jobs::Must::be_there, std::move(responder),
        [this, id](const jobs::Reply&) { return said(200, with_schedules(id)); }, "");
  }
}

// As Metronome: its schedule stays as it is.
void JobApi::change_job(const http::Request& request, http::Responder responder) {
  const jobs::Record* record = find(request, responder);
  if (record == nullptr) {
    return;
  }
  const std::string id = record->job.id;
  auto job = read(request, id, responder);
  if (job) {
    job->schedule = record->job.schedule;
    put(request, std::move(*job), jobs::Must::be_there, std::move(responder),
        [this, id](const jobs::Reply&) { return said(200, with_schedules(id)); });
  }
}

void JobApi::delete_job(const http::Request& request, http::Responder responder) {
  const jobs::Record* record = find(request, responder);
  if (record == nullptr || turn_away(responder)) {
    return;
  }
  const auto stop = request.query.find("stopCurrentJobRuns");
  const bool stops = stop != request.query.end() && stop->second == "true";
  const std::string id = record->job.id;
  const Json job = with_schedules(id);
  const std::uint64_t kept =
      keep(std::move(responder),
           Waiting{{}, [job](const jobs::Reply&) { return said(200, job); }, id, ""});
  keeper_.submit(jobs::Remove{lane_.wall(), kept, id, stops});
}

// --- schedules

std::optional<jobs::Schedule> JobApi::read_schedule(const http::Request& request,
                                                    const std::string& id,
                                                    http::Responder& responder) {
  auto json = json_in(request, responder);
  if (!json) {
    return std::nullopt;
  }
  if (!id.empty() && json->is_object()) {
    json->set("id", id);
  }
  JobFaults faults;
  jobs::Schedule schedule = schedule_of_user(
      *json, [this](const std::string& zone) { return keeper_.timetable().wrong_with(zone); },
      &faults);
  if (!faults.empty()) {
    responder.respond(faulty(faults));
    return std::nullopt;
  }
  return schedule;
}

void JobApi::list_schedules(const http::Request& request, http::Responder responder) {
  if (const jobs::Record* record = find(request, responder)) {
    responder.respond(said(200, with_schedules(record->job.id)["schedules"]));
  }
}

void JobApi::get_schedule(const http::Request& request, http::Responder responder) {
  if (const jobs::Record* record = find_scheduled(request, responder)) {
    responder.respond(said(200, schedule_of(record->job.id)));
  }
}

void JobApi::create_schedule(const http::Request& request, http::Responder responder) {
  const jobs::Record* record = find(request, responder);
  if (record == nullptr) {
    return;
  }
  if (record->job.schedule) {
    responder.respond(refused(409, "Only one schedule supported at the moment"));
    return;
  }
  auto schedule = read_schedule(request, "", responder);
  if (schedule) {
    jobs::Job job = record->job;
    job.schedule = std::move(*schedule);
    const std::string id = job.id;
    put(request, std::move(job), jobs::Must::be_there, std::move(responder),
        [this, id](const auto&) { return said(201, schedule_of(id)); });
  }
}

void JobApi::change_schedule(const http::Request& request, http::Responder responder) {
  const jobs::Record* record = find_scheduled(request, responder);
  if (record == nullptr) {
    return;
  }
  auto schedule = read_schedule(request, record->job.schedule->id, responder);
  if (schedule) {
    jobs::Job job = record->job;
    job.schedule = std::move(*schedule);
    const std::string id = job.id;
    put(request, std::move(job), jobs::Must::be_there, std::move(responder),
        [this, id](const auto&) { return said(200, schedule_of(id)); });
  }
}

void JobApi::delete_schedule(const http::Request& request, http::Responder responder) {
  if (const jobs::Record* record = find_scheduled(request, responder)) {
    jobs::Job job = record->job;
    job.schedule.reset();
    put(request, std::move(job), jobs::Must::be_there, std::move(responder),
        [](const jobs::Reply&) { return http::text_response(200, ""); });
  }
}

// --- runs

void JobApi::list_runs(const http::Request& request, http::Responder responder) {
  if (const jobs::Record* record = find(request, responder)) {
    responder.respond(said(200, runs_under_way(*record)));
  }
}

void JobApi::start_run(const http::Request& request, http::Responder responder) {
  const jobs::Record* record = find(request, responder);
  if (record == nullptr || turn_away(responder)) {
    return;
  }
  const std::string id = record->job.id;
  const Json body = json::parse(request.body).value_or({});  // Metronome ignores it
  const Json* given = body.find("overrides");
  const std::string overrides = given == nullptr ? "" : json::to_string(*given);
  if (given != nullptr) {
    if (!has_room_for_overrides(*record, overrides)) {
      responder.respond(refused(413, limits::past(limits::job_size)));
      return;
    }
    JobFaults faults;
    check_overrides(record->job, *given, &faults);
    if (!faults.empty()) {
      responder.respond(faulty(faults));
      return;
    }
  }
  const Success success = [this, id, overridden = given != nullptr](const jobs::Reply& reply) {
    const jobs::Record* job = keeper_.core().find(id);
    const jobs::Run* run = job == nullptr ? nullptr : find_run(*job, reply.text);
    if (run == nullptr) {
      return not_there(reply.text, "Job Run");
    }
    Json started = run_to_json(*run, id);
    return said(201, overridden ? started.set("overridden", true) : started);
  };
  const std::uint64_t kept = keep(std::move(responder), Waiting{{}, success, id, ""});
  keeper_.submit(jobs::Start{lane_.wall(), kept, id, overrides, id_of_request(request)});
}

// As Metronome: one that is over is not found.
void JobApi::get_run(const http::Request& request, http::Responder responder) {
  const jobs::Record* record = find(request, responder);
  if (record == nullptr) {
    return;
  }
  const std::string id = matched(request, "run");
  const jobs::Run* run = find_run(*record, id);
  responder.respond(run == nullptr || run->finished_at != WallTime()
                        ? not_there(id, "Job Run")
                        : said(200, run_to_json(*run, record->job.id)));
}

void JobApi::stop_run(const http::Request& request, http::Responder responder) {
  const jobs::Record* record = find(request, responder);
  if (record == nullptr || turn_away(responder)) {
    return;
  }
  const std::string id = record->job.id;
  const std::string run_id = matched(request, "run");
  const Success success = [this, id, run_id](const jobs::Reply&) {
    const jobs::Record* job = keeper_.core().find(id);
    const jobs::Run* run = job == nullptr ? nullptr : find_run(*job, run_id);
    return run == nullptr ? not_there(run_id, "Job Run") : said(200, run_to_json(*run, id));
  };
  const std::uint64_t kept = keep(std::move(responder), Waiting{{}, success, id, run_id});
  keeper_.submit(jobs::Stop{lane_.wall(), kept, id, run_id});
}

// Runs whose tasks wait for room.
void JobApi::list_queue(const http::Request& request, http::Responder responder) {
  const access::Area sees(request.pass, access::Right::see);
  Json queue = Json::array();
  for (const auto& [id, record] : keeper_.core().jobs()) {
    Json runs = Json::array();
    for (const jobs::Run& run : record.runs) {
      if (run.tasks.empty()) {
        runs.push(Json::object({{"runId", run.id}}));
      }
    }
    if (!runs.items().empty() && sees.holds(access::place_of_job(id))) {
      queue.push(Json::object({{"jobId", id}, {"runs", runs}}));
    }
  }
  responder.respond(said(200, queue));
}

Json JobApi::for_commands(const jobs::Record& record) const {
  const WallTime next = keeper_.core().next_start(record.job.id);
  Json json = job_for_commands(record, next);
  const auto& schedule = record.job.schedule;
  if (schedule && schedule->enabled && next == WallTime()) {
    // It was accepted once: by another machine, or before its time zone was removed from this one.
    const std::string wrong = keeper_.timetable().wrong_with(schedule->timezone);
    json.set("no_start",
             wrong.empty() ? "its schedule has no future start time" : "its time zone " + wrong);
  }
  return json;
}

void JobApi::for_commands(const http::Request& request, http::Responder responder) {
  const access::Area sees(request.pass, access::Right::see);
  const auto only = request.query.find("job");
  const bool lists_all = !job_answers::is_set(request, "problems");
  Json jobs = Json::array();
  for (const auto& [id, record] : keeper_.core().jobs()) {
    if (!record.removed && (only == request.query.end() || only->second == id) &&
        (lists_all || !job_problem(record).is_null()) && sees.holds(access::place_of_job(id))) {
      Json job = for_commands(record);
      jobs.push(job.set("job", job_for(request.pass, job["job"])));
    }
  }
  responder.respond(said(200, Json::object({{"now_ms", lane_.wall().millis}, {"jobs", jobs}})));
}

json::Rows::Texts JobApi::rows() const {
  json::Rows::Texts rows;
  for (const auto& [id, record] : keeper_.core().jobs()) {
    if (!record.removed) {
      rows[id] = json::to_string(for_commands(record));
    }
  }
  return rows;
}

}  // namespace synod::services
