#include "orchestration/agent/secrets/task_secrets.h"

#include <charconv>
#include <utility>

#include "orchestration/agent/secrets/memory_folders.h"
#include "orchestration/mesos/internal.h"
#include "platform/json/value.h"
#include "platform/ports/post.h"

namespace synod::agent {
namespace {

using json::Value;

// For a master to be elected, and to hear of the task.
constexpr Duration patience = Duration::seconds(60);
constexpr Duration pause_between_asks = Duration::millis(500);
// Files follow what is set within a minute.
constexpr Duration look_interval = Duration::seconds(20);
constexpr char files_folder[] = "/files";
const std::string the_agent;  // the user that the agent runs as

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
  std::vector<Bytes> values;  // of the files
};

TaskSecrets::TaskSecrets(const LauncherPorts& ports, Questions& questions, std::string directory)
    : ports_(ports), questions_(questions), directory_(std::move(directory)) {}

TaskSecrets::~TaskSecrets() = default;

// ---- asking

void TaskSecrets::ask(const std::string& framework, const std::string& task,
                      const std::string& source, Instant until, Answer answer) {
  const auto again = [this, framework, task, source, until, answer](const std::string& why) {
    if (ports_.lane.now() >= until) {
      answer(Error{ErrorCode::timed_out, "the secret " + source + " is not to be had: " + why});
      return;
    }
    ports_.lane.after(pause_between_asks,
                      scope_.wrap([this, framework, task, source, until, answer] {
                        ask(framework, task, source, until, answer);
                      }));
  };
  const Questions::Master master = questions_.master();
  if (master.stream_id.empty()) {
    again("no master leads");
    return;
  }
  const Value question = Value::object({{"stream_id", master.stream_id},
                                        {"framework", framework},
                                        {"task", task},
                                        {"name", source}});
  const auto heard = [source, again, answer](Result<http::Response> told) {
    if (!told.ok() || told->status == 409 || told->status == 307 || told->status == 503) {
      again(told.ok() ? told->body : told.error().message);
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
  questions_.ask(json::to_string(question), scope_.wrap(heard));
}

// ---- a start

void TaskSecrets::provide(const std::string& container, containerizer::Plan plan, Done done) {
  auto work = std::make_unique<Work>();
  const containerizer::SecretWishes& secrets = plan.secrets;
  work->files = {secrets.framework, secrets.task, secrets.owner, plan.container.has_value(), {}};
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
      ask(work.files.framework, work.files.task, wish.source, work.until,
          [this, container, source = wish.source](const Result<Told>& told) {
            const auto it = works_.find(container);
            if (it == works_.end()) {
              return;
            }
            if (!told.ok()) {
              finish(container, told.error());
              return;
            }
            it->second->known[source] = *told;
            next(container);
          });
      return;
    }
    if (!wish.variable.empty() && known->second.value.find('\0') != std::string::npos) {
      finish(container, Error{ErrorCode::invalid_argument,
                              "the secret " + (wish.value ? wish.variable : wish.source) +
                                  " holds a zero byte, and can be no variable: give it as a file"});
      return;
    }
    give(work, known->second);
    ++work.asked;
  }
  write(container);
}

void TaskSecrets::give(Work& work, const Told& told) {
  const containerizer::SecretWish& wish = work.plan.secrets.wishes[work.asked];
  if (!wish.variable.empty()) {
    work.plan.process.env[containerizer::secret_variable_prefix + wish.variable] = told.value;
    return;
  }
  work.files.files.push_back({wish.source, told.at, std::to_string(work.values.size())});
  work.values.push_back(told.value);
  if (const std::string folder = folder_in(wish.path); !folder.empty()) {
    work.plan.directories.push_back(work.plan.sandbox + "/" + folder);
  }
}

void TaskSecrets::write(const std::string& container) {
  Work& work = *works_.at(container);
  if (work.values.empty() && !work.files.in_image) {
    finish(container, std::move(work.plan));
    return;
  }
  if (directory_.empty()) {
    finish(container, Error{ErrorCode::unsupported,
                            "this agent's machine has no file system in memory (/run or /dev/shm) "
                            "for the files of secrets"});
    return;
  }
  const std::string own = directory_ + "/" + container;
  const std::string folder = own + files_folder;
  const std::string seen = work.files.in_image ? containerizer::secrets_in_image : folder;
  std::size_t file = 0;
  for (const containerizer::SecretWish& wish : work.plan.secrets.wishes) {
    if (!wish.path.empty()) {
      Held& held = work.files.files[file++];
      work.plan.links.push_back({seen + "/" + held.path, work.plan.sandbox + "/" + wish.path});
      held.path = folder + "/" + held.path;
    }
  }
  work.plan.memory = own;
  if (work.files.in_image && !work.values.empty()) {
    work.plan.container->mounts.push_back(
        {.source = folder, .target = seen, .read_only = true, .image = std::nullopt});
  }
  held_[container] = work.files;
  auto back = scope_.wrap([this, container](const Status& written) {
    const auto it = works_.find(container);
    if (it != works_.end()) {
      finish(container, written.ok() ? Result<containerizer::Plan>(std::move(it->second->plan))
                                     : Result<containerizer::Plan>(written.error()));
    }
  });
  post_surely(ports_.lane, ports_.journal_lane,
              [disk = &ports_.disk, lane = &ports_.lane, journal_lane = &ports_.journal_lane,
               directory = directory_, own, files = work.files, values = std::move(work.values),
               text = text_of(work.files), back] {
                const auto made = [&]() -> Status {
                  using Passage = ports::Disk::Passage;
                  SYNOD_TRY(disk->make_own_directory(directory, Passage::open));
                  SYNOD_TRY(disk->make_own_directory(
                      own, files.in_image ? Passage::closed : Passage::open));
                  SYNOD_TRY(disk->make_own_directory(own + files_folder, Passage::open));
                  SYNOD_TRY(disk->write_private(own + held_file, &the_agent, text));
                  for (std::size_t i = 0; i < values.size(); ++i) {
                    SYNOD_TRY(write_file(*disk, files, i, values[i]));
                  }
                  return {};
                }();
                post_surely(*journal_lane, *lane, [back, made]() mutable { back(made); });
              });
}

Status TaskSecrets::write_file(ports::Disk& disk, const Files& files, std::size_t file,
                               const Bytes& value) {
  return disk.write_private(files.files[file].path, files.in_image ? nullptr : &files.owner, value);
}

void TaskSecrets::finish(const std::string& container, Result<containerizer::Plan> plan) {
  const auto work = works_.extract(container);
  if (plan.ok()) {
    plan->secrets.wishes.clear();
  }
  // On a later turn, as everything that is asked for.
  ports_.lane.after(Duration(), scope_.wrap([done = std::move(work.mapped()->done),
                                             plan = std::move(plan)] { done(plan); }));
}

bool TaskSecrets::cancel(const std::string& container) { return works_.erase(container) != 0; }

void TaskSecrets::release(const std::string& container) {
  works_.erase(container);
  if (held_.erase(container) != 0) {
    remove_from_memory(ports_, directory_ + "/" + container);
  }
}

// ---- what changes

std::string TaskSecrets::text_of(const Files& files) {
  Value list = Value::array();
  for (const Held& held : files.files) {
    list.push(Value::object({{"source", held.source}, {"at", held.at}, {"path", held.path}}));
  }
  return json::to_string(Value::object({{"framework", files.framework},
                                        {"task", files.task},
                                        {"owner", files.owner},
                                        {"in_image", files.in_image},
                                        {"files", std::move(list)}}));
}

void TaskSecrets::take_up(const std::string& container, ByteView text) {
  const auto json = json::parse(text);
  if (!json.ok()) {
    return;  // its files stay as they are
  }
  Files files;
  files.framework = (*json)["framework"].as_string();
  files.task = (*json)["task"].as_string();
  files.owner = (*json)["owner"].as_string();
  files.in_image = (*json)["in_image"].as_bool();
  for (const Value& one : (*json)["files"].items()) {
    files.files.push_back({std::string(one["source"].as_string()), one["at"].as_int(),
                           std::string(one["path"].as_string())});
  }
  held_[container] = std::move(files);
}

void TaskSecrets::start(std::set<std::string> running) {
  look_later();
  if (directory_.empty()) {
    return;
  }
  find_held(ports_, directory_, std::move(running),
            scope_.wrap([this](const std::map<std::string, Bytes>& found) {
              for (const auto& [container, text] : found) {
                take_up(container, text);
              }
            }));
}

void TaskSecrets::look_later() {
  ports_.lane.after(look_interval, scope_.wrap([this] { look(); }));
}

void TaskSecrets::look() {
  look_later();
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
        told.ok() && told->status == 200 ? json::parse(told->body) : Result<Value>(Value());
    std::set<std::string> changed;
    for (const Value& name : json.ok() ? (*json)["changed"].items() : Value::Array()) {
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
  questions_.ask(json::to_string(question), scope_.wrap(heard));
}

void TaskSecrets::renew(const std::string& container, std::size_t file) {
  const Files& files = held_.at(container);
  const std::string source = files.files[file].source;
  const auto answer = [this, container, file, source](const Result<Told>& told) {
    const auto it = held_.find(container);
    if (it == held_.end() || (told.ok() && told->at == it->second.files[file].at)) {
      return;
    }
    if (!told.ok()) {
      ports_.lane.log().warning("agent", "{} keeps what it has of {}: {}", container, source,
                                told.error().message);
      return;
    }
    it->second.files[file].at = told->at;
    ports_.lane.log().info("agent", "{} gets another value of {}", container, source);
    post_surely(ports_.lane, ports_.journal_lane,
                [disk = &ports_.disk, log = &ports_.lane.log(), files = it->second, file,
                 held = directory_ + "/" + container + held_file, value = told->value,
                 text = text_of(it->second)] {
                  Status written = write_file(*disk, files, file, value);
                  written = written.ok() ? disk->write_private(held, &the_agent, text) : written;
                  if (!written.ok()) {
                    log->warning("agent", "{}", written.error().message);
                  }
                });
  };
  ask(files.framework, files.task, source, ports_.lane.now() + look_interval, answer);
}

}  // namespace synod::agent
