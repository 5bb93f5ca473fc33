#include "orchestration/agent/secrets/task_identities.h"

#include <algorithm>
#include <utility>

#include "orchestration/mesos/internal.h"
#include "platform/access/identity.h"
#include "platform/http/members.h"

namespace synod::agent {
namespace {

using json::Value;

// A start waits so long where nobody answers a task without one.
constexpr Duration start_patience = Duration::seconds(10);
constexpr Duration start_pause = Duration::millis(500);
// The master signs them one by one, and has other work.
constexpr std::size_t asked_at_once_max = 50;
constexpr std::size_t authority_size_max = 1 << 20;
constexpr char files_in_image[] = "/run/synod-identity";
constexpr char identity_file[] = "identity";

// Of a file that may hold our own key, too.
std::string certificates_in(const std::string& pem) {
  constexpr std::string_view first = "-----BEGIN CERTIFICATE-----";
  constexpr std::string_view last = "-----END CERTIFICATE-----";
  std::string found;
  for (std::size_t at = pem.find(first); at != std::string::npos;) {
    const std::size_t end = pem.find(last, at);
    if (end == std::string::npos) {
      break;
    }
    found += pem.substr(at, end + last.size() - at) + "\n";
    at = pem.find(first, end);
  }
  return found;
}

}  // namespace

TaskIdentities::TaskIdentities(const LauncherPorts& ports, Questions& questions,
                               const ports::Tls& tls, std::string directory,
                               std::function<bool()> are_needed)
    : TaskCredentials(ports, std::move(directory)),
      questions_(questions),
      tls_(tls),
      are_needed_(std::move(are_needed)) {}

// ---- a start

void TaskIdentities::provide(const std::string& container, containerizer::Plan* plan,
                             std::function<void()> done) {
  if (!has_directory()) {
    return done();
  }
  const containerizer::SecretWishes& whose = plan->secrets;
  const bool in_image = plan->container.has_value();
  const std::string folder = files_of(container);
  held_[container] = Held{{whose.framework, whose.task, whose.owner, in_image}};
  if (in_image) {
    plan->container->mounts.push_back(
        {.source = folder, .target = files_in_image, .read_only = true, .image = std::nullopt});
    plan->container->environment[access::identity_variable] =
        std::string(files_in_image) + "/" + identity_file;
  } else {
    plan->process.env[access::identity_variable] = folder + "/" + identity_file;
  }
  // Before anything else is made for the container: the Lane takes it in this order.
  write_files(container, master_files());
  if (master_.empty()) {
    tell_master();
  }
  due_.push_back(container);
  if (!are_needed_()) {
    ask();
    return done();
  }
  held_[container].ready = std::move(done);
  held_[container].until = ports_.lane.now() + start_patience;
  ask();
}

bool TaskIdentities::cancel(const std::string& container) {
  const auto it = held_.find(container);
  return it != held_.end() && std::exchange(it->second.ready, nullptr) != nullptr;
}

// ---- files

void TaskIdentities::record_executor(const std::string& container, ports::ProcessId process,
                                     const std::string& group) {
  if (!held_.contains(container)) {
    return;
  }
  const Value record =
      Value::object({{"pid", process.pid}, {"start_time", process.start_time}, {"group", group}});
  ports_.journal_lane.post([&disk = ports_.disk, &log = ports_.lane.log(),
                            path = directory_of(container) + "/executor",
                            text = json::to_string(record)] {
    const std::string agent_user;
    if (const Status written = disk.write_private(path, &agent_user, text); !written) {
      log.warning("agent", "{}", written.error().message);
    }
  });
}

void TaskIdentities::write_files(const std::string& container, std::vector<File> files) {
  const Held& held = held_.at(container);
  write(container, held.owner, Value::object({{"made", held.made_ms}}), std::move(files));
}

std::vector<TaskCredentials::File> TaskIdentities::master_files() const {
  if (master_.empty()) {
    return {};
  }
  std::vector<File> files = {{"master", master_ + "\n"}};
  if (tls_.enabled() && tls_.authority_path.starts_with('/')) {
    files.push_back(
        {"authority.pem", "", [path = tls_.authority_path](ports::Disk& disk) -> Result<Bytes> {
           SYNOD_TRY_ASSIGN(const Bytes pem, ports::read_file(disk, path, authority_size_max));
           return certificates_in(pem);
         }});
  }
  return files;
}

void TaskIdentities::tell_master() {
  const Questions::Master leading = questions_.master();
  const std::string now =
      leading.stream_id.empty() ? "" : http::scheme_of(tls_) + ports::to_string(leading.at);
  if (now.empty() || now == master_) {
    return;
  }
  master_ = now;
  for (const auto& [container, held] : held_) {
    write_files(container, master_files());
  }
}

// ---- asking

bool TaskIdentities::is_due(const Held& held) const {
  const std::int64_t age_ms = ports_.lane.wall().millis - held.made_ms;
  return age_ms >= access::identity_renewal_ms || age_ms < 0;  // or the clock was set back
}

void TaskIdentities::renew_due() {
  tell_master();
  const std::set<std::string> waiting(due_.begin(), due_.end());
  for (const auto& [container, held] : held_) {
    if (is_due(held) && !waiting.contains(container)) {
      due_.push_back(container);
    }
  }
  ask();
}

Value TaskIdentities::question_of(const std::set<std::string>& containers) const {
  Value wanted = Value::array();
  for (const std::string& container : containers) {
    const Held& held = held_.at(container);
    wanted.push(Value::object({{"framework", held.owner.framework},
                               {"task", held.owner.task},
                               {"container", container}}));
  }
  return Value::object(
      {{"stream_id", questions_.master().stream_id}, {"identities", std::move(wanted)}});
}

void TaskIdentities::ask() {
  if (is_asking_) {
    return;
  }
  std::set<std::string> asked;
  while (!due_.empty() && asked.size() < asked_at_once_max) {
    if (held_.contains(due_.front())) {
      asked.insert(due_.front());
    }
    due_.pop_front();
  }
  if (asked.empty()) {
    return;
  }
  is_asking_ = true;
  auto answered = scope_.wrap([this, asked](const Result<http::Response>& told) {
    is_asking_ = false;
    heard(asked, told);
    ask();
  });
  if (questions_.master().stream_id.empty()) {
    const Result<http::Response> nobody = Error{ErrorCode::unreachable, "no master is the leader"};
    ports_.lane.after(Duration(), [answered, nobody]() mutable { answered(nobody); });
  } else {
    questions_.ask(mesos::agent_secrets_path, json::to_string(question_of(asked)), answered);
  }
}

void TaskIdentities::heard(const std::set<std::string>& asked, const Result<http::Response>& told) {
  const auto json = told && told->status == 200 ? json::parse(told->body) : Result<Value>(Value());
  for (const Value& one : json ? (*json)["identities"].items() : Value::Array()) {
    const std::string container(one["container"].as_string());
    if (asked.contains(container) && held_.contains(container)) {
      keep(container, std::string(one["identity"].as_string()));
    }
  }
  for (const std::string& container : asked) {
    const auto it = held_.find(container);
    if (it == held_.end() || !it->second.ready) {
      continue;  // the next look asks for what is missing
    }
    const bool has_none = it->second.made_ms == 0;
    if (has_none && ports_.lane.now() < it->second.until) {
      ports_.lane.after(start_pause, scope_.wrap([this, container] {
        due_.push_back(container);
        ask();
      }));
      continue;
    }
    if (has_none) {
      ports_.lane.log().warning("agent", "{} starts without an identity: {}", container,
                                told ? "the master issued none" : told.error().message);
    }
    std::exchange(it->second.ready, nullptr)();
  }
}

void TaskIdentities::keep(const std::string& container, const std::string& identity) {
  held_.at(container).made_ms = ports_.lane.wall().millis;
  write_files(container, {{identity_file, identity}});
}

// ---- an agent's next life

void TaskIdentities::recover(const std::string& container, const Owner& owner, const Value& state) {
  held_.try_emplace(container, Held{owner, state["made"].as_int()});
}

}  // namespace synod::agent
