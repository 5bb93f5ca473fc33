#include "orchestration/agent/secrets/task_certificates.h"

#include <utility>

#include "orchestration/containerizer/mesh.h"
#include "orchestration/mesos/certificates.h"
#include "platform/json/value.h"

namespace synod::agent {
namespace {

using json::Value;

// How long a start waits for a master.
constexpr Duration certificate_patience = Duration::seconds(5);
constexpr Duration pause_between_tries = Duration::millis(200);
constexpr Duration half_a_day = Duration::seconds(3600) * 12;
// After a try that failed, while the task runs.
constexpr Duration pause_between_renewals = Duration::seconds(60);

}  // namespace

TaskCertificates::TaskCertificates(const LauncherPorts& ports, Questions& questions,
                                   std::string directory, Options::MakeKey make_key)
    : TaskCredentials(ports, make_key ? std::move(directory) : ""),
      questions_(questions),
      make_key_(std::move(make_key)) {}

void TaskCertificates::provide(const std::string& container, Owner owner,
                               std::function<void()> done) {
  Held& held = held_[container];
  held.owner = std::move(owner);
  held.done = std::move(done);
  held.again_at = Instant::max();
  if (!has_directory()) {
    return go_on(container);
  }
  ask(container, ports_.lane.now() + certificate_patience);
}

void TaskCertificates::ask(const std::string& container, Instant until) {
  const auto it = held_.find(container);
  if (it == held_.end()) {
    return;
  }
  const Questions::Master master = questions_.master();
  const auto key = make_key_();
  if (master.stream_id.empty() || !key) {
    return answered(container, "", until, Error{ErrorCode::closed, "no master is the leader"});
  }
  const Value question = Value::object({{"stream_id", master.stream_id},
                                        {"framework", it->second.owner.framework},
                                        {"task", it->second.owner.task},
                                        {"key", key->public_key}});
  questions_.ask(
      mesos::agent_certificates_path, json::to_string(question),
      scope_.wrap([this, container, key = key->key, until](const Result<http::Response>& answer) {
        answered(container, key, until, answer);
      }),
      {.timeout = certificate_patience});
}

void TaskCertificates::answered(const std::string& container, const std::string& key, Instant until,
                                const Result<http::Response>& answer) {
  const auto it = held_.find(container);
  if (it == held_.end()) {
    return;
  }
  // Some tasks belong to no app.
  const bool is_refused = answer && answer->status / 100 == 4 && answer->status != 409;
  const auto told =
      answer && answer->status == 200 ? json::parse(answer->body) : Result<Value>(Value());
  if (told && (*told)["certificate"].is_string()) {
    it->second.again_at = ports_.lane.now() + half_a_day;
    return write_files(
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
  write_files(container, {});  // the folder is there in any case
}

void TaskCertificates::write_files(const std::string& container, std::vector<File> files) {
  const Owner& owner = held_.at(container).owner;
  write(container, owner, Value::object(), std::move(files),
        [this, container](const Status& written) {
          if (!written) {
            ports_.lane.log().warning("agent", "cannot write the certificate of {}: {}", container,
                                      to_string(written.error()));
          }
          go_on(container);
        });
}

void TaskCertificates::go_on(const std::string& container) {
  const auto it = held_.find(container);
  if (it != held_.end() && it->second.done) {
    ports_.lane.after(Duration(), std::exchange(it->second.done, nullptr));
  }
}

void TaskCertificates::recover(const std::string& container, const Owner& owner, const Value&) {
  // How old its certificate is nobody knows; a master has registered us by then.
  held_.try_emplace(container, Held{owner, ports_.lane.now() + renewal_interval / 2, nullptr});
}

void TaskCertificates::renew_due() {
  for (auto& [container, held] : held_) {
    if (held.again_at <= ports_.lane.now()) {
      held.again_at = Instant::max();
      ports_.lane.after(Duration(),
                        scope_.wrap([this, name = container] { ask(name, ports_.lane.now()); }));
    }
  }
}

}  // namespace synod::agent
