#include "orchestration/controllers/duties/backup_duty.h"

#include <fmt/format.h>

#include <algorithm>
#include <cstdlib>

#include "orchestration/controllers/duties/backup_requests.h"
#include "orchestration/controllers/duties/backup_times.h"
#include "orchestration/controllers/duties/core/backup_jobs.h"
#include "platform/access/cipher.h"
#include "platform/access/digest.h"
#include "platform/http/prometheus.h"
#include "platform/ports/entropy.h"

namespace synod::duties {
namespace {

// "rest:https://ann:secret@host/" without its user and password.
std::string without_login(std::string repository) {
  const std::size_t slashes = repository.find("://");
  const std::size_t at = repository.rfind('@');
  return at != std::string::npos && slashes < at ? repository.erase(slashes + 3, at - slashes - 2)
                                                 : repository;
}

// Namespaces that the request does not name keep theirs.
Status set_backup_quotas(json::Value& stored, const json::Value& body) {
  json::Value merged = stored["quotas"];
  for (const auto& [place, bytes] : body["quotas"].members()) {
    if (place.rfind('/') != 0 || (!bytes.is_null() && bytes.as_int() <= 0)) {
      return Error{ErrorCode::invalid_argument,
                   "a quota is a size above 0, for a namespace such as /shop or for /"};
    }
    merged.set(place, bytes);
  }
  json::Value quotas = json::Value::object();
  for (const auto& [place, bytes] : merged.members()) {
    if (!bytes.is_null()) {
      quotas.append_member(place, bytes);
    }
  }
  stored.set("quotas", std::move(quotas));
  return {};
}

BackupOutcome outcome_from(const json::Value& said) {
  BackupOutcome outcome{std::string(said["problem"].as_string())};
  for (const auto& [id, problem] : said["apps"].members()) {
    outcome.apps[id] = problem.as_string();
  }
  for (const json::Value& id : said["resumed"].items()) {
    outcome.resumed.emplace(id.as_string());
  }
  outcome.changed = said["changed"].as_string();
  outcome.number = said["number"].as_int();
  outcome.has_result = said["lines"].is_array();
  outcome.waits = said["waits"].as_bool();
  outcome.repository_id = said["repository_id"].as_string();
  if (said["planned"].is_array()) {
    std::ranges::transform(said["planned"].items(), std::back_inserter(outcome.planned.emplace()),
                           job_from);
  }
  for (const auto& [path, what] : said["unprotected"].members()) {
    outcome.unprotected[path] = what.as_string();
  }
  return outcome;
}

std::string busy_host(const BackupSchedule& schedule) {
  const auto job = std::ranges::find_if(schedule.jobs, [](const auto& one) {
    return one.second.state == BackupJob::State::running && !one.second.is_requested();
  });
  return schedule.is_running || job == schedule.jobs.end() ? schedule.active_host()
                                                           : job->second.host;
}

// They are for those who see the whole cluster: the texts may quote the output of an app.
std::vector<master::Problem> backup_problems(const json::Value& record, WallTime now) {
  if (record["paused"].as_bool()) {
    return {{"BackupFailing",
             "scheduled backups are paused, because the cluster was restored. Once its volumes "
             "are restored: synod backups enable",
             "schedule", "/"}};
  }
  const BackupSchedule schedule = schedule_from(record);
  std::vector<master::Problem> all;
  const auto add = [&](const std::string& object, const std::string& what, const std::string& why,
                       const char* code = "BackupFailing") {
    if (schedule.is_enabled && !why.empty()) {
      all.push_back({code, what + " " + why, object, "/"});
    }
  };
  add("/", "the backup of the cluster", problem_of(schedule, schedule.cluster, now, ""));
  for (const auto& [id, app] : schedule.apps) {
    add(id, "the backup of " + id, problem_of(schedule, app, now, id));
  }
  add("retention", "old backups were not removed:", schedule.retention_problem);
  for (const auto& [host, problem] : schedule.node_problems) {
    add(host, "the last backup on " + host + " failed:",
        problem == schedule.cluster.problem ? "" : problem);
  }
  add("verification", "the backups were not verified:", schedule.verify_problem);
  for (const auto& [path, what] : schedule.unprotected) {
    add(path, path + " has data without a backup:", what, "BackupMissing");
  }
  return all;
}

}  // namespace

BackupDuty::BackupDuty(const master::ExtensionHost& host, const master::Options& options,
                       const nodes::Controller& nodes)
    : Duty(host, options, nodes, backups_name),
      key_(access::hmac_sha256(options.zk.digest, "backup repository")) {
  add_route("PUT",
            json::Value::object({{"repository", ""},
                                 {"password", ""},
                                 {"env", json::Value::object()},
                                 {"every_s", 0},
                                 {"cron", ""},
                                 {"time_zone", ""},
                                 {"verify_every_s", 0},
                                 {"quotas", json::Value::object()},
                                 {"keep_s", 0}}),
            std::bind_front(&BackupDuty::enable, this));
  add_route("POST", {}, [](json::Value stored, const auto&, const auto&) -> Result<json::Value> {
    if (!stored["enabled"].as_bool()) {
      return Error{ErrorCode::refused, "backups are not enabled: synod backups enable"};
    }
    return stored.set("requested", true);
  });
  add_route("DELETE", {}, [](json::Value stored, const auto&, const auto&) {
    return stored.set("format", 1).set("enabled", false).set("running", false).set("paused", false);
  });
  const json::Value request = json::Value::object({{"id", ""},
                                                   {"kind", ""},
                                                   {"paths", json::Value::array()},
                                                   {"time", ""},
                                                   {"backup", ""},
                                                   {"keep_replaced_s", 0},
                                                   {"yes", false},
                                                   {"lost", false}});
  add_route("POST", "/jobs", {access::Right::read, access::Where::behind}, request,
            [this](const access::Pass& pass) {
              return std::bind_front(&BackupDuty::request_job, this, pass);
            });
}

Result<json::Value> BackupDuty::request_job(const access::Pass& pass, const json::Value& stored,
                                            const json::Value& body,
                                            const nodes::NodeRound& round) const {
  BackupSchedule schedule = schedule_from(stored);
  SYNOD_TRY(add_requested_job(schedule, body, pass, lane().wall()));
  if (stored["sealed"].is_null() || schedule.is_untried) {
    return Error{ErrorCode::refused, "the cluster has no repository: synod backups enable"};
  }
  if (std::ranges::none_of(view_of(round).nodes,
                           [](const auto& one) { return one.second.has_restic; })) {
    return Error{ErrorCode::refused, "no control plane node with restic has reported; try again"};
  }
  return with_schedule(stored, schedule);
}

Status BackupDuty::set_repository(json::Value& stored, const json::Value& body) const {
  const std::string repository(body["repository"].as_string());
  if (repository.empty() || body["password"].as_string().empty()) {
    return Error{ErrorCode::invalid_argument, "this needs a repository and its password"};
  }
  if (!repository.starts_with('/') && !repository.contains(':')) {
    return Error{
        ErrorCode::invalid_argument,
        "the repository is an absolute path, or begins with s3:, sftp:, rest: or the like"};
  }
  if (!std::ranges::all_of(body["env"].members(), &json::Value::is_string,
                           &json::Value::Member::second)) {
    return Error{ErrorCode::invalid_argument, "the values of env must be strings"};
  }
  if (!stored["untried"].as_bool() && !stored["sealed"].is_null()) {
    stored.set("previous", json::Value(stored));
  }
  stored.set("untried", true).set("node_problems", {});
  if (stored["repository"].as_string() != without_login(repository)) {
    stored.set("repository", without_login(repository)).set("cluster", {}).set("apps", {});
  }
  access::Nonce nonce{};
  std::ranges::generate(nonce, [this] { return static_cast<char>(lane().entropy().next()); });
  const json::Value secret = json::Value::object(
      {{"repository", repository}, {"password", body["password"]}, {"env", body["env"]}});
  stored.set("sealed", access::to_base64url(
                           access::encrypted(key_, nonce, backups_name, json::to_string(secret))));
  return {};
}

// A field that is absent keeps its value. A run under way is cancelled, and a new one begins.
Result<json::Value> BackupDuty::enable(json::Value stored, const json::Value& body,
                                       const nodes::NodeRound& round) const {
  if (stored["sealed"].is_null() || !body["repository"].is_null() || !body["password"].is_null() ||
      !body["env"].is_null()) {
    SYNOD_TRY(set_repository(stored, body));
  }
  SYNOD_TRY(set_backup_times(stored, body, lane().wall()));
  SYNOD_TRY(set_backup_quotas(stored, body));
  stored.set("paused", false);
  BackupSchedule schedule = schedule_from(stored);
  schedule.is_enabled = schedule.is_requested = true;
  schedule.is_running = false;
  schedule.failures = 0;
  const BackupView view = view_of(round);
  cancel_jobs(schedule, view);
  std::string why = view.nodes.empty() ? "no control plane node has reported yet; try again" : "";
  for (const auto& [host, node] : view.nodes) {
    if (!node.has_restic) {
      why += fmt::format("{}{} lacks restic (apt install restic)", why.empty() ? "" : "; ",
                         name_at(round, host));
    }
  }
  if (!why.empty()) {
    return Error{ErrorCode::refused, "nothing was changed: " + why};
  }
  return with_schedule(std::move(stored), schedule);
}

BackupView BackupDuty::view_of(const nodes::NodeRound& round) const {
  const BackupSchedule schedule = schedule_from(record());
  BackupView view{lane().wall(), {}};
  view.lease = lease_;
  view.cron_at = next_cron_time(record(), schedule.cycle_at);
  for (const auto& [host, node] : round.stored.records.nodes) {
    const json::Value said = report_of(host);
    if (said.is_null() || !nodes::works(round.view, host)) {
      continue;
    }
    view.nodes[host] = {said["restic"].as_bool(), said["super"].as_bool(),
                        std::string(said["process"].as_string()),
                        std::string(said["hostname"].as_string())};
    for (const auto& [id, outcome] : said["jobs"].members()) {
      if (outcome.is_null()) {
        view.nodes[host].jobs.insert(std::strtoll(id.c_str(), nullptr, 10));
      }
    }
    if (host == schedule.active_host() && said["run"].as_int() == schedule.order_number() &&
        said["outcome"].is_object()) {
      view.outcome = outcome_from(said["outcome"]);
    }
  }
  return view;
}

void BackupDuty::observe_jobs(const BackupSchedule& schedule, BackupView* view) {
  std::map<std::string, Instant> heard_at;
  for (const auto& [id, job] : schedule.jobs) {
    if (job.state != BackupJob::State::running) {
      continue;
    }
    const json::Value said = report_of(job.host);
    const bool is_silent = said.is_null() && heard_at_.contains(job.host);
    heard_at[job.host] = is_silent ? heard_at_[job.host] : lane().now();
    view->silences[job.host] = lane().now() - heard_at[job.host];
    if (const json::Value& outcome = said["jobs"][std::to_string(id)]; outcome.is_object()) {
      view->job_outcomes[id] = outcome_from(outcome);
      results_[id] = outcome;
    }
  }
  heard_at_ = std::move(heard_at);
  std::erase_if(results_, [&](const auto& one) { return !schedule.jobs.contains(one.first); });
}

json::Value BackupDuty::advance(const nodes::NodeRound& round) {
  // Nodes of a large cluster ask for their orders less often.
  lease_ = std::max(BackupView().lease,
                    Duration::millis(60 * std::ssize(round.stored.records.machines)));
  const BackupSchedule schedule = schedule_from(record());
  BackupView view = view_of(round);
  observe_jobs(schedule, &view);
  if (!waits_since_ || view.nodes.contains(schedule.is_running ? schedule.active_host()
                                                               : next_host(schedule, view))) {
    waits_since_ = lane().now();
  }
  view.waited = lane().now() - *waits_since_;
  BackupSchedule next = advance_schedule(schedule, view);
  std::erase_if(next.node_problems, [&round](const auto& one) {
    return !round.stored.records.nodes.contains(one.first);
  });
  const json::Value& previous = record()["previous"];
  if (next.is_untried && next.failures > schedule.failures && !previous.is_null()) {
    return with_schedule(previous, resumed_schedule(schedule_from(previous), next));
  }
  return with_schedule(record(), next).set("previous", next.is_untried ? previous : json::Value());
}

json::Value BackupDuty::order_for(const std::string& host) const {
  const json::Value::Array& to_check = record()["to_check"].items();
  const bool has_run = record()["running"].as_bool() &&
                       (to_check.empty() ? record()["host"] : to_check.front()).as_string() == host;
  json::Value jobs = json::Value::array();
  for (const json::Value& job : record()["jobs"].items()) {
    if (job["host"].as_string() == host && job["state"].as_string() == "running") {
      jobs.push(job);
    }
  }
  if (!has_run && jobs.items().empty()) {
    return json::Value::object({{"run", 0}});
  }
  const BackupSchedule schedule = schedule_from(record());
  const std::vector<std::string> abandoned = abandoned_locks(schedule, lane().wall());
  const auto secret = access::decrypted(
      key_, backups_name, access::from_base64url(record()["sealed"].as_string()).value_or(""));
  return json::parse(secret.value_or(""))
      .value_or({})
      .set("run", has_run ? schedule.order_number() : 0)
      .set("plans", true)  // or a node of 0.8.0 saves the volumes itself
      .set("jobs", std::move(jobs))
      .set("lease_ms", lease_.millis())
      .set("abandoned", json::Value::Array(abandoned.begin(), abandoned.end()))
      .set("check", !to_check.empty())
      .set("cycle", schedule.cycle_at.millis)
      .set("keep_s", record()["keep_s"])
      .set("every_s", record()["every_s"])
      .set("quotas", record()["quotas"])
      .set("create", !schedule.has_repository() && host == schedule.host);
}

json::Value BackupDuty::requested_jobs(const BackupSchedule& schedule,
                                       const access::Pass& pass) const {
  json::Value rows = json::Value::array();
  for (const auto& [id, job] : schedule.jobs) {
    if (may_follow_job(job, pass)) {
      rows.push(json::Value::object(
          {{"id", json::parse(job.request).value_or({})["id"]},
           {"kind", name_of(job.kind)},
           {"state", name_of(job.state)},
           {"problem", job.problem},
           {"result", results_.contains(id) ? results_.at(id) : json::Value()}}));
    }
  }
  return rows;
}

json::Value BackupDuty::document(const nodes::NodeRound& round, const access::Pass& pass) const {
  const BackupSchedule schedule = schedule_from(record());
  const auto row = [&](const BackupItem& item, const std::string& id = "") {
    return json::Value::object(
        {{"last_backup_at_ms", item.saved_at == WallTime() ? json::Value() : item.saved_at.millis},
         {"problem", problem_of(schedule, item, lane().wall(), id)}});
  };
  json::Value apps = json::Value::array();
  for (auto [id, app] : schedule.apps) {
    // It may quote the output of the app's command.
    if (!pass.may(access::Right::read, app.is_joint ? "/" : id)) {
      app.changed.clear();
      app.problem =
          app.problem.empty() ? ""
          : app.is_joint
              ? "it is copied together with another namespace; an administrator can see the reason"
              : "the reason needs read access";
    }
    if (pass.may(access::Right::see, id)) {
      const BackupJob* job = find_job(schedule, BackupJob::Kind::backup, id);
      apps.push(row(app, id)
                    .set("id", id)
                    .set("changed", app.changed)
                    .set("job", job == nullptr ? "" : name_of(job->state)));
    }
  }
  json::Value unprotected = json::Value::object();
  for (const auto& [path, what] : schedule.unprotected) {
    if (pass.may(access::Right::read, path)) {
      unprotected.append_member(path, what);
    }
  }
  json::Value all = json::Value::object(
      {{"enabled", schedule.is_enabled},
       {"every_s", record()["every_s"]},
       {"keep_s", record()["keep_s"]},
       {"cron", record()["cron"].as_string()},
       {"time_zone", record()["time_zone"].as_string()},
       {"verify_every_s", record()["verify_every_s"].as_int()},
       {"verified_at_ms",
        schedule.verified_at == WallTime() ? json::Value() : schedule.verified_at.millis},
       {"unprotected", std::move(unprotected)},
       {"jobs", requested_jobs(schedule, pass)},
       {"apps", std::move(apps)}});
  if (pass.may(access::Right::read, "/")) {
    all.set("repository", record()["repository"])
        .set("quotas", record()["quotas"])
        .set("cluster", row(schedule.cluster))
        .set("retention_problem", schedule.retention_problem)
        .set("node_problems", record()["node_problems"])
        .set("last_problem", schedule.cluster.problem)
        .set("runs", schedule.runs)
        .set("finished_runs", finished_runs(schedule))
        .set("verify_problem", schedule.verify_problem)
        .set("running_on",
             finished_runs(schedule) == schedule.runs ? "" : name_at(round, busy_host(schedule)));
  }
  return all;
}

std::vector<operations::Summary> BackupDuty::summaries() const {
  const BackupSchedule schedule = schedule_from(record());
  std::vector<operations::Summary> all;
  if (schedule.is_running) {
    all.push_back({fmt::format("backup-{}", schedule.runs), "backup", "the cluster", "/",
                   "the schedule", "copying"});
  }
  for (const auto& [id, job] : schedule.jobs) {
    if (job.state == BackupJob::State::running ||
        (job.state == BackupJob::State::queued && job.is_requested())) {
      all.push_back({fmt::format("backup-job-{}", id),
                     job.kind == BackupJob::Kind::backup
                         ? "backup"
                         : std::string("backup ") + name_of(job.kind),
                     job.path == "/" ? "the repository" : job.path.substr(1), job.path,
                     job.is_requested() ? job.author : "the schedule", name_of(job.state)});
    }
  }
  return all;
}

// Each request for the status asks, and the record may be large.
std::vector<master::Problem> BackupDuty::problems() const {
  if (lane().now() >= problems_until_) {
    problems_until_ = lane().now() + Duration::seconds(1);
    problems_ = backup_problems(record(), lane().wall());
  }
  return problems_;
}

std::string BackupDuty::metrics() const {
  BackupSchedule schedule = schedule_from(record());
  if (!schedule.is_enabled) {
    return "";
  }
  schedule.apps["/"] = schedule.cluster;
  http::MetricsWriter out;
  auto saved = out.gauge("synod_scheduled_backup_timestamp_seconds",
                         "When the last backup in the repository began; / is the cluster.");
  for (const auto& [id, item] : schedule.apps) {
    saved.add({{"app", id}}, item.saved_at.millis / 1000);
  }
  auto failing = out.gauge("synod_scheduled_backup_failing", "1 if it has failed or is late.");
  for (const auto& [id, item] : schedule.apps) {
    failing.add({{"app", id}}, problem_of(schedule, item, lane().wall(), id).empty() ? 0 : 1);
  }
  return out.take();
}

}  // namespace synod::duties
