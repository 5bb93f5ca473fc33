// `synod backups`: scheduled backups of the cluster and its volumes, in a restic repository.
#include <fmt/format.h>

#include <algorithm>
#include <cstdio>

#include "cli/client/json_summary.h"
#include "cli/client/named.h"
#include "cli/client/waiting.h"
#include "cli/duties/backups_restore.h"
#include "cli/duties/duty_client.h"
#include "platform/base/text/strings.h"
#include "server/calls/rights_client.h"
#include "server/config/content.h"
#include "server/config/flags.h"
#include "server/session/cluster_view.h"

namespace synod::cli {
namespace {

struct BackupsFlags {
  RestoreChoice choice;
  std::string password_file;
  std::string env_file;
  std::map<std::string, std::string> periods;  // by field
  Duration limit;
};

Result<json::Value> read_env_file(const std::string& path) {
  json::Value env = json::Value::object();
  SYNOD_TRY_ASSIGN(const std::string lines, path.empty() ? std::string() : read_content(path));
  for (const std::string_view line : text::split_trimmed(lines, '\n')) {
    if (line.empty() || line.starts_with('#')) {
      continue;
    }
    const std::size_t equals = line.find('=');
    if (equals == 0 || equals == std::string_view::npos || line.find(' ') < equals) {
      return Error{ErrorCode::invalid_argument, path + " must have lines of the form NAME=VALUE"};
    }
    env.set(line.substr(0, equals), line.substr(equals + 1));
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
  for (const json::Value& item : items) {
    const json::Value& at = item["last_backup_at_ms"];
    const std::string_view problem = item["problem"].as_string();
    rows.push_back(
        {std::string(item["id"].as_string()),
         at.is_null() ? "never"
                      : age_in_words(std::max<std::int64_t>(now.millis - at.as_int(), 0)) + " ago",
         !problem.empty() ? "failing"
         : at.is_null()   ? "-"
                          : "ok"});
    if (!problem.empty()) {
      problems += fmt::format("the backup of {} {}\n", item["id"].as_string(), problem);
    }
  }
  if (output == "json") {
    print_json(schedule);
  } else if (!schedule["enabled"].as_bool()) {
    std::puts(" scheduled backups are not enabled");
  } else {
    fmt::print(" every {}, kept for {}\n", age_in_words(schedule["every_s"].as_int() * 1000),
               age_in_words(schedule["keep_s"].as_int() * 1000));
    for (const auto& [field, words] :
         {std::pair("repository", "to"),
          {"running_on", "running now on"},
          {"retention_problem", "warning: old backups were not removed:"}}) {
      if (!schedule[field].as_string().empty()) {
        fmt::print(" {} {}\n", words, schedule[field].as_string());
      }
    }
    for (const auto& [host, problem] : schedule["node_problems"].members()) {
      fmt::print(" warning: the last backup on {} failed: {}\n", host, problem.as_string());
    }
    fmt::print("{}", table(rows));
  }
  std::fflush(stdout);
  return problems.empty() ? Status() : Error{ErrorCode::io, std::string(text::trim(problems))};
}

// Until a run has ended that began after `schedule` was stored.
Result<json::Value> await_backup(Session& session, const Target& target, json::Value schedule,
                                 Duration limit) {
  const std::int64_t before = schedule["runs"].as_int();
  std::fputs(" making a backup; it continues if you interrupt this command\n", stderr);
  for (Waiting waiting(session, limit);
       schedule["runs"].as_int() - (schedule["running_on"].as_string().empty() ? 0 : 1) <=
       before;) {
    if (!waiting.goes_on() || !session.wait(Duration::millis(500))) {
      return Error{ErrorCode::timed_out, "the backup continues: synod backups status"};
    }
    const auto read = ask_duty(session, target, "GET", "backups");
    if (!read.ok() && read.error().code == ErrorCode::permission_denied) {
      return read.error();
    }
    schedule = read.ok() ? *read : schedule;
    if (!schedule["enabled"].as_bool()) {
      const std::string problem(schedule["last_problem"].as_string());
      return Error{ErrorCode::io, problem.empty() ? "backups were disabled meanwhile"
                                                  : "backups are not enabled: " + problem};
    }
  }
  return schedule;
}

Status run_backups_verb(BackupsFlags given, const std::vector<std::string>& words) {
  const std::string& verb = words.front();
  SYNOD_TRY_ASSIGN(json::Value body, repository_access(given, words.size() > 1 ? words[1] : ""));
  Session session(LogLevel::error, machine::Others::nothing);
  if (verb == "list" || verb.starts_with("restore")) {
    if (words[1].find(':') == std::string::npos) {
      body.set("repository", absolute_path(words[1]));
    }
    for (std::size_t i = 2; i < words.size(); ++i) {
      given.choice.apps.push_back(plain_name(words[i]));
    }
    const auto work = verb == "list"      ? list_backups
                      : verb == "restore" ? restore_volumes_from
                                          : restore_cluster_from;
    return work(session, body, given.choice);
  }
  for (const auto& [field, text] : given.periods) {
    if (!text.empty()) {
      SYNOD_TRY_ASSIGN(const Duration period, parse_duration(text));
      body.set(field, period.millis() / 1000);
    }
  }
  const std::map<std::string, std::string> methods = {
      {"enable", "PUT"}, {"now", "POST"}, {"disable", "DELETE"}, {"status", "GET"}};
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
  const std::string readers = "list, restore, restore-cluster";
  std::map<std::string, std::string> verbs_of = {{"timeout", "enable, now"}};
  const auto text = [&](const std::string& flag, std::string* to, const std::string& verbs,
                        const char* help) {
    verbs_of[flag.substr(0, flag.find('='))] = verbs;
    flags.path(flag, to, verbs + ": " + help);
  };
  text("password-file=FILE", &given.password_file, "enable, " + readers,
       "the repository's password");
  text("env-file=FILE", &given.env_file, "enable, " + readers,
       "lines of NAME=VALUE for restic, such as AWS_ACCESS_KEY_ID");
  text("every=DURATION", &given.periods["every_s"], "enable", "the interval; at first 1d");
  text("keep=DURATION", &given.periods["keep_s"], "enable", "the retention; at first 14d");
  text("time=TIME", &given.choice.before, readers, "ignore later backups: 2026-11-22T21:05:00Z");
  text("ip=ADDRESS", &given.choice.ip, "restore-cluster",
       "this machine's address, if it has several");
  flags.toggle("yes", &given.choice.yes, "restore: replace the data that the named apps have");
  verbs_of["yes"] = "restore";
  verbs_of["master"] = verbs_of["zk"] = verbs_of["tls"] =
      "enable, now, disable, status, list, restore";
  add_timeout_flag(flags, &given.limit);
  if (const auto exit = flags.parse(arguments)) {
    return *exit;
  }
  if (words.empty()) {
    words.emplace_back("status");
  }
  for (const auto& [flag, verbs] : verbs_of) {
    if (flags.given().contains(flag) &&
        std::ranges::count(text::fields(verbs, ", "), words[0]) == 0) {
      return fail("backups", {ErrorCode::invalid_argument,
                              fmt::format("--{} does not apply to {}", flag, words[0])});
    }
  }
  if (words[0].starts_with("restore")) {
    summarize_as(given.choice.target.output);
  }
  const Status done = run_backups_verb(given, words);
  return done.ok() ? exit_success : fail("backups", done.error());
}

}  // namespace synod::cli
