#include "orchestration/controllers/duties/backup_duty.h"

#include <fmt/format.h>

#include <algorithm>

#include "platform/access/cipher.h"
#include "platform/access/digest.h"
#include "platform/http/prometheus.h"
#include "platform/ports/entropy.h"

namespace synod::duties {
namespace {

constexpr std::int64_t day_s = 86'400;
constexpr std::int64_t usual_keep_s = 14 * day_s;
constexpr std::int64_t period_s_max = 36'500 * day_s;

// "rest:https://ann:secret@host/" without its user and password.
std::string without_login(std::string repository) {
  const std::size_t slashes = repository.find("://");
  const std::size_t at = repository.rfind('@');
  return at != std::string::npos && slashes < at ? repository.erase(slashes + 3, at - slashes - 2)
                                                 : repository;
}

BackupOutcome outcome_from(const json::Value& said) {
  BackupOutcome outcome{std::string(said["problem"].as_string())};
  for (const auto& [id, problem] : said["apps"].members()) {
    outcome.apps[id] = problem.as_string();
  }
  outcome.retention_problem = said["retention_problem"].as_string();
  for (const json::Value& id : said["resumed"].items()) {
    outcome.resumed.emplace(id.as_string());
  }
  outcome.repository_id = said["repository_id"].as_string();
  return outcome;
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
}

Status BackupDuty::set_repository(json::Value& stored, const json::Value& body) const {
  const std::string repository(body["repository"].as_string());
  if (repository.empty() || body["password"].as_string().empty()) {
    return Error{ErrorCode::invalid_argument, "this needs a repository and its password"};
  }
  if (!repository.starts_with('/') && repository.find(':') == std::string::npos) {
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
  const std::int64_t every_s = body["every_s"].as_int(stored["every_s"].as_int(day_s));
  const std::int64_t keep_s = body["keep_s"].as_int(stored["keep_s"].as_int(usual_keep_s));
  if (every_s < 60 || keep_s < 3600 || std::max(every_s, keep_s) > period_s_max) {
    return Error{ErrorCode::invalid_argument,
                 "the interval is at least a minute, the retention at least an hour, and both at "
                 "most 100 years"};
  }
  stored.set("every_s", every_s).set("keep_s", keep_s).set("paused", false);
  BackupSchedule schedule = schedule_from(stored);
  schedule.is_enabled = schedule.is_requested = true;
  schedule.is_running = false;
  schedule.failures = 0;
  const BackupView view = view_of(round);
  std::string why = view.nodes.empty() ? "no control plane node has reported yet; try again" : "";
  for (const auto& [host, node] : view.nodes) {
    if (!node.has_restic) {
      why += fmt::format("{}{} lacks restic (apt install restic)", why.empty() ? "" : "; ",
                         name_at(round, host));
    }
  }
  if (why.empty() && next_host(schedule, view).empty()) {
    why = "the first backup needs the first node's /etc/synod/joined.super on a control plane node";
  }
  if (!why.empty()) {
    return Error{ErrorCode::refused, "nothing was changed: " + why};
  }
  return with_schedule(std::move(stored), schedule);
}

BackupView BackupDuty::view_of(const nodes::NodeRound& round) const {
  const BackupSchedule schedule = schedule_from(record());
  BackupView view{lane().wall(), {}};
  for (const auto& [host, node] : round.stored.records.nodes) {
    const json::Value said = report_of(host);
    if (said.is_null() || !nodes::works(round.view, host)) {
      continue;
    }
    view.nodes[host] = {said["restic"].as_bool(), said["super"].as_bool(),
                        said["checks"].as_bool()};
    if (host == schedule.active_host() && said["run"].as_int() == schedule.order_number() &&
        said["outcome"].is_object()) {
      view.outcome = outcome_from(said["outcome"]);
    }
  }
  return view;
}

json::Value BackupDuty::advance(const nodes::NodeRound& round) {
  const BackupSchedule schedule = schedule_from(record());
  BackupView view = view_of(round);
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
  if (!record()["running"].as_bool() ||
      (to_check.empty() ? record()["host"] : to_check.front()).as_string() != host) {
    return json::Value::object({{"run", 0}});
  }
  const BackupSchedule schedule = schedule_from(record());
  const std::vector<std::string> skipped = skipped_apps(schedule);
  const auto secret = access::decrypted(
      key_, backups_name, access::from_base64url(record()["sealed"].as_string()).value_or(""));
  return json::parse(secret.value_or(""))
      .value_or({})
      .set("run", schedule.order_number())
      .set("check", !to_check.empty())
      .set("cycle", schedule.cycle_at.millis)
      .set("keep_s", record()["keep_s"])
      .set("create", !schedule.has_repository() && host == schedule.host)
      .set("skip", json::Value::Array(skipped.begin(), skipped.end()));
}

json::Value BackupDuty::document(const nodes::NodeRound& round, const access::Pass& pass) const {
  const BackupSchedule schedule = schedule_from(record());
  const auto row = [&](const BackupItem& item) {
    return json::Value::object(
        {{"last_backup_at_ms", item.saved_at == WallTime() ? json::Value() : item.saved_at.millis},
         {"problem", problem_of(schedule, item, lane().wall())}});
  };
  json::Value apps = json::Value::array();
  for (auto [id, app] : schedule.apps) {
    // It may quote the output of the app's command.
    if (!app.problem.empty() && !pass.may(access::Right::read, id)) {
      app.problem = "the reason needs read access";
    }
    if (pass.may(access::Right::see, id)) {
      apps.push(row(app).set("id", id));
    }
  }
  json::Value all = json::Value::object({{"enabled", schedule.is_enabled},
                                         {"every_s", record()["every_s"]},
                                         {"keep_s", record()["keep_s"]},
                                         {"apps", std::move(apps)}});
  if (pass.may(access::Right::read, "/")) {
    all.set("repository", record()["repository"])
        .set("cluster", row(schedule.cluster))
        .set("retention_problem", schedule.retention_problem)
        .set("node_problems", record()["node_problems"])
        .set("last_problem", schedule.cluster.problem)
        .set("runs", schedule.runs)
        .set("running_on", schedule.is_running ? name_at(round, schedule.active_host()) : "");
  }
  return all;
}

std::vector<operations::Summary> BackupDuty::summaries() const {
  if (!record()["running"].as_bool()) {
    return {};
  }
  return {{fmt::format("backup-{}", record()["runs"].as_int()), "backup", "the cluster", "/",
           "the schedule", "copying"}};
}

std::vector<BackupDuty::Warning> BackupDuty::warnings() const {
  if (record()["paused"].as_bool()) {
    return {{"backup", "scheduled backups are paused, because the cluster was restored",
             "once its volumes are restored: synod backups enable"}};
  }
  const BackupSchedule schedule = schedule_from(record());
  std::vector<std::string> texts;
  const auto check = [&](const std::string& what, const BackupItem& item) {
    if (const std::string problem = problem_of(schedule, item, lane().wall()); !problem.empty()) {
      texts.push_back(fmt::format("the backup of {} {}", what, problem));
    }
  };
  check("the cluster", schedule.cluster);
  for (const auto& [id, app] : schedule.apps) {
    check(id, app);
  }
  if (schedule.is_enabled && !schedule.retention_problem.empty()) {
    texts.push_back("old backups were not removed: " + schedule.retention_problem);
  }
  for (const auto& [host, problem] : schedule.node_problems) {
    if (schedule.is_enabled && problem != schedule.cluster.problem) {
      texts.push_back(fmt::format("the last backup on {} failed: {}", host, problem));
    }
  }
  if (texts.empty()) {
    return {};
  }
  return {
      {"backup",
       texts.front() + (texts.size() == 1 ? "" : fmt::format(" (and {} more)", texts.size() - 1)),
       "synod backups status"}};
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
    failing.add({{"app", id}}, problem_of(schedule, item, lane().wall()).empty() ? 0 : 1);
  }
  return out.take();
}

}  // namespace synod::duties
