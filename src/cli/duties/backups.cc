// `synod backups`: scheduled backups of the cluster and its volumes, in a restic repository.
#include <fmt/format.h>

#include <algorithm>
#include <cstdio>

#include "cli/client/json_summary.h"
#include "cli/client/named.h"
#include "cli/client/state_quotas.h"
#include "cli/client/waiting.h"
#include "cli/duties/backup_quota.h"
#include "cli/duties/duty_client.h"
#include "cli/duties/repository_restore.h"
#include "platform/base/text/strings.h"
#include "platform/ports/entropy.h"
#include "server/calls/rights_client.h"
#include "server/config/content.h"
#include "server/config/escaped_output.h"
#include "server/config/flags.h"
#include "server/session/cluster_view.h"

namespace synod::cli {
namespace {

struct BackupsFlags {
  RestoreChoice choice;
  std::string password_file;
  std::string env_file;
  std::map<std::string, std::string> periods;  // by field
  std::string quota;
  std::string cron;
  std::string time_zone;
  Duration limit;
};

// Without its quotes, and a comment after them. Any other value is the rest of its line.
std::string_view unquoted(std::string_view value) {
  const std::size_t end = value.starts_with('"') || value.starts_with('\'')
                              ? value.find(value[0], 1)
                              : std::string_view::npos;
  const std::string_view rest = text::trim(value.substr(end + 1));
  return end != std::string_view::npos && (rest.empty() || rest.starts_with('#'))
             ? value.substr(1, end - 1)
             : value;
}

// The rule at the end of the zone's file, so that the masters need no such files.
Result<std::string> time_zone_rule(const std::string& name) {
  const std::string file = read_content("/usr/share/zoneinfo/" + name).value_or("");
  if (!file.starts_with("TZif")) {
    return Error{ErrorCode::invalid_argument, "/usr/share/zoneinfo has no time zone " + name};
  }
  return std::string(text::fields(file, "\n").back());
}

Result<json::Value> read_env_file(const std::string& path) {
  json::Value env = json::Value::object();
  SYNOD_TRY_ASSIGN(const std::string lines, path.empty() ? std::string() : read_content(path));
  for (std::string_view line : text::split_trimmed(lines, '\n')) {
    for (const std::string_view ignored : {"\xef\xbb\xbf", "export "}) {
      line = text::trim(line.substr(line.starts_with(ignored) ? ignored.size() : 0));
    }
    if (line.empty() || line.starts_with('#')) {
      continue;
    }
    const std::size_t equals = line.find('=');
    if (equals == 0 || equals == std::string_view::npos || line.find(' ') < equals) {
      return Error{ErrorCode::invalid_argument, path + " must have lines of the form NAME=VALUE"};
    }
    env.set(line.substr(0, equals), unquoted(line.substr(equals + 1)));
  }
  return env;
}

// An empty object if no repository is named.
Result<json::Value> repository_access(const BackupsFlags& given, const std::string& repository) {
  if (repository.empty() && given.password_file.empty() && given.env_file.empty()) {
    return json::Value::object();
  }
  if (repository.empty() || given.password_file.empty()) {
    return Error{ErrorCode::invalid_argument, "this needs a REPOSITORY and its --password-file"};
  }
  SYNOD_TRY_ASSIGN(const std::string password, read_content(given.password_file));
  SYNOD_TRY_ASSIGN(json::Value env, read_env_file(given.env_file));
  return json::Value::object(
      {{"repository", repository}, {"password", text::trim(password)}, {"env", std::move(env)}});
}

// Fails if a backup has failed or is late.
Status show_schedule(const json::Value& schedule, WallTime now, const std::string& output) {
  std::vector<std::vector<std::string>> rows = {{"BACKUP OF", "LAST", "STATE"}};
  json::Value::Array items = schedule["apps"].items();
  if (json::Value cluster = schedule["cluster"]; !cluster.is_null()) {
    items.insert(items.begin(), cluster.set("id", "the cluster"));
  }
  std::string problems;
  std::string changes;
  for (const json::Value& item : items) {
    if (const std::string_view files = item["changed"].as_string(); !files.empty()) {
      changes +=
          fmt::format(" changed during the backup of {}, {}\n", item["id"].as_string(), files);
    }
    const json::Value& at = item["last_backup_at_ms"];
    const std::string_view problem = item["problem"].as_string();
    rows.push_back(
        {std::string(item["id"].as_string()),
         at.is_null() ? "never"
                      : age_in_words(std::max<std::int64_t>(now.millis - at.as_int(), 0)) + " ago",
         !problem.empty()                   ? "failing"
         : !item["job"].as_string().empty() ? std::string(item["job"].as_string())
         : at.is_null()                     ? "-"
                                            : "ok"});
    if (!problem.empty()) {
      problems += fmt::format("the backup of {} {}\n", item["id"].as_string(), problem);
    }
  }
  if (output == "json") {
    print_json(schedule);
  } else if (!schedule["enabled"].as_bool()) {
    stdio::println(" scheduled backups are not enabled");
  } else {
    const std::string_view cron = schedule["cron"].as_string();
    const std::string_view zone = schedule["time_zone"].as_string();
    stdio::println(" {}, kept for {}",
                   cron.empty()
                       ? "every " + age_in_words(schedule["every_s"].as_int() * 1000)
                       : fmt::format("at \"{}\" ({})", cron,
                                     zone.empty() ? "UTC" : zone.substr(0, zone.find(','))),
                   age_in_words(schedule["keep_s"].as_int() * 1000));
    for (const auto& [field, words] :
         {std::pair("repository", "to"),
          {"running_on", "running now on"},
          {"verify_problem", "warning: the backups were not verified:"},
          {"retention_problem", "warning: old backups were not removed:"}}) {
      if (!schedule[field].as_string().empty()) {
        stdio::println(" {} {}", words, schedule[field].as_string());
      }
    }
    for (const auto& [place, bytes] : schedule["quotas"].members()) {
      stdio::println(" quota of {}: {}", place == "/" ? "each namespace" : place,
                     state_size_in_words(bytes));
    }
    for (const auto& [host, problem] : schedule["node_problems"].members()) {
      stdio::println(" warning: the last backup on {} failed: {}", host, problem.as_string());
    }
    for (const auto& [path, what] : schedule["unprotected"].members()) {
      stdio::println(" warning: {} has data without a backup: {}", path, what.as_string());
    }
    if (const json::Value& at = schedule["verified_at_ms"];
        !at.is_null() && schedule["verify_problem"].as_string().empty()) {
      stdio::println(" read back {} ago",
                     age_in_words(std::max<std::int64_t>(now.millis - at.as_int(), 0)));
    }
    stdio::print("{}{}", table(rows), changes);
  }
  std::fflush(stdout);
  return problems.empty() ? Status() : Error{ErrorCode::io, std::string(text::trim(problems))};
}

// Until a run has ended that began after `schedule` was stored.
Result<json::Value> await_backup(Session& session, const Target& target, json::Value schedule,
                                 Duration limit) {
  const std::int64_t before = schedule["runs"].as_int();
  stdio::println(stderr, " making a backup; it continues if you interrupt this command");
  for (Waiting waiting(session, limit); schedule["finished_runs"].as_int() <= before;) {
    if (!waiting.goes_on() || !session.wait(Duration::millis(500))) {
      return Error{ErrorCode::timed_out, "the backup continues: synod backups status"};
    }
    const auto read = ask_duty(session, target, "GET", "backups");
    if (!read && read.error().code == ErrorCode::permission_denied) {
      return read.error();
    }
    schedule = read ? *read : schedule;
    if (!schedule["enabled"].as_bool()) {
      const std::string problem(schedule["last_problem"].as_string());
      return Error{ErrorCode::io, problem.empty() ? "backups were disabled meanwhile"
                                                  : "backups are not enabled: " + problem};
    }
  }
  return schedule;
}

// Of `list` or `verify`.
Status show_reading(const json::Value& result, const std::string& output) {
  const bool is_list = result["apps"].is_null();
  using Row = std::vector<std::string>;
  std::vector<Row> rows = {is_list ? Row{"BACKUP", "TIME", "OF", "INSTANCE", "SNAPSHOT"}
                                   : Row{"BACKUP OF", "STATE"}};
  for (const json::Value& one : result["snapshots"].items()) {
    const auto field = [&one](const char* name, const char* otherwise) {
      return std::string(one[name].as_string().empty() ? otherwise : one[name].as_string());
    };
    rows.push_back({field("backup", "-"), field("time", ""), field("app", "the cluster"),
                    field("instance", "-"), field("id", "").substr(0, 8)});
  }
  std::string problems;
  for (const auto& [path, problem] : result["apps"].members()) {
    rows.push_back(
        {path == "/" ? "the cluster" : path, problem.as_string().empty() ? "ok" : "unreadable"});
    if (!problem.as_string().empty()) {
      problems += fmt::format("\n  {}: {}", rows.back()[0], problem.as_string());
    }
  }
  output == "json" ? print_json(result)
                   : stdio::print("{}{}", table(rows),
                                  result["more"].as_bool() ? " for older ones, add --time\n" : "");
  std::fflush(stdout);
  return problems.empty() ? Status() : Error{ErrorCode::io, "cannot be read back:" + problems};
}

// A node reads the repository, and only as far as the caller's permissions go.
Status read_through_cluster(Session& session, const Target& target, const BackupsFlags& given,
                            const std::string& verb) {
  const RestoreChoice& choice = given.choice;
  const json::Value id = to_string(session.lane().entropy().uuid());
  json::Value paths = json::Value::array();
  for (const std::string& name : choice.apps) {
    paths.push("/" + name);
  }
  json::Value request = json::Value::object({{"id", id},
                                             {"kind", verb},
                                             {"paths", paths},
                                             {"time", choice.before},
                                             {"yes", choice.options.yes},
                                             {"lost", choice.options.lost}});
  if (verb == "restore") {
    request.set("keep_replaced_s", choice.options.keep.millis() / 1000);
  }
  if (!choice.backup.empty()) {
    request.set("backup", choice.backup);
  }
  SYNOD_TRY(ask_duty(session, target, "POST", "backups/jobs", request));
  if (verb == "verify" || choice.options.yes) {
    stdio::println(stderr, " a node reads the backups; it continues if you interrupt this command");
  }
  json::Value job;
  for (Waiting waiting(session, given.limit); job["state"].as_string() != "done";) {
    if (!waiting.goes_on() || !session.wait(Duration::millis(500))) {
      return Error{ErrorCode::timed_out, "it continues: synod status"};
    }
    const auto read = ask_duty(session, target, "GET", "backups");
    if (!read) {
      SYNOD_TRY(read.error().code == ErrorCode::permission_denied ? read.error() : Status());
      continue;
    }
    const json::Value::Array& jobs = (*read)["jobs"].items();
    const auto own = std::ranges::find(jobs, id, [](const json::Value& one) { return one["id"]; });
    if (own == jobs.end()) {
      return Error{ErrorCode::io, "its result is no longer known"};
    }
    job = *own;
  }
  for (const json::Value& line : job["result"]["lines"].items()) {
    print_restore_step(std::string(line.as_string()));
  }
  if (!job["problem"].as_string().empty()) {
    return Error{job["result"]["usage"].as_bool() ? ErrorCode::invalid_argument : ErrorCode::io,
                 std::string(job["problem"].as_string())};
  }
  return verb == "restore" ? Status()
         : job["result"].is_null()
             ? Error{ErrorCode::unreachable, "the leading master has changed; repeat the command"}
             : show_reading(job["result"], choice.target.output);
}

// With a password, the first word after the verb is the repository.
Status run_reading_verb(BackupsFlags given, const std::vector<std::string>& words) {
  const std::string& verb = words.front();
  const std::string first = words.size() > 1 ? words[1] : "";
  const bool is_direct = !given.password_file.empty() || !given.env_file.empty() ||
                         first.contains(':') ||
                         (verb != "list" && verb != "restore" && !first.empty());
  for (std::size_t i = is_direct ? 2 : 1; i < words.size(); ++i) {
    given.choice.apps.push_back(plain_name(words[i]));
  }
  RestoreChoice& choice = given.choice;
  SYNOD_TRY(check_choice(choice));
  Session session(LogLevel::error, machine::Others::nothing);
  SYNOD_TRY(prepare_restore(session, words.size() > 1 || !(choice.backup + choice.before).empty(),
                            &choice.options));
  if (is_direct && given.limit != Duration()) {
    return Error{ErrorCode::invalid_argument,
                 "--timeout does not apply to " + verb + " REPOSITORY"};
  }
  SYNOD_TRY_ASSIGN(json::Value access, repository_access(given, is_direct ? first : ""));
  SYNOD_TRY_ASSIGN(const Target target, verb == "restore" || !is_direct
                                            ? find_target(session, choice.target)
                                            : Target());
  if (!choice.options.undo.empty()) {
    return undo_restore(session, target, choice.options, given.limit);
  }
  SYNOD_TRY(verb == "restore" ? settle_scope(session, target, &choice) : Status());
  if (!is_direct) {
    return read_through_cluster(session, target, given, verb);
  }
  if (!first.contains(':')) {
    access.set("repository", absolute_path(first));
  }
  SYNOD_TRY_ASSIGN(const OpenRepository source,
                   open_repository(session, access, "/var/tmp", choice));
  if (verb == "list" || verb == "verify") {
    SYNOD_TRY_ASSIGN(const json::Value result, verb == "list" ? list_backups(source, choice)
                                                              : verify_backups(session, source));
    return show_reading(result, choice.target.output);
  }
  return verb == "restore"    ? restore_apps(session, target, source, choice, print_restore_step)
         : verb == "download" ? download_backup(session, source, choice.apps.front(), words.back())
                              : restore_cluster_from(session, source, choice);
}

Status run_backups_verb(const BackupsFlags& given, const std::vector<std::string>& words) {
  const std::string& verb = words.front();
  const std::map<std::string, std::string> methods = {
      {"enable", "PUT"}, {"now", "POST"}, {"disable", "DELETE"}, {"status", "GET"}};
  if (!methods.contains(verb)) {
    return run_reading_verb(given, words);
  }
  SYNOD_TRY_ASSIGN(json::Value body, repository_access(given, words.size() > 1 ? words[1] : ""));
  Session session(LogLevel::error, machine::Others::nothing);
  if (!given.quota.empty()) {
    SYNOD_TRY_ASSIGN(const json::Value quotas, parse_backup_quotas(given.quota));
    body.set("quotas", quotas);
  }
  if (!given.cron.empty()) {
    body.set("cron", given.cron);
  }
  if (!given.time_zone.empty()) {
    SYNOD_TRY_ASSIGN(const std::string rule, time_zone_rule(given.time_zone));
    body.set("time_zone", rule);
  }
  for (const auto& [field, text] : given.periods) {
    if (!text.empty()) {
      SYNOD_TRY_ASSIGN(const Duration period, parse_duration(text));
      body.set(field, period.millis() / 1000);
    }
  }
  SYNOD_TRY_ASSIGN(const Target target, find_target(session, given.choice.target));
  SYNOD_TRY_ASSIGN(json::Value schedule, ask_duty(session, target, methods.at(verb), "backups",
                                                  verb == "enable" ? body : json::Value()));
  if (verb == "enable" || verb == "now") {
    SYNOD_TRY_ASSIGN(schedule, await_backup(session, target, schedule, given.limit));
  }
  return show_schedule(schedule, session.lane().wall(), given.choice.target.output);
}

}  // namespace

int backups_main(const std::vector<std::string>& arguments) {
  BackupsFlags given;
  std::vector<std::string> words;
  Flags flags("backups");
  add_target_flags(flags, &given.choice.target);
  flags.rest("VERB", &words, "");
  const std::string readers = "list, restore, restore-cluster, download";
  std::map<std::string, std::string> verbs_of = {{"timeout", "enable, now, list, restore, verify"}};
  const auto text = [&](const std::string& flag, std::string* to, const std::string& verbs,
                        const char* help) {
    verbs_of[flag.substr(0, flag.find('='))] = verbs;
    flags.path(flag, to, verbs + ": " + help);
  };
  text("password-file=FILE", &given.password_file, "enable, verify, " + readers,
       "the repository's password");
  text("env-file=FILE", &given.env_file, "enable, verify, " + readers,
       "lines of NAME=VALUE for restic, such as AWS_ACCESS_KEY_ID");
  text("every=DURATION", &given.periods["every_s"], "enable", "the interval; at first 1d");
  text("cron=EXPRESSION", &given.cron, "enable", "in place of an interval, such as \"30 3 * * *\"");
  text("time-zone=ZONE", &given.time_zone, "enable",
       "of --cron, such as Europe/Berlin; at first UTC");
  text("verify-every=DURATION", &given.periods["verify_every_s"], "enable",
       "how often the newest backups are read back; at first 0s, never");
  text("keep=DURATION", &given.periods["keep_s"], "enable", "the retention; at first 14d");
  text("quota=SIZES", &given.quota, "enable",
       "limits each namespace's newest backups, such as 100GB,/shop=1TB; at first none");
  text("time=TIME", &given.choice.before, readers, "ignore later backups: 2026-11-22T21:05:00Z");
  text("backup=ID", &given.choice.backup, readers, "ignore the backups after this one of the list");
  text("ip=ADDRESS", &given.choice.ip, "restore-cluster",
       "this machine's address, if it has several");
  flags.toggle("yes", &given.choice.options.yes, "restore, restore-cluster: carry out the plan");
  add_restore_flags(flags, &given.choice.options);
  verbs_of["yes"] = "restore, restore-cluster";
  verbs_of["lost"] = verbs_of["all"] = verbs_of["undo"] = verbs_of["keep-replaced"] = "restore";
  verbs_of["master"] = verbs_of["zk"] = verbs_of["tls"] =
      "enable, now, disable, status, list, restore, verify";
  add_timeout_flag(flags, &given.limit);
  if (const auto exit = flags.parse(arguments)) {
    return *exit;
  }
  if (words.empty()) {
    words.emplace_back("status");
  }
  for (const auto& [flag, verbs] : verbs_of) {
    if (flags.given().contains(flag) &&
        !std::ranges::contains(text::fields(verbs, ", "), words[0])) {
      return fail("backups", {ErrorCode::invalid_argument,
                              fmt::format("--{} does not apply to {}", flag, words[0])});
    }
  }
  if (words[0].starts_with("restore") || words[0] == "download") {
    summarize_as(given.choice.target.output);
  }
  const Status done = run_backups_verb(given, words);
  return done ? exit_success : fail("backups", done.error());
}

}  // namespace synod::cli
