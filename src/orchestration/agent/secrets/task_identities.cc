#include "orchestration/agent/secrets/task_identities.h"

#include <algorithm>
#include <utility>

#include "orchestration/agent/secrets/memory_folders.h"
#include "platform/access/identity.h"
#include "platform/http/members.h"
#include "platform/ports/post.h"

namespace synod::agent {
namespace {

using json::Value;

// A start waits so long where nobody answers a task without one.
constexpr Duration start_patience = Duration::seconds(10);
constexpr Duration start_pause = Duration::millis(500);
constexpr Duration identity_look_interval = Duration::seconds(20);
// The master signs them one by one, and has other work.
constexpr std::size_t asked_at_once_max = 50;
constexpr std::size_t authority_size_max = 1 << 20;
constexpr char identity_folder[] = "/files";
constexpr char files_in_image[] = "/run/synod-identity";
constexpr char identity_file[] = "/identity";
constexpr char master_file[] = "/master";
constexpr char authority_file[] = "/authority.pem";
const std::string own_user;  // the user that the agent runs as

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

struct TaskIdentities::Held {
  std::string framework;
  std::string task;
  std::string owner;
  bool in_image = false;
  std::int64_t made_ms = 0;     // of the newest; 0: it has none yet
  std::function<void()> ready;  // a start that waits
  Instant until;                // no longer than that

  std::string text() const {
    return json::to_string(Value::object({{"framework", framework},
                                          {"task", task},
                                          {"owner", owner},
                                          {"in_image", in_image},
                                          {"made", made_ms}}));
  }
};

TaskIdentities::TaskIdentities(const LauncherPorts& ports, Questions& questions,
                               const ports::Tls& tls, std::string directory,
                               std::function<bool()> are_needed)
    : ports_(ports),
      questions_(questions),
      tls_(tls),
      directory_(std::move(directory)),
      are_needed_(std::move(are_needed)) {}

TaskIdentities::~TaskIdentities() = default;

// ---- a start

void TaskIdentities::provide(const std::string& container, containerizer::Plan* plan,
                             std::function<void()> done) {
  if (directory_.empty()) {
    return done();
  }
  const containerizer::SecretWishes& whose = plan->secrets;
  const bool in_image = plan->container.has_value();
  const std::string folder = folder_of(container) + identity_folder;
  held_[container] = std::make_unique<Held>(
      Held{whose.framework, whose.task, whose.owner, in_image, 0, nullptr, Instant()});
  if (in_image) {
    plan->container->mounts.push_back(
        {.source = folder, .target = files_in_image, .read_only = true, .image = std::nullopt});
    plan->container->environment[access::identity_variable] =
        std::string(files_in_image) + identity_file;
  } else {
    plan->process.env[access::identity_variable] = folder + identity_file;
  }
  begin(container);
  due_.push_back(container);
  if (!are_needed_()) {
    ask();
    return done();
  }
  held_[container]->ready = std::move(done);
  held_[container]->until = ports_.lane.now() + start_patience;
  ask();
}

// Before anything else is made for the container: the Lane takes it in this order.
void TaskIdentities::begin(const std::string& container) {
  const Held& held = *held_.at(container);
  post_surely(
      ports_.lane, ports_.journal_lane,
      [disk = &ports_.disk, log = &ports_.lane.log(), directory = directory_,
       own = folder_of(container), in_image = held.in_image, text = held.text()] {
        using Passage = ports::Disk::Passage;
        const auto made = [&]() -> Status {
          const std::string above = directory.substr(0, directory.rfind('/'));
          SYNOD_TRY(disk->make_own_directory(above, Passage::open));
          SYNOD_TRY(disk->make_own_directory(directory, Passage::open));
          SYNOD_TRY(disk->make_own_directory(own, in_image ? Passage::closed : Passage::open));
          SYNOD_TRY(disk->make_own_directory(own + identity_folder, Passage::open));
          return disk->write_private(own + held_file, &own_user, text);
        }();
        if (!made.ok()) {
          log->warning("agent", "a task has no identity: {}", made.error().message);
        }
      });
  master_.empty() ? tell_master() : write(container, {{master_file, master_ + "\n"}});
}

bool TaskIdentities::cancel(const std::string& container) {
  const auto it = held_.find(container);
  return it != held_.end() && std::exchange(it->second->ready, nullptr) != nullptr;
}

void TaskIdentities::release(const std::string& container) {
  if (held_.erase(container) != 0) {
    remove_from_memory(ports_, folder_of(container));
  }
}

// ---- files

// An empty file of the authority: it is read where it is written.
void TaskIdentities::write(const std::string& container, std::map<std::string, Bytes> files) {
  const Held& held = *held_.at(container);
  if (files.contains(master_file) && tls_.enabled() && tls_.authority_path.starts_with('/')) {
    files[authority_file] = "";
  }
  files[held_file] = held.text();
  post_surely(
      ports_.lane, ports_.journal_lane,
      [disk = &ports_.disk, log = &ports_.lane.log(), own = folder_of(container),
       owner = held.owner, in_image = held.in_image, authority = tls_.authority_path,
       files = std::move(files)] {
        for (const auto& [name, bytes] : files) {
          Status written;
          if (name == held_file) {
            written = disk->write_private(own + name, &own_user, bytes);
          } else if (name == authority_file) {
            const auto pem = ports::read_file(*disk, authority, authority_size_max);
            written = pem.ok()
                          ? disk->write_private(own + identity_folder + name,
                                                in_image ? nullptr : &owner, certificates_in(*pem))
                          : Status(pem.error());
          } else {
            written = disk->write_private(own + identity_folder + name, in_image ? nullptr : &owner,
                                          bytes);
          }
          if (!written.ok() && written.error().code != ErrorCode::not_found) {  // it has ended
            log->warning("agent", "{}", written.error().message);
          }
        }
      });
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
    write(container, {{master_file, master_ + "\n"}});
  }
}

// ---- asking

bool TaskIdentities::is_due(const Held& held) const {
  const std::int64_t age_ms = ports_.lane.wall().millis - held.made_ms;
  return age_ms >= access::identity_renewal_ms || age_ms < 0;  // or the clock was set back
}

void TaskIdentities::look_later() {
  ports_.lane.after(identity_look_interval, scope_.wrap([this] {
    look_later();
    look();
  }));
}

void TaskIdentities::look() {
  tell_master();
  const std::set<std::string> waiting(due_.begin(), due_.end());
  for (const auto& [container, held] : held_) {
    if (is_due(*held) && !waiting.contains(container)) {
      due_.push_back(container);
    }
  }
  ask();
}

Value TaskIdentities::question_of(const std::set<std::string>& containers) const {
  Value wanted = Value::array();
  for (const std::string& container : containers) {
    const Held& held = *held_.at(container);
    wanted.push(Value::object(
        {{"framework", held.framework}, {"task", held.task}, {"container", container}}));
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
    const Result<http::Response> nobody = Error{ErrorCode::unreachable, "no master leads"};
    ports_.lane.after(Duration(), [answered, nobody]() mutable { answered(nobody); });
  } else {
    questions_.ask(json::to_string(question_of(asked)), answered);
  }
}

void TaskIdentities::heard(const std::set<std::string>& asked, const Result<http::Response>& told) {
  const auto json =
      told.ok() && told->status == 200 ? json::parse(told->body) : Result<Value>(Value());
  for (const Value& one : json.ok() ? (*json)["identities"].items() : Value::Array()) {
    const std::string container(one["container"].as_string());
    if (asked.contains(container) && held_.contains(container)) {
      keep(container, std::string(one["identity"].as_string()));
    }
  }
  for (const std::string& container : asked) {
    const auto it = held_.find(container);
    if (it == held_.end() || !it->second->ready) {
      continue;  // the next look asks for what is missing
    }
    const bool has_none = it->second->made_ms == 0;
    if (has_none && ports_.lane.now() < it->second->until) {
      ports_.lane.after(start_pause, scope_.wrap([this, container] {
        due_.push_back(container);
        ask();
      }));
      continue;
    }
    if (has_none) {
      ports_.lane.log().warning("agent", "{} begins without an identity: {}", container,
                                told.ok() ? "the master gives none" : told.error().message);
    }
    std::exchange(it->second->ready, nullptr)();
  }
}

void TaskIdentities::keep(const std::string& container, const std::string& identity) {
  held_.at(container)->made_ms = ports_.lane.wall().millis;
  write(container, {{identity_file, identity}});
}

// ---- an agent's next life

void TaskIdentities::start(std::set<std::string> running) {
  if (directory_.empty()) {
    return;
  }
  look_later();
  find_held(ports_, directory_, std::move(running),
            scope_.wrap([this](const std::map<std::string, Bytes>& found) {
              for (const auto& [container, text] : found) {
                take_up(container, text);
              }
              look();
            }));
}

void TaskIdentities::take_up(const std::string& container, ByteView text) {
  const auto json = json::parse(text);
  if (json.ok() && !held_.contains(container)) {
    held_[container] = std::make_unique<Held>(
        Held{std::string((*json)["framework"].as_string()),
             std::string((*json)["task"].as_string()), std::string((*json)["owner"].as_string()),
             (*json)["in_image"].as_bool(), (*json)["made"].as_int(), nullptr, Instant()});
  }
}

}  // namespace synod::agent
