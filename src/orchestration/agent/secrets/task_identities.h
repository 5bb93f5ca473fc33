// Gives each task that starts here its own identity, and a new one every hour as long as it runs.
// The leading master signs them.
//
// Its files (task_credentials.h):
//   identity        what SYNOD_IDENTITY_FILE names
//   master          http://HOST:PORT, as `synod` inside the task finds it
//   authority.pem   of the masters' certificates, where they have any
//
// Executors of frameworks get none: several tasks share one.
//
// Source   docs/workload-identity.md, docs/formats/secrets.md.
// Threads  Confined to the main Lane; files are made on the journal Lane.
// Memory   No identity, but while it is on its way.
#pragma once

#include <cstdint>
#include <deque>
#include <functional>
#include <map>
#include <set>
#include <string>

#include "orchestration/agent/secrets/questions.h"
#include "orchestration/agent/secrets/task_credentials.h"
#include "orchestration/containerizer/plan.h"
#include "platform/json/value.h"

namespace synod::agent {

class TaskIdentities final : public TaskCredentials {
 public:
  // `directory`: on a file system in memory; empty: there is none, and no task gets any.
  // `are_needed`: nothing answers a task without one, so that it waits for it.
  TaskIdentities(const LauncherPorts& ports, Questions& questions, const ports::Tls& tls,
                 std::string directory, std::function<bool()> are_needed);

  // The plan says where the task finds it. `done` on this turn or a later one: it may start.
  void provide(const std::string& container, containerizer::Plan* plan, std::function<void()> done);
  // Before the task's command starts: the data plane recognizes its processes by this record.
  void record_executor(const std::string& container, ports::ProcessId process,
                       const std::string& group);
  // False if no start waits for it.
  bool cancel(const std::string& container);
  // Also when another master leads, which may have what is missing.
  void renew_due() override;

 private:
  struct Held {
    Owner owner;
    std::int64_t made_ms = 0;          // of the newest; 0: it has none yet
    std::function<void()> ready = {};  // a start that waits
    Instant until = {};                // no longer than that
  };

  bool is_due(const Held& held) const;
  void ask();
  void heard(const std::set<std::string>& asked, const Result<http::Response>& told);
  void keep(const std::string& container, const std::string& identity);
  void write_files(const std::string& container, std::vector<File> files);
  std::vector<File> master_files() const;
  void tell_master();
  json::Value question_of(const std::set<std::string>& containers) const;
  void recover(const std::string& container, const Owner& owner, const json::Value& state) override;
  bool forget(const std::string& container) override { return held_.erase(container) != 0; }

  Questions& questions_;
  const ports::Tls tls_;
  const std::function<bool()> are_needed_;
  std::map<std::string, Held> held_;
  std::deque<std::string> due_;  // containers whose turn comes
  bool is_asking_ = false;
  std::string master_;  // that the tasks have been told
};

}  // namespace synod::agent
