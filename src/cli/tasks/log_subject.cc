#include "cli/tasks/log_subject.h"

#include <algorithm>

#include "cli/client/end_task.h"
#include "cli/client/job_client.h"
#include "cli/client/named.h"
#include "orchestration/services/core/names.h"
#include "server/calls/services_client.h"

namespace synod::cli {
namespace {

using Json = json::Value;

// How old the masters' picture may be, and a little.
constexpr Duration picture_age_max = Duration::millis(120);
constexpr char our_framework[] = "synod-services";

Launch launch_in(const Json& of) {
  return Launch{std::string(of["task_id"].as_string()), std::string(of["agent_id"].as_string())};
}

// "web" of "web.1"; "" if it does not end in a number.
std::string app_of_instance(const std::string& typed) {
  const std::size_t dot = typed.rfind('.');
  const bool numbered = dot != std::string::npos && dot + 1 < typed.size() &&
                        typed.find_first_not_of("0123456789", dot + 1) == std::string::npos;
  return numbered ? typed.substr(0, dot) : "";
}

bool is_over(const Json& instance) {
  const std::string_view phase = instance["phase"].as_string();
  return phase == "finished" || phase == "failed";
}

}  // namespace

void LogSubject::add(const Launch& launch, const std::string& name) {
  if (launch && !launch.agent_id.empty()) {
    launches_.emplace(launch, name);
  }
}

// Of a pod each container has output of its own.
void LogSubject::add_current(const Launch& launch, const std::string& name, const Json& app) {
  const auto& containers = app["containers"].items();
  if (containers.empty() || !launch) {
    add(launch, name);
    current_.insert(launch);
  }
  for (const Json& container : launch ? containers : Json::Array()) {
    const std::string part = "." + std::string(container.as_string());
    Launch one = launch;
    one.task_id += part;
    add(one, name + part);
    current_.insert(one);
  }
}

// The launch that an instance has, and those that came and went since we last looked. One that
// waits for its next start is shown by its last.
bool LogSubject::read_app(const Json& app, bool first) {
  current_.clear();
  is_stopped_ = app["instances"].as_int() == 0 && !app["global"].as_bool();
  bool any = false;
  goes_on_ = false;
  for (const Json& instance : app["tasks"].items()) {
    const std::string name(instance["name"].as_string());
    if (!instance_.empty() && name != instance_) {
      continue;
    }
    any = true;
    goes_on_ = goes_on_ || !is_over(instance);
    Launch launch = launch_in(instance);
    launch = launch ? launch : newest_launch(app, name);
    add_current(launch, name, app);
  }
  for (const Json& note : app["notes"].items()) {
    const std::string name(note["task"].as_string());
    if (note["sequence"].as_int() > heard_ && !first && (instance_.empty() || name == instance_)) {
      add(launch_in(note), name);
    }
  }
  if (!app["notes"].items().empty()) {
    heard_ = app["notes"].items().back()["sequence"].as_int();
  }
  goes_on_ = goes_on_ && !app["removed"].as_bool();
  return any || instance_.empty();
}

// The run that is newest at first, with its further tries; a later run is another story.
bool LogSubject::read_job(const Json& job, bool first) {
  if (first) {
    run_ = std::string(newest_run(job)["id"].as_string());
  }
  current_.clear();
  goes_on_ = false;
  for (const char* list : {"runs", "succeeded", "failed"}) {
    for (const Json& run : job[list].items()) {
      if (run["id"].as_string() != run_) {
        continue;
      }
      goes_on_ = run["finished_ms"].as_int() == 0;
      for (const Json& task : run["tasks"].items()) {
        const Launch launch{std::string(task["id"].as_string()),
                            std::string(task["agent_id"].as_string())};
        add(launch, name_);
        current_ = {launch};
      }
    }
  }
  return !run_.empty();
}

// Of another framework, or by its id: that one task, and no other after it.
bool LogSubject::find_task() {
  const std::string above = typed_.substr(0, typed_.rfind('.'));
  const bool is_container = above != typed_ && !app_of_instance(above).empty();  // "pair.1.web"
  const auto view = read_cluster_view(session_, target_);
  const Json::Array tasks = view ? view->json["tasks"].items() : Json::Array();
  const Json* newest = nullptr;
  for (const Json& task : tasks) {
    const bool by_id = task["id"].as_string() == typed_;
    const bool ours = task["framework"].as_string() == our_framework;
    if (by_id || ((!ours || is_container) && task["name"].as_string() == typed_)) {
      if (newest == nullptr || by_id ||
          task["started_at_ms"].as_int() >= (*newest)["started_at_ms"].as_int()) {
        newest = &task;
      }
    }
  }
  if (newest == nullptr) {
    return false;
  }
  const Launch launch{std::string((*newest)["id"].as_string()),
                      std::string((*newest)["agent_id"].as_string())};
  add(launch, typed_);
  current_ = {launch};
  return true;
}

bool LogSubject::find_members(const std::vector<std::string>& names) {
  for (const std::string& app : names) {
    if (!members_.emplace_back(session_, target_, app).find()) {
      members_.pop_back();  // deleted meanwhile
    }
  }
  if (members_.empty()) {
    return false;
  }
  kind_ = Kind::group;
  gather_members();
  return true;
}

void LogSubject::gather_members() {
  current_.clear();
  for (const LogSubject& member : members_) {
    launches_.insert(member.launches_.begin(), member.launches_.end());
    current_.insert(member.current_.begin(), member.current_.end());
  }
  goes_on_ = std::ranges::any_of(members_, &LogSubject::goes_on);
  is_stopped_ = std::ranges::all_of(members_, &LogSubject::is_stopped);
}

Status LogSubject::find() {
  const std::string typed = typed_.starts_with('/') ? typed_.substr(1) : typed_;
  Error silent{ErrorCode::not_found, "no task \"" + typed_ + "\" is known"};
  for (const std::string& app : {typed, app_of_instance(typed)}) {
    const auto found = app.empty() ? Result<Json>(silent) : find_app(session_, target_, app);
    if (!found && found.error().code != ErrorCode::not_found) {
      silent = found.error();
      break;  // tasks of others are known without a scheduler
    }
    if (found) {
      kind_ = Kind::app;
      name_ = app;
      instance_ = app == typed ? "" : typed;
      if (read_app(*found, true)) {
        return {};
      }
    }
  }
  kind_ = Kind::task;
  if (find_task() || (session_.wait(picture_age_max) && find_task())) {
    return {};
  }
  if (const auto job = find_job(session_, target_, job_id_of(typed)); job) {
    kind_ = Kind::job;
    name_ = job_id_of(typed);
    return read_job(*job, true) ? Status()
                                : Status(Error{ErrorCode::not_found, typed + " has not run yet"});
  }
  if (silent.code == ErrorCode::not_found &&
      find_members(apps_in_namespace(session_, target_, typed_))) {
    return {};
  }
  // The beginning of a task's id; else the names that come nearest.
  const auto named = find_named(session_, target_, typed_);
  if (named && !named->task_id.empty() && named->task_id != typed_) {
    typed_ = named->task_id;
    return find_task() ? Status() : Status(silent);
  }
  return named ? silent : named.error();
}

void LogSubject::look() {
  if (kind_ == Kind::group) {
    std::ranges::for_each(members_, &LogSubject::look);
    gather_members();
    return;
  }
  if (kind_ == Kind::task) {
    return;
  }
  const auto found =
      kind_ == Kind::app ? find_app(session_, target_, name_) : find_job(session_, target_, name_);
  if (found) {
    kind_ == Kind::app ? read_app(*found, false) : read_job(*found, false);
  } else if (found.error().code == ErrorCode::not_found) {
    goes_on_ = false;  // nobody wants it any more
    current_.clear();
  }
}

Result<std::map<Launch, std::string>> LogSubject::previous_run() const {
  SYNOD_TRY_ASSIGN(const Json job, find_job(session_, target_, name_));
  const Json* last = nullptr;
  for (const char* list : {"succeeded", "failed"}) {
    for (const Json& run : job[list].items()) {
      if (!run["tasks"].items().empty() &&
          (last == nullptr || run["created_ms"].as_int() > (*last)["created_ms"].as_int())) {
        last = &run;
      }
    }
  }
  if (last == nullptr) {
    return Error{ErrorCode::not_found, "no run of " + name_ + " has finished yet"};
  }
  const Json& task = (*last)["tasks"].items().back();
  return std::map<Launch, std::string>{
      {{std::string(task["id"].as_string()), std::string(task["agent_id"].as_string())}, name_}};
}

std::map<Launch, std::string> LogSubject::previous_of_stopped(AgentBook& agents) const {
  std::map<Launch, std::string> all;
  for (const LogSubject& member : members_) {
    if (member.is_stopped()) {
      all.merge(member.previous(agents).value_or({}));
    }
  }
  return all;
}

Result<std::map<Launch, std::string>> LogSubject::previous(AgentBook& agents) const {
  if (kind_ == Kind::group) {
    std::map<Launch, std::string> all;
    for (const LogSubject& member : members_) {
      all.merge(member.previous(agents).value_or({}));
    }
    return all.empty() ? members_.front().previous(agents) : all;
  }
  if (kind_ == Kind::job) {
    return previous_run();
  }
  if (kind_ == Kind::task) {
    return Error{ErrorCode::invalid_argument,
                 typed_ + " is a single run; name an app, one of its tasks (web.1) or a job"};
  }
  struct Last {
    std::int64_t began = 0;
    Launch launch;
  };
  const std::string all = services::core::as_word(name_) + ".";
  const std::string prefix = instance_.empty() ? all : services::core::as_word(instance_) + ".";
  std::map<std::string, Last> newest;  // by instance
  std::string silent;
  SYNOD_TRY_ASSIGN(const auto ids, agents.ids());
  for (const std::string& id : ids) {
    const auto answer = agents.get(id, "/synod/v1/runs?task=" + http::percent_encode(prefix));
    const auto runs =
        answer && answer->status == 200 ? json::parse(answer->body) : Result<Json>(Error{});
    silent += runs ? "" : " " + id;
    for (const Json& run : runs ? runs->items() : Json::Array()) {
      const std::string task(run["task"].as_string());
      const std::string number = task.substr(all.size(), task.find('.', all.size()) - all.size());
      const std::int64_t began = run["began_at_ms"].as_int();
      Last& found = newest[name_ + "." + number];
      if (!run["running"].as_bool() && services::core::app_of_task(task) == name_ &&
          began > found.began) {
        found = {began, {task, id}};
      }
    }
  }
  std::map<Launch, std::string> launches;
  for (const auto& [name, found] : newest) {
    if (found.launch) {
      launches.emplace(found.launch, name);
    }
  }
  if (launches.empty()) {
    return Error{ErrorCode::not_found,
                 "there are no logs of an earlier run of " + typed_ +
                     ": it has had none, or its sandbox is gone (agents keep them for a week, and "
                     "for less where the disk is full)" +
                     (silent.empty() ? "" : "; these agents did not respond:" + silent)};
  }
  return launches;
}

}  // namespace synod::cli
