// Gives each task that starts here its own identity, and a new one every hour as long as it runs.
// The leading master signs them.
//
//   DIRECTORY/CONTAINER/files/identity        what SYNOD_IDENTITY_FILE names
//   DIRECTORY/CONTAINER/files/master          http://HOST:PORT, as `synod` inside the task finds it
//   DIRECTORY/CONTAINER/files/authority.pem   of the masters' certificates, where they have any
//   DIRECTORY/CONTAINER/held                  whose it is: for the next agent
//
// A container with an image sees `files` alone, and all that runs in it may read there. Without an
// image each file is for the task's user alone. Executors of frameworks get none: several tasks
// share one.
//
// Source   docs/workload-identity.md, docs/formats/secrets.md.
// Threads  Confined to the main Lane; files are made on the journal Lane.
// Memory   No identity, but while it is on its way.
#pragma once

#include <cstdint>
#include <deque>
#include <functional>
#include <map>
#include <memory>
#include <set>
#include <string>

#include "orchestration/agent/os/launcher_ports.h"
#include "orchestration/agent/secrets/questions.h"
#include "orchestration/containerizer/plan.h"
#include "platform/json/value.h"
#include "platform/ports/scope.h"

namespace synod::agent {

class TaskIdentities {
 public:
  // `directory`: on a file system in memory; empty: there is none, and no task gets any.
  // `are_needed`: nothing answers a task without one, so that it waits for it.
  TaskIdentities(const LauncherPorts& ports, Questions& questions, const ports::Tls& tls,
                 std::string directory, std::function<bool()> are_needed);
  ~TaskIdentities();
  TaskIdentities(const TaskIdentities&) = delete;
  TaskIdentities& operator=(const TaskIdentities&) = delete;

  // Takes up the files of these containers, and removes those of all others.
  void start(std::set<std::string> running);
  // The plan says where the task finds it. `done` on this turn or a later one: it may start.
  void provide(const std::string& container, containerizer::Plan* plan, std::function<void()> done);
  // False if no start waits for it.
  bool cancel(const std::string& container);
  // Another master leads, or may have what is missing.
  void look();
  // It has ended, or never began.
  void release(const std::string& container);

 private:
  struct Held;

  bool is_due(const Held& held) const;
  void look_later();
  void ask();
  void heard(const std::set<std::string>& asked, const Result<http::Response>& told);
  void keep(const std::string& container, const std::string& identity);
  void begin(const std::string& container);
  void write(const std::string& container, std::map<std::string, Bytes> files);
  void tell_master();
  json::Value question_of(const std::set<std::string>& containers) const;
  void take_up(const std::string& container, ByteView text);
  std::string folder_of(const std::string& container) const { return directory_ + "/" + container; }

  LauncherPorts ports_;
  Questions& questions_;
  const ports::Tls tls_;
  const std::string directory_;
  const std::function<bool()> are_needed_;
  std::map<std::string, std::unique_ptr<Held>> held_;
  std::deque<std::string> due_;  // containers whose turn comes
  bool is_asking_ = false;
  std::string master_;  // that the tasks have been told
  ports::Scope scope_;
};

}  // namespace synod::agent
