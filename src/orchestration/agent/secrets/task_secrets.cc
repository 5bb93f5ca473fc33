#include "orchestration/agent/secrets/task_secrets.h"

#include <charconv>
#include <utility>

#include "orchestration/mesos/internal.h"
#include "platform/json/value.h"

namespace synod::agent {
namespace {

using json::Value;

// For a master to be elected, and to hear of the task.
constexpr Duration patience = Duration::seconds(60);
constexpr Duration pause_between_asks = Duration::millis(500);

std::string folder_in(const std::string& path) {
  const std::size_t slash = path.rfind('/');
  return slash == std::string::npos ? "" : path.substr(0, slash);
}

}  // namespace

struct TaskSecrets::Work {
  containerizer::Plan plan;
  Done done;
  Instant until;
  std::size_t asked = 0;              // of the wishes
  std::map<std::string, Told> known;  // by source: several wishes may name one
  Files files;
  std::vector<File> values;  // of the files
};

TaskSecrets::TaskSecrets(const LauncherPorts& ports, Questions& questions, std::string directory)
    : TaskCredentials(ports, std::move(directory)), questions_(questions) {}

TaskSecrets::~TaskSecrets() = default;

// ---- asking

void TaskSecrets::ask(const std::string& framework, const std::string& task,
                      const std::string& source, Instant until, Answer answer) {
  const auto again = [this, framework, task, source, until, answer](const std::string& why) {
    if (ports_.lane.now() >= until) {
      answer(Error{ErrorCode::timed_out, "the secret " + source + " is unavailable: " + why});
      return;
    }
    ports_.lane.after(pause_between_asks,
                      scope_.wrap([this, framework, task, source, until, answer] {
                        ask(framework, task, source, until, answer);
                      }));
  };
  const Questions::Master master = questions_.master();
  if (master.stream_id.empty()) {
    again("no master is the leader");
    return;
  }
  const Value question = Value::object({{"stream_id", master.stream_id},
                                        {"framework", framework},
                                        {"task", task},
                                        {"name", source}});
  const auto heard = [source, again, answer](Result<http::Response> told) {
    if (!told || told->status == 409 || told->status == 307 || told->status == 503) {
      again(told ? told->body : told.error().message);
    } else if (told->status != 200) {
      answer(Error{ErrorCode::refused, told->body.empty()
                                           ? "the master answered " + std::to_string(told->status)
                                           : told->body});
    } else {
      Told value;
      const std::string_view at = told->headers.get(mesos::secret_version_header);
      std::from_chars(at.data(), at.data() + at.size(), value.at);
      value.value = std::move(told->body);
      answer(std::move(value));
    }
  };
  questions_.ask(mesos::agent_secrets_path, json::to_string(question), scope_.wrap(heard));
}

// ---- a start

void TaskSecrets::provide(const std::string& container, containerizer::Plan plan, Done done) {
  auto work = std::make_unique<Work>();
  const containerizer::SecretWishes& secrets = plan.secrets;
  work->files = {{secrets.framework, secrets.task, secrets.owner, plan.container.has_value()}, {}};
  work->plan = std::move(plan);
  work->done = std::move(done);
  work->until = ports_.lane.now() + patience;
  works_[container] = std::move(work);
  next(container);
}

void TaskSecrets::next(const std::string& container) {
  const auto found = works_.find(container);
  if (found == works_.end()) {
    return;
  }
  Work& work = *found->second;
  const auto& wishes = work.plan.secrets.wishes;
  while (work.asked < wishes.size()) {
    const containerizer::SecretWish& wish = wishes[work.asked];
    const auto known = wish.value ? work.known.insert_or_assign("", Told{0, *wish.value}).first
                                  : work.known.find(wish.source);
    if (known == work.known.end()) {
      ask(work.files.owner.framework, work.files.owner.task, wish.source, work.until,
          [this, container, source = wish.source](const Result<Told>& told) {
            const auto it = works_.find(container);
            if (it == works_.end()) {
              return;
            }
            if (!told) {
              finish(container, told.error());
              return;
            }
            it->second->known[source] = *told;
            next(container);
          });
      return;
    }
    if (!wish.variable.empty() && known->second.value.contains('\0')) {
      finish(container, Error{ErrorCode::invalid_argument,
                              "the secret " + (wish.value ? wish.variable : wish.source) +
                                  " contains a NUL byte and cannot be an environment variable: "
                                  "mount it as a file"});
      return;
    }
    give(work, known->second);
    ++work.asked;
  }
  write_files(container);
}

void TaskSecrets::give(Work& work, const Told& told) {
  const containerizer::SecretWish& wish = work.plan.secrets.wishes[work.asked];
  if (wish.is_pull_config) {
    if (work.plan.container) {
      work.plan.container->credentials = told.value;
    }
    return;
  }
  if (!wish.name_in_files.empty()) {
    work.plan.file_secrets[wish.name_in_files] = told.value;
    return;
  }
  if (!wish.variable.empty()) {
    work.plan.process.env[containerizer::secret_variable_prefix + wish.variable] = told.value;
    return;
  }
  work.files.files.push_back({wish.source, told.at, std::to_string(work.values.size())});
  work.values.push_back({work.files.files.back().path, told.value});
  if (const std::string folder = folder_in(wish.path); !folder.empty()) {
    work.plan.directories.push_back(work.plan.sandbox + "/" + folder);
  }
}

void TaskSecrets::write_files(const std::string& container) {
  Work& work = *works_.at(container);
  if (work.values.empty() && work.plan.file_secrets.empty() && !work.files.owner.in_image) {
    finish(container, std::move(work.plan));
    return;
  }
  if (!has_directory()) {
    finish(container,
           Error{ErrorCode::unsupported,
                 "this agent's machine has no tmpfs (/run or /dev/shm) for secret files"});
    return;
  }
  const std::string folder = files_of(container);
  const std::string seen = work.files.owner.in_image ? containerizer::secrets_in_image : folder;
  std::size_t file = 0;
  for (const containerizer::SecretWish& wish : work.plan.secrets.wishes) {
    if (!wish.path.empty()) {
      Held& held = work.files.files[file++];
      work.plan.links.push_back({seen + "/" + held.path, work.plan.sandbox + "/" + wish.path});
      held.path = folder + "/" + held.path;
    }
  }
  work.plan.memory = directory_of(container);
  if (work.files.owner.in_image && !work.values.empty()) {
    work.plan.container->mounts.push_back(
        {.source = folder, .target = seen, .read_only = true, .image = std::nullopt});
  }
  held_[container] = work.files;
  auto back = [this, container](const Status& written) {
    const auto it = works_.find(container);
    if (it != works_.end()) {
      finish(container, written ? Result<containerizer::Plan>(std::move(it->second->plan))
                                : Result<containerizer::Plan>(written.error()));
    }
  };
  write(container, work.files.owner, state_of(work.files), std::move(work.values), back);
}

void TaskSecrets::finish(const std::string& container, Result<containerizer::Plan> plan) {
  const auto work = works_.extract(container);
  if (plan) {
    plan->secrets.wishes.clear();
  }
  // On a later turn, as everything that is asked for.
  ports_.lane.after(Duration(), scope_.wrap([done = std::move(work.mapped()->done),
                                             plan = std::move(plan)] { done(plan); }));
}

bool TaskSecrets::cancel(const std::string& container) { return works_.erase(container) != 0; }

bool TaskSecrets::forget(const std::string& container) {
  works_.erase(container);
  return held_.erase(container) != 0;
}

// ---- what changes

Value TaskSecrets::state_of(const Files& files) {
  Value list = Value::array();
  for (const Held& held : files.files) {
    list.push(Value::object({{"source", held.source}, {"at", held.at}, {"path", held.path}}));
  }
  return Value::object({{"files", std::move(list)}});
}

void TaskSecrets::recover(const std::string& container, const Owner& owner, const Value& state) {
  Files files{owner, {}};
  for (const Value& one : state["files"].items()) {
    files.files.push_back({std::string(one["source"].as_string()), one["at"].as_int(),
                           std::string(one["path"].as_string())});
  }
  held_[container] = std::move(files);
}

void TaskSecrets::renew_due() {
  std::set<std::pair<std::string, std::int64_t>> all;
  for (const auto& [container, files] : held_) {
    for (const Held& held : files.files) {
      if (!held.source.empty()) {  // else its framework has sent it, once and for all
        all.emplace(held.source, held.at);
      }
    }
  }
  const Questions::Master master = questions_.master();
  if (all.empty() || master.stream_id.empty()) {
    return;
  }
  Value secrets = Value::array();
  for (const auto& [source, at] : all) {
    secrets.push(Value::object({{"name", source}, {"at", at}}));
  }
  const Value question =
      Value::object({{"stream_id", master.stream_id}, {"secrets", std::move(secrets)}});
  const auto heard = [this](const Result<http::Response>& told) {
    const auto json =
        told && told->status == 200 ? json::parse(told->body) : Result<Value>(Value());
    std::set<std::string> changed;
    for (const Value& name : json ? (*json)["changed"].items() : Value::Array()) {
      changed.emplace(name.as_string());
    }
    for (const auto& [container, files] : held_) {
      for (std::size_t i = 0; i < files.files.size(); ++i) {
        if (changed.contains(files.files[i].source)) {
          renew(container, i);
        }
      }
    }
  };
  questions_.ask(mesos::agent_secrets_path, json::to_string(question), scope_.wrap(heard));
}

void TaskSecrets::renew(const std::string& container, std::size_t file) {
  const Files& files = held_.at(container);
  const std::string source = files.files[file].source;
  const auto answer = [this, container, file, source](const Result<Told>& told) {
    const auto it = held_.find(container);
    if (it == held_.end() || (told && told->at == it->second.files[file].at)) {
      return;
    }
    if (!told) {
      ports_.lane.log().warning("agent", "{} keeps its current value of {}: {}", container, source,
                                told.error().message);
      return;
    }
    it->second.files[file].at = told->at;
    ports_.lane.log().info("agent", "{} gets a new value of {}", container, source);
    write(container, it->second.owner, state_of(it->second), {{std::to_string(file), told->value}});
  };
  ask(files.owner.framework, files.owner.task, source, ports_.lane.now() + renewal_interval,
      answer);
}

}  // namespace synod::agent
