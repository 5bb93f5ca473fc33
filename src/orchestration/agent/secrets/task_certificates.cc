#include "orchestration/agent/secrets/task_certificates.h"

#include <utility>

#include "orchestration/containerizer/mesh.h"
#include "orchestration/mesos/certificates.h"
#include "platform/json/value.h"
#include "platform/ports/post.h"

namespace synod::agent {
namespace {

using json::Value;

// How long a start waits for a master.
constexpr Duration certificate_patience = Duration::seconds(5);
constexpr Duration pause_between_tries = Duration::millis(200);
constexpr Duration half_a_day = Duration::seconds(12 * 3600);
// After a try that failed, while the task runs.
constexpr Duration pause_between_renewals = Duration::seconds(60);
constexpr Duration certificates_look_interval = Duration::seconds(20);
constexpr char certificate_held_file[] = "/held";
constexpr std::size_t certificate_held_size_max = 64 << 10;
const std::string agent_itself;  // the user that the agent runs as

std::string text_of(const TaskCertificates::Owner& owner) {
  return json::to_string(Value::object({{"framework", owner.framework},
                                        {"task", owner.task},
                                        {"user", owner.user},
                                        {"in_image", owner.in_image}}));
}

Status write_files(ports::Disk& disk, const std::string& directory, const std::string& container,
                   const TaskCertificates::Owner& owner,
                   const std::map<std::string, std::string>& files) {
  using Passage = ports::Disk::Passage;
  const std::string own = directory + "/" + container;
  SYNOD_TRY(disk.make_own_directory(directory, Passage::open));
  SYNOD_TRY(disk.make_own_directory(own, owner.in_image ? Passage::closed : Passage::open));
  SYNOD_TRY(disk.make_own_directory(own + "/files", Passage::open));
  SYNOD_TRY(disk.write_private(own + certificate_held_file, &agent_itself, text_of(owner)));
  for (const auto& [name, content] : files) {
    SYNOD_TRY(disk.write_private(own + "/files/" + name, owner.in_image ? nullptr : &owner.user,
                                 content));
  }
  return {};
}

}  // namespace

TaskCertificates::TaskCertificates(const LauncherPorts& ports, ports::Network& network,
                                   const ports::Tls& tls, std::string directory,
                                   Options::MakeKey make_key, std::function<Master()> master)
    : ports_(ports),
      client_(ports.lane, network, {.tls = tls}),
      directory_(std::move(directory)),
      make_key_(std::move(make_key)),
      master_(std::move(master)) {}

TaskCertificates::~TaskCertificates() = default;

void TaskCertificates::provide(const std::string& container, Owner owner,
                               std::function<void()> done) {
  Held& held = held_[container];
  held.owner = std::move(owner);
  held.done = std::move(done);
  held.again_at = Instant::max();
  if (directory_.empty() || !make_key_) {
    return go_on(container);
  }
  ask(container, ports_.lane.now() + certificate_patience);
}

void TaskCertificates::ask(const std::string& container, Instant until) {
  const auto it = held_.find(container);
  if (it == held_.end()) {
    return;
  }
  const Master master = master_();
  const auto key = make_key_();
  if (master.stream_id.empty() || !key.ok()) {
    return answered(container, "", until, Error{ErrorCode::closed, "no master leads"});
  }
  http::Request request;
  request.method = "POST";
  request.target = mesos::agent_certificates_path;
  request.headers = {{"Content-Type", "application/json"}};
  request.body = json::to_string(Value::object({{"stream_id", master.stream_id},
                                                {"framework", it->second.owner.framework},
                                                {"task", it->second.owner.task},
                                                {"key", key->public_key}}));
  http::CallOptions options;
  options.timeout = certificate_patience;
  it->second.call = client_.request(
      master.at, std::move(request), options,
      scope_.wrap([this, container, key = key->key, until](const Result<http::Response>& answer) {
        // On a later turn: the call itself speaks.
        ports_.lane.after(Duration(), scope_.wrap([this, container, key, until, answer] {
          answered(container, key, until, answer);
        }));
      }));
}

void TaskCertificates::answered(const std::string& container, const std::string& key, Instant until,
                                const Result<http::Response>& answer) {
  const auto it = held_.find(container);
  if (it == held_.end()) {
    return;
  }
  it->second.call.reset();
  // Masters of an earlier release know nothing of it, and some tasks belong to no app.
  const bool is_refused = answer.ok() && answer->status / 100 == 4 && answer->status != 409;
  const auto told =
      answer.ok() && answer->status == 200 ? json::parse(answer->body) : Result<Value>(Value());
  if (told.ok() && (*told)["certificate"].is_string()) {
    it->second.again_at = ports_.lane.now() + half_a_day;
    return write(
        container,
        {{containerizer::key_file, key},
         {containerizer::certificate_file, std::string((*told)["certificate"].as_string())},
         {containerizer::authority_file, std::string((*told)["authority"].as_string())}});
  }
  if (!is_refused && ports_.lane.now() < until) {
    ports_.lane.after(pause_between_tries,
                      scope_.wrap([this, container, until] { ask(container, until); }));
    return;
  }
  it->second.again_at = ports_.lane.now() + (is_refused ? half_a_day : pause_between_renewals);
  write(container, {});  // the folder is there in any case
}

void TaskCertificates::write(const std::string& container,
                             const std::map<std::string, std::string>& files) {
  auto back = scope_.wrap([this, container](const Status& written) {
    if (!written.ok()) {
      ports_.lane.log().warning("agent", "the certificate of {}: {}", container,
                                to_string(written.error()));
    }
    go_on(container);
  });
  post_surely(ports_.lane, ports_.journal_lane,
              [disk = &ports_.disk, lane = &ports_.lane, journal_lane = &ports_.journal_lane,
               directory = directory_, container, owner = held_.at(container).owner, files, back] {
                const Status written = write_files(*disk, directory, container, owner, files);
                post_surely(*journal_lane, *lane, [back, written]() mutable { back(written); });
              });
}

void TaskCertificates::go_on(const std::string& container) {
  const auto it = held_.find(container);
  if (it != held_.end() && it->second.done) {
    ports_.lane.after(Duration(), std::exchange(it->second.done, nullptr));
  }
}

void TaskCertificates::release(const std::string& container) {
  if (held_.erase(container) != 0 && !directory_.empty()) {
    post_surely(ports_.lane, ports_.journal_lane,
                [disk = &ports_.disk, own = directory_ + "/" + container] {
                  (void)disk->remove_tree(own);  // in memory: it ends with the machine
                });
  }
}

void TaskCertificates::start(std::set<std::string> running) {
  if (directory_.empty() || !make_key_) {
    return;
  }
  look();
  auto back = scope_.wrap([this](const std::map<std::string, Bytes>& found) {
    for (const auto& [container, text] : found) {
      if (const auto json = json::parse(text); json.ok() && !held_.contains(container)) {
        Held& held = held_[container];
        held.owner = {std::string((*json)["framework"].as_string()),
                      std::string((*json)["task"].as_string()),
                      std::string((*json)["user"].as_string()), (*json)["in_image"].as_bool()};
        held.again_at = ports_.lane.now();  // how old theirs is nobody knows
      }
    }
  });
  post_surely(ports_.lane, ports_.journal_lane,
              [disk = &ports_.disk, lane = &ports_.lane, journal_lane = &ports_.journal_lane,
               directory = directory_, running = std::move(running), back] {
                std::map<std::string, Bytes> found;
                const auto names = disk->list(directory);
                for (const std::string& name : names.ok() ? *names : std::vector<std::string>()) {
                  const std::string own = directory + "/" + name;
                  if (!running.contains(name)) {
                    (void)disk->remove_tree(own);
                  } else if (auto text = ports::read_file(*disk, own + certificate_held_file,
                                                          certificate_held_size_max);
                             text.ok()) {
                    found[name] = std::move(*text);
                  }
                }
                post_surely(*journal_lane, *lane, [back, found]() mutable { back(found); });
              });
}

void TaskCertificates::look() {
  ports_.lane.after(certificates_look_interval, scope_.wrap([this] { look(); }));
  for (auto& [container, held] : held_) {
    if (held.again_at <= ports_.lane.now() && held.call == nullptr) {
      held.again_at = Instant::max();
      ports_.lane.after(Duration(), scope_.wrap([this, container = container] {
        ask(container, ports_.lane.now());
      }));
    }
  }
}

}  // namespace synod::agent
