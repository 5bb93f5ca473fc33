// `synod job`: work that ends, by schedule, after other jobs or on demand.
#include <fmt/format.h>

#include <algorithm>
#include <cstdio>

#include "cli/apps/documents.h"
#include "cli/apps/job.h"
#include "cli/apps/job_update.h"
#include "cli/apps/unreachable_tasks.h"
#include "cli/apps/validate.h"
#include "cli/client/job_client.h"
#include "cli/client/json_summary.h"
#include "cli/client/named.h"
#include "platform/http/message.h"
#include "server/config/commands.h"
#include "server/config/escaped_output.h"
#include "server/config/flags.h"
#include "server/config/typed.h"
#include "server/session/cluster_view.h"

namespace synod::cli {
namespace {

using Json = json::Value;

constexpr Duration run_poll_interval = Duration::millis(100);

struct JobFlags {
  TargetOptions target;
  std::vector<std::string> words;    // VERB NAME...
  std::vector<std::string> command;  // after --
  std::vector<std::string> files;    // apply: by -f
  std::string cron;
  std::string timezone = "UTC";
  std::vector<std::string> after;
  bool no_overlap = false;
  bool retry = false;
  std::int64_t max_attempts = 0;
  Duration run_timeout;
  Duration stop_after;
  std::string cpus = "0.1";
  std::string mem = "128";
  std::vector<std::string> env;
  std::string image;
  bool detach = false;
  bool stop = false;
  std::set<std::string> given;  // the names of the flags that were typed
};

std::string path_of(const std::string& job) { return "/v1/jobs/" + http::percent_encode(job); }

std::string text_in(const Json& json, const char* name) {
  return std::string(json[name].as_string());
}

// "in 3 h", "4 min ago"; "-" for what is not.
std::string from_now(std::int64_t at_ms, std::int64_t now_ms) {
  if (at_ms == 0) {
    return "-";
  }
  return at_ms > now_ms ? "in " + age_in_words(at_ms - now_ms)
                        : age_in_words(now_ms - at_ms) + " ago";
}

std::string state_of(const Json& run) {
  if (run.is_null()) {
    return "-";
  }
  if (run["finished_ms"].as_int() != 0) {
    return run["succeeded"].as_bool() ? "succeeded" : "failed";
  }
  return run["started"].as_bool() ? "running" : "waiting";
}

std::string when_of(const Json& job) {
  const auto& schedules = job["job"]["schedules"].items();
  if (!schedules.empty()) {
    const Json& schedule = schedules.front();
    return text_in(schedule, "cron") + " " + text_in(schedule, "timezone") +
           (schedule["enabled"].as_bool() ? "" : " (disabled)");
  }
  std::string text;
  for (const Json& dependency : job["job"]["dependencies"].items()) {
    text += (text.empty() ? "after " : ", ") + text_in(dependency, "id");
  }
  return text.empty() ? "on demand" : text;
}

class JobCommand {
 public:
  JobCommand(Session& session, const JobFlags& flags, const Target& target)
      : session_(session),
        flags_(flags),
        target_(target),
        name_(flags.words.size() < 2 ? "" : job_id_of(flags.words[1])) {}

  // One for each verb.
  int list();
  int show();
  int history();
  int start();
  int stop();
  int remove();
  int apply();
  int pause_or_resume();

 private:
  int told(const Error& error) const {
    const bool wrong = error.code == ErrorCode::invalid_argument;
    return fail("job", with_nearest(session_, target_, name_, error),
                wrong ? "synod job --help" : "synod job ls");
  }
  const std::string& name() const { return name_; }
  bool json() const { return flags_.target.output == "json"; }
  Result<Json> whole_job() const;
  // Made, or changed, with its schedule.
  Status put(const std::string& id, const Json& job);
  Status define(const Json& typed);
  bool has_active_runs(const std::string& id) const {
    const auto job = find_job(session_, target_, id);
    return job && !(*job)["runs"].items().empty();
  }
  int wait_for(const std::string& id);
  int exit_code_of_run(const Json& run);

  Session& session_;
  const JobFlags& flags_;
  const Target& target_;
  const std::string name_;
};

int JobCommand::list() {
  const auto all = ask_jobs(session_, target_, "");
  if (!all) {
    return told(all.error());
  }
  if (json()) {
    stdio::println("{}", json::to_pretty_string(*all));
    return exit_success;
  }
  const std::int64_t now = (*all)["now_ms"].as_int();
  std::vector<std::vector<std::string>> rows = {
      {"JOB", "WHEN", "NEXT", "LAST", "STATE", "SUCCEEDED", "FAILED"}};
  for (const Json& job : (*all)["jobs"].items()) {
    const Json& last = newest_run(job);
    rows.push_back({text_in(job["job"], "id"), when_of(job), from_now(job["next_ms"].as_int(), now),
                    from_now(last["created_ms"].as_int(), now), state_of(last),
                    std::to_string(job["successes"].as_int()),
                    std::to_string(job["failures"].as_int())});
  }
  stdio::print("{}", table(rows));
  return exit_success;
}

int JobCommand::show() {
  const auto job = find_job(session_, target_, name());
  if (!job) {
    return told(job.error());
  }
  if (json()) {
    stdio::println("{}", json::to_pretty_string(*job));
    return exit_success;
  }
  const std::int64_t now = session_.lane().wall().millis;
  const Json& run = (*job)["job"]["run"];
  std::string command = text_in(run, "cmd");
  for (const Json& word : run["args"].items()) {
    command += (command.empty() ? "" : " ") + std::string(word.as_string());
  }
  const Json& last = newest_run(*job);
  stdio::println(" {}: {}   next {}", name(), when_of(*job),
                 from_now((*job)["next_ms"].as_int(), now));
  if (const std::string why = text_in(*job, "no_start"); !why.empty()) {
    stdio::println(" no start: {}", why);
  }
  if (const Json& pause = (*job)["pause"]; pause["since_ms"].as_int() != 0) {
    const std::string why = text_in(pause, "why");
    stdio::println(" paused by {} {}{}", text_in(pause, "by"),
                   from_now(pause["since_ms"].as_int(), now),
                   why.empty() ? "" : (": " + why).c_str());
  }
  stdio::println(" runs   {}   cpus {}, {} MiB", command.empty() ? "its image" : command.c_str(),
                 number_in_words(run["cpus"].as_double()), number_in_words(run["mem"].as_double()));
  stdio::println(" last   {} {}   {}", from_now(last["created_ms"].as_int(), now), state_of(last),
                 text_in(last, "why"));
  if ((*job)["skipped_ms"].as_int() != 0) {
    stdio::println(" skipped the run of {}: {}", from_now((*job)["skipped_ms"].as_int(), now),
                   text_in(*job, "skipped_why"));
  }
  stdio::println("{}", as_typed(fmt::format(
                           " logs: synod logs {0}   earlier: synod job history {0}", name())));
  return exit_success;
}

int JobCommand::history() {
  const auto job = find_job(session_, target_, name());
  if (!job) {
    return told(job.error());
  }
  std::vector<Json> runs;
  for (const char* list : {"runs", "succeeded", "failed"}) {
    const auto& some = (*job)[list].items();
    runs.append_range(some);
  }
  std::stable_sort(runs.begin(), runs.end(), [](const Json& a, const Json& b) {
    return a["created_ms"].as_int() > b["created_ms"].as_int();
  });
  if (json()) {
    stdio::println("{}", json::to_pretty_string(Json(runs)));
    return exit_success;
  }
  const std::int64_t now = session_.lane().wall().millis;
  std::vector<std::vector<std::string>> rows = {{"RUN", "STARTED", "TOOK", "STATE", "WHY"}};
  for (const Json& run : runs) {
    const std::int64_t end = run["finished_ms"].as_int();
    rows.push_back({text_in(run, "id"), from_now(run["created_ms"].as_int(), now),
                    span_in_words((end == 0 ? now : end) - run["created_ms"].as_int()),
                    state_of(run), text_in(run, "why")});
  }
  stdio::print("{}", table(rows));
  return exit_success;
}

// What the flags and the command say, as Metronome has it.
Result<Json> JobCommand::whole_job() const {
  char* end = nullptr;
  const double cpus = std::strtod(flags_.cpus.c_str(), &end);
  if (flags_.cpus.empty() || *end != '\0') {
    return Error{ErrorCode::invalid_argument, "--cpus cannot be \"" + flags_.cpus + "\""};
  }
  const Result<double> mem = parse_mebibytes(flags_.mem);
  if (!mem) {
    return with_context("--mem", mem.error());
  }
  Json run = Json::object({{"cpus", cpus}, {"mem", *mem}, {"disk", 0}});
  if (flags_.command.size() == 1) {
    run.set("cmd", flags_.command.front());
  } else if (!flags_.command.empty()) {
    Json args = Json::array();
    for (const std::string& word : flags_.command) {
      args.push(word);
    }
    run.set("args", args);
  }
  Json env = Json::object();
  for (const std::string& assignment : flags_.env) {
    const std::size_t equals = assignment.find('=');
    if (equals == 0 || equals == std::string::npos) {
      return Error{ErrorCode::invalid_argument, "--env needs NAME=VALUE, not " + assignment};
    }
    env.set(assignment.substr(0, equals), assignment.substr(equals + 1));
  }
  run.set("env", env);
  run.set("restart", Json::object({{"policy", flags_.retry ? "ON_FAILURE" : "NEVER"}}));
  if (flags_.given.contains("max-attempts")) {
    run.set("restart",
            Json::object({{"policy", "ON_FAILURE"}, {"maxAttempts", flags_.max_attempts}}));
  }
  if (flags_.given.contains("stop-after")) {
    run.set("stopAfterSeconds", (flags_.stop_after.millis() + 999) / 1000);
  }
  if (flags_.run_timeout != Duration()) {
    run.set("timeoutSeconds", (flags_.run_timeout.millis() + 999) / 1000);
  }
  if (!flags_.image.empty()) {
    const bool is_path = flags_.image.starts_with("./") || flags_.image.starts_with("../");
    run.set("docker",
            Json::object({{"image", is_path ? absolute_path(flags_.image) : flags_.image}}));
  }
  Json job = Json::object({{"id", name()}, {"run", run}});
  if (!flags_.cron.empty()) {
    Json schedules = Json::array();
    schedules.push(Json::object({{"id", "default"},
                                 {"cron", flags_.cron},
                                 {"timezone", flags_.timezone},
                                 {"concurrencyPolicy", flags_.no_overlap ? "FORBID" : "ALLOW"}}));
    job.set("schedules", schedules);
  }
  Json dependencies = Json::array();
  for (const std::string& id : flags_.after) {
    dependencies.push(
        Json::object({{"id", job_id_of(in_namespace(default_namespace(target_), id))}}));
  }
  job.set("dependencies", dependencies);
  return job;
}

Status JobCommand::put(const std::string& id, const Json& job) {
  const auto changed = put_job(session_, target_, id, job);
  return changed ? Status() : Status(changed.error());
}

Status JobCommand::define(const Json& typed) {
  const auto before = find_job(session_, target_, name());
  if (!before) {
    return before.error().code == ErrorCode::not_found ? put(name(), typed) : before.error();
  }
  const Json job = updated_job((*before)["job"], typed, flags_.given);
  SYNOD_TRY(put(name(), job));
  if (const std::string fields = changed_job_fields((*before)["job"], job); !fields.empty()) {
    stdio::println(stderr, " {}: the stored job is updated: {}", name(), fields);
  }
  return {};
}

int JobCommand::start() {
  const auto typed = whole_job();
  if (!typed) {
    return told(typed.error());
  }
  const bool defines = !flags_.command.empty() || !flags_.image.empty();
  for (const std::string flag : {"retry", "max-attempts", "stop-after", "timezone", "no-overlap"}) {
    const bool is_of_run = flag != "timezone" && flag != "no-overlap";
    if (flags_.given.contains(flag) && (is_of_run ? !defines : flags_.cron.empty())) {
      stdio::println(stderr, "warning: --{} has no effect without {}", flag,
                     is_of_run ? "a command" : "--cron");
    }
  }
  if (defines) {
    if (const Status made = define(*typed); !made) {
      return told(made.error());
    }
    if (!flags_.cron.empty() || !flags_.after.empty()) {
      return show();
    }
  }
  const Json overrides = defines ? Json() : run_overrides(*typed, flags_.given);
  const bool has_overrides = !overrides.members().empty();
  const auto run = start_run(session_, target_, name(),
                             has_overrides ? Json::object({{"overrides", overrides}}) : Json());
  if (!run) {
    return told(run.error());
  }
  const std::string id = text_in(*run, "id");
  add_to_summary("job", name());
  add_to_summary("run", id);
  const Json job = find_job(session_, target_, name()).value_or({});
  const bool is_queued = std::ranges::any_of(job["runs"].items(), [&id](const Json& one) {
    return one["id"].as_string() == id && one["queued"].as_bool();
  });
  stdio::println(" {}: run {} {}", name(), id,
                 is_queued ? "is queued until the previous run has ended" : "started");
  std::fflush(stdout);
  return flags_.detach ? exit_success : wait_for(id);
}

int JobCommand::exit_code_of_run(const Json& run) {
  const auto& tasks = run["tasks"].items();
  AgentBook agents(session_, target_);
  const auto code =
      tasks.empty()
          ? std::nullopt
          : exit_code_of(agents, {text_in(tasks.back(), "id"), text_in(tasks.back(), "agent_id")});
  return code.value_or(0) != 0 ? *code : exit_not_run;
}

// Until it is over. The exit code is its own.
int JobCommand::wait_for(const std::string& id) {
  while (session_.wait(run_poll_interval)) {
    const auto job = find_job(session_, target_, name());
    if (!job && job.error().code == ErrorCode::not_found) {
      return told(job.error());
    }
    for (const char* list : {"succeeded", "failed"}) {
      for (const Json& run : job ? (*job)[list].items() : Json::Array()) {
        if (run["id"].as_string() != id) {
          continue;
        }
        const std::string why = text_in(run, "why");
        stdio::println(" {}: {} after {}{}\n{}", name(), state_of(run),
                       span_in_words(run["finished_ms"].as_int() - run["created_ms"].as_int()),
                       why.empty() ? "" : ": " + why, as_typed(" logs: synod logs " + name()));
        return run["succeeded"].as_bool() ? exit_success : exit_code_of_run(run);
      }
    }
  }
  stdio::println("\n it keeps running: {}", as_typed("synod job stop " + name()));
  return exit_interrupted;
}

int JobCommand::stop() {
  std::vector<std::string> runs(flags_.words.begin() + 2, flags_.words.end());
  std::vector<std::string> stopped_runs;
  if (runs.empty()) {
    stopped_runs.push_back(runs_of_job(name()));  // also those that count as lost
    const auto job = find_job(session_, target_, name());
    if (!job) {
      return told(job.error());
    }
    for (const Json& run : (*job)["runs"].items()) {
      runs.push_back(text_in(run, "id"));
    }
  }
  for (const std::string& id : runs) {
    const auto stopped = change_jobs(
        session_, target_, "POST",
        path_of(name()) + "/runs/" + http::percent_encode(id) + "/actions/stop", Json());
    if (!stopped) {
      return told(stopped.error());
    }
    stdio::println(" {}: run {} stopped", name(), id);
    stopped_runs.push_back(runs_of_job(name(), id));
  }
  if (runs.empty()) {
    stdio::println(" {}: no run is active", name());
  }
  const Status ended = check_tasks_have_stopped(session_, target_, stopped_runs);
  return ended ? exit_success : fail("job", ended.error());
}

int JobCommand::remove() {
  for (std::size_t i = 1; i < flags_.words.size(); ++i) {
    const std::string job = job_id_of(flags_.words[i]);
    const auto removed =
        change_jobs(session_, target_, "DELETE",
                    path_of(job) + (flags_.stop ? "?stopCurrentJobRuns=true" : ""), Json());
    if (!removed && removed.error().code == ErrorCode::already_exists && has_active_runs(job)) {
      return fail("job", Error{removed.error().code, job + " has active runs"},
                  "synod job rm --stop " + job);
    }
    if (!removed) {
      return told(with_context(job, removed.error()));
    }
    stdio::println(" {} removed", job);
    warn_of_unreachable_tasks(session_, target_, {runs_of_job(job)});
  }
  return exit_success;
}

int JobCommand::apply() {
  for (std::size_t i = 1; i < flags_.words.size(); ++i) {
    const auto file = read_spec_file(flags_.words[i]);
    const auto jobs = file ? jobs_in(*file) : Result<std::vector<Spec>>(file.error());
    if (!jobs) {
      return fail("job", jobs.error());
    }
    if ((*file)->text.contains("${var.")) {
      return fail("job",
                  Error{ErrorCode::invalid_argument,
                        flags_.words[i] + " has ${var.NAME}, which this command does not replace"},
                  "synod apply --var NAME=VALUE " + flags_.words[i]);
    }
    for (const Spec& job : *jobs) {
      if (const Status made = put(job_id_of(job.name()), job.json); !made) {
        return fail("job", rejection_of_job(job, made.error()));
      }
      stdio::println(" {}: applied from {}", job.name(), job.file->path);
    }
  }
  return exit_success;
}

int JobCommand::pause_or_resume() {
  const bool resumes = flags_.words.front() == "resume";
  if (const Status set = enable_schedule(session_, target_, name(), resumes); !set) {
    return told(set.error());
  }
  stdio::println(" {}: its schedule is {}", name(),
                 resumes ? "resumed" : "paused; active runs continue");
  return exit_success;
}

struct JobVerb {
  const char* name;
  int (JobCommand::*run)();
};
constexpr JobVerb job_verbs[] = {
    {"ls", &JobCommand::list},
    {"show", &JobCommand::show},
    {"history", &JobCommand::history},
    {"run", &JobCommand::start},
    {"stop", &JobCommand::stop},
    {"rm", &JobCommand::remove},
    {"apply", &JobCommand::apply},
    {"pause", &JobCommand::pause_or_resume},
    {"resume", &JobCommand::pause_or_resume},
};

// What can be told wrong before any server is asked; nullopt if nothing is.
std::optional<int> job_usage_error(const JobFlags& flags) {
  const auto reject = [](const char* message, const char* advice) {
    return fail("job", Error{ErrorCode::invalid_argument, message}, advice);
  };
  const bool applies = flags.words.front() == "apply";
  if (applies ? flags.words.size() < 2 : !flags.files.empty()) {
    return reject(applies ? "missing argument FILE" : "-f is only for apply",
                  "synod job apply -f FILE");
  }
  if ((!flags.cron.empty() || !flags.after.empty()) && flags.command.empty() &&
      flags.image.empty()) {
    return reject("--cron and --after need a command",
                  "synod job run NAME --cron '0 3 * * *' -- COMMAND");
  }
  if (flags.given.contains("run-timeout") &&
      (flags.run_timeout == Duration() || (flags.command.empty() && flags.image.empty()))) {
    return reject("--run-timeout needs a command, and a time above 0",
                  "synod job run NAME --run-timeout 1h -- COMMAND");
  }
  return std::nullopt;
}

std::span<std::string> job_names_in(std::span<std::string> words) {
  const auto rest = words.subspan(1);
  return words[0] == "rm" ? rest : rest.first(words[0] == "apply" || rest.empty() ? 0 : 1);
}

JobFlags job_flags_of(const std::string& verb, const std::string& name, bool as_json) {
  JobFlags flags;
  flags.words = {verb, name};
  flags.target.output = as_json ? "json" : "text";
  return flags;
}

}  // namespace

int show_job(Session& session, const Target& target, const std::string& name, bool as_json) {
  return JobCommand(session, job_flags_of("show", name, as_json), target).show();
}

int show_job_history(Session& session, const Target& target, const std::string& name,
                     bool as_json) {
  return JobCommand(session, job_flags_of("history", name, as_json), target).history();
}

int job_main(const std::vector<std::string>& arguments) {
  JobFlags job;
  Flags flags("job");
  add_target_flags(flags, &job.target);
  flags.text("cron=SCHEDULE", &job.cron,
             "run: the schedule, such as '0 3 * * *', '@daily' or '@every 90s'");
  flags.text("timezone=ZONE", &job.timezone,
             "run: the schedule's time zone, such as Europe/Berlin");
  flags.list("after=JOB", &job.after, "run: run after each success of this job; may be repeated");
  flags.toggle("no-overlap", &job.no_overlap,
               "run: while a run is active, skip scheduled runs and queue others");
  flags.toggle("retry", &job.retry, "run: retry a failed run");
  flags.number("max-attempts", &job.max_attempts, "run: retry until a run has failed this often");
  flags.duration("run-timeout", &job.run_timeout,
                 "run: kill a run that takes longer, and count it as failed");
  flags.duration("stop-after", &job.stop_after,
                 "run: stop a run whose node has had no contact with a master for this long");
  flags.text("cpus=NUMBER", &job.cpus, "run: CPUs");
  flags.text("mem=SIZE", &job.mem, "run: memory: MiB, or with a unit such as 2GB");
  flags.list("env=NAME=VALUE", &job.env, "run: an environment variable; may be repeated");
  flags.text("image=IMAGE", &job.image, "run: the container image");
  flags.toggle("detach", &job.detach, "run: do not wait for the run to finish");
  flags.list("file,-f=FILE", &job.files, "apply: the same as FILE");
  flags.toggle("stop", &job.stop, "rm: stop active runs first");
  flags.rest("VERB", &job.words, "");
  const auto dashes = std::find(arguments.begin(), arguments.end(), "--");
  if (dashes != arguments.end()) {
    job.command.assign(dashes + 1, arguments.end());
  }
  if (const auto exit = flags.parse({arguments.begin(), dashes})) {
    return *exit;
  }
  if (!job.files.empty() && !job.words.empty() && job.words.front() == "apply") {
    job.words.append_range(job.files);
  }
  for (const auto& [flag, value] : flags.given()) {
    job.given.insert(flag);
  }
  if (const auto error = job_usage_error(job)) {
    return *error;
  }
  Session session;
  if (const std::string& verb = job.words.front();
      verb == "ls" || verb == "show" || verb == "history") {
    session.display_as(job.target.output);
  } else if (verb != "run" || (job.cron.empty() && job.after.empty())) {
    summarize_as(job.target.output);
  }
  const auto target = find_target_of(session, job.target, job_names_in(job.words));
  if (!target) {
    return fail("job", target.error());
  }
  JobCommand command(session, job, *target);
  const auto verb = std::find_if(std::begin(job_verbs), std::end(job_verbs),
                                 [&](const JobVerb& v) { return job.words.front() == v.name; });
  return (command.*verb->run)();
}

}  // namespace synod::cli
